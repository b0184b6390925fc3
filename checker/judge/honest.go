package judge

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// OracleHonestErrors is the oracle for the error codes of nodes. A client decides by the code what
// it does next: whether it asks another node, tries again or gives up. So each code must be true
// when a node sends it. A wrong code is a violation even if the client's next attempt succeeds. The
// codes mean:
//
//   - KAFKA_STORAGE_ERROR: the node's disk is damaged, has failed or is full, its journal has
//     reached its limit, or too few of the other voters have room.
//   - NOT_LEADER_OR_FOLLOWER and OFFSET_NOT_AVAILABLE: the node does not lead, has not applied an
//     entry of its term yet, or hands over its leadership.
//     OFFSET_NOT_AVAILABLE can also mean that a leader could not confirm its leadership in the time
//     that the request allows.
//   - UNKNOWN_TOPIC_OR_PARTITION: there is no such partition.
//   - THROTTLING_QUOTA_EXCEEDED: the node has used at least half of the limit for such requests, or a
//     batch has waited behind others until its request leaves no time to replicate it.
//   - NOT_ENOUGH_REPLICAS: fewer than min ISR replicas are in sync.
//   - OFFSET_OUT_OF_RANGE: the answer also says where the log ends, so that a consumer can go on.
//   - NOT_ENOUGH_REPLICAS_AFTER_APPEND and REQUEST_TIMED_OUT: the time that the request allows is
//     over.
//   - UNKNOWN_SERVER_ERROR is never true: the node has met an error that it has no code for.
//
// The conditions are those of Kafka's protocol, with the differences in docs/kafka/kafka.md and
// docs/reference/bounds.md. Codes about the content of a batch are judged elsewhere. LEADER_NOT_AVAILABLE is
// not judged, because it only means that the node lacks information that it needs for the request,
// such as the newest metadata.
const OracleHonestErrors = "honest-errors"

var _ = checker.Declare(checker.Oracle{
	Name: OracleHonestErrors, About: "the error codes in the answers of nodes are true at that moment, for each attempt of a client",
	Meaning: "A node gave a client a wrong reason for an error.",
})

var (
	leaderHandsOver = excuse.Declare(excuse.Excuse{
		Name: "leader-hands-over", Oracles: []string{OracleHonestErrors},
		When: "a leader denies that it leads after it has begun to hand over or to stop", Until: "it has stopped, or has run for five seconds since the handover began",
	})
	lowPartitionLimits = excuse.Declare(excuse.Excuse{
		Name: "low-partition-limits", Oracles: []string{OracleHonestErrors, oracleOverload},
		When: "a request is throttled, and the schedule gives each partition a limit that the clients can reach", Until: excuse.EndOfRun,
	})
	batchWaited = excuse.Declare(excuse.Excuse{
		Name: "batch-waited", Oracles: []string{OracleHonestErrors},
		When:  "a batch is throttled when only the time to replicate it is left, and it has waited behind other batches or entries",
		Until: "the next attempt",
	})
	transactionUnconfirmed = excuse.Declare(excuse.Excuse{
		Name: "transaction-unconfirmed", Oracles: []string{OracleHonestErrors},
		When: "a batch of a transaction gets NOT_ENOUGH_REPLICAS, which as in Kafka also means that its coordinator has not confirmed it", Until: "the next attempt",
	})
	minISRPending = excuse.Declare(excuse.Excuse{
		Name: "min-isr-pending", Oracles: []string{OracleHonestErrors},
		When: "the node has learnt of a lower min ISR, and still reports the old one", Until: "it has acted on the new metadata",
	})
	roomLacked = excuse.Declare(excuse.Excuse{
		Name: "room-lacked", Oracles: []string{OracleHonestErrors},
		When: "the disk of the node, or those of half of the voters, had no room a moment ago", For: time.Duration(fullMemory),
	})
)

// judgeError compares the error code in an answer with the present state of the node. So it must be
// called before the node handles anything else.
func (c *Answers) judgeError(p *view.Process, a *clientAnswer) {
	g := c.loaded(a.topic, a.partition)
	if g == nil && a.group == c.groupKnownTo(p, a.topic, a.partition) {
		g = a.group
	}
	if c.mayErr(givenUp, p.Host.GivenUp) || c.mayErr(topicInFlux, g == nil) || c.mayErr(singleCopy, g.Unreplicated != nil) {
		return
	}
	switch truth, judged := c.contradicts(p, g, a); {
	case truth != "":
		c.found.Rule(OracleHonestErrors, fmt.Sprintf("group %d: node %d answers a %v with %v, but %s", g.ID, p.Host.ID, a.kind, a.code, truth))
	case judged:
		c.found.Count(OracleHonestErrors, 1)
	}
}

// mayErr applies an excuse of the oracle honest-errors.
func (c *Answers) mayErr(e *excuse.Excuse, holds bool) bool {
	return c.found.Excuses(OracleHonestErrors, e, holds)
}

// contradicts returns a fact that proves that the error code of an answer is wrong, or "" if there
// is none. It returns false if the code is excused, or is not judged here.
func (c *Answers) contradicts(p *view.Process, g *view.Group, a *clientAnswer) (truth string, judged bool) {
	switch m := p.Leading(g); a.code {
	case engine.KafkaStorageError:
		return c.hasStorage(p, g)
	case engine.NotLeaderOrFollower, engine.OffsetNotAvailable:
		// A replica that finds a difference answers its requests before it reports that it has stopped.
		if r := p.Node.Replica(g.ID); r != nil && r.Stopped() {
			return "", true
		}
		if late := a.code == engine.OffsetNotAvailable && took(p, a) >= a.timeoutNs; m == nil || late {
			return "", m != nil
		}
		if !c.mayErr(leaderHandsOver, p.Stopping() || m.HandsOverNow()) {
			return fmt.Sprintf("it leads in term %d", m.Term), true
		}
	case engine.UnknownTopicOrPartition:
		return "the partition exists", true
	case engine.ThrottlingQuotaExceeded:
		produces := a.kind == checker.Produce
		if usesHalf(p, limitFor(a.kind)) || ((produces || a.kind == checker.DeleteRecords) && backlogged(p)) {
			return "", true
		}
		if !c.mayErr(batchWaited, produces && missedTurn(p, a)) && !c.mayErr(lowPartitionLimits, c.limitsPartitions(a.kind)) {
			return "it has used less than half of " + limitFor(a.kind), true
		}
	case engine.NotEnoughReplicas:
		least, known := minISROn(p, g)
		if m == nil || len(m.Leading.InSync) < least {
			return "", m != nil
		}
		if !c.mayErr(topicInFlux, !known) && !c.mayErr(transactionUnconfirmed, a.transactional) &&
			!c.mayErr(minISRPending, c.Schedule.Managed && p.Node.Status(g.ID).MinISR > least) {
			return fmt.Sprintf("%d replicas are in sync and min ISR is %d", len(m.Leading.InSync), least), true
		}
	case engine.OffsetOutOfRange:
		if a.kind == checker.Fetch && a.end < 0 {
			return "it does not say where the log ends", true
		}
		return "", a.kind == checker.Fetch
	case engine.NotEnoughReplicasAfterAppend, engine.RequestTimedOut:
		if took := took(p, a); took < a.timeoutNs {
			return fmt.Sprintf("only %d of %d ms are over", took/million, a.timeoutNs/million), true
		}
		if a.code == engine.NotEnoughReplicasAfterAppend && !c.Schedule.Managed && m != nil && len(m.Leading.InSync) < g.Part.MinISR && m.Leading.InSyncNs < a.askedNs {
			return "too few replicas were in sync when the batch arrived, so it should not have been written", true
		}
		return "", true
	default:
	}
	return "", false
}

// minISROn returns the min ISR of a group that a process knows. The nodes of a managed cluster learn of a new value at
// different times, so each is judged by its own metadata.
func minISROn(p *view.Process, g *view.Group) (least int, known bool) {
	if !p.Host.Cluster.Schedule.Managed {
		return g.Part.MinISR, true
	}
	v, known := settingOn(p, g, metadata.MinISR)
	return int(v), known
}

// settingOn returns a setting of a partition from the metadata of a process. The value 0 means that there is no limit.
func settingOn(p *view.Process, g *view.Group, k metadata.Key) (v int64, known bool) {
	s := p.Node.Cluster()
	if s == nil || s.Partition(g.ID) == nil {
		return 0, false
	}
	return view.SettingOf(s, s.Partition(g.ID), k), true
}

// took returns how long the node has worked on an answer, by its own clock.
func took(p *view.Process, a *clientAnswer) int64 {
	return p.Host.Local() - a.askedNs
}

// limitFor returns the name of a limit in engine.Node.Bounds. This limit can make a node answer
// this kind of request with THROTTLING_QUOTA_EXCEEDED.
//
// Other limits can cause the same error. For BacklogBytes there is backlogged. Each partition
// also has the limits MaxWaiters and MaxUncommitted (see engine.Config), for which there is
// limitsPartitions.
func limitFor(kind checker.OpKind) string {
	if kind == checker.Fetch {
		return "FetchBytes"
	}
	return "Journal.PendingBytes"
}

// backlogged reports whether the logs of a node have more than BacklogBytes that its disk has not written yet.
func backlogged(p *view.Process) bool {
	return slices.ContainsFunc(p.Node.Bounds(), func(b engine.Bound) bool { return b.Name == "BacklogBytes" && b.Used > b.Limit })
}

// missedTurn reports whether the time of a batch has run out while it may have waited for room in the produce window.
// The window need not be full: it shrinks with the room in the journal, and a stuck partition gets no turn.
// The last second of the timeout, but at most half of it, is reserved for replication.
func missedTurn(p *view.Process, a *clientAnswer) bool {
	mayWaitNs := a.timeoutNs - min(a.timeoutNs/2, int64(time.Second))
	return took(p, a) >= mayWaitNs && (a.behindOthers || replicates(p, a.group) || usesHalf(p, "ProduceWindowBytes"))
}

// replicates reports whether a leader has entries that it has not applied yet, whether or not a request waits for them.
// A new leader counts too, because requests wait until it has applied its first entry.
func replicates(p *view.Process, g *view.Group) bool {
	if g == nil {
		return false
	}
	m := p.Known(g)
	return (m != nil && m.Role == env.Leader && m.Applied < m.Truth.End) || leadsUnseen(p, g)
}

// leadsUnseen reports whether a leader runs on an old copy. The oracles do not know which entries it has.
func leadsUnseen(p *view.Process, g *view.Group) bool {
	if !p.Host.Unaware {
		return false
	}
	r := p.Node.Replica(g.ID)
	return r != nil && r.Leader() == p.Host.ID
}

// usesHalf reports whether a node has used at least half of a limit. The parameter `limit` is the
// limit's name in engine.Node.Bounds.
func usesHalf(p *view.Process, limit string) bool {
	return slices.ContainsFunc(p.Node.Bounds(), func(b engine.Bound) bool { return b.Name == limit && b.Used >= b.Limit/2 })
}

// limitsPartitions reports whether the schedule gives each partition such a low limit for this kind of request that the
// simulated clients can reach it.
func (c *Answers) limitsPartitions(kind checker.OpKind) bool {
	waiters, bytes := c.Schedule.Limits["MaxWaiters"], c.Schedule.Limits["MaxUncommitted"]
	return waiters > 0 && waiters < 1000 || kind != checker.Fetch && bytes > 0 && bytes < 4<<20
}

// mustNotWait reports whether a fetch asks for the offset at which the node's log ends, and does not
// want to wait for records. The node then has nothing to read, and must answer at once. The group is nil if the node
// does not know the partition, and must first ask for newer metadata.
func mustNotWait(p *view.Process, g *view.Group, r *engine.FetchRequest) bool {
	if r.MaxWait > 0 || r.Linearizable || g == nil {
		return false
	}
	log, ok := p.Node.Log(g.ID)
	return ok && log.EndOffset() == r.Offset
}

// judgeWait checks the answer to a fetch for which mustNotWait was true.
func (c *Answers) judgeWait(p *view.Process, a *engine.FetchResponse, askedNs int64) {
	if a.Err != engine.None {
		return
	}
	problem := ""
	if took := p.Host.Local() - askedNs; took > 0 {
		problem = fmt.Sprintf("node %d takes %d us to answer a fetch that must not wait, although there is nothing to read", p.Host.ID, took/1000)
	}
	c.found.Rule(OracleHonestErrors, problem)
}

// hasStorage is the part of contradicts that judges KAFKA_STORAGE_ERROR.
func (c *Answers) hasStorage(p *view.Process, g *view.Group) (truth string, judged bool) {
	h, ago := p.Host, roomLackedAgo(p, g)
	switch {
	case ago == 0:
		return "", true
	case c.found.Allows(OracleHonestErrors, roomLacked, ago, 0), c.mayErr(diskErred, h.Refused()), c.mayErr(foreignDisk, h.Foreign()),
		c.mayErr(dataDamaged, h.Damage.Lasts(g.ID)):
		return "", false
	}
	return "its disk is neither damaged nor full and has not failed", true
}

// JudgeFull is called when a node reports that its disk is full. Several oracles excuse much after that.
func (c *Answers) JudgeFull(h *view.Host) {
	problem := ""
	if !h.RefusedRoom() {
		problem = fmt.Sprintf("node %d says that its disk is full, but the disk has refused no operation for lack of room", h.ID)
	}
	c.found.Rule(OracleHonestErrors, problem)
}

// lacksStorage reports whether a node may refuse a request for a group because its own storage is full
// or damaged, or because the disks of too many members are full. Other oracles have this as an excuse of their own.
func (c *Answers) lacksStorage(p *view.Process, g *view.Group) bool {
	h := p.Host
	return h.Refused() || h.Foreign() || h.Damage.Lasts(g.ID) || roomLackedAgo(p, g) <= fullMemory
}

// fullMemory is how long other nodes may believe that a disk is full after its node has reported it.
// Each node measures this time by its own clock.
const fullMemory = int64(6 * time.Second)

// neverNs is the time since something that has not happened.
const neverNs = math.MaxInt64

// roomLackedAgo returns how long ago, by the clock of a process, there was no room for a group's entries: on its own
// disk, in its journal, or on the disks of half of the voters. It returns 0 if there is none now.
func roomLackedAgo(p *view.Process, g *view.Group) int64 {
	h := p.Host
	if p.Node.Storage().Journal.Full {
		return 0
	}
	// Count like the node, which compares the number of full disks with the number of voters in the
	// newest configuration that it knows. Some of these voters may have been replaced since then.
	// While the group changes from one set of voters to another, the node counts only the voters of
	// the new set.
	voters, full := g.VotersKnownTo(p.Known(g))[0], []int64(nil)
	for _, r := range slices.Concat(g.Members, g.Others) {
		renamed := r.Host.Unaware && g.Since != 0 // after a choice, an old copy gets a new id unseen
		if ago := fullAgo(r.Host, h); ago != neverNs && (renamed || slices.Contains(voters, r.ID)) {
			full = append(full, ago)
		}
	}
	slices.Sort(full)
	ago := min(fullAgo(h, h), shortageAgo(h))
	if half := max((len(voters)+1)/2, 1); len(full) >= half {
		ago = min(ago, full[half-1])
	}
	return ago
}

// shortageAgo returns how long ago the fault Shortage was in force, if it has made an operation of the present process
// fail. This is needed in addition to fullAgo, because a node reports a full disk only at its next tick.
func shortageAgo(h *view.Host) int64 {
	switch {
	case !h.RefusedRoom():
	case len(h.Under(schedule.Shortage)) > 0:
		return 0
	case h.ShortageEnd() != 0:
		return h.Local() - h.ShortageEnd()
	}
	return neverNs
}

// fullAgo returns how long ago, by the clock of the host `other`, the process on h found its disk full. The hosts may
// be the same.
func fullAgo(h, other *view.Host) int64 {
	switch {
	case h.Process != nil && h.Process.Full:
		return 0
	case len(h.FullAt) > 0:
		return other.Local() - h.FullAt[other.ID-1]
	}
	return neverNs
}
