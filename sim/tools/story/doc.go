// Package story describes one run of any guest for people: what happened, and what led to a violation. Texts, pages and
// files for other tools are made from a Story.
//
// A guest needs no words of its own. Its story has the faults, the marks of its machines, the requests of its clients,
// its frames and the operations of its disks. Recorder.Frame adds words for the frames.
//
// # Reading order
//
//   - story.go: the parts of a Story. recorder.go collects them during a run.
//   - narrator.go: who knows what the events mean. program.go is the narrator for any guest; package enginestory has
//     the one for the engine's nodes.
//   - opening.go: the first three lines. effect*.go say what a fault did, and disk.go has the words for disks.
//   - requests.go: the few messages around a fault.
//   - logs.go: which lines of long logs may explain a failure. logs_*.go find stacks and errors in them.
//   - line.go: events in words. text.go: the parts of sim explain that all narrators share.
//   - state.go: the state of each replica after any event, if the run has replicas.
//
// # Promises
//
//   - Recording does not change a run or its hash.
//   - The causes of an event follow from the rules of the protocol: a commit comes from
//     acknowledgements, an acknowledgement from a sync, an election from votes. Events that merely
//     happened earlier are no causes.
//
// # Limits
//
// A story keeps all events in memory, which takes about 100 MB for an hour of virtual time. Each
// kind of event has a fixed weight, and an explanation shows the events with the highest weights.
// For an unusual bug, these may be the wrong ones. sim explain --all shows all events that can
// matter.
package story
