// Package replica runs one member of one raft group. A Replica connects a RawNode of
// go.etcd.io/raft/v3 with the node's journal, the state machine and the network.
//
// # Files
//
//	replica.go, lifecycle.go       the type Replica, and the stages of its life
//	ready.go, apply.go             what raft wants to be written, applied and sent
//	apply_held.go                  committed entries that wait while other goroutines use the state
//	receive.go, tick.go            messages and ticks
//	propose.go, waiters.go         proposals, and how they wait for their acknowledgement
//	reads.go, lease.go             linearizable reads
//	in_sync_set.go                 the in-sync set (package isr)
//	campaign.go, connections.go    when a replica campaigns
//	first_election.go, election_pace.go
//	                               elections in new groups, and on slow machines
//	leadership_transfer.go         when a leader hands over leadership
//	give_way.go                    how it does so if its entries do not get through
//	quiescence.go, quiescence_node.go, tick_pace.go
//	                               idle groups, and ticks that are skipped
//	shared_heartbeats.go, shared_heartbeats_node.go, catch_up.go
//	                               heartbeats and missed entries of thousands of busy groups
//	membership.go, membership_steps.go
//	                               how a leader changes the members
//	removal.go                     how a removed replica ends
//	recover.go, replacement.go     the start of a replica, and its replacement after a loss
//	checkpoint.go                  when checkpoints are made
//	snapshot_send.go, snapshot_install.go
//	                               snapshots for members that lag far behind
//	snapshot_unthrottle.go         when commits wait for a snapshot
//	compare.go, difference.go      how replicas are compared, and what follows if they differ
//	survivor.go                    how one of two voters goes on without the other
//	takeover.go                    how one replica continues alone
//	valid.go                       the invariants of a replica and of its in-sync set
//
// # A turn of the event loop
//
// Each event (a message, a tick, a completed write, a request) only records what has to be done,
// and asks the node for a Flush. At the end of the turn, the node calls Flush once for each replica
// that asked for it. Flush proposes everything that was queued in the turn as one MsgProp; raft
// broadcasts once for each MsgProp, so a busy leader sends few messages. Flush then starts at most
// one ReadIndex round, processes raft's Ready until nothing is left, and answers the requests that
// are complete. The contents of a Ready go three ways:
//
//	journal        <- MsgStorageAppend: entries and hard state. When they are durable, raft's
//	                  responses are sent (votes and acknowledgements of appends)
//	state machine  <- MsgStorageApply: committed entries, which are applied within the turn,
//	                  unless a machine.Sharer is not free
//	network        <- all other messages. They are sent without waiting for the journal, so the
//	                  followers write entries at the same time as the leader
//
// At its end, Flush checks that the state of the replica does not contradict itself (lifecycle.go).
//
// # Acknowledgement
//
// A proposal is acknowledged when it is committed, applied, and durable on at least min ISR in-sync
// members, including this leader. Min ISR is Kafka's min.insync.replicas. A quorum alone is not
// enough, because it may be smaller than min ISR (KIP-966 has the details). The leader knows from
// raft's Match which entries are durable on a member, because a member acknowledges entries only
// after it has synced them.
//
// A proposal that waits for its acknowledgement is identified by term and index. When the replica
// loses leadership, it answers all waiting proposals with an unknown outcome, because the next
// leader may still commit their entries.
//
// # Reads
//
// A linearizable read waits for a ReadIndex round that began after the read arrived, or is answered
// at once from a lease. Package lease has the rules and their proof. Raft's own leases are not
// used, because they count ticks instead of reading a clock. The leader keeps renewing its lease
// for a while after the last read that used it. During a stream of reads without a lease, the rounds
// go only to the quickest majority (read_quorum.go).
//
// # Elections
//
// A closed connection is a hint that the leader is gone. But the followers may have promised the
// leader that, for a while, they will not help to elect another one (package lease). As soon as
// these promises have ended, the followers forget the leader, and campaign one after the other. If
// the connection stays open, raft's election timeout detects the silent leader. A campaign that
// fails is repeated earlier than raft would repeat it (campaign.go). If several elections in a row
// fail, because disks, links or processors are slow, the members wait longer for the next one
// (election_pace.go). In a new group of a managed cluster, the first voter in the list should
// become the leader. So the other members wait for up to 5 s before they campaign, as long as the
// node of the first voter is up (first_election.go).
//
// A leader hands over leadership in three cases (leadership_transfer.go): on request, before a change of the membership
// removes it, and when its disk stalls. The disk counts as stalled if a write of the journal takes longer than
// StallAfter while another member stores entries in half of the time that the write has taken. The leader repeats its
// request to the successor for half an election timeout. Unless its disk stalls, it first answers its proposals. If no
// member can get its whole log, it gives way (give_way.go).
//
// # Quiescence
//
// The replicas of an idle group are quiescent: they neither tick nor send messages (quiescence.go,
// quiescence_node.go). Package quiet has the rules. A request other than a read, a raft message other
// than a heartbeat, or any change of a replica wakes the group in the same turn. A read normally
// costs only one round of heartbeats (see noteRead). In addition, every quiescent replica is checked
// once in 200 ticks, in case an event failed to wake it.
//
// # Membership
//
// The membership is the result of the configuration changes that this replica has applied (package
// membership). Config.Genesis names only the members with which the group starts. Each checkpoint
// contains the membership at its index. A replica starts with this membership, and applies the
// later changes from the log. Raft's configuration, the nodes of the members, the in-sync set and
// the check of senders all follow from the membership.
//
// Config.Targets names the nodes on which the members should be. The replicas on these nodes are
// called the target replicas. The leader changes the membership one step at a time, until the
// members are the target replicas. It does not store a plan. Instead, it derives the next step at
// each tick from the present state, so nothing has to be handed over after a crash or an election:
//
//	joint configuration               -> end it; if this would remove the leader, the leader hands
//	                                     over leadership first
//	learner that has caught up, while
//	    the group has too few voters  -> promote it; if there is a single voter and there should be
//	                                     three or more, promote two learners at once
//	member that is reported lost and
//	    should stay in the group      -> replace it: a learner with a new id joins on its node
//	voter that will never vote again
//	    and is no target replica,
//	    while a majority of the other
//	    voters is in sync             -> remove it
//	node that should have a member
//	    and reports that it has none  -> a learner joins there
//	all target replicas have caught
//	    up, or are voters already,
//	    and a majority of them is in
//	    sync                          -> one joint change gives them votes and removes the other
//	                                     voters
//	learner that is no target replica -> remove it
//
// The last two steps wait until the members that stay have verified their copies (membership_copies.go).
//
// In a static cluster there are no target replicas. The members then stay where they are, and only
// the first three steps apply. A leader takes these steps only after an entry of its own term is
// committed and applied. A replica that was removed still votes until no member can need its vote
// any more (removal.go has the reason).
//
// A replica accepts messages of a member only if they come from the member's own node, and from the
// disk for which the member got its id. If the receiver has not yet applied the change that adds
// the sender, it accepts the message without this check, because the receiver may have been away
// for a while, and the sender may be the new leader. A sender that was removed is told so, and
// fences itself for good.
//
// # A replica that may have forgotten promises
//
// Votes and acknowledgements are promises. A replica may have forgotten some after damage of the
// journal, or after a start with a blank disk. It must then not send any message under its old id.
// The same holds for a replica that has stopped because the group has removed it. Its node repeats
// a report (Lost) until the leader has replaced the replica and has answered with a new id (Grant).
// The node writes the new id to its journal before a new Replica uses it. The new Replica catches
// up as a learner. It starts from the node's own checkpoint, which contains only committed state
// and is therefore valid for any member.
//
// # Snapshots
//
// If a member needs entries that the leader's journal no longer has, it gets the newest durable
// checkpoint as a snapshot. The checkpoint must include the newest membership, because raft drops a
// snapshot whose configuration lacks the receiver. The raft message contains only a reference to
// the manifest; the files are transferred separately (package ship).
//
//	no snapshot -> staging -> staged -> installing -> no snapshot
//
// The receiver gives the message to raft only when all files are on its own disk, because raft
// cannot undo the installation of a snapshot. The installation then has these steps, in this order:
//
//	1  the state machine replaces its state by the snapshot, durably, and marks its checkpoint
//	   as installed
//	2  the journal drops the group's old log, lets the log continue after the snapshot, and stores
//	   the hard state that raft has issued together with the snapshot
//	3  the responses of raft are sent, and the entries and hard states that have waited for the
//	   installation are stored
//
// If the process crashes between steps 1 and 2, Recover completes the installation. It recognizes
// this case by the checkpoint that is marked as installed. Without this mark, Recover would have to
// conclude that the journal has lost its end. If the state machine fails in step 1, the node makes
// a new replica from the disk (Host.Reopen). Raft ignores a snapshot from a leader whose term is
// over, and the staged files are kept for the next leader's message. A newer snapshot replaces an
// older one.
//
// While a member reports nothing, the sender repeats the message, because the message or the
// member's report may have been lost. The sender gives up a snapshot if it makes no progress for
// SnapshotTimeout, if the member reports a failure, or if the node of the member disconnects or
// restarts. Raft then probes the member again.
//
// # Comparison
//
// If the state machine is a machine.Comparer, the leader compares its digest with that of each
// member at equal applied indexes (compare.go). A member also differs if it has committed entries
// that the leader lacks, or if the leader's snapshot does not continue its log. If the state machine
// asks for it, all replicas then stop until an operator has chosen one (difference.go).
//
// # Promises
//
//   - No difference is reported while the replicas have the same committed entries. Oracle:
//     honest-difference.
//   - Logs with different records stop, even if they are idle, and stay stopped across restarts.
//     Oracle: difference-noticed.
//   - A leader accepts proposals and reads only after an entry of its own term is committed and
//     applied. Oracle: aborted-read.
//   - A removed replica votes until no member can need its vote any more. Oracle: membership.
//   - Voters are exchanged only while a majority of the new ones responds. Oracle: membership.
//   - A leader that is not the first target replica, or members that are not the target replicas, do
//     not stay so while nothing is wrong. Oracle: deadlines.
//   - A panic of raft or of the state machine fences only this replica. Its RawNode is never used
//     again, and the node continues with its other replicas. Oracle: fenced-speaks.
//   - Applied entries, changes of the in-sync set and memberships are the same on all replicas,
//     because they come only from the log. A configuration change that does not fit is skipped on
//     all replicas. Oracle: group-state.
//   - Term and vote survive the installation of a snapshot, even if a crash interrupts it. Oracle:
//     recovered-state.
//   - While the disk is full, only small proposals that make room are accepted. Appends are cut to
//     the room that Config.Accepts reports; raft sends the rest again. An append that is cut to
//     nothing can still commit the entries before it. Oracle: convergence.
//
// # Limits and known gaps
//
// Only a leader can replace members, and it never replaces itself. If too many members have
// forgotten their promises, the others are not a quorum and cannot elect a leader. The group then
// stops for good, but it gives no wrong answers. The last resort is to let one replica continue
// alone (takeover.go).
//
// After three elections have failed on slow disks or links, the members wait eight times as long before the next
// one, and up to 24 times as long if the first voters are down. So a group may lack a leader for up to 24 s
// after such a fault has ended, with the default tick.
//
// An answer to a pre-vote waits for the journal. If other groups keep a slow disk busy, a member may begin its own
// campaign while its answer to a rival still waits. Both then become candidates at the same moment. If the majority
// needs both, their votes split, and in rare cases they do so for several seconds.
package replica
