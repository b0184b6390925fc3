// Package view has what is known about the engine's nodes in a simulated run: their machines, processes, groups and
// replicas. Package sim/cluster writes it, from the events of the nodes. Oracles (package judge) read it.
//
// Nothing here leads to something that can change the run. Machines are seen through the types of package world that
// only read, and nodes through Node. TestJudgesOnlyRead in test/repo checks that oracles set no field either.
//
//	cluster.go  the whole cluster
//	host.go     a machine, its damage and its process
//	node.go     what can be read of a node, its replicas and its logs
//	group.go    a group and its replicas
//	idle.go     the settings for idle groups
//	entries.go  which entries a replica really has
package view
