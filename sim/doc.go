// Package sim is the scheduler of the simulator: a queue of events in virtual time, keyed streams of
// random numbers, and a trace whose hash shows whether two runs are equal. It does not depend on
// the engine or on the models of network and disk.
//
// # Reading order
//
//	scheduler.go        the clock and the loop
//	queue.go         the order of events
//	rand.go, mix.go  random numbers
//	trace.go         the trace and its hash
//	tracewriter.go   writes a trace to a file
//	tracereader.go   reads it
//
// Package eventloop builds the event loop of a simulated process on the scheduler.
//
// # Promises
//
//   - Events run in the order of their time, and events of the same time in the order in which they
//     were requested. Nothing else influences the order.
//   - Each stream of random numbers belongs to one entity, such as a node or a link, in one
//     component. A random number depends only on the seed, on its stream, and on how many numbers
//     were drawn from this stream before. Draws from one stream do not change other streams. If a
//     fault is removed from a run, all other faults therefore keep their random numbers.
//   - The trace hash covers every recorded event, with its virtual time and its bytes. It is the
//     same on every architecture and in every build mode.
//   - Planning and running an event allocates no memory, except when the queue of events grows
//     beyond its previous maximum.
//
// # Limits
//
// A scheduler must be used by one goroutine only. The hash is not cryptographic: it finds accidental
// differences, not forged ones. At most 2^32 timers can be pending.
//
// # Known gaps
//
// The hash does not cover timers that fire without recording an event. This is intended: two runs
// count as equal even if one of them has more timers that do nothing.
package sim
