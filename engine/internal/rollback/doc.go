// Package rollback detects that a node runs on an earlier state of its data directory, such as a restored backup or a
// snapshot of its disk. Such a directory is not damaged, but it lacks votes and entries that the node has promised to
// keep. The node cannot see that by itself. The other nodes can, so they refuse its frames and tell it why.
//
// Each node has one Detector, which plays both roles. There are four kinds of evidence:
//
//   - The incarnation of a disk grows with each start. A process with an earlier incarnation than the others have
//     seen, or than the metadata has, was rolled back (incarnations.go).
//   - A snapshot of a running node has an incarnation that looks right. So each frame also says how far the sender's
//     journal is durable, and a new process has to show that its journal has come so far (progress.go). The receivers
//     store this across their own restarts (store.go).
//   - Nodes pass on what they have seen of third nodes, for those that were away or have a new disk (hearsay.go).
//   - A directory whose files were copied notices that itself, and waits until enough nodes have accepted it
//     (origin.go).
//
// # Promises
//
//   - Neither a restart nor a late frame counts as a rollback.
//   - A node that has evidence against a process refuses its frames and tells it why, also if the two refuse each
//     other.
//   - A stored file with damaged rows is ignored, so that damage is no evidence against anybody.
//
// # Limits
//
// Package engine lists the known gaps, and says what a node does once it knows.
package rollback
