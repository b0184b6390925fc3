// Package checker judges runs of the replicated log. It does not depend on the engine. Its input is
// what clients did (operations), what nodes reported (events) and what the replicas had at the end
// (logs). Each check is called an oracle. The same oracles judge simulated runs and recorded live
// clusters.
//
// # Where an oracle goes
//
// Every oracle and every excuse is declared in this folder or below it. What an oracle needs to see decides where:
//
//	checker       only events, the operations of clients and the final logs; it also judges live clusters
//	judge         the inside of simulated nodes: their state, disks, messages and clocks
//	clientside    what simulated Kafka clients know, such as their transactions and administrative requests
//	userprograms  users' programs: their assertions, their recorded operations and how they exit
//	models        the models with which these oracles compare a run, such as those of a log and a queue
//	excuse        what an excuse is, and how its cost is counted
//
// A client, the simulated world or a tool reports only what it alone can see, such as a crash, a hang or a malformed
// answer. It uses the name of an oracle that is declared here.
//
// # Files
//
//	oracle.go        the records of the oracles, Violation, Verdict and Report
//	any_run.go       the records of the oracles that guard every simulated run, such as crash and hang
//	op.go, event.go  the input, with history.go
//	codec_*.go       the file format of the input, one JSON object a line
//	topic.go         checks that created topics exist on their nodes and for clients
//
// Monitor judges the events of a run while it happens:
//
//	monitor.go           Raft's own properties, durability, and what replicas recover
//	monitor_members.go   configurations
//	monitor_replace.go   fenced and replaced replicas
//	monitor_snapshot.go  snapshots
//	monitor_trim.go      deleted records
//	monitor_damage.go    damaged and repaired files
//	monitor_alone.go     unreplicated logs, which do not use Raft
//	journal.go           the size of the journal
//	monitor_state.go     the in-sync set, members and settings, which replicas derive from the log
//	monitor_answers.go   what the leaders of different epochs tell clients about the end of the log
//	isr.go               the reported in-sync set, compared with the true state of the replicas
//
// Check judges a whole history:
//
//	check*.go            acknowledged writes, reads, offsets, replicas, deletions, and logs that have
//	                     lost a part
//	check_producers.go   the order of the batches of an idempotent producer
//	check_compaction.go  which records compaction has removed
//	compacted.go         finds out what the removed records were
//	consumers*.go        consumer groups: the owners of partitions, and committed offsets. CheckConsumers
//	                     judges them
//	linear.go            the exact check for linearizability, with its proof
//	linear_porcupine.go  a second check by the library porcupine
//	linear_picture.go    porcupine's picture of a violation
//
// # What an event stream must promise
//
// The events of a Monitor must arrive in the order in which they happened, over all nodes. Package
// env documents each kind of event. In addition the Monitor relies on these rules:
//
//   - A turn is one pass through a node's event loop. All events of a turn have the same time.
//     EventRole and EventCommit come before all EventEntry of the turn, or right after them.
//     EventApply and EventProduceAcked come after all of these.
//   - There is an EventRole whenever the role, the term or the leader has changed.
//   - EventEntry comes before the EventWritten that covers the entry. The journal writes and
//     persists the entries of a group in the order of their EventEntry. An entry that was replaced
//     before it was written need not have an EventWritten.
//   - EventWritten and EventPersisted cover either a hard state or entries. If First is 0, the
//     event covers a hard state. Otherwise the event covers entries and has no vote, and its Term
//     is the term of the last entry, or 0 if the node does not report the term. Without the term,
//     the monitor finds the entries only by their order. In this case, all entries must be written
//     in the order of their EventEntry, even those that were replaced.
//   - EventVoteSent is for votes, not for pre-votes. A candidate asks for votes only from the
//     voters of a configuration that the candidate has applied.
//   - If a recovery writes a second copy of a record, that copy has its own EventWritten and
//     EventPersisted. This includes hard states.
//   - EventCrashed marks the end of every process and comes before the first event of the next one.
//   - EventLost covers only bytes that the power loss changed. Every byte in the range of an
//     EventWritten is protected by a checksum, so a record that has lost a byte cannot be
//     recovered.
//   - Event.CheckpointIndex of an EventRecovered is the index of the checkpoint from which the
//     replica starts. If it is 0, there is no checkpoint or its index is not known. Otherwise the
//     first EventApply is for the entry after the checkpoint.
//   - A second EventRecovered in the same process means that the replica has started again, and
//     that everything that it had written is durable. The journal may still be moving such entries.
//   - After EventRecovered, the replica has the initial configuration (Group.Members) until the
//     next EventMembers. If the configuration belongs to a checkpoint, EventMembers comes right
//     after the EventRecovered or EventSnapshot. If it belongs to an entry, EventMembers comes
//     right before the EventApply of the entry. There need not be an EventMembers for index 0.
//   - EventSnapshotStaged comes before the state machine begins to install the snapshot.
//     EventSnapshot comes when the journal record of the snapshot is durable, before any entry,
//     acknowledgement or commit above the snapshot.
//   - EventReplica comes when a new replica id is durable, and before any message with that id. If
//     the process ends before the event, the next EventRecovered has the new id.
//   - An EventLostReported with a replica id means that the replica is fenced durably.
//   - Every replica reports an EventTrim, at the latest in the turn in which it applies the trim
//     command. After a restart it may report the same EventTrim again.
//   - Event.Records of an EventProduceAcked is 0 if the entry is a retry. Then Offset is the offset
//     of the original batch.
//   - EventDamaged and EventRepaired use the same name for the same file.
//   - An unreplicated log has one EventWritten for each batch. It comes when the batch is appended,
//     before any byte of it is on the disk. EventRecovered comes when the log begins to serve.
//   - The program that observes the nodes must add the events that no node can report: EventCrashed
//     and the kinds after it (event.go). For example, a replica that has lost its disk forgets its
//     votes and acknowledgements. Without EventDiskLost, the monitor would report that as a
//     violation.
//
// # Which configuration counts
//
// A decision is judged by the configuration that the deciding replica has applied. A joint
// configuration needs a majority of both halves, and learners never count. Usually the leader is
// the first to report a new commit index. If a follower is the first, the follower's configuration
// may be outdated. So the monitor accepts the commit if the entry is durable on a quorum of the
// follower's configuration or of any newer one. When a leader acknowledges a produce, it may
// already have applied a newer configuration than the one under which the produce was committed. So
// the monitor also accepts the acknowledgement if the entry is durable on a quorum of the older
// configuration.
//
// Votes are checked only if the monitor has got the events of all initial members from the
// beginning. The monitor keeps only the newest vote of a replica. It assumes that the replica may
// have voted for anyone in older terms.
//
// # Promises
//
// The messages of violations depend on the history alone, and not on clocks, the order of maps or
// floating point. So two checks of the same history give the same report. The Checked count of an
// oracle shows whether it judged anything at all. For each oracle, a report counts all violations,
// but lists only a few (see KeptViolations).
//
// # Limits and known gaps
//
//   - If Group.Members is empty, all checks that need a quorum are skipped, even if there is an
//     EventMembers.
//   - Deletions by clients and by size are judged at the end of the run, and only if Log.Retention
//     has the settings. Deletions by time are judged only if Log.Expired has the decisions with
//     their true times, which only the simulator knows.
//   - If a log has Unread ranges, linearizability and duplicates are not judged. Only a caller that
//     knows the disk can judge whether these ranges are really lost.
//   - A leader that was replaced may still answer plain fetches. Operations have no leader epoch,
//     so Check does not compare the log start and end offsets in these answers with those in other
//     answers. The monitor compares the ends, see ObserveAnswer.
//   - Only a caller that knows all disks can judge whether a damaged file could have been repaired,
//     see JudgeDamage. The replicas-equal oracle judges the bytes that a repair wrote.
//   - The monitor asks the disk model only about the journal. Entries below a replica's checkpoint,
//     or in a journal file that was reused, count as durable. Their records are in segments, which
//     the replicas-equal oracle judges.
//   - If the log is compacted (Log.CompactedTo), it is not known when a record was removed.
//     Therefore the oracles do not check min.compaction.lag.ms, or how many bytes remain after
//     retention by size. They check delete.retention.ms only if Log.Tombstones is set, and whether
//     replaced records are gone only below Log.CleanTo.
//   - Values must be unique within a partition. Validate refuses other histories.
//   - The caller must judge whether a run made enough progress, because a history does not show
//     what would have been possible.
//   - Retries have no oracle of their own. The lost-write oracle checks that a retry is answered
//     with the offset of the original batch. The replicas-equal oracle checks that all replicas
//     have the same table of producers, which is part of the fingerprint.
//   - ListOffsets operations must ask for the latest offset.
//   - Porcupine checks windows in log order, so it misses violations between operations in
//     different windows. The exact check finds all violations.
//   - Porcupine's time limit is wall-clock time. If it expires, only the exact check counts.
package checker
