// Package engine is one node of a replicated log with Kafka's semantics. A node stores replicas of
// partitions, and answers produce, fetch, list-offsets and metadata requests. Each partition is
// replicated by a Raft group of its own. The exception is an unreplicated partition, which has a
// single copy on one node and no Raft group (package direct).
//
// The package uses the clock, the disk and the network only through the interfaces of package env.
// So the same code runs in the simulator and on a real machine. All calls into a node, and all its
// callbacks, happen on one event loop, so it has no locks.
//
// # Life of a node
//
// Format prepares an empty data directory. Start recovers a node from its directory, and calls
// Events.Ready when the node serves requests. Stop ends the node cleanly, with a checkpoint of each
// state machine. Stop first transfers leadership to other nodes. A node that keeps logs also leaves the
// in-sync sets.
// Kill ends the node as a crash would.
//
// The event loop calls a node when a frame arrives from another node (Receive), a timer fires, a
// disk operation has ended, or a client asks for something (Produce, Fetch, ListOffsets, Propose,
// ReadBarrier, Metadata). Each call only records what the replicas have to do. The event loop may
// make several of these calls in one turn. At the end of the turn, the node calls Replica.Flush
// once for each replica that has something to do. Then it sends the messages to each peer together,
// in as few frames as possible.
//
//	client -> Produce -> replica.Propose -> raft -> journals of the leader and the followers
//	when the entry is committed:            raft -> wal.Apply -> acknowledgement to the client
//
// # Where to look
//
// The first word of a file's name says what the file belongs to: the node, one partition on the
// node, the node's role in a managed cluster, or a part with its own state, such as the forwarder.
//
//	What happens in a turn of the event loop?                    node_turn.go, node_ticks.go
//	What does a start do, and in which order?                    node_recover.go, node_first_start.go
//	What does a clean stop do? Which nodes lead after it?        node_stop.go, node_leave.go
//	What happens when a write or a sync fails?                   node_disk.go, node_stop.go (fail)
//	Which messages of other nodes are refused?                   node_receive.go
//	How is a restored backup or snapshot recognized?             package rollback, node_rollback.go
//	How do messages leave, and which are dropped?                node_send.go
//	Why does the journal not grow for ever?                      node_release_journal.go
//	What happens when a disk is full?                            node_full_disk.go, node_full_disk_reserve.go, journal/admit.go
//	Which states can a node have? Can it serve clients?          package readiness, node_readiness.go
//	What does a node wait for after its start?                   readiness/learning.go, readiness/catch_up.go
//	What may the parts of a node read of it?                     node_view.go, package nodeview
//	Is a peer down, is a link broken, or is this node cut off?   node_peers.go, package peers
//	What if heartbeats arrive, but entries do not?               node_probes.go, replica/give_way.go
//	Which nodes may lead, and when does a leader hand over?      node_leader_priority.go, replica/leadership_transfer.go
//	What do Kafka clients get during an election?                guide_elections.go, kafka/leaders.go
//	Where does a node that is cut off send its Kafka clients?    guide_leaders.go, kafka/cut_off.go
//	And one on the larger side of a split network?               guide_split.go
//	Which addresses do Kafka clients get?                        guide_addresses.go
//	Which clock decides how old a record is?                     package clocks, node_clock.go
//	What do nodes tell each other about themselves?              node_announce.go, node_settings.go
//	What if a partition has lost half of its copies?             partition_survivor.go, recovery_plan.go
//	How does one node go on after a majority is lost?            node_takeover.go, node_salvage.go
//	What are the limits, and how much of them is used?           config.go, node_bounds.go
//
//	Which states can a partition have on a node?                 partition_phase.go
//	How do replicated and unreplicated partitions differ?        partition_kind.go
//	When is a produce refused, and when is it acknowledged?      partition_produce.go, partition_replicated.go
//	What happens when producers send too much?                   package admit, partition_admission.go
//	Where are the timestamps of produced records corrected?      partition_produce.go, node_clock.go
//	When does a batch of a transaction wait, and for whom?       partition_transactions.go
//	How does an operator find and abort a transaction?           partition_producers.go
//	When do fetches wait?                                        partition_fetch.go, package reads
//	When does a follower serve fetches?                          partition_follower_reads.go
//	What happens to requests that a new leader gets too early?   partition_early.go
//	When are records deleted, and when their files?              partition_retention.go, wal/trim.go
//	When does leadership move to the preferred node?             partition_leadership.go
//	How is a damaged file repaired?                              partition_repair.go, node_scrub.go
//	What if a replica lost a vote or an acknowledged entry?      partition_replace.go
//	When does a follower leave the in-sync set?                  replica/in_sync_set.go, package isr
//	How does a command of Execute reach the leader?              forwarder.go, node_requests.go
//	How does a backup get several states of one moment?          partition_hold.go
//	What if replicas differ?                                     replica/compare.go, partition_difference.go
//	How does a follower get a snapshot?                          replica/snapshot_install.go, node_ship.go
//	What if the snapshot does not fit on its disk?               partition_snapshot_room.go
//
//	How does a node follow the cluster's metadata?               managed.go
//	When does a node create or remove a replica?                 managed_replicas.go, managed_leftover.go
//	When is a move of a partition complete?                      managed_moves.go
//	Why does a move never delete the last good copy?             partition_verify_move.go, partition_verify.go
//	How does a node know the leaders of partitions elsewhere?    managed_leaders.go
//	Why does a client of a new topic find its leaders at once?   managed_new_leaders.go, replica/first_election.go
//	Who changes topics and nodes, and what is refused?           managed_admin.go, package controller
//	How does any node pass a command on to the controller?       managed_commands.go
//	How does a node register, and report to the controller?      managed_reports.go
//	How does a client make the preferred leader lead?            managed_elections.go
//	Who moves partitions away from a node that drains?           controller/moves.go
//	When does the topic of consumer groups get more replicas?    controller/moves.go, metadata/plan_grow.go
//	What is different if the partitions are a program's states?  controller/own_topics.go
//	When does a node count as silent, and what happens then?     controller/controller.go
//	When are transactions enabled? How do markers travel?        managed_transactions.go
//
// # Promises
//
//   - A batch is acknowledged once it is committed, applied, and durable on at least
//     min.insync.replicas in-sync replicas, the leader among them.
//   - If a produce fails, the batch was not written and never will be, unless
//     ProduceResponse.Unknown is true.
//   - ListOffsets and linearizable fetches see everything that was acknowledged to any client
//     before the request. Other fetches return committed records, but not necessarily the newest.
//   - Requests with ReadCommitted see the log only up to the first open transaction, and fetches list
//     the aborted transactions in their batches.
//   - A command of Execute is applied at most once, and never if it fails with a known outcome. The
//     result of ReadIndex covers everything that was committed before. Oracle: passed-on.
//   - A damaged partition never stops other partitions.
//   - A failed write or sync stops the node, and the data that was to be written is not
//     acknowledged. A full disk does not stop the node: see "A full disk".
//   - Start never formats a directory. If the directory is empty, or belongs to another node or to
//     another kind of state machine, the node ends with an error.
//
// # Static and managed clusters
//
// The nodes and partitions of a static cluster are listed in its configuration, and must not change
// after the data directories were formatted. If Topology.Metadata is set, the cluster is managed:
// its nodes, topics and placement are replicated state (package metadata), which can change. Raft
// group 1, the metadata group, keeps that state. Every node has a replica of the group: 1, 3 or 5
// of them vote, the others are learners. The leader of the group is the controller. The method
// Administer changes the state, and the method Cluster returns the state that this node knows.
// After a ClusterBarrier, the returned state includes everything that was acknowledged before the
// barrier.
//
//	Administer -> metadata group -> state on every node -> package hosting -> replicas are created and removed
//	                                                    -> package replica -> members of groups change
//
// Each node compares the state with the groups in its journal, and creates and removes replicas
// until they agree. The state names the target replicas of each partition, which are the nodes that
// should store it. The leader of the partition changes the members of the group until they are on
// these nodes. It removes a member only after those that stay have verified their copies.
// Then it reports this to the controller and hands leadership to the preferred node.
// The leader also gives the log the settings of the topic. The controller plans the moves away from
// nodes that drain. No node stores which of these steps remain. After an interruption, or on a new
// leader, the state and the groups are compared again, and the difference shows what remains to be
// done.
//
// Nodes send reports to the controller, for example of their address or of a completed move. A node
// repeats a report until the state contains it. Clients can ask any node for the leader and the
// in-sync replicas of a partition, because the leader reports both to the nodes that have no
// replica of it.
//
// Details:
//
//   - Topology.Metadata must be the same on all nodes. Other differences between the configurations
//     cannot make the replicated state differ: the first state of the metadata depends only on the
//     cluster id, and each node registers itself. New logs begin with the same settings on all
//     nodes (firstSettings), and get the settings of their topic through a command in the log.
//   - A node that does not know a topic asks the controller for the newest state. The node tells
//     clients that the topic is unknown only if the newest state does not have the topic either.
//   - If a voter of the metadata group is silent for VoterSilence, a running learner replaces it as
//     a voter. Both are changed in one joint configuration change, so the number of voters never
//     drops.
//   - A node joins in three steps: it is announced (metadata.RegisterNode), formatted with
//     FormatJoin, and started. To remove a node, drain it with DrainNode, wait until it stores
//     nothing, and use RemoveNode. A lost node is removed by force, and new replicas on other nodes
//     replace its replicas.
//   - Each node takes its address from its own configuration, and registers it in the metadata. The
//     other nodes try two addresses: first the registered one, then the one in their own
//     configuration. So nodes find each other even if all addresses change at once (package
//     adapter/rpc).
//   - The limit for uncommitted entries is computed from the number of nodes in Topology.Nodes
//     (Config.journalConfig). If the cluster will have more nodes than that, set
//     Journal.PendingBytes.
//   - The journal also lists the unreplicated partitions of the node. So a node detects that the
//     files of such a partition were lost. An unreplicated partition cannot move, so a node that
//     has one cannot be drained. If the node's disk is replaced and formatted, the partition begins
//     without records.
//   - The other nodes drop everything that a removed node sends. So the removed node does not learn
//     that it was removed. It keeps trying to reach them until an operator stops it.
//
// # Transactions
//
// Package transactions describes the protocol and its promises. The leaders of the partitions of
// GroupTopic coordinate transactional ids as well as consumer groups, so only managed clusters have
// transactions. They are enabled for good when the first transactional producer starts
// (metadata.EnableTransactions). Unreplicated partitions take part in no transaction.
//
// # Time
//
// The wall clocks of a majority of the nodes decide when records are old enough to be deleted, and
// whether the timestamps of new records are too far in the future. Nodes announce their clocks to
// each other (package clocks). If a node's clock is more than a minute away from the clocks of the
// majority, the node transfers its leadership to other nodes. A node deletes records because of
// their age only while it knows the clocks of a majority. A large step of a majority's clocks counts
// only after a day, also across restarts.
//
// # Damage
//
// The method Metadata shows for each replica which of these states it is in:
//
//	opening    The log is being opened.
//	serving    It takes part in its group. Damaged files are fetched from other replicas meanwhile.
//	repairing  The log cannot be opened, because files are damaged. Other replicas still have these
//	           files. The replica serves once they are fetched.
//	fenced     It is out of service, usually because it may have lost votes or acknowledged entries.
//	differs    The replicas have different content. It keeps its files, and waits for ChooseReplica.
//	asking     It asks the leader of its group for a new replica id.
//	adopting   It starts again under the new id, as a learner. Then it serves.
//
// A scrub reads all files at ScrubBytes a second, so that damage is found while other replicas have
// good copies.
//
// If the code of a replica or of its state machine panics, the replica is fenced until the process
// ends. It does not ask for a new id, because a replica with a new id would run into the same bug.
//
// # Damaged files of a log
//
// If files of a log are damaged but the journal is not, the journal still has the replica's votes
// and entries. So the replica keeps its id, and the files are replaced one by one. Each file is
// fetched from another replica, verified by its checksum and renamed into place. If all copies are
// damaged, the file is put together from the batches that are good in any of them. If no replica has
// some batch whole, the method Metadata lists the offsets of the damaged file, reads of damaged
// batches get KAFKA_STORAGE_ERROR, and the node asks the other replicas again at intervals of
// RepairEvery.
//
// Sometimes a log cannot be opened until a certain file is repaired. If all other replicas have
// deleted this file in the meantime, the replica is replaced as the next section describes. The repair
// waits for a node that is down only if the group needs that node to grant the replacement.
//
// # Lost votes and entries
//
// If the journal has lost data of a replica, the lost data may include a vote or an acknowledged
// entry. The replica is then fenced: no process sends a message under its id again. It gets a new
// id in these steps:
//
//  1. The node reports the loss to the group, and repeats the report at intervals of LostEvery.
//  2. The leader proposes one membership change, which removes the old id and adds a learner with
//     the next free id. Only the process that has sent the report may use the new id. To ensure
//     this, the report contains the random number of the disk, the incarnation (a number that grows
//     with each start) and a random number of its own. The leader repeats these numbers in its
//     answer.
//  3. The node writes the new id to the journal. Only then does the replica use it.
//  4. The replica begins with its newest undamaged checkpoint. A checkpoint has only committed
//     state, so it is valid under any replica id. The disk has two copies of each checkpoint. If
//     both are damaged, the replica begins with an empty log, and keeps the undamaged segments.
//
// If the node crashes before the replica serves, the replica is fenced again, and the next process
// asks for another id. FormatReplace formats a new disk on which all replicas begin in this way.
//
// # Rollbacks of a data directory
//
// A directory that was restored from an old copy has lost votes and entries without any sign of
// damage. The other nodes can detect that, because they remember the highest incarnation of this
// disk that they have seen. In a managed cluster, the node's registration also contains this
// incarnation. The other nodes reject the node's messages and tell it why. The node then fences all
// its replicas for good and ends with ErrOutdated. In a managed cluster it also begins a new life
// of its disk, so that it asks for fresh ids in groups that are younger than the copy.
//
// A copy that was made while the node ran, or that was started often enough, has an incarnation that
// looks right. So each frame also says how far the sender's journal is durable, and the receivers store
// that. They refuse a new process whose journal has not come so far, and pass their knowledge on. A
// directory whose files were copied notices that itself, and waits until enough nodes have accepted it
// (package rollback).
//
// Known gaps:
//
//   - A snapshot of a disk is not detected by nodes that know of no later write. Together with
//     them, it can form a majority that lacks acknowledged entries.
//   - A node that crashes forgets what it saw in its last 50 ms, and after a power loss in its last second.
//   - The registration does not reveal a copy from an earlier life of the disk (journal.Journal.Life).
//   - Unreplicated logs continue from the state of the copy.
//
// # A majority that is lost for good
//
// If one of two voters is lost, the other one has every committed entry, and goes on by itself once
// the loss is certain (partition_survivor.go). For other groups that cannot elect a leader,
// PlanRecovery finds the newest copy, and an operator continues with it (Node.RecoverPartition).
//
// If a majority of the nodes is lost for good, an operator can make one stopped node continue alone
// (TakeOver). In a managed cluster, lost nodes that return are refused. In a static cluster, they
// start again from the state of the node that took over.
//
// Known gap: the lost nodes that return may be a majority of the cluster. If none of them reaches a
// node that knows of the takeover, they elect a leader and serve their old records.
//
// # A full disk
//
// A node whose disk is full keeps running, and needs no restart once there is room again. Until
// then:
//
//   - Leadership moves to nodes that have room.
//   - Reads go on.
//   - Produce requests get KAFKA_STORAGE_ERROR. A leader that has room gives the same answer while
//     the voters with room are too few for a majority.
//   - A follower accepts the records of an append only if they all fit, or a journal file's worth of
//     them. An entry that does not fit is refused as a whole, so nothing is half-written.
//   - Some room in the journal is reserved for entries that keep a group alive and let it make
//     checkpoints. Records do not use this room.
//   - Consumer groups go on and transactions end, until they have used up a reserve in the journal
//     (StorageStatus.ReserveBytes). Oracle: reserve.
//
// A node whose journal is close to Journal.MaxBytes refuses entries in the same way, except that a
// follower lets records in small appends use half of the reserved room. The node keeps
// its leadership, because checkpoints will soon make room in the journal. The uncommitted entries
// of all leaders together are limited so that they fit into each journal (Config.journalConfig).
// Otherwise two leaders could wait for ever for room in each other's journal.
//
// These operations free space, and work on a full disk:
//
//   - Deleting records. The node accepts one trim per partition every two seconds. Normally the
//     trimmed segments are removed after the next checkpoint. If there is no room for a new
//     checkpoint, the previous one is rewritten without these segments (package wal). Segments that
//     were written after the previous checkpoint stay. They take up at most CheckpointBytes in each
//     log.
//   - Deleting records on a follower that is behind. The leader sends it the log start offset, so
//     that the follower can delete records before it has received the trim.
//   - Deleting a topic, and other metadata commands that create nothing.
//   - Removing the replica of a deleted topic, or of a partition that has moved away. The node
//     removes the files first and the group from its journal afterwards, because the second step
//     needs room for a new journal file.
//
// The scenario filled-disk simulates the deletion of records on full disks. Tests of this package
// check the deletion of topics and the removal of replicas.
//
// A start needs no room either. The journal continues in its newest file (package journal), and a
// checkpoint that was interrupted is completed by renames (package checkpoints). Oracle:
// start-without-room.
//
// Known gaps, which last until something else frees space:
//   - GroupTopic cannot be created. Package adapter creates it before the disk is full.
//   - New damage needs room. A start that finds some in the journal takes the last spare file, and
//     waits if that is gone. A replica whose checkpoint has lost a file may not open.
//
// # Bounds
//
// Each queue and cache has a limit, which is a field of Config. docs/reference/bounds.md lists all limits,
// and says what happens when they are reached. Node.Bounds, and metrics such as bound_used_bytes
// and bound_limit_bytes, show how much of the limits for the whole node is used.
//
// # Limits and known gaps
//
//   - Only the leader of a partition answers produce requests and reads of the partition, except
//     for fetches that name a rack (FetchRequest.Rack).
//   - The engine does not repair the files of a state machine that is not a log. It can only
//     replace the replica.
//   - An unreplicated partition (package direct) that lost records is fenced until an operator
//     recovers it. That is not possible while the disk fails to read its files.
//
// # Error codes
//
// A new leader does not serve requests until it has committed an entry in its term. Until then, they
// wait for up to a second. Then the node uses the same error codes as Kafka: a produce gets
// NOT_LEADER_OR_FOLLOWER, and can be retried because nothing was written. Reads get
// OFFSET_NOT_AVAILABLE. When the limit for waiting requests or for memory is reached, further
// requests get THROTTLING_QUOTA_EXCEEDED, and can be retried.
package engine
