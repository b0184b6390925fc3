// Package transactions coordinates Kafka's transactions. It gives each transactional id one producer at a
// time, remembers which partitions a transaction has written to, decides how the transaction ends, and
// sends the decision to these partitions as markers.
//
// # A guided tour
//
// transaction.go has the rules for one transactional id. state.go applies them to the replicated [State],
// and command.go encodes commands and answers. coordinator.go has the [Coordinator], which exists only on the
// leader of the raft group. It proposes the requests of clients, and markers.go does what follows from the
// state: it sends markers, and aborts transactions that take too long. room.go forgets ids that have expired, or
// whose room a new one needs. takeover.go keeps epochs from repeating after the state was set back.
//
// Every decision is made when an entry is applied, and every request is an entry, also one that is
// refused. So a leader has nothing to lose, and a deposed one cannot give a wrong answer.
//
// The state is a part of groups.State: the partitions of __consumer_offsets store both.
//
// # The way of a transaction
//
//  1. The producer sends its first batch to the leader of a partition. The leader asks the coordinator,
//     which adds the partition to the transaction (Add). Older clients have added it themselves, and the
//     coordinator only confirms that (Verify).
//  2. The answer is a permit (producer.Permit). The leader proposes the batch together with the permit,
//     which opens the transaction in the log. A log refuses a batch without a valid permit, unless the
//     transaction is open already. Offsets of a consumer group need a permit in the same way.
//  3. The producer commits or aborts (End). This entry is the decision.
//  4. The coordinator sends a marker to each partition until it is acknowledged. Then the transaction is
//     complete, and the producer can begin the next one.
//
// A batch may arrive after the marker, with a permit from before the decision. If it opened the
// transaction again, nobody would end it, and readers would stop there for ever. So a marker makes all
// earlier permits of its coordinator invalid in that partition (producer.Fence).
//
// # Two versions of the protocol
//
// With KIP-890 (transaction.version 2), each transaction has an epoch of its own. Clients without it keep
// their epoch. The coordinator cannot tell their transactions apart, so a request that is delayed until the
// next transaction of the same producer counts for that one. Apache Kafka has the same gap (KAFKA-17754).
//
// # Promises
//
// The name in brackets is the check of the simulator that finds a broken promise (docs/reference/oracles.md).
//
//   - The records and offsets of a transaction become visible in all its partitions, or in none.
//     [atomic-transactions]
//   - A transaction whose commit was acknowledged becomes visible. One that was not committed never does.
//     [atomic-transactions, read-committed]
//   - Once Init has succeeded, earlier producers with the same transactional id can commit nothing.
//     [fencing]
//   - A transaction is aborted when its timeout is over, and its markers are sent until they have arrived.
//     [transactions-end]
//   - An id stays for the longest timeout after its last transaction, unless it expires earlier. After that
//     time it makes room for a new one, the oldest first. [room-for-ids]
//
// # Formats
//
// Numbers are varints. Texts and lists begin with their length.
//
//	entry    the byte 2, which no entry of package groups begins with; then all fields of a Command
//	answer   code, producer id, epoch, whether sequences begin at 0
//	state    all transactional ids in ascending order, each with all fields of a Transaction
//
// # Limits and known gaps
//
//   - A partition of __consumer_offsets has at most 65,536 transactional ids. If all of them are in use or
//     have finished within the longest timeout, further ones are refused.
//   - An id also makes room if its producer still runs, and only rests. The producer then gets the same
//     errors as after an expiry.
//   - A partition accepts no marker if it has too few replicas in sync, or if it has no open transaction and
//     the reserve of its full disk is used up. Until it does, the producer cannot begin another transaction.
//   - If a group continues alone after the loss of its majority (engine.TakeOver), it may have lost a marker
//     or a decision. An operator then has to abort the transaction (docs/kafka/kafka.md).
//   - There is no two-phase commit for external coordinators (KIP-939).
package transactions
