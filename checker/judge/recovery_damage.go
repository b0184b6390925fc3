package judge

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Unrepaired returns why a replica is not fully repaired yet, or "". If Schedule.Beyond is
// set, no disk may have some batch whole any more. The damage to the segment of such a batch is ignored.
func (c *Recovery) Unrepaired(r *view.Replica, s engine.PartitionStatus) string {
	switch {
	case s.Learner:
		return "its replica has no vote yet"
	case slices.ContainsFunc(s.Damaged, func(d engine.DamagedRange) bool { return !c.isLost(r.Group, d.Base, d.End) }):
		return fmt.Sprintf("offsets %d to %d are damaged", s.Damaged[0].Base, s.Damaged[0].End)
	}
	for _, d := range r.Host.OpenDamage() {
		area, group := schedule.AreaOf(d.Name)
		switch {
		case group != r.Group.ID:
		case c.found.Excuses(checker.Convergence, noScrub, c.Schedule.Engine.ScrubBytesPerSecond == 0):
		case c.found.Excuses(checker.Convergence, harmlessDamage, harmless(r, area, d)):
		case area == schedule.AreaSegment && c.isLost(r.Group, schedule.BaseOf(d.Name), schedule.BaseOf(d.Name)+1):
		default:
			c.unrepairedNs = c.Now()
			return "not repaired: " + Describe(d)
		}
	}
	return ""
}

// scrubTime returns how long the scrubs may need to find the damage on the disks. A pass leaves out the files that are
// created while it reads their log, so it may take two passes.
func (c *Recovery) scrubTime() (longest sim.Time) {
	rate := c.Schedule.Engine.ScrubBytesPerSecond
	for _, h := range c.Core() {
		if rate == 0 || len(h.OpenDamage()) == 0 {
			continue
		}
		bytes := h.Disk().SizeOf(view.JournalDir)
		for _, g := range c.Groups {
			bytes += h.Disk().SizeOf(groupDir(g))
		}
		longest = max(longest, 2*bytes*sim.Time(time.Second)/rate)
	}
	return longest
}

// harmless reports whether damage to a file of a replica may stay. A damaged index is rebuilt in memory. A segment that
// was trimmed is removed at the next checkpoint.
//
// If the damage is in the newest segment, the next restart of the node replaces all bytes after the last checkpoint with
// those in the journal. If newer bytes in the page cache cover the damage, the next sync repairs it. So the node should
// never read the damaged version. If it does read it, the comparison of the replicas finds the damage.
func harmless(r *view.Replica, area string, d diskmodel.Damage) bool {
	return area == schedule.AreaIndex || (area == schedule.AreaSegment && (!uses(r, d.Name) || isNewest(r.Host, d.Name) || r.Host.Disk().Hidden(d)))
}

// isLost reports whether no disk has some batch of a segment whole any more, although Schedule.Beyond allows
// that.
func (c *Recovery) isLost(g *view.Group, from, end int64) bool {
	lost := c.Schedule.Beyond && c.copies(g).LostBatch(from, end) != ""
	return c.found.Excuses(checker.Convergence, unrecoverable, lost)
}

// Hidden reports whether a replica has damaged files that the engine could not repair. There are
// two possible reasons. Without scrubbing, the damage is not found until the files are read. If
// Schedule.Beyond is set, there may be no undamaged copy.
func (c *Recovery) Hidden(r *view.Replica) bool {
	return (c.Schedule.Engine.ScrubBytesPerSecond == 0 || c.Schedule.Beyond) && slices.ContainsFunc(r.Host.Disk().Damaged(), func(d diskmodel.Damage) bool {
		_, group := schedule.AreaOf(d.Name)
		return group == r.Group.ID
	})
}

// beyondRepair reports whether some damage lasts in a run that may leave no good copy.
func (c *Recovery) beyondRepair() bool {
	return c.Schedule.Beyond && slices.ContainsFunc(c.Hosts, func(h *view.Host) bool { return h.Damage.LastsAnywhere() })
}

// mayNotRepair reports whether the schedule excuses all damage from being repaired.
func (c *Recovery) mayNotRepair() bool {
	return c.found.Excuses(checker.DamageRepaired, anyDamage, c.beyondRepair())
}

// Unreadable reports whether an unreplicated log need not be read at the end of the run. It does not serve, and is
// damaged, or its machine is lost or was given up.
func (c *Recovery) Unreadable(g *view.Group) bool {
	r := g.Members[0]
	return c.found.Excuses(checker.Convergence, onlyCopyDamaged,
		g.UnreplicatedHost() == nil && (r.StillDamaged() || r.Host.LostNs() != 0 || r.Host.ForcedOut || r.Host.GivenUp))
}

// damagesOnlyCopy reports whether the damage is to the only copy of an unreplicated log.
func (c *Recovery) damagesOnlyCopy(d checker.Damage) bool {
	return d.Group != 0 && int(d.Group) <= len(c.Groups) && c.Groups[d.Group-1].Unreplicated != nil && c.Groups[d.Group-1].Members[0].Damaged()
}

// Proof returns a proof that no correct system could recover a group, or "" if there is none.
func (c *Recovery) Proof(g *view.Group) string {
	if g.Unreplicated != nil || g.Deleted {
		return "" // an unreplicated partition may lose its only copy
	}
	return c.copies(g).Unrecoverable()
}

// Unrecoverable returns the proofs of all groups that have one.
func (c *Recovery) Unrecoverable() string {
	var lost []string
	for _, g := range c.Groups {
		if proof := c.Proof(g); proof != "" {
			lost = append(lost, proof)
		}
	}
	return strings.Join(lost, ". ")
}

func (c *Recovery) lookForLostBatches() {
	c.lookedNs = c.Now()
	for _, g := range c.Groups {
		if g.Unreplicated == nil && !g.Deleted && c.copies(g).LostBatch(0, math.MaxInt64) != "" {
			c.lostNs = c.Now()
		}
	}
}

// Repairing reports whether a node has found damage that it must repair, and has not repaired yet.
func (c *Recovery) Repairing() bool {
	return slices.ContainsFunc(c.monitor.Damages(), func(d checker.Damage) bool { return !c.mayStay(d) }) && !c.mayNotRepair()
}

// JudgeDamage reports damage that a node has found and not repaired.
func (c *Recovery) JudgeDamage() {
	if c.Damages() == 0 && len(c.monitor.Damages()) == 0 || !c.mayNotRepair() {
		c.monitor.JudgeDamage(c.mayStay)
	}
}

func (c *Recovery) mayStay(d checker.Damage) bool {
	h := c.Hosts[d.Node-1]
	forgotten := h.Process == nil || h.Process.BeganNs > d.AtNs
	if c.damagesOnlyCopy(d) || !c.stillDamaged(h, d.File) ||
		c.found.Excuses(checker.DamageRepaired, noScrub, c.Schedule.Engine.ScrubBytesPerSecond == 0 && forgotten) {
		return true
	}
	if area, _ := schedule.AreaOf(d.File); !forgotten || area != schedule.AreaSegment {
		return false
	}
	// A node that starts writes the records after its checkpoint again, and need not sync them before its next one.
	return !slices.ContainsFunc(h.OpenDamage(), func(open diskmodel.Damage) bool {
		return open.Name == d.File && !c.found.Excuses(checker.DamageRepaired, writtenOver, h.Disk().Hidden(open))
	})
}

// LostBatch returns a proof that no disk has some batch of a group's log any more, if Schedule.Beyond allows
// that. The proof excuses the given oracle. Otherwise it returns "".
func (c *Recovery) LostBatch(oracle string, g *view.Group) (proof string) {
	if c.Schedule.Beyond {
		proof = c.copies(g).LostBatch(0, math.MaxInt64)
	}
	c.found.Excuses(oracle, unrecoverable, proof != "")
	return proof
}

// stillDamaged reports whether a file is damaged and still needed. It returns false for journal
// files: the replicas that need the damaged bytes are fenced and return under new ids, and the file
// is recycled later.
func (c *Recovery) stillDamaged(h *view.Host, file string) bool {
	area, group := schedule.AreaOf(file)
	if area == schedule.AreaSegment {
		for _, r := range c.Groups[group-1].Members {
			if r.Group.Unreplicated == nil && r.Host == h && !uses(r, file) {
				return false // the segment was trimmed, and is removed at the next checkpoint
			}
		}
	}
	return area != schedule.AreaJournal && slices.ContainsFunc(h.OpenDamage(), func(d diskmodel.Damage) bool { return d.Name == file })
}

// uses reports whether a segment file is part of the replica's log, or may be so because its node is down.
func uses(r *view.Replica, name string) bool {
	if !r.Host.Serves() {
		return true
	}
	own, ok := r.Host.Process.Node.Log(r.Group.ID)
	return !ok || slices.ContainsFunc(own.Segments(), func(s wal.SegmentInfo) bool { return s.Name == name })
}

// isNewest reports whether a segment file is the last one of its log.
func isNewest(h *view.Host, name string) bool {
	dir, _ := path.Split(name)
	return !slices.ContainsFunc(h.Disk().Files(), func(other string) bool {
		area, _ := schedule.AreaOf(other)
		return area == schedule.AreaSegment && other > name && strings.HasPrefix(other, dir)
	})
}

// copies returns the members of a group with their disks, for proofs that data is lost.
func (c *Recovery) copies(g *view.Group) *Group {
	all := &Group{ID: g.ID, CompactedTo: g.CompactedTo}
	if m := c.model(g); m.Partition != nil {
		all.Batches = m.Batches()
	}
	for _, r := range g.Members {
		h := r.Host
		one := Copy{
			Node: h.ID, Disk: h.Disk(), Segments: openSegments(r),
			Blank: h.Blank, Reformatted: h.Reformatted, Damaged: r.Damaged(), Fenced: r.Fenced(),
		}
		if h.Serves() {
			s := h.Status(g.ID)
			one.Status = &s
		}
		if m := r.Current(); m != nil && c.model(g).Partition != nil {
			last := max(m.Truth.End, m.Applied)
			if mark, known := c.model(g).At(last); known || last == 0 { // a new replica has no entry, so it ends at 0
				one.End = &mark.End
			}
		}
		if m := c.model(g); m.Partition != nil {
			mark, _ := m.At(r.Saved)
			one.Saved = Offsets{mark.Start, mark.End}
		}
		all.Copies = append(all.Copies, one)
	}
	return all
}

// openSegments returns the segments of a replica's log, or nil if the log is not open.
func openSegments(r *view.Replica) []wal.SegmentInfo {
	if p := r.Host.Process; p != nil && p.Node != nil {
		if own, ok := p.Node.Log(r.Group.ID); ok {
			return own.Segments()
		}
	}
	return nil
}
