package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/view"
)

// OracleHonestErrors is the oracle for the error codes of nodes. A client decides by the code what
// it does next: whether it asks another node, tries again or gives up. So each code must be true
// when a node sends it. A wrong code is a violation even if the client's next attempt succeeds. The
// codes mean:
//
//   - KAFKA_STORAGE_ERROR: the node's disk is damaged, has failed or is full, its journal has
//     reached its limit, or too few of the other voters have room.
//   - NOT_LEADER_OR_FOLLOWER and OFFSET_NOT_AVAILABLE: the node does not lead, has not applied an
//     entry of its term yet, or has begun to hand over its leadership in this term.
//     OFFSET_NOT_AVAILABLE can also mean that a leader could not confirm its leadership in the time
//     that the request allows.
//   - UNKNOWN_TOPIC_OR_PARTITION: there is no such partition.
//   - THROTTLING_QUOTA_EXCEEDED: the node has used at least half of the limit for such requests.
//   - NOT_ENOUGH_REPLICAS: fewer than min ISR replicas are in sync.
//   - OFFSET_OUT_OF_RANGE: the answer also says where the log ends, so that a consumer can go on.
//   - NOT_ENOUGH_REPLICAS_AFTER_APPEND and REQUEST_TIMED_OUT: the time that the request allows is
//     over.
//   - UNKNOWN_SERVER_ERROR is never true: the node has met an error that it has no code for.
//
// The conditions are those of Kafka's protocol, with the differences in docs/kafka.md and
// docs/bounds.md. Codes about the content of a batch are judged elsewhere. LEADER_NOT_AVAILABLE is
// not judged, because it only means that the node lacks information that it needs for the request,
// such as the newest metadata.
const OracleHonestErrors = "honest-errors"

var _ = checker.Declare(checker.Oracle{
	Name: OracleHonestErrors, About: "the error codes in the answers of nodes are true at that moment, for each attempt of a client",
	Meaning: "A node gave a client a wrong reason for an error.",
})

// judgeError compares the error code in an answer with the present state of the node. So it must be
// called before the node handles anything else.
func (c *Answers) judgeError(h *view.Host, g *view.Group, a *clientAnswer) {
	p := h.Process
	if a.code == engine.None || p == nil || p.Node == nil {
		return
	}
	c.found.Count(OracleHonestErrors, 1)
	if truth := c.contradicts(p, g, a); truth != "" {
		c.found.Violate(OracleHonestErrors, fmt.Sprintf("group %d: node %d answers a %v with %v, but %s", g.ID, h.ID, a.kind, a.code, truth))
	}
}

// contradicts returns a fact that proves that the error code of an answer is wrong, or "" if there
// is none.
func (c *Answers) contradicts(p *view.Process, g *view.Group, a *clientAnswer) string {
	switch a.code {
	case engine.KafkaStorageError:
		if !c.lacksStorage(p, g) {
			return "its disk is neither damaged nor full and has not failed"
		}
	case engine.NotLeaderOrFollower, engine.OffsetNotAvailable:
		late := a.code == engine.OffsetNotAvailable && took(p, a) >= a.timeoutNs
		if m := p.Leading(g); m != nil && !p.Stopping() && !m.Leading.HandsOver && !late {
			return fmt.Sprintf("it leads in term %d", m.Term)
		}
	case engine.UnknownTopicOrPartition:
		return "the partition exists"
	case engine.ThrottlingQuotaExceeded:
		if limit := limitFor(a.kind); !usesHalf(p, limit) && !c.limitsPartitions(a.kind) {
			return "it has used less than half of " + limit
		}
	case engine.NotEnoughReplicas:
		// This error cannot be judged in a managed cluster, whose nodes learn of a new min ISR at
		// different times.
		if m := p.Leading(g); m != nil && !c.Schedule.Managed && len(m.Leading.InSync) >= g.Part.MinISR {
			return fmt.Sprintf("%d replicas are in sync and min ISR is %d", len(m.Leading.InSync), g.Part.MinISR)
		}
	case engine.OffsetOutOfRange:
		if a.kind == checker.Fetch && a.end < 0 {
			return "it does not say where the log ends"
		}
	case engine.NotEnoughReplicasAfterAppend, engine.RequestTimedOut:
		if took := took(p, a); took < a.timeoutNs {
			return fmt.Sprintf("only %d of %d ms are over", took/million, a.timeoutNs/million)
		}
	default: // other errors are not judged
	}
	return ""
}

// took returns how long the node has worked on an answer, by its own clock.
func took(p *view.Process, a *clientAnswer) int64 {
	return p.Host.Local() - a.askedNs
}

// limitFor returns the name of a limit in engine.Node.Bounds. This limit can make a node answer
// this kind of request with THROTTLING_QUOTA_EXCEEDED.
//
// Other limits can cause the same error, but do not matter here. BacklogBytes causes the error only
// in partitions without a raft group, and limitFor is not used for these partitions. Each partition
// also has the limits MaxWaiters and MaxUncommitted (see engine.Config), for which there is
// limitsPartitions.
func limitFor(kind checker.OpKind) string {
	if kind == checker.Fetch {
		return "FetchBytes"
	}
	return "Journal.PendingBytes"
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
// want to wait for records. The node then has nothing to read, and must answer at once.
func (c *Answers) mustNotWait(p *view.Process, r *engine.FetchRequest) bool {
	// In a managed cluster, the node may have to wait until it learns of the partition.
	if r.MaxWait > 0 || r.Linearizable || c.Schedule.Managed || r.Topic != clients.Topic {
		return false
	}
	log, ok := p.Node.Log(c.GroupOf(r.Partition).ID)
	return ok && log.EndOffset() == r.Offset
}

// judgeWait checks the answer to a fetch for which mustNotWait was true.
func (c *Answers) judgeWait(p *view.Process, a *engine.FetchResponse, askedNs int64) {
	if took := p.Host.Local() - askedNs; a.Err == engine.None && took > 0 {
		c.found.Violate(OracleHonestErrors, fmt.Sprintf("node %d takes %d us to answer a fetch that must not wait, although there is nothing to read", p.Host.ID, took/1000))
	}
}

// lacksStorage reports whether a node may refuse a request for a group because its own storage is full
// or damaged, or because the disks of too many members are full.
func (c *Answers) lacksStorage(p *view.Process, g *view.Group) bool {
	h := p.Host
	if seemsFullTo(h, h) || h.Refused() || hadShortage(h) || h.Foreign() || h.Damage.Affects(g.ID) || p.Node.Storage().Journal.Full {
		return true
	}
	// Count like the node, which compares the number of full disks with the number of voters in the
	// newest configuration that it knows. Some of these voters may have been replaced since then.
	// While the group changes from one set of voters to another, the node counts only the voters of
	// the new set.
	voters, full := g.VotersKnownTo(p.Known(g))[0], 0
	for _, r := range slices.Concat(g.Members, g.Others) {
		if slices.Contains(voters, r.ID) && seemsFullTo(r.Host, h) {
			full++
		}
	}
	return full > 0 && 2*full >= len(voters)
}

// fullMemory is how long other nodes may believe that a disk is full after its node has reported it.
// Each node measures this time by its own clock.
const fullMemory = int64(6 * time.Second)

// hadShortage reports whether the fault Shortage has made an operation of the present process fail.
// After the end of the fault, the result stays true for a while (see the constant `fullMemory`).
// lacksStorage needs this method in addition to seemsFullTo, because a node reports a full disk
// only at its next tick.
func hadShortage(h *view.Host) bool {
	recent := len(h.Under(schedule.Shortage)) > 0 || h.ShortageEnd() != 0 && h.Local()-h.ShortageEnd() <= fullMemory
	return recent && h.RefusedRoom()
}

// seemsFullTo reports whether the node on the host `other` may regard the disk of h as full. The
// node may do so while the process on h finds the disk full, and for a while after that (see the
// constant `fullMemory`). The hosts h and `other` may be the same.
func seemsFullTo(h *view.Host, other *view.Host) bool {
	if h.Process != nil && h.Process.Full {
		return true
	}
	return len(h.FullAt) > 0 && other.Local()-h.FullAt[other.ID-1] <= fullMemory
}
