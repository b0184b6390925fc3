// Package sim is the scheduler of the simulator: a queue of events in virtual time, keyed streams of
// random numbers, and a trace whose hash shows whether two runs are equal. It does not depend on
// the engine or on the models of network and disk.
//
// # The folders below sim
//
// A seed gives a schedule. A world runs the schedule with a guest on its machines, and tools show the result. These
// folders work for any guest:
//
//	schedule   what determines a run: machines, load and faults
//	world      the machines, what faults do to them, and the phases of a run
//	eventloop  the event loop of a simulated process
//	runs       the options and the result of a run
//	timeline   what happened in a run, in words
//	known      failures that somebody has already named
//	tools      sweeps, shrinking, explanations and the commands for them
//
// One guest is the engine:
//
//	cluster    its nodes, their clients, and the faults that only it has
//	requests   clients for state machines other than the log
//	mutants    plants bugs into it, to test the oracles
//	explore    sweeps and shrinks its runs from code
//	cli        the command sim, as a library
//
// The other guests are users' programs:
//
//	programs   builds and runs them, from cluster files, images and Go tests
//	linux      answers their system calls; "the kernel" always means Linux, simulated or real
//	protocols  names the messages on their connections
//	steps      faults that wait for such a message, or for a write
//
// Beside sim, netmodel and diskmodel simulate the network and the disks, checker has the oracles, and scenarios draws
// the engine's schedules.
//
// # Reading order
//
//	scheduler.go     the clock and the loop
//	queue.go         the order of events
//	rand.go, mix.go  random numbers
//	trace.go         the trace and its hash
//	tracewriter.go   writes a trace to a file
//	tracereader.go   reads it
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
