package cluster

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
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
func (c *Cluster) judgeError(h *host, g *group, a *clientAnswer) {
	p := h.process
	if a.code == engine.None || p == nil || p.node == nil {
		return
	}
	c.found.Count(OracleHonestErrors, 1)
	if truth := c.contradicts(p, g, a); truth != "" {
		c.found.Violate(OracleHonestErrors, fmt.Sprintf("group %d: node %d answers a %v with %v, but %s", g.id, h.id, a.kind, a.code, truth))
	}
}

// contradicts returns a fact that proves that the error code of an answer is wrong, or "" if there
// is none.
func (c *Cluster) contradicts(p *process, g *group, a *clientAnswer) string {
	switch a.code {
	case engine.KafkaStorageError:
		if !c.lacksStorage(p, g) {
			return "its disk is neither damaged nor full and has not failed"
		}
	case engine.NotLeaderOrFollower, engine.OffsetNotAvailable:
		late := a.code == engine.OffsetNotAvailable && p.took(a) >= a.timeoutNs
		if m := p.leading(g); m != nil && !p.stopping && !m.leading.handsOver && !late {
			return fmt.Sprintf("it leads in term %d", m.term)
		}
	case engine.UnknownTopicOrPartition:
		return "the partition exists"
	case engine.ThrottlingQuotaExceeded:
		if limit := limitFor(a.kind); !p.usesHalf(limit) && !c.limitsPartitions(a.kind) {
			return "it has used less than half of " + limit
		}
	case engine.NotEnoughReplicas:
		// This error cannot be judged in a managed cluster, whose nodes learn of a new min ISR at
		// different times.
		if m := p.leading(g); m != nil && !c.schedule.Managed && len(m.leading.inSync) >= g.part.MinISR {
			return fmt.Sprintf("%d replicas are in sync and min ISR is %d", len(m.leading.inSync), g.part.MinISR)
		}
	case engine.OffsetOutOfRange:
		if a.kind == checker.Fetch && a.end < 0 {
			return "it does not say where the log ends"
		}
	case engine.NotEnoughReplicasAfterAppend, engine.RequestTimedOut:
		if took := p.took(a); took < a.timeoutNs {
			return fmt.Sprintf("only %d of %d ms are over", took/million, a.timeoutNs/million)
		}
	default: // other errors are not judged
	}
	return ""
}

// took returns how long the node has worked on an answer, by its own clock.
func (p *process) took(a *clientAnswer) int64 {
	return p.host.clock.local(p.host.c.k.Now()) - a.askedNs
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

// limitsPartitions reports whether the schedule gives each partition such a low limit for this kind of request that the
// simulated clients can reach it.
func (c *Cluster) limitsPartitions(kind checker.OpKind) bool {
	waiters, bytes := c.schedule.Limits["MaxWaiters"], c.schedule.Limits["MaxUncommitted"]
	return waiters > 0 && waiters < 1000 || kind != checker.Fetch && bytes > 0 && bytes < 4<<20
}

// usesHalf reports whether a node has used at least half of a limit. The parameter `limit` is the
// limit's name in engine.Node.Bounds.
func (p *process) usesHalf(limit string) bool {
	return slices.ContainsFunc(p.node.Bounds(), func(b engine.Bound) bool { return b.Name == limit && b.Used >= b.Limit/2 })
}

// mustNotWait reports whether a fetch asks for the offset at which the node's log ends, and does not
// want to wait for records. The node then has nothing to read, and must answer at once.
func (n watchedNode) mustNotWait(r *engine.FetchRequest) bool {
	// In a managed cluster, the node may have to wait until it learns of the partition.
	if r.MaxWait > 0 || r.Linearizable || n.c.schedule.Managed || r.Topic != Topic {
		return false
	}
	log, ok := n.Node.Machine(n.c.groupOf(r.Partition).id).(*wal.Log)
	return ok && log.EndOffset() == r.Offset
}

// judgeWait checks the answer to a fetch for which mustNotWait was true.
func (n watchedNode) judgeWait(a *engine.FetchResponse, askedNs int64) {
	if took := n.clock() - askedNs; a.Err == engine.None && took > 0 {
		n.c.found.Violate(OracleHonestErrors, fmt.Sprintf("node %d takes %d us to answer a fetch that must not wait, although there is nothing to read", n.id, took/1000))
	}
}

// known returns the state of the process's replica of a group, or nil if no event has reported that
// replica yet.
func (p *process) known(g *group) *member {
	if int(g.id) > len(p.members) {
		return nil
	}
	return p.members[g.id-1]
}

// leading returns the process's replica of a group if it is a leader that can serve clients: it has
// committed and applied an entry of its own term. Otherwise the method returns nil.
func (p *process) leading(g *group) *member {
	m := p.known(g)
	if m == nil || m.fenced || m.role != env.Leader || !m.confirmed || m.applied < m.ownFirst {
		return nil
	}
	return m
}

// lacksStorage reports whether a node may refuse a request for a group because its own storage is full
// or damaged, or because the disks of too many members are full.
func (c *Cluster) lacksStorage(p *process, g *group) bool {
	h := p.host
	if h.seemsFullTo(h) || h.refused() || h.hadShortage() || h.foreign || h.damage.affects(g.id) || p.node.Storage().Journal.Full {
		return true
	}
	// Count like the node, which compares the number of full disks with the number of voters in the
	// newest configuration that it knows. Some of these voters may have been replaced since then.
	// While the group changes from one set of voters to another, the node counts only the voters of
	// the new set.
	voters, full := g.votersKnownTo(p.known(g))[0], 0
	for _, r := range slices.Concat(g.members, g.others) {
		if slices.Contains(voters, r.id) && r.host.seemsFullTo(h) {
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
func (h *host) hadShortage() bool {
	recent := len(h.under(Shortage)) > 0 || h.shortageEnd != 0 && h.clock.local(h.c.k.Now())-h.shortageEnd <= fullMemory
	return recent && h.disk.Stats().NoSpace > h.roomRefusals
}

// noteFull records the present time in h.fullAt, for seemsFullTo. It is called when the host's
// process finds the disk full or finds room on it again, and when the process ends while it regards
// the disk as full.
func (h *host) noteFull() {
	h.fullAt = h.fullAt[:0]
	for _, o := range h.c.hosts {
		h.fullAt = append(h.fullAt, o.clock.local(h.c.k.Now()))
	}
}

// seemsFullTo reports whether the node on the host `other` may regard the disk of h as full. The
// node may do so while the process on h finds the disk full, and for a while after that (see the
// constant `fullMemory`). The hosts h and `other` may be the same.
func (h *host) seemsFullTo(other *host) bool {
	if h.process != nil && h.process.full {
		return true
	}
	return len(h.fullAt) > 0 && other.clock.local(h.c.k.Now())-h.fullAt[other.id-1] <= fullMemory
}

// clientAnswer is the answer of a node to one attempt of a client. The oracles get it when the node
// sends it, because they compare it with the node's state, which may change soon after.
type clientAnswer struct {
	kind      checker.OpKind
	topic     string
	partition int32
	code      engine.Code
	epoch     int32
	askedNs   int64 // what the clock of the node showed when the request arrived
	timeoutNs int64 // the timeout in the request, or 0
	requested int64 // the offset that the client has asked for, or -1
	end       int64 // the end of the log, or of the acknowledged batch, according to the answer; or -1
}

// judgeAnswer passes an answer to the oracles. Most of them skip answers about topics other than the load's,
// and answers about unreplicated partitions. They also skip answers from a node that was given up
// (host.givenUp), because the cluster continues without this node.
func (c *Cluster) judgeAnswer(node env.NodeID, a *clientAnswer) {
	if a.code == engine.UnknownServerError {
		c.found.Rule(OracleHonestErrors, fmt.Sprintf("node %d answers a %v for %s/%d with %v, after which clients give up", node, a.kind, a.topic, a.partition, a.code))
	}
	c.hosts[node-1].process.noteDoubt(a)
	if a.topic != Topic || int(a.partition) >= len(c.loaded) || c.hosts[node-1].givenUp {
		return
	}
	g := c.groupOf(a.partition)
	if g.unreplicated != nil {
		return
	}
	c.judgeError(c.hosts[node-1], g, a)
	g.noteClaim(c.hosts[node-1], a.code)
	outOfRange := a.code == engine.OffsetOutOfRange
	if a.code == engine.None && a.end >= 0 || outOfRange {
		c.monitor.ObserveAnswer(checker.Answer{
			AtNs: c.k.Now(), Group: uint64(g.id), Node: uint64(node),
			Epoch: a.epoch, End: a.end, Acknowledged: a.kind == checker.Produce, OutOfRange: outOfRange, Requested: a.requested,
		})
	}
}

// endOfBatch returns the offset after a batch, or -1 if the batch was not acknowledged.
func endOfBatch(batch []byte, a *engine.ProduceResponse) int64 {
	if a.Err != engine.None {
		return -1
	}
	h, err := record.ParseHeader(batch)
	if err != nil {
		return -1
	}
	return a.BaseOffset + h.NextOffset() - h.BaseOffset
}

// HonestTimestamps is the oracle for records whose timestamps are the true time. The cluster must
// accept these records, even if the clocks of a minority of the nodes are wrong by any amount.
const HonestTimestamps = "honest-timestamps"

var _ = checker.Declare(checker.Oracle{
	Name: HonestTimestamps, About: "no record with a correct timestamp is refused because of it",
	Meaning: "A record with a correct timestamp was refused because of it.",
	Unless:  "the clocks of a majority are wrong",
})

// expires is called when a leader decides to delete the oldest records of a log. If the leader
// deletes them because of their age, the method judges the decision, and records it for the oracles. The method
// ignores logs that also have a size limit. In these logs, the same decision may also delete
// younger records to save space.
func (c *Cluster) expires(p *process, g *group, e *env.Event) {
	set := wal.Settings{RetentionBytes: g.part.RetentionBytes, RetentionMs: g.part.RetentionMs}
	if log, ok := p.node.Machine(g.id).(*wal.Log); ok {
		set = log.Settings() // the settings of a topic can change
	} else if c.schedule.Managed {
		return
	}
	if e.Text == wal.TrimBySize {
		c.keepsEnough(p, g, e.Offset, set.RetentionBytes)
	}
	if e.Text != wal.TrimByTime || set.RetentionBytes > 0 {
		return
	}
	c.lookAtClocks()
	now, wrongNs := c.k.Now(), p.aheadNs()
	if g.model.Partition != nil {
		largest, untimed := g.model.Largest(g.model.Start(), e.Offset)
		youngest := time.Duration((largest-epochNs/million+set.RetentionMs)*million - now - wrongNs - c.slackNs())
		wrong := ""
		if !untimed && largest != math.MinInt64 && youngest > 0 {
			wrong = fmt.Sprintf("a record is too young by %v", youngest)
		}
		c.ruleLog(checker.Retention, g, p.host.id, fmt.Sprintf("the records below offset %d are to be deleted for their age", e.Offset), wrong)
	}
	if c.schedule.Workload.AgeNs > 0 {
		return // the oracles take the time of a produce for the timestamp of its records
	}
	// Some records get the time of their leader, which may have been behind, so they seem older than they are.
	if c.schedule.Workload.CarelessPPM > 0 || c.schedule.TopicSettings["message.timestamp.type"] == "LogAppendTime" {
		c.lookAtStamps()
		wrongNs += max(c.clocks.behindNs, c.clocks.staleNs)
	}
	g.expired = append(g.expired, checker.Expiry{
		AtNs: now, Offset: e.Offset, BeforeNs: now - set.RetentionMs*million + wrongNs + c.slackNs(),
	})
}

// judgeAppendTime checks the timestamp that a leader has given to records. It must not be in the future, except for
// the error that the clocks of a majority explain. It may be old, because a repeated batch keeps its timestamp.
func (c *Cluster) judgeAppendTime(a *engine.ProduceResponse) {
	if a.Err != engine.None || a.AppendTimeMs == 0 {
		return
	}
	c.lookAtClocks()
	c.lookAtStamps()
	at, problem := a.AppendTimeMs*million-epochNs, ""
	ahead, behind := max(c.clocks.aheadNs, c.clocks.stampsNs), max(c.clocks.behindNs, c.clocks.staleNs)
	if now := c.k.Now(); at < -behind-c.slackNs() || at > now+ahead+c.slackNs() {
		problem = fmt.Sprintf("records got a timestamp of %v at %v, but the clocks of a majority were at most %v ahead and %v behind",
			time.Duration(at), time.Duration(now), time.Duration(ahead), time.Duration(behind))
	}
	c.found.Rule(HonestTimestamps, problem)
}

// keepsEnough checks that a log keeps enough bytes when its oldest segments are deleted because of its size.
func (c *Cluster) keepsEnough(p *process, g *group, start, least int64) {
	log, ok := p.node.Machine(g.id).(*wal.Log)
	if !ok {
		return
	}
	left, wrong := int64(0), ""
	for _, s := range log.Segments() {
		if s.Base >= start {
			left += s.Bytes
		}
	}
	if left < least {
		wrong = fmt.Sprintf("only %d of %d bytes would be left", left, least)
	}
	c.ruleLog(checker.Retention, g, p.host.id, fmt.Sprintf("the records below offset %d are to be deleted because of the size of the log", start), wrong)
}

// judgeTimestamp checks the answer to a produce request. Simulated clients use the true time as the
// timestamps of records. So nodes must not refuse these timestamps, unless the clocks of a majority
// are far behind.
func (c *Cluster) judgeTimestamp(op *checker.Op) {
	c.found.Count(HonestTimestamps, 1)
	limit := int64(engine.DefaultConfig().MaxAhead)
	if engine.Code(op.Code) == engine.InvalidTimestamp && c.clocks.behindNs+c.slackNs() < limit {
		c.found.Violate(HonestTimestamps, fmt.Sprintf("produce %d of client %d was refused because of its timestamps, which were correct; the clocks of a majority were at most %v behind",
			op.Seq, op.Client, time.Duration(c.clocks.behindNs)))
	}
}
