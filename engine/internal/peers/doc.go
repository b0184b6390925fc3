// Package peers is the table of what a node knows about the other nodes. It has one record for each of them.
//
// The table does no I/O, and reads no clock. The node tells it what has happened, and asks it questions. The events
// are:
//
//	Frame                     a frame has arrived; it may show that its sender has restarted
//	Announced                 a node has described itself (package announce)
//	Connected, Disconnected   the connection to a node was made or closed
//	Removed, Forget           a node has left the cluster, or no group needs it any more
//	ProbeArrived              a node has got a large frame that was sent to measure a link
//	Tick, TickSilence         time has passed
//
// Silence alone does not tell a node whether another one is down, whether the link to it is broken, or whether it is cut
// off itself. So each node also announces when it has last heard each other one (links.go). Contact does not
// show that entries get through, so a leader that waits for its followers measures that (probes.go).
//
// There are several answers to "is that node there?", because their users need different certainty:
//
//	HeardWithin, ConnectedAndHeardWithin   a frame has arrived within a time that the caller chooses
//	FramesArrive                           it has missed fewer than two announcements while this node ran
//	FramesGoBothWays                       it also hears this node, and its connection is open; this is called contact
//	JudgedSilentFor                        this node speaks for the cluster, and has not heard it for that long
//	JudgedOffline                          a node that speaks for the cluster says that nobody has heard it for 10 s
//	MayServeUnheard                        its frames do not arrive here, but Kafka clients may reach it
//	MayBeSplitOff                          the same, if no node on this side of the network hears it either
//
// How far the journal of each node was seen is not in the table, because that is stored on the disk (package
// rollback).
//
// # Promises
//
//   - Once a frame of a process was accepted, those of earlier processes on the same disk are refused.
//   - A command that a process passes on arrives for the first time only once. Oracle: passed-on.
//   - A node is not judged offline while other nodes hear it. Oracle: clients-served.
//   - Silence while this node was suspended counts against nobody.
package peers
