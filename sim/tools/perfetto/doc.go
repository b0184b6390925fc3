// Package perfetto writes the story of a run in the Trace Event format. Perfetto (ui.perfetto.dev)
// and chrome://tracing open such files.
//
// # What a file shows
//
// The words "process" and "thread" are those of the format. Each thread is one row of the picture.
//
//	process    threads                                 counters
//	cluster    violations, phases, faults without a
//	           node
//	clients    one for each client: its requests,
//	           which end with the answer
//	node N     faults: those that strike the node      requests without an answer, messages on their
//	           process: starts, crashes and the like   way to the node, disk operations that are not
//	           one for each raft group: the roles of   done, and for each group the entries that the
//	           the replica, and its events             replica misses
//	           messages: sent and received
//	           disk: writes, syncs and the like
//
// An arrow leads from the sending of a message to its arrival. The names of messages that did not
// arrive begin with "lost".
//
// # Reading order
//
//   - perfetto.go: the parts of a file. output.go writes it. drawing.go places slices and arrows.
//     counter.go draws numbers that change.
//   - cluster.go, replicas.go, clients.go, messages.go, disks.go, programs.go: each draws a part of the story.
//
// # The format
//
// The authors of chrome://tracing describe the format in "Trace Event Format",
// https://docs.google.com/document/d/1CvAClvFfyA5R-PhYUmn5OOQtYMH4h6I0nSsKchNAySU. These rules
// shape the code:
//
//   - Times are microseconds. Perfetto computes with fractions inexactly, so times are rounded down
//     to whole microseconds. Things that happened in the same microsecond are therefore shown at
//     the same time.
//   - Slices in one thread must nest or follow each other. Slices that overlap get threads of their
//     own, such as "disk" and "disk (2)".
//   - The file does not say which slices an arrow connects. It has only a thread and a time for
//     each end of the arrow. Perfetto takes the innermost slice of this thread at this time.
//   - Perfetto looks for the name of a thread by its number alone, so no two threads or processes
//     have the same number.
//   - The events of a file may have any order, with one exception. If several slices of a thread
//     begin at the same time, an arrow must come directly after the slice that it connects.
//     Perfetto chooses the last of these slices that comes before the arrow in the file (see
//     arrowFrom).
package perfetto
