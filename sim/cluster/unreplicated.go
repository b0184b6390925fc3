package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// unreplicatedLog is what the run knows about the log of an unreplicated partition, in addition to
// what it knows about every group.
type unreplicatedLog struct {
	// The log stores on its disk the offset up to which it is durable. The field `pending` has the
	// ends of the batches after this offset, oldest first.
	pending []batchEnd
	durable batchEnd // the last batch that is recorded as durable
	lost    bool     // the disk was lost at lostNs, and a new log replaces this one
	lostNs  sim.Time
	newNs   sim.Time // when the new log began to serve; 0 if it does not serve yet
}

// batchEnd is the end of a batch: the offset after its last record, and the position in the segment
// file.
type batchEnd struct {
	end  int64
	file string
	pos  int64
}

// addUnreplicated adds the group of the i-th unreplicated partition.
func (c *Cluster) addUnreplicated(i int) {
	at := len(c.groups)
	h := c.hosts[i%len(c.hosts)]
	g := &group{id: env.GroupID(at + 1), unreplicated: new(unreplicatedLog)}
	r := engine.ReplicaInfo{Node: h.id, ID: env.ReplicaID(replicaStride*(at+1)) + env.ReplicaID(h.id)}
	g.members = []*replica{{group: g, host: h, id: r.ID}}
	g.part = engine.Partition{
		Group: g.id, Topic: Topic, Partition: int32(at), MinISR: 1, Unreplicated: true, Replicas: []engine.ReplicaInfo{r},
		RetentionBytes: c.schedule.Engine.RetentionBytes, RetentionMs: c.schedule.Engine.RetentionNs / million,
	}
	c.groups = append(c.groups, g)
	c.topology.Partitions = append(c.topology.Partitions, g.part)
}

// unreplicatedHost returns the host of an unreplicated log, or nil if the log does not serve.
func (g *group) unreplicatedHost() *host {
	if m := g.members[0].current(); m == nil || !m.open {
		return nil
	}
	return g.members[0].host
}

func (m *member) followUnreplicated(c *Cluster, e *env.Event) {
	m.compareUnreplicated(c, e)
	a := m.group.unreplicated
	switch e.Kind {
	case env.EventFenced:
		m.fenced, m.open = true, false
	case env.EventRecovered:
		m.open = true
		// If the old log was lost, the new log of a managed cluster begins to serve now. In a
		// static cluster, the new log begins to serve when its host does: see replaceUnreplicated.
		if c.schedule.Managed && a.lost && a.newNs == 0 {
			a.newNs = c.k.Now()
		}
		_, end := e.Offsets()
		a.pending = slices.DeleteFunc(a.pending, func(s batchEnd) bool { return s.end > end })
		c.mark(Mark{Kind: MarkRecovered, Node: uint64(m.host.id), Group: uint64(m.group.id), Term: e.Last})
	case env.EventWritten:
		_, end := e.Offsets()
		a.pending = append(a.pending, batchEnd{end, e.File, e.Offset + e.Length})
	case env.EventDurableEnd:
		a.recordDurable(e.Offset)
	default: // other events change nothing here
	}
}

// recordDurable is called when the log has recorded on its disk that it is durable up to the offset
// `end`.
func (a *unreplicatedLog) recordDurable(end int64) {
	n := 0
	for n < len(a.pending) && a.pending[n].end <= end {
		a.durable = a.pending[n]
		n++
	}
	a.pending = slices.Delete(a.pending, 0, n)
}

// unreplicatedAt returns the unreplicated log that a file on the host belongs
// to, or nil if there is none.
func (h *host) unreplicatedAt(file string) *replica {
	_, id := schedule.AreaOf(file)
	if id == 0 || int(id) > len(h.c.groups) {
		return nil
	}
	if g := h.c.groups[id-1]; g.unreplicated != nil && g.members[0].host == h {
		return g.members[0]
	}
	return nil
}

// detectableEnd returns the position in a file up to which damage can be detected. An unreplicated
// log stores the offset up to which it is durable. After this offset, damage looks like an
// incomplete write (package direct, "Limits and known gaps"), so no damage is injected there.
//
// The offset is stored in a file of its own. If the newest record in that file is damaged, the log
// uses an older record with a smaller offset, and then cannot detect damage to a segment after the
// smaller offset. Therefore the simulator never damages this file and a segment at the same time.
func (r *replica) detectableEnd(file string) int64 {
	area, _ := schedule.AreaOf(file)
	noted, dir := r.group.unreplicated.durable, fmt.Sprintf("groups/%d/", r.group.id)
	damaged := func(what func(area, name string) bool) bool {
		return slices.ContainsFunc(r.host.disk.Damaged(), func(d diskmodel.Damage) bool {
			area, id := schedule.AreaOf(d.Name)
			return id == r.group.id && what(area, d.Name)
		})
	}
	switch {
	case file == dir+schedule.DurableEnd:
		if damaged(func(area, name string) bool { return area == AreaSegment || name == file }) {
			return 0
		}
		return maxBytes
	case area != AreaSegment || noted.file == "" || file < noted.file:
		if area == AreaSegment && (noted.file == "" || damaged(func(_, name string) bool { return name == dir+schedule.DurableEnd })) {
			return 0
		}
		return maxBytes
	case file > noted.file || damaged(func(_, name string) bool { return name == dir+schedule.DurableEnd }):
		return 0
	}
	return noted.pos
}

// loseUnreplicated marks the unreplicated logs of a host as lost. It is called when the host loses
// its disk.
func (c *Cluster) loseUnreplicated(h *host) {
	for _, g := range c.groups {
		if g.unreplicated != nil && g.members[0].host == h {
			*g.unreplicated = unreplicatedLog{lost: true, lostNs: c.k.Now()}
			g.model = model{ended: g.model.ended}
			if h.damage.groups == nil {
				h.damage.groups = map[env.GroupID]bool{}
			}
			h.damage.groups[g.id] = true
		}
	}
}

// unreplicatedAcknowledges reports whether an unreplicated partition must acknowledge writes after
// it was healed. If its disk was damaged, it may refuse to serve, and then need not acknowledge
// writes.
func (c *Cluster) unreplicatedAcknowledges(g *group) bool {
	r := g.members[0]
	return c.mustKeepUp(r) && (!r.damaged() || g.unreplicatedHost() != nil)
}

// unsettledUnreplicated returns why an unreplicated partition has not recovered after its node was
// healed, or "". The partition must serve everything that it has acknowledged. If the node's disk
// was damaged, the partition must report which records are lost.
func (c *Cluster) unsettledUnreplicated(g *group) string {
	r := g.members[0]
	if !c.mustKeepUp(r) {
		return ""
	}
	s := r.host.status(g.id)
	serves := s.State == engine.StateServing
	switch {
	case !r.damaged() && !serves:
		return fmt.Sprintf("the unreplicated log is %s although its disk was never damaged: %s", s.State, s.Fenced)
	case !r.damaged() && len(s.Damaged) > 0:
		return fmt.Sprintf("offsets %d to %d are lost although its disk was never damaged", s.Damaged[0].Base, s.Damaged[0].End)
	case serves:
		return ""
	case s.Fenced == "":
		return fmt.Sprintf("the unreplicated log is %s and reports no reason", s.State)
	}
	return c.unreportedLoss(r, &s)
}

// unreportedLoss checks an unreplicated log that does not serve after damage to its disk. It returns
// what is wrong, or "". If the disk has no damage any more, the log must serve. If only segments are
// damaged, the log must report which offsets are lost.
func (c *Cluster) unreportedLoss(r *replica, s *engine.PartitionStatus) string {
	segments, others := 0, 0
	for _, d := range r.host.disk.Damaged() {
		switch area, id := schedule.AreaOf(d.Name); {
		case id != r.group.id || area == AreaIndex:
		// The log must report the records of a damaged segment as lost. This does not apply to an
		// unreadable segment, because it may become readable again.
		case area == AreaSegment && d.Kind != diskmodel.KindUnreadable:
			segments++
		default:
			others++
		}
	}
	switch {
	case segments+others == 0:
		return fmt.Sprintf("the unreplicated log is %s although its disk has no damage: %s", s.State, s.Fenced)
	case others == 0 && len(s.Damaged) == 0:
		return fmt.Sprintf("the unreplicated log is %s and does not report the lost offsets: %s", s.State, s.Fenced)
	}
	return ""
}

// damagesOnlyCopy reports whether the damage is to the only copy of an unreplicated log.
func (c *Cluster) damagesOnlyCopy(d checker.Damage) bool {
	return d.Group != 0 && int(d.Group) <= len(c.groups) && c.groups[d.Group-1].unreplicated != nil && c.groups[d.Group-1].members[0].damaged()
}

// unreplicatedOf returns the unreplicated log of a partition, or nil if the
// partition has none.
func (c *Cluster) unreplicatedOf(topic string, partition int32) *group {
	if topic == Topic {
		if g := c.groupOf(partition); g.unreplicated != nil {
			return g
		}
		return nil
	}
	for _, g := range slices.Backward(c.groups) {
		if g.unreplicated != nil && g.part.Topic == topic && g.part.Partition == partition {
			return g
		}
	}
	return nil
}

// toldEnd is called when a node tells a client the end offset of a partition. If the partition is
// unreplicated, the method reports this offset to the oracles, which check that all records before
// it are durable.
func (c *Cluster) toldEnd(node env.NodeID, topic string, partition int32, code engine.Code, end int64) {
	g := c.unreplicatedOf(topic, partition)
	if code != engine.None || g == nil {
		return
	}
	c.feed(checker.Event{Kind: checker.EventServed, Node: uint64(node), Group: uint64(g.id), Replica: uint64(g.members[0].id), Offset: end})
}

// readBackUnreplicated reads an unreplicated log at the end of the run. It skips records that the
// log reports as lost. If the log does not answer because it is damaged, or its machine is lost or was
// given up, nothing is read, and the whole log counts as unread.
func (c *Cluster) readBackUnreplicated(g *group, log checker.Log) {
	r := g.members[0]
	if g.unreplicatedHost() == nil && (r.damaged() || r.host.lostNs != 0 || r.host.forcedOut || r.host.givenUp) {
		log.Unread = []checker.OffsetRange{{Base: 0, End: maxBytes}}
	} else if err := c.readUnreplicated(g, &log); err != nil {
		c.readable = false
		c.found.Violate(checker.Convergence, fmt.Sprintf("the unreplicated log of group %d cannot be read back: %v", g.id, err))
		return
	}
	trimmed := c.monitor.TrimmedTo(uint64(g.id))
	log.TrimmedTo = &trimmed
	if !g.unreplicated.lost { // after the loss of the disk, g.expired is about the lost log
		log.Expired = g.expired
	}
	c.logs = append(c.logs, log)
}

func (c *Cluster) readUnreplicated(g *group, log *checker.Log) error {
	h, texts := g.members[0].host, c.texts()
	log.StartOffset = h.status(g.id).LogStart
	deadline := c.k.Now() + c.schedule.HealNs
	for next := log.StartOffset; ; {
		r, err := c.fetch(h, engine.FetchRequest{Topic: log.Topic, Partition: log.Partition, Offset: next, MaxBytes: readBackBytes, LeaderEpoch: -1})
		switch {
		case err != nil:
			return err
		case r.Err == engine.OffsetOutOfRange && r.LogStart > next:
			// The log was trimmed during the read, so begin again at its new start.
			log.StartOffset, log.Records, log.Unread, next = r.LogStart, nil, nil, r.LogStart
			continue
		case r.Err == engine.KafkaStorageError && c.k.Now() < deadline:
			if lost, named := c.reportedLoss(g, next); named {
				log.Unread = append(log.Unread, lost)
				next = lost.End
			} else {
				c.k.Run(c.k.Now() + sim.Time(lookEvery))
			}
			continue
		case r.Err != engine.None:
			return fmt.Errorf("a fetch from offset %d returned %v", next, r.Err)
		}
		c.toldEnd(h.id, log.Topic, log.Partition, r.Err, r.HighWatermark)
		if next, err = c.addFetched(g, log, &r, next, texts); err != nil || next >= r.HighWatermark {
			return err
		}
	}
}

// reportedLoss reports whether a damaged log has reported the record at the given offset as lost.
// If so, it also returns the range of lost records that begins with this offset.
func (c *Cluster) reportedLoss(g *group, offset int64) (checker.OffsetRange, bool) {
	r := g.members[0]
	for _, d := range r.host.status(g.id).Damaged {
		if r.damaged() && d.Everywhere && offset >= d.Base && offset < d.End {
			return checker.OffsetRange{Base: offset, End: d.End}, true
		}
	}
	return checker.OffsetRange{}, false
}

// judgedOps returns the clients' operations that the oracles can judge. It omits operations on
// deleted topics, whose logs are gone.
//
// If the disk of an unreplicated log was lost, a new and empty log has replaced the old one. Of the
// operations that began before the loss, judgedOps keeps only the writes, and sets their outcome to
// unknown. Most of these writes are lost, but a write that was still unanswered may have been
// stored in the new log.
func (c *Cluster) judgedOps() []checker.Op {
	ops := c.sinceTakeOver(c.load.Operations())
	if c.schedule.Managed {
		ops = slices.DeleteFunc(slices.Clone(ops), func(o checker.Op) bool { return c.operator.abandoned(o.Topic) })
	}
	if !slices.ContainsFunc(c.groups, func(g *group) bool { return g.unreplicated != nil && g.unreplicated.lost }) {
		return ops
	}
	var judged []checker.Op
	for _, o := range ops {
		g := c.unreplicatedOf(o.Topic, o.Partition)
		if g != nil && g.unreplicated.lost && o.CallNs <= g.unreplicated.lostNs {
			if o.Kind != checker.Produce {
				continue
			}
			forget(&o)
		}
		if o.Idempotent && g != nil && g.unreplicated.lost && (g.unreplicated.newNs == 0 || o.CallNs <= g.unreplicated.newNs) {
			// The new log does not know this idempotent producer, and accepts its pending batches in
			// any order. So the oracles must not judge their order.
			o.Idempotent, o.ProducerID = false, 0
		}
		judged = append(judged, o)
	}
	return judged
}

// replaceUnreplicated is called when a host begins to serve. If the host has lost unreplicated
// logs, the new logs that replace them also begin to serve now. In a managed cluster, the new logs
// begin to serve later: see followUnreplicated.
func (c *Cluster) replaceUnreplicated(h *host) {
	for _, g := range c.groups {
		if !c.schedule.Managed && g.unreplicated != nil && g.unreplicated.lost && g.unreplicated.newNs == 0 && g.members[0].host == h {
			g.unreplicated.newNs = c.k.Now()
		}
	}
}
