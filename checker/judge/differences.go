package judge

import (
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Logs come to differ only if nodes rely on an old copy (Fault.Unnoticed). This file finds out from the applied
// entries whether they do, without the digests of the engine.

var (
	oracleHonestDifference = runs.Declare(runs.SubjectOf(checker.ReplicasEqual), checker.Oracle{
		Name: "honest-difference", About: "no node reports that replicas differ while they have the same committed entries",
		Meaning: "A node raised a false alarm, which stops a partition.",
	})
	oracleDifferenceNoticed = runs.Declare(runs.Subject{Runs: "runs in which nodes rely on an old copy", In: func(s *schedule.Schedule) bool {
		return slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return f.Unnoticed })
	}}, checker.Oracle{
		Name: "difference-noticed", About: "logs with different records stop soon, are not overwritten, and stay stopped until an operator chooses one",
		Meaning: "Replicas had different records, and served them or lost them without a word.",
	})
)

var (
	ownMachineDiffers = excuse.Declare(excuse.Excuse{
		Name: "own-machine-differs", Oracles: []string{oracleHonestDifference}, When: "the state machine is the user's own", Until: excuse.EndOfRun,
	})
	noticeTime = excuse.Declare(excuse.Excuse{
		Name: "notice-time", Oracles: []string{oracleDifferenceNoticed},
		When: "the leader has only just begun to work beside a follower with other records", For: 3 * time.Second,
	})
	cannotCompare = excuse.Declare(excuse.Excuse{
		Name: "cannot-compare", Oracles: []string{oracleDifferenceNoticed},
		When: "a fault separates or delays the leader and the follower with other records", Until: "the fault ends",
	})
	stopUnsaved = excuse.Declare(excuse.Excuse{
		Name: "stop-unsaved", Oracles: []string{oracleDifferenceNoticed},
		When: "a replica has only just stopped on a sound machine, so that a restart may undo the stop", For: 2 * time.Second,
		EngineLimit: true,
	})
	batchUncomparable = excuse.Declare(excuse.Excuse{
		Name: "batch-uncomparable", Oracles: []string{oracleDifferenceNoticed},
		When: "compaction, retention or damage may have removed the last batch that a replica had before a snapshot", Until: "the snapshot is installed",
	})
)

// Differences has the oracles for old copies, and for replicas that differ.
type Differences struct {
	*Judge
	groups perGroup[differences]
}

// of returns nil unless the replicas of a group may differ.
func (c *Differences) of(g *view.Group) *differences {
	if !g.MayDiffer {
		return nil
	}
	d := c.groups.of(g)
	if d.committed == nil {
		d.committed = map[uint64]uint64{}
	}
	return d
}

// Chosen is called when the replica that an operator has chosen has recovered under its new id.
func (c *Differences) Chosen(g *view.Group) { *c.groups.of(g) = differences{} }

// Conflict reports whether the replicas on two nodes are known to have other records at the same index.
func (c *Differences) Conflict(g *view.Group, a, b *view.Host) bool {
	d := c.of(g)
	if d == nil {
		return false
	}
	return slices.ContainsFunc(d.branches, func(o *branch) bool { return o.host == a && o.conflictsWith(b) })
}

// Extends reports whether the log on node a was longer than that on node b when they last ran, and is not known to
// have other records.
func (c *Differences) Extends(g *view.Group, a, b *view.Host) bool {
	d := c.of(g)
	return d != nil && d.branchOf(a).end > d.branchOf(b).end && !c.Conflict(g, a, b)
}

// differences is what the replicas of a group have applied since an operator last chose one of them.
type differences struct {
	branches  []*branch
	committed map[uint64]uint64 // a digest of the entry that was first applied at each index
	highest   uint64            // the highest applied index
	forked    bool              // some replica has given up or never had a committed entry
}

// branch is the history of one replica.
type branch struct {
	host    *view.Host
	replica env.ReplicaID
	// content has the log after each applied index. It is nil after a snapshot, whose history is not known.
	content   map[uint64]logContent
	conflicts []*branch     // those that had other records at the same index
	beside    timer         // times its work beside a leader among these
	stoppedNs sim.Time      // since when the present process has stopped it on a sound machine; 0 if it has not
	saved     bool          // the stop must be durable
	batches   []storedBatch // those that it has appended since its last snapshot
	end       int64         // its log end offset
	retained  uint64        // the highest index that it has applied, lowered at each start to its commit index
	staged    uint64        // the index of a snapshot whose files it has fetched; 0 once it is installed
}

type storedBatch struct {
	end int64
	sum uint32
}

type logContent struct {
	end    int64
	digest uint64
}

func (d *differences) branchOf(h *view.Host) *branch {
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

// Judges reports whether the oracle judges a node's report that the replicas of a group differ.
func (c *Differences) Judges(p *view.Process, g *view.Group) bool {
	_, isLog := p.Node.Log(g.ID)
	return !c.found.Excuses(oracleHonestDifference, ownMachineDiffers, !isLog && c.OwnMachine)
}

// Reported is called when a node reports that the replicas of a group differ.
func (c *Differences) Reported(p *view.Process, g *view.Group, e *env.Event) {
	problem := ""
	if d := c.of(g); d == nil || c.Believed.HeardNs == 0 || !d.forked && e.Replica >= g.Since {
		problem = fmt.Sprintf("node %d reports a difference in group %d, although no fault can have caused one: %s", p.Host.ID, g.ID, e.Text)
	}
	c.found.Rule(oracleHonestDifference, problem)
}

// settled is called when the replicas of a group have applied the same entries. Their leader compares them when the
// log stops growing, so it could have raised a false alarm.
func (c *Differences) settled(g *view.Group) {
	if !g.Deleted && c.CountKeepingUp(g) > 1 && !c.OwnMachine {
		c.found.Count(oracleHonestDifference, 1)
	}
}

// Follow gets each event of a group before the other oracles.
func (c *Differences) Follow(p *view.Process, g *view.Group, e *env.Event) {
	d := c.of(g)
	if d == nil || e.Replica == 0 || e.Replica < g.Since {
		return
	}
	b := d.branchOf(p.Host)
	log, isLog := p.Node.Log(g.ID)
	if b.replica != e.Replica {
		b.replica, b.saved, b.batches = e.Replica, false, nil
	}
	switch e.Kind {
	case env.EventRecovered:
		b.stoppedNs = 0
		b.retained = min(b.retained, e.Index)
		if b.staged != 0 && e.First == b.staged+1 && e.Last == b.staged {
			c.installed(p, g, b) // the previous process ended before it reported that
		}
	case env.EventRole:
		c.TakesRole(g, e)
		if b.saved {
			c.found.Rule(oracleDifferenceNoticed, fmt.Sprintf("node %d takes part in group %d again, although it had stopped and nobody has chosen a replica", p.Host.ID, g.ID))
			b.saved = false
		}
	case env.EventApply:
		d.applied(b, e)
		b.retained = max(b.retained, e.Index)
	case env.EventSnapshotStaged:
		b.staged = e.Index
		return
	case env.EventSnapshot:
		c.installed(p, g, b)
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

// installed is called when a replica has installed a snapshot.
func (c *Differences) installed(p *view.Process, g *view.Group, b *branch) {
	log, isLog := p.Node.Log(g.ID)
	if isLog && len(b.batches) > 0 && !c.found.Excuses(oracleDifferenceNoticed, batchUncomparable,
		len(c.Logs.groups.of(g).compactionEnds) > 0 || p.Host.Damage.Any() || b.batches[len(b.batches)-1].end <= log.StartOffset()) {
		c.found.Rule(oracleDifferenceNoticed, overwritten(p, g, b, log))
	}
	c.of(g).forget(b)
}

// TakesRole is called when a replica gets a new role, also if it runs on an old copy. The index of a new leader
// is that of its own first entry.
func (c *Differences) TakesRole(g *view.Group, e *env.Event) {
	if d := c.of(g); d != nil && e.Replica >= g.Since && e.Role == env.Leader && e.Index <= d.highest {
		d.forked = true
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
	if before, known := b.content[e.Index]; known && before != now && e.Index > b.retained {
		d.rewind(b, e.Index-1)
	}
	b.content[e.Index] = now
	for _, o := range d.branches {
		if its, known := o.content[e.Index]; known && its != now && !slices.Contains(b.conflicts, o) {
			b.conflicts, o.conflicts = append(b.conflicts, o), append(o.conflicts, b)
		}
	}
}

// rewind forgets what a replica has applied after an index. A commit index need not be durable, so after a restart
// the replica may not know that these entries were committed, and may rightly let a leader replace them.
func (d *differences) rewind(b *branch, index uint64) {
	for i := index + 1; ; i++ {
		if _, known := b.content[i]; !known {
			break
		}
		delete(b.content, i)
	}
	for _, o := range slices.Clone(b.conflicts) {
		if its, known := o.content[index]; known && its == b.content[index] {
			b.conflicts = slices.DeleteFunc(b.conflicts, func(x *branch) bool { return x == o })
			o.conflicts = slices.DeleteFunc(o.conflicts, func(x *branch) bool { return x == b })
		}
	}
}

// followBatches keeps the list of the batches that a replica has stored.
func (b *branch) followBatches(e *env.Event, log view.Log) {
	switch {
	case e.Kind == env.EventRecovered: // it applies the entries after its checkpoint again
		b.batches = slices.DeleteFunc(b.batches, func(s storedBatch) bool { return s.end > log.EndOffset() })
	case e.Kind == env.EventApply && e.Offset > b.end && len(e.Data) > 0 && wal.IsBatchCommand(e.Data[1:]):
		b.batches = append(b.batches, storedBatch{e.Offset, recordsSum(wal.BatchOf(e.Data[1:]))})
	}
	b.end = log.EndOffset()
}

func recordsSum(batch []byte) uint32 { return crc32.ChecksumIEEE(batch[record.HeaderBytes:]) }

func (b *branch) conflictsWith(h *view.Host) bool {
	return slices.ContainsFunc(b.conflicts, func(o *branch) bool { return o.host == h })
}

// overwritten is called when a replica has installed a snapshot. It objects if the files lack the last batch that
// the replica had.
func overwritten(p *view.Process, g *view.Group, b *branch, log view.Log) string {
	last, segments := b.batches[len(b.batches)-1], log.Segments()
	for _, s := range segments {
		if last.end <= s.Base || last.end > s.End {
			continue
		}
		file, _ := p.Host.Disk().ReadRaw(s.Name)
		for batch, err := range record.Batches(file) {
			if err == nil && record.End(batch) == last.end && recordsSum(batch) == last.sum {
				return ""
			}
		}
	}
	return fmt.Sprintf("a snapshot has replaced the record at offset %d of group %d on node %d by another one", last.end-1, g.ID, p.Host.ID)
}

// judgeDifferences is called at regular times.
func (c *Differences) judgeDifferences(g *view.Group) {
	d := c.of(g)
	if d == nil || g.Deleted {
		return
	}
	now, leader := c.Now(), g.LeaderHost()
	for _, b := range d.branches {
		h := b.host
		state := h.Status(g.ID).State
		switch works := h.Awake() && h.Sound(); {
		case !works || state != engine.StateDiffers:
			b.stoppedNs = 0
		case b.stoppedNs == 0:
			b.stoppedNs = now
		case !b.saved && !c.found.Allows(oracleDifferenceNoticed, stopUnsaved, now-b.stoppedNs, 0):
			b.saved = true
		}
		due := state == engine.StateServing && b.conflictsWith(leader)
		switch {
		case due && c.found.Excuses(oracleDifferenceNoticed, cannotCompare, !c.Working(g) || !h.Fit() || !c.Connected(h, leader) || c.degraded(g)):
			b.beside.Reset()
		case c.late(&b.beside, oracleDifferenceNoticed, noticeTime, excuse.Task{NowNs: now, Due: due}):
			c.found.Violate(oracleDifferenceNoticed, fmt.Sprintf("group %d has served for %v, although node %d has other records than its leader, node %d",
				g.ID, noticeTime.For, h.ID, leader.ID))
			d.forget(b)
		}
	}
}

// unnoticedDifference returns a reason why a group that seems to have recovered has not, or "".
func (c *Differences) unnoticedDifference(g *view.Group) string {
	if d := c.of(g); d != nil {
		for _, b := range d.branches {
			if b.conflictsWith(g.LeaderHost()) {
				return fmt.Sprintf("node %d has other records than the leader", b.host.ID)
			}
		}
	}
	return ""
}
