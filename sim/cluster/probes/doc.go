// Package probes counts how often rare situations occur in a simulated run, such as a snapshot during an append. A
// sweep in which a situation never occurs does not test it.
//
// A Prober only listens: sim/cluster tells it about events, faults and clients, and asks for the counts at the end.
//
//	probes.go      all situations, each with its name and its description
//	prober.go      what a Prober knows, and how it handles events; the other files have its parts
package probes
