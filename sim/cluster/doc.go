// Package cluster runs the production engine on simulated machines, with simulated clients and the faults of a
// Schedule. The same Schedule always gives exactly the same run.
//
// The machines, their faults and the phases of a run are in package sim/world. This package makes the
// engine's node a guest of that world, and plays its operators. It writes what it learns about the nodes into
// sim/cluster/view, which the oracles in checker/judge read.
//
// # Reading order
//
//	cluster.go, hooks.go    a run, and how it enters the world
//	host.go, process.go     a node on its machine; config.go has its configuration
//	run.go, converge.go     the boot and the load; the phases after the faults, also in chores.go
//	readback*.go, result.go the logs and the result at the end of a run
//
//	tracer.go               passes the events of nodes to everybody who wants to know them
//	tracker*.go             follows groups and replicas; groupphase.go names their protocol phases
//	call.go, watched.go     requests of clients over simulated links, and the answers of nodes
//	kafka_port.go           the TCP port at which a node serves stock producers
//	workload.go             the interface of a workload; client_view.go is for those of sim/cluster/clients
//
//	fault.go, fault_*.go    the kinds of faults that only the engine has, and whom faults strike
//	atlas.go, damage.go     how much damage is allowed, and where; lost.go has what a power loss destroys
//	operator*.go            the operators of managed clusters; chooser.go chooses one of replicas that differ
//	exercise*.go            runs in which an operator tries anything (Schedule.Operator), with phases of their own
//
//	schedule.go             what programs need of packages schedule and runs to write a scenario
//
// # Phases
//
// In the first phase the load runs under the faults of the schedule.
//
// The second phase heals some nodes, which are called the core. The core is all nodes or, if the
// schedule's Heal is HealQuorum, a random selection that holds a quorum of every group. All other
// nodes are broken for the whole phase: down, without power, paused, or cut off in one direction or
// both. The core must settle within HealNs. A settled core fulfils these conditions:
//
//   - Every group has a leader, and every operation has an answer.
//   - All replicas in the core are in sync and have applied the same entries.
//   - A produce is acknowledged in every partition that has at least min ISR replicas in the core.
//   - No replica in the core has files that it does not need, such as deleted segments.
//   - Every node tells clients the right leaders, in-sync sets and addresses.
//   - If all nodes were healed, each partition has been quiescent for a while. This is only
//     demanded if Engine.IdleNs is set and at most 300 ms.
//
// In the third phase the other nodes are healed as well, and the whole cluster has HealNs to
// settle.
//
// In the last phase nobody sends requests, and the nodes must end all work that they have in progress.
// With Schedule.Chores, they then get new work, which they must finish in time. With this or with
// Schedule.Restart, the leaders must return to their preferred nodes. With Schedule.Restart, all nodes then
// restart and settle again. Finally every log is read from its leader, and the copies on all replicas
// are compared by their digests.
//
// If the nodes do not settle in time, or a task has missed its deadline, the run goes on for up to ten
// times HealNs, with a few writes to each partition. Nodes that settle then violate "timely-recovery",
// and the run continues. Whatever is still stuck violates "convergence".
//
// # What damage excuses
//
// Some failures are not a violation if a disk was damaged. Damage means flipped bits, unreadable
// sectors, lost and misdirected writes, lost names or ends of files, a lost disk, or one that is
// restored from an old copy. Crashes, power losses and network faults excuse nothing.
//
// A set of rules, the fault atlas, allows damage only where fewer than half of a group's replicas
// are damaged. At the end of the journal, where no later batch and no seal proves that the bytes
// were durable, damage can look like an incomplete write. Only unreadable sectors, lost names and lost ends
// are injected there, because these can always be detected.
//
// Damage stops excusing when the replica is repaired or replaced: for 300 ms, the disk has had no damaged
// bytes that the replica needs, and the replica has served and been in sync (damage_end.go). Until then,
// the replica may be fenced for damage, but never for a panic, and its in-sync state is not
// judged. Its group still has to work. After the replica's node is healed, the replica must work
// again: either its files were repaired, or it was replaced under a fresh id, has caught up and has
// a vote. A node that lost its disk is formatted again, as an operator would do.
//
// An unreplicated partition (Schedule.Unreplicated, Fault.Unreplicated) has only one copy, and the
// atlas does not protect it. Damage to that copy excuses two things: the partition may
// lack records that it reports as lost, and it may serve nothing while the damage is on the disk.
// Missing records that are not reported, changed records and failures of other partitions remain
// violations. As in the journal, no damage is injected that looks like an incomplete write.
// Segments are therefore not damaged after the recorded durable end, and no write to them is lost
// or misdirected. After a lost disk the partition begins a new log, which is not compared with
// operations on the old log.
//
// If Schedule.Beyond is set, the atlas allows any damage. If the cluster does not settle after
// everything was healed, or a log cannot be read, the run looks for a proof that no correct system
// could recover. There are two kinds of proof. The first: because of damaged journals or lost
// disks, less than a quorum of a group's replicas still know all their votes and acknowledged
// entries. The second: some bytes of a log have no undamaged copy on any replica. Result.Unrecoverable
// has the proof, which excuses only its own group. All other groups must settle, and their logs are
// read and judged. Only if the metadata group is lost, those that do not settle are excused with it.
// Without a proof the run fails.
//
// # Managed clusters
//
// The topic of the load is created through the cluster's own metadata group, which is group 1. The
// run adds a group to its table when the first event of the group arrives. Group ids are never
// reused, so the table only grows. The members of a group are those of the newest configuration
// that any replica has reported. While that configuration is joint, the in-sync set is not judged.
// Only one machine may be damaged. Replicas move between machines, so with several damaged machines
// one group could get several damaged replicas. One of two replicas may lose its disk, because
// the other goes on by itself, but not while the partition moves. The rules cannot
// prevent one case: a topic can be created just after a disk was lost, and get a replica on that
// disk. If a partition of this topic can never get a leader for this reason, the operator deletes
// the topic.
//
// One or two nodes can be lost for good at the same time (fault lose-node) if every group keeps a
// majority. The operator then removes them.
//
// When the cluster has recovered, the run creates one more topic, to see where its replicas are. If
// the cluster rebalances itself, the run waits until all partitions are spread evenly.
//
// A majority can be lost for good (fault take-over): one node then continues alone, with a history
// of its own. The oracles judge the lost replicas separately, and these replicas must not
// acknowledge anything any more. If min ISR equals the number of replicas, the last copy must have
// every acknowledged record. If min ISR is smaller, the newest acknowledged records may be missing.
//
// The schedule lists the commands of operators among its faults. A command is repeated until it is
// executed or refused. So the run knows which topics must exist at the end: those that were created
// and not deleted. No id may be used twice. When all nodes are healed, the cluster must finish
// every change. Then each partition is on its target nodes, no change is in progress, all nodes
// have the same metadata, and no node has files of a group that has no replica there.
//
// # Promises
//
//   - The same schedule gives the same Result.Hash, regardless of GOMAXPROCS, -race and the
//     machine.
//   - A panic of the engine does not end the simulator, but is a violation of "crash". If a node
//     stops itself or fences a group without a fault that explains it, that is a violation of
//     "crash", too.
//   - Nodes share no memory with each other or with clients.
//
// # Metrics
//
// Times are measured per partition. They exclude the time in which no cluster could have recovered:
// a majority whose nodes cannot communicate, or whose disks hang, cannot elect a leader. The clocks
// are also reset while an unnoticed old copy leads a majority, because the run gets no events from it.
//
//   - Election: the time from the loss of a leader to the next working leader. A leader is lost
//     when a majority cannot reach it, for whatever reason. The clock starts when a majority of the
//     members is up, connected and has working disks. It stops when a leader of a new term has
//     committed an entry of that term and reaches a majority. If the majority is lost before that,
//     the clock is reset, and starts again when there is a majority again. While the members
//     change, there must be a majority of the old and of the new ones. A disk does not count as
//     working if it is more than 50 ms (a tick of raft) slower than normal. A node that does not
//     know of a new group yet, or that has restarted before it created its replica, only counts while
//     it can reach a majority of the metadata group.
//   - The time of an election includes delays by split votes, by lossy links, by nodes that are cut
//     off in only one direction, and by slower disks that still count as working. It also includes
//     the transfer of a snapshot if a majority cannot store the first entry without it.
//   - Failover: the time from the loss of a leader until a client receives the next
//     acknowledgement, from a leader of a new term. The clock starts when a produce could be
//     acknowledged. This has three conditions. First, max(majority, min ISR) members work, and no
//     fault separates them from each other or from the clients. Second, the leader is one of these
//     members, if there is a leader. Third, a client waits for the answer to a produce. If the
//     client gives up, the clock stands still until a client sends the next produce.
//   - The time of a failover includes the timeouts and pauses of the clients. In a third of the
//     seeds of scenario mixed, clients wait 4 s for an answer, so a leader that does not answer
//     costs them 4 s. If clients have the default timeout of 1 s or less, there are also separate
//     metrics for two kinds of failovers: after the leader's process has ended, and after the
//     leader has become unreachable.
//   - Left out: an election or a failover of 5 s or more is not judged if less than 5 s of it passed
//     without an injected delay, which is a slowed disk or a degraded link of a member that leads, stands
//     for election, or is needed for an acknowledgement. For clients with a timeout above the default, so is the time in which the new
//     leader works and no produce has reached it: they still wait for a lost request. Reports print
//     the number of these samples, and the maximum with them. The queues of the engine leave none out.
//   - Missing leaders: if the election clock runs for longer than an election can take on the
//     group's links and disks, that is a violation of "leadership", even in the first phase and
//     without requests. On fast links and disks the limit is 5 s. If idle groups become quiescent,
//     the limit is longer, because their nodes need more time to notice that a leader is gone.
//     It is also longer if a fault has made several elections fail, because replicas then slow down.
//     The time in which a slowed disk or link delays the first commit of a leader is added,
//     and so is the time in which a leader that gives way waits for a successor with a slow disk.
//   - Data loss: acknowledged records that the agreed log lacks. Those with an excuse are counted
//     apart: their only copy was destroyed, a node has continued alone, or an old copy of a disk was
//     believed. The counter unreplicatedRecordsLost has those of unreplicated partitions. A group that is proven
//     unrecoverable has no agreed log, so its records count for neither. The counter runsWithDestroyedQuorum
//     has the runs with one, and those in which a node has continued alone or an old copy was believed.
//   - ISR accuracy: the share of reported in-sync states that are true, over all samples and
//     members for which the truth is known.
//
// # Probes
//
// A probe counts how often a rare situation occurs. If a sweep over 200 or more seeds of scenario
// mixed never reaches a required probe, it fails (see runs.Probe.Required). These probes are not
// required:
//
//   - election/voted-after-restart is not reached in 600 seeds of scenario mixed. It needs a voter
//     that restarts and receives the same candidate's request again within one term.
//   - client/producer-forgotten needs limits that only static clusters have.
//   - client/long-poll needs Kafka clients, because only their fetches wait for new records.
//   - election/leader-died-unproven, isr/leader-outside and network/queue-overflowed are too rare.
//   - Each kind of damage occurs in only about a tenth of the seeds.
//   - The others belong to rare operations, such as the removal of a node.
//
// # Limits
//
// Only one run at a time is possible in a process. Each run replaces crypto/rand.Reader, from which
// raft draws its election timeouts. Schedules are bounded (see Schedule.Validate), and so is the
// timeline (maxMarks).
//
// # Known gaps
//
// The faults LostWrite and MisdirectedWrite can strike any batch of a journal except the newest
// one, because no system could detect that its last batch is missing. Without scrubbing
// (Engine.ScrubBytesPerSecond), damage in files that are never read is not repaired.
package cluster
