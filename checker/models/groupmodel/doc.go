// Package groupmodel says what the coordinators of consumer groups may answer, and what they must replicate. It is
// written from Kafka's documentation and from the promises of package groups, without the code of that package.
//
// The model sees every request about a group when it reaches a node, and every answer before it leaves the node. It
// also sees the replicated groups after each entry of the log. So it judges at every moment, and not only what clients
// can tell at the end of a run. It reports violations of the oracles group-ownership, committed-offsets and
// group-progress.
//
//	model.go         the replicated groups, which are equal on all replicas and change only for a reason
//	coordinator.go   who coordinates a group, and what this node has heard from the members
//	members.go       who is a member, and with which partitions
//	offsets.go       who may commit an offset, and when it disappears
//	answers.go       answers to members of the classic protocol
//	consumer.go      answers to members of the consumer protocol (KIP-848)
//	descriptions.go  what clients learn about groups and their offsets
//	calm.go          what must happen in time
//	excuses.go       the time limits, and what the model does not judge
//
// # What may differ
//
// The model is not exact, because it does not repeat the work of a coordinator. It allows for the following.
//
//   - Timeouts are measured with the clock of the coordinator. A new coordinator gives every member a new session, and
//     so does one that stood still while a session ended, but only for sessions that ended more than a second before.
//   - A request that is refused may extend the session of its member, by at most one session timeout.
//   - A change whose replication was reported as failed may still take effect, for at most two minutes.
//   - Deadlines apply only while the coordinator works and no fault is in force. They begin anew when a fault ends, and
//     include two seconds for the event loop and the replication.
//   - Offsets may expire too early or too late by as much as the clocks of the nodes are or were wrong.
//   - While members join a group of the classic protocol, the stored generation is outdated. The coordinator has three
//     rebalance timeouts to store another one.
package groupmodel
