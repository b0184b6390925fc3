// Package isr determines the in-sync replicas of one partition.
//
// # What is replicated and what is not
//
// The replicated in-sync set (State) changes only by a command in the partition's own log, so every
// replica has it, and a new leader starts from it. Only the leader records when each follower last
// had the leader's whole log (Tracker). From the replicated set and these times it computes the set
// in force: the members of the replicated set that are not lagging. A lagging follower leaves the
// set in force at once: it no longer counts for acknowledgements, although its removal from the
// replicated set is not committed yet. If the follower catches up after the removal is committed,
// it counts again only once its return is committed, too.
//
// # When is a follower in sync
//
// As in Kafka (replica.lag.time.max.ms, KIP-16), a follower is in sync if no more than the lag
// limit has passed since it was last caught up with the leader. "Caught up at time t" means that
// everything that the leader had at t is durable on the follower. The leader remembers when its log
// grew. If a follower lacks entries, it was last caught up just before the leader got the first of
// them. So a follower can be in sync although it is always a little behind a busy leader. A
// follower that does not answer for longer than the lag limit is not in sync. Answers alone do not
// keep a follower in sync if it stays behind. A follower whose node stops cleanly is out of sync at once.
//
// # Promises
//
//   - All entries up to AckIndex are durable on at least minISR members of the set in force. The
//     leader is one of them.
//   - Nothing here reads a clock. Callers pass the monotonic time.
//
// # Limits
//
// The tracker remembers at most maxSamples times at which the log grew. The time at which a
// follower was caught up is exact to 1/64 of the lag limit.
//
// # Changes of the group's members
//
// Another package decides on the group's members, and the leader passes them in. Learners are never
// in the in-sync set. The tracker follows their progress all the same, because they are promoted
// only once they have caught up. An entry that removes a replica from the group also removes it
// from the in-sync set. The set may then be empty. In this case nothing is acknowledged until the
// leader's next command has restored the set.
package isr
