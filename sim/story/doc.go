// Package story describes one run for people: what happened, what caused it, and which state the
// replicas had. Texts, pages and files for other tools are made from a Story.
//
//	var r story.Recorder
//	result, err := cluster.Run(schedule, r.Observe(cluster.Options{}))
//	s := r.Story(result)
//
// The code is in internal/sim/tools/story, which works for any guest, and in internal/sim/enginesim/enginestory, which has the words for
// the engine's nodes.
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
