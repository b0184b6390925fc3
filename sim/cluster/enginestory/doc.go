// Package enginestory has the words for a run of the engine's nodes: what their messages and events mean, which event
// caused which, and which of them explain a violation.
//
// # Reading order
//
//   - narrator.go: what package story calls.
//   - frame.go describes the messages in a frame between nodes. describe.go and describe_client.go describe events.
//   - cause.go: which events led to an event.
//   - subject.go, culprit.go, slice.go: what a violation is about, and the few events that explain it.
//   - outage.go: since when a group has had no leader or no progress. outage_rounds.go finds its rounds of elections,
//     outage_answers.go says what each answer waited for, and outage_text.go prints them.
//   - text.go, named.go, requests.go: the text of sim explain.
//   - history.go: the story of a recorded history, for example of a live cluster.
//
// # Known gaps
//
// The explanation of an outage counts a message as delivered if its link is cut while it is under way. If a clogged
// link opens earlier than planned, it may give too long a wait for that link.
package enginestory
