// Package groups coordinates consumer groups: the members of a group share the partitions that they
// read, and the group remembers how far it has read. There are two protocols. In the classic one, a
// member assigns the partitions. In the consumer protocol (KIP-848), the coordinator does.
//
// # A guided tour
//
// state.go has the replicated [State] of all groups. command.go has the commands that change it,
// and codec.go encodes both. coordinator.go has the [Coordinator], which exists only on the leader
// of the raft group. describe.go describes groups for Kafka's tools, expiry.go removes old offsets,
// and subscriptions.go finds out which topics a group reads. pending.go has the offsets that are committed
// within transactions. The State also stores transactional ids, for package transactions.
//
// The classic protocol: group.go has the members of a group and their timers. rebalance.go has the
// requests by which they join a group and receive their assignments.
//
// The consumer protocol:
//
//	consumer_state.go      the replicated part: members, their subscriptions and partitions
//	consumer_command.go    the command that changes it
//	consumer_group.go      a group while this node coordinates it; its requests are answered in batches
//	consumer_heartbeat.go  the request by which members join, leave, and say what they read
//	consumer_reconcile.go  the steps from one assignment to the next
//	consumer_offsets.go    who may commit and fetch offsets
//	consumer_topics.go     the topics that a subscription stands for
//	consumer_rights.go     the topics that a member may describe
//	assignors.go, assignor_uniform.go  which member gets which partitions
//
// # What is replicated
//
// Members, assignments and committed offsets are replicated before a client learns of them.
// Heartbeats, and the members that wait for a rebalance to end, exist only on the leader. If
// another node is elected, it continues the groups with the last assignments. The members notice
// the change only by an error that makes them look for the new coordinator. In the classic
// protocol, a rebalance that was under way begins again.
//
// All changes of one turn of the event loop share an entry. If they are too large for one entry,
// they are divided into several.
//
// # Promises
//
// The name in brackets is the check of the simulator that finds a broken promise (docs/reference/oracles.md).
//
//   - All assignments of one generation come from the same coordinator, because a generation is
//     replicated before any member receives its assignment. [group-ownership]
//   - In the consumer protocol, no partition is assigned to two members at the same time. A member
//     gets a partition only after the member that had it before has given it up, has left, or was
//     removed. [group-ownership]
//   - No answer tells of a change that is not replicated. If the replication fails, the coordinator
//     goes on as if nobody had asked for the change. [group-ownership, committed-offsets]
//   - While a group has members, only they may commit its offsets, and only in the newest generation. In
//     the consumer protocol, a member may also commit in an earlier epoch, for partitions that it has
//     kept since. A transaction may also commit without naming a member, as in Kafka. [committed-offsets]
//   - A committed offset stays until it, its group or its topic is deleted, or until the group has had no
//     members, and the topic no commits, for the retention time (Host.Retention). While members read the
//     topic, it does not expire. It never decreases, unless a member commits a lower one. It also stays
//     when the group changes its protocol. [committed-offsets]
//   - An offset that is committed within a transaction is pending until the transaction's marker arrives.
//     Only a commit marker makes it the group's offset. Of two commits for a partition, the later one
//     wins, whatever the order of their markers. [atomic-transactions]
//   - An offset that nobody uses is removed after the retention time. [committed-offsets]
//   - A member that sends no request for the length of its session timeout is removed. When another
//     node becomes the coordinator, the timeout begins again for each member. The new coordinator
//     does not wait for members that have left. [group-progress]
//   - A member that sends its requests in time stays in the group. It is removed only if it does not join
//     again, or does not give up partitions, within its rebalance timeout. [group-ownership]
//   - A rebalance ends within the longest rebalance timeout of the members, whatever they send.
//     [group-progress]
//   - In the consumer protocol, every partition of the topics that members read is assigned to one of them.
//     [group-progress]
//
// # Formats
//
// Numbers are varints. Texts and lists begin with their length. The first byte is a version. That of an
// entry is 1, and entries that begin with 2 belong to package transactions. A state has the lowest version
// that can hold it.
//
//	entry    commands: kind (1 put a classic group, 2 commit offsets, 3 remove offsets, 4 delete a group,
//	         5 change a group of the consumer protocol, 6 a member of a classic group has left, 7 commit
//	         offsets that expire, 8 commit offsets within a transaction, 9 marker), fields
//	state    all groups, ordered by id, each with its offsets, ordered by topic and partition, and with its
//	         members of the consumer protocol. From version 2 on, offsets say when they expire. In version 3,
//	         the fence (producer.Fence), the pending offsets by group, and the transactional ids follow
//
// # Known gaps
//
//   - One call of Expire looks at a limited number of groups and offsets. If more are due, or after a topic
//     of a large state was deleted, the others are removed by later calls.
//   - A group changes its protocol only while it has no members. Kafka can convert a group with
//     members.
//   - The members of a classic group, with their subscriptions and assignments, must fit into one
//     entry, which has at most the size of the largest record batch. This limit exists in Kafka,
//     too. In the consumer protocol, an entry has only what has changed.
package groups
