package cluster

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	raftreplica "github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/sim"
)

// Logs come to differ only if nodes rely on an old copy (fault_unnoticed.go). This file finds out from the applied
// entries whether they do, without the digests of the engine. It also plays the operator who chooses a replica.

var (
	oracleHonestDifference = checker.Declare(checker.Oracle{
		Name: "honest-difference", About: "no node reports that replicas differ while they have the same committed entries",
		Meaning: "A node raised a false alarm, which stops a partition.",
		Unless:  "the state machine is the user's own",
	})
	oracleDifferenceNoticed = checker.Declare(checker.Oracle{
		Name: "difference-noticed", About: "logs with different records stop soon, are not overwritten, and stay stopped until an operator chooses one",
		Meaning: "Replicas had different records, and served them or lost them without a word.",
	})
)

const (
	// noticedWithin is how long a leader may work beside a follower with other records.
	noticedWithin = sim.Time(3 * time.Second)
	// stopSavedWithin is how long a sound machine may take to make a stop durable.
	stopSavedWithin = sim.Time(2 * time.Second)
)

// differences is what the replicas of a group have applied since an operator last chose one of them.
type differences struct {
	branches  []*branch
	committed map[uint64]uint64 // a digest of the entry that was first applied at each index
	highest   uint64            // the highest applied index
	forked    bool              // some replica has given up or never had a committed entry

	chooseAt sim.Time      // when the operator chooses; 0 until a replica has stopped
	chosen   *host         // nil unless a choice is being carried out
	asked    *process      // the process that carries it out
	takeover int           // number of completed choices
	since    env.ReplicaID // lower ids are those of replicas from before the last choice
}

// branch is the history of one replica.
type branch struct {
	host    *host
	replica env.ReplicaID
	// content has the log after each applied index. It is nil after a snapshot, whose history is not known.
	content   map[uint64]logContent
	conflicts []*branch     // those that had other records at the same index
	besideNs  sim.Time      // since when it works beside a leader among these; 0 if it does not
	stoppedNs sim.Time      // since when the present process has stopped it on a sound machine; 0 if it has not
	saved     bool          // the stop must be durable
	batches   []storedBatch // those that it has appended since its last snapshot
	end       int64         // its log end offset
}

type storedBatch struct {
	end int64
	sum uint32
}

type logContent struct {
	end    int64
	digest uint64
}

func (d *differences) branchOf(h *host) *branch {
	if i := slices.IndexFunc(d.branches, func(b *branch) bool { return b.host == h }); i >= 0 {
		return d.branches[i]
	}
	d.branches = append(d.branches, &branch{host: h, content: map[uint64]logContent{0: {}}})
	return d.branches[len(d.branches)-1]
}

// forget is called when the history of a replica is not known any more.
func (d *differences) forget(b *branch) {
	*b = branch{host: b.host, replica: b.replica}
	for _, o := range d.branches {
		o.conflicts = slices.DeleteFunc(o.conflicts, func(x *branch) bool { return x == b })
	}
}

// newDifferences returns nil unless the schedule can make replicas differ.
func (c *Cluster) newDifferences() *differences {
	if !slices.ContainsFunc(c.schedule.Faults, func(f Fault) bool { return f.Unnoticed }) {
		return nil
	}
	return &differences{committed: map[uint64]uint64{}}
}

// followDifferences gets each event before the other oracles. It returns false if they must not get it, because it
// belongs to the takeover by a chosen replica.
func (p *process) followDifferences(e *env.Event) bool {
	c := p.c
	if e.Group == 0 || int(e.Group) > len(c.groups) {
		return true
	}
	g := c.groups[e.Group-1]
	if d := g.differences; d != nil && d.chosen == p.host {
		if e.Kind != env.EventRecovered || raftreplica.Takeovers(e.Index) == d.takeover {
			return false
		}
		p.tookOverAsChosen(g, e)
	}
	if e.Kind == env.EventDiffers {
		p.judgeDifference(g, e)
	}
	if g.differences != nil && e.Replica != 0 && e.Replica >= g.differences.since {
		p.followBranch(g, e)
	}
	return true
}

func (p *process) judgeDifference(g *group, e *env.Event) {
	c, problem := p.c, ""
	_, isLog := p.node.Machine(g.id).(*wal.Log)
	if e.Text == "" || !isLog && c.options.NewMachine != nil {
		return
	}
	if d := g.differences; d == nil || c.believed.heardNs == 0 || !d.forked && e.Replica >= d.since {
		problem = fmt.Sprintf("node %d reports a difference in group %d, although no fault can have caused one: %s", p.host.id, g.id, e.Text)
	}
	c.found.Rule(oracleHonestDifference, problem)
	if m := p.member(g.id); m != nil && p.node.Replica(g.id).Stopped() {
		c.probes.Reach(probes.ReplicasDiffer)
		if g.differences == nil { // the run has failed, but it must recover, so that the other oracles can say what clients lost
			g.differences = &differences{committed: map[uint64]uint64{}}
		}
		m.fenced, m.role = true, env.Follower
		c.reassessGroup(g)
	}
}

func (p *process) followBranch(g *group, e *env.Event) {
	c, d := p.c, g.differences
	b := d.branchOf(p.host)
	log, isLog := p.node.Machine(g.id).(*wal.Log)
	if b.replica != e.Replica {
		b.replica, b.saved, b.batches = e.Replica, false, nil
	}
	switch e.Kind {
	case env.EventRecovered:
		b.stoppedNs = 0
	case env.EventRole:
		d.forked = d.forked || e.Role == env.Leader && e.Index < d.highest
		if b.saved {
			c.found.Rule(oracleDifferenceNoticed, fmt.Sprintf("node %d takes part in group %d again, although it had stopped and nobody has chosen a replica", p.host.id, g.id))
			b.saved = false
		}
	case env.EventApply:
		d.applied(b, e)
	case env.EventSnapshot:
		if isLog {
			c.found.Rule(oracleDifferenceNoticed, p.overwritten(g, b, log))
		}
		d.forget(b)
	case env.EventReplica:
		if e.Index == 0 {
			d.forget(b)
			b.content = map[uint64]logContent{0: {}}
		}
	default: // other events change nothing here
		return
	}
	if isLog {
		b.followBatches(e, log)
	}
}

func (d *differences) applied(b *branch, e *env.Event) {
	entry := sim.Mix(e.Term, uint64(e.Sum))
	if first, known := d.committed[e.Index]; known {
		d.forked = d.forked || first != entry
	} else {
		d.committed[e.Index] = entry
	}
	d.highest = max(d.highest, e.Index)
	now, known := b.content[e.Index-1]
	if !known {
		return
	}
	if e.Offset != now.end {
		now = logContent{e.Offset, sim.Mix(now.digest, entry)}
	}
	b.content[e.Index] = now
	for _, o := range d.branches {
		if its, known := o.content[e.Index]; known && its != now && !slices.Contains(b.conflicts, o) {
			b.conflicts, o.conflicts = append(b.conflicts, o), append(o.conflicts, b)
		}
	}
}

// followBatches keeps the list of the batches that a replica has stored.
func (b *branch) followBatches(e *env.Event, log *wal.Log) {
	switch {
	case e.Kind == env.EventRecovered: // it applies the entries after its checkpoint again
		b.batches = slices.DeleteFunc(b.batches, func(s storedBatch) bool { return s.end > log.EndOffset() })
	case e.Kind == env.EventApply && e.Offset > b.end && len(e.Data) > 0 && wal.IsBatchCommand(e.Data[1:]):
		b.batches = append(b.batches, storedBatch{e.Offset, recordsSum(wal.BatchOf(e.Data[1:]))})
	}
	b.end = log.EndOffset()
}

func recordsSum(batch []byte) uint32 { return crc32.ChecksumIEEE(batch[record.HeaderBytes:]) }

// overwritten is called when a replica has installed a snapshot. It objects if the files lack the last batch that
// the replica had, unless retention or compaction explains that.
func (p *process) overwritten(g *group, b *branch, log *wal.Log) string {
	if len(b.batches) == 0 || len(g.compactionEnds) > 0 || p.host.damage.any() {
		return ""
	}
	last, segments := b.batches[len(b.batches)-1], log.Segments()
	if last.end <= log.StartOffset() {
		return ""
	}
	for _, s := range segments {
		if last.end <= s.Base || last.end > s.End {
			continue
		}
		file, _ := p.host.disk.ReadRaw(s.Name)
		for batch, err := range record.Batches(file) {
			if err == nil && record.End(batch) == last.end && recordsSum(batch) == last.sum {
				return ""
			}
		}
	}
	return fmt.Sprintf("a snapshot has replaced the record at offset %d of group %d on node %d by another one", last.end-1, g.id, p.host.id)
}

func (b *branch) conflictsWith(h *host) bool {
	return slices.ContainsFunc(b.conflicts, func(o *branch) bool { return o.host == h })
}

// judgeDifferences is called at regular times.
func (c *Cluster) judgeDifferences(g *group) {
	d := g.differences
	if d == nil || g.deleted {
		return
	}
	now, leader := c.k.Now(), g.leaderHost()
	for _, b := range d.branches {
		h, problem := b.host, ""
		state := h.status(g.id).State
		switch works := h.awake() && h.sound(); {
		case !works || state != engine.StateDiffers:
			b.stoppedNs = 0
		case b.stoppedNs == 0:
			b.stoppedNs = now
		case now-b.stoppedNs > stopSavedWithin:
			b.saved = true
		}
		switch {
		case state != engine.StateServing || !b.conflictsWith(leader) || !c.working(g) || !h.fit() || !c.connected(h, leader) || c.degraded(g):
			b.besideNs = 0
		case b.besideNs == 0:
			b.besideNs = now
		case now-b.besideNs > noticedWithin:
			problem = fmt.Sprintf("group %d has served for %v, although node %d has other records than its leader, node %d", g.id, time.Duration(noticedWithin), h.id, leader.id)
			d.forget(b)
		}
		c.found.Rule(oracleDifferenceNoticed, problem)
	}
	c.chooseReplica(g)
}

// unnoticedDifference returns a reason why a group that seems to have recovered has not, or "".
func (g *group) unnoticedDifference() string {
	if d := g.differences; d != nil {
		for _, b := range d.branches {
			if b.conflictsWith(g.leaderHost()) {
				return fmt.Sprintf("node %d has other records than the leader", b.host.id)
			}
		}
	}
	return ""
}

// chooseReplica plays the operator. Some time after a replica has stopped, the operator chooses any stopped one,
// and may first try to restart the nodes.
func (c *Cluster) chooseReplica(g *group) {
	d := g.differences
	var stopped []*host
	for _, r := range g.members {
		if h := r.host; h.awake() && !h.old.unaware && h.status(g.id).State == engine.StateDiffers && r.id >= d.since {
			stopped = append(stopped, h)
		}
	}
	if len(stopped) == 0 {
		return
	}
	draw := sim.NewRand(c.schedule.Seed, "choose", sim.Mix(uint64(g.id), uint64(d.chooseAt)))
	switch h := stopped[draw.Pick(len(stopped))]; {
	case d.chooseAt == 0:
		d.chooseAt = c.k.Now() + sim.Time(draw.Duration(0, 4*time.Second))
	case c.k.Now() < d.chooseAt:
	case d.chosen == nil && draw.Chance(1, 3):
		d.chooseAt = c.k.Now() + sim.Time(time.Second)
		for _, h := range stopped {
			h.crash()
			h.startUnlessDown()
		}
	case d.chosen == nil:
		d.chosen = h
		c.askToTakeOver(g)
	case slices.Contains(stopped, d.chosen) && d.asked != d.chosen.process:
		c.askToTakeOver(g)
	}
}

func (c *Cluster) askToTakeOver(g *group) {
	d := g.differences
	p := d.chosen.process
	d.asked = p
	p.loop.Do(func() {
		p.node.ChooseReplica(g.id, func(err error) {
			if err == nil {
				return
			}
			if d.asked = nil; !errors.Is(err, engine.ErrNotStopped) && p.host.sound() {
				c.found.Violate(oracleCrash, fmt.Sprintf("the replica of group %d on node %d cannot be chosen: %v", g.id, p.host.id, err))
			}
		})
	})
}

// tookOverAsChosen tells the oracles that a chosen replica has recovered under its new id.
func (p *process) tookOverAsChosen(g *group, e *env.Event) {
	start := int64(0)
	if log, ok := p.node.Machine(g.id).(*wal.Log); ok {
		start = log.StartOffset()
	}
	*g.differences = differences{committed: map[uint64]uint64{}, takeover: raftreplica.Takeovers(e.Index), since: e.Replica}
	g.model.end()
	p.member(g.id).fenced = false
	p.c.feed(checker.Event{Kind: checker.EventTakenOver, Node: uint64(p.host.id), Group: uint64(g.id), Replica: uint64(e.Replica), Offset: start})
	p.c.probes.Reach(probes.ReplicaChosen)
}

// notChosen reports whether an event is the end of a replica that an operator has not chosen.
func (g *group) notChosen(e *env.Event) bool {
	return g.differences != nil && e.Replica < g.differences.since && strings.HasPrefix(e.Text, raftreplica.ErrRemoved.Error())
}
