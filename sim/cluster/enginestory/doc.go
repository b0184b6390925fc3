// Package enginestory has the words for a run of the engine's nodes: what their messages and events mean, which event
// caused which, and which of them explain a violation.
//
// # Reading order
//
//   - narrator.go: what package story calls.
//   - frame.go describes the messages in a frame between nodes. describe.go and describe_client.go describe events.
//   - cause.go: which events led to an event.
//   - subject.go, culprit.go, slice.go: what a violation is about, and the few events that explain it.
//   - text.go, named.go, requests.go: the text of sim explain.
//   - history.go: the story of a recorded history, for example of a live cluster.
package enginestory
