package cluster

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/oracles"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// settle waits until the healed nodes have recovered from the faults. If they do not recover in
// time, that is a violation, unless the disks prove that no correct system could recover.
func (c *Cluster) settle(who string) bool {
	begun := c.k.Now()
	quiet := sim.Time(-1)
	for {
		problem, deadline := c.unsettled(), c.recoveredBy(begun)
		switch {
		case problem != "":
			quiet = -1
		case quiet < 0:
			quiet = c.k.Now()
		case c.k.Now()-quiet >= sim.Time(settleQuiet):
			return true
		}
		if c.k.Now() >= deadline {
			deadline += c.throttledCopies()
		}
		if c.k.Now() >= deadline {
			c.notSettled(who, problem)
			return false
		}
		c.k.Run(min(c.k.Now()+sim.Time(lookEvery), deadline))
	}
}

// recoveredBy returns when the cluster must have recovered from faults that ended at the given time. If it
// rebalances itself, each new plan has the whole time, but there may be only a few.
func (c *Cluster) recoveredBy(begun sim.Time) sim.Time {
	const plans = 10
	switch {
	case c.schedule.Engine.Rebalance:
		return min(max(begun, c.movedNs)+c.schedule.HealNs, begun+plans*c.schedule.HealNs)
	case c.movedNs > begun:
		return begun + c.schedule.HealNs + c.slowMoves()
	default:
		return begun + c.schedule.HealNs
	}
}

// notSettled is called when the healed nodes have not recovered in time. This is normally a
// violation. But with Schedule.Beyond, faults may damage the disks so much that no correct system
// could recover. If the disks prove this, there is no violation. Without Beyond, such a proof shows
// a bug in the simulator, because the rules in atlas.go must prevent so much damage.
//
// notSettled looks for a proof only if all nodes were healed. If only some nodes were healed,
// chooseCore has chosen them so that they have a quorum of undamaged replicas of every group. So
// these nodes can always recover.
func (c *Cluster) notSettled(who, problem string) {
	if c.guests != nil {
		c.found.ViolateWith(checker.Convergence, fmt.Sprintf("%s, %v after the faults", problem, time.Duration(c.schedule.HealNs)), c.guests.Goroutines())
		return
	}
	proof := ""
	if c.wholeCore() {
		proof = c.unrecoverable()
	}
	if proof != "" && c.schedule.Beyond {
		c.proof = proof
		c.mark(Mark{Kind: MarkUnrecoverable, Text: proof})
		return
	}
	if c.schedule.Engine.Rebalance && c.wholeCore() && c.operator.pending == 0 && c.k.Now()-c.movedNs < c.schedule.HealNs {
		c.found.Rule(oraclePlacement, fmt.Sprintf("the controller still begins to move partitions, %v after the faults: %s", time.Duration(c.k.Now()-c.healedNs), problem))
		return
	}
	if proof != "" {
		problem += "; the atlas allowed too much damage: " + proof
	}
	c.found.Violate(checker.Convergence, fmt.Sprintf("%s did not settle within %v after the faults ended: %s", who, time.Duration(c.schedule.HealNs), problem))
}

// unsettled returns the first reason why the healed nodes have not recovered from the faults, such
// as a group without a leader. It returns "" if they have recovered.
func (c *Cluster) unsettled() string {
	if c.guests != nil {
		return c.unsettledGuests()
	}
	for _, h := range c.core {
		if !h.serves() {
			return fmt.Sprintf("node %d does not serve%s", h.id, because(h.lastErr))
		}
	}
	if c.schedule.Managed {
		if problem := c.unsettledState(); problem != "" {
			return problem
		}
	}
	for _, g := range c.groups {
		unsettled := c.unsettledGroup
		switch {
		case g.deleted:
			continue
		case g.isMetadata:
			unsettled = c.unsettledMetadata
		case g.unreplicated != nil:
			unsettled = c.unsettledUnreplicated
		}
		if problem := unsettled(g); problem != "" {
			return fmt.Sprintf("group %d: %s", g.id, problem)
		}
	}
	if problem := c.unready(); problem != "" {
		return problem
	}
	if n := c.load.Pending(); n > 0 {
		return fmt.Sprintf("%d operations have no answer, the first is %s", n, c.load.Stuck())
	}
	// The check `restless` is cheap, and is usually the last one to pass. It comes before the two
	// expensive checks below, so that these run only after `restless` has passed.
	if problem := c.restless(); problem != "" {
		return problem
	}
	if problem := c.unfinishedJob(); problem != "" {
		return problem
	}
	if problem := c.misinformed(); problem != "" {
		return problem
	}
	return c.unusedFile()
}

func because(err error) string {
	if err == nil {
		return ""
	}
	return fmt.Sprintf(" (it stopped itself: %v)", err)
}

// wholeCore reports whether all nodes of the cluster were healed, and not only a quorum.
func (c *Cluster) wholeCore() bool { return len(c.core) == len(c.present()) }

func (c *Cluster) unsettledGroup(g *group) string {
	if !c.working(g) {
		return "no leader is working"
	}
	leader := g.leader.host
	at := leader.status(g.id)
	for _, r := range g.members {
		if !c.mustKeepUp(r) {
			continue
		}
		s := r.host.status(g.id)
		if problem := c.unrepaired(r, s); problem != "" {
			return fmt.Sprintf("node %d: %s", r.host.id, problem)
		}
		switch {
		case !slices.Contains(at.ISR, r.host.id):
			return fmt.Sprintf("the in-sync set is %v", at.ISR)
		case s.Fenced != "":
			return fmt.Sprintf("node %d is fenced: %s", r.host.id, s.Fenced)
		case s.Leader != leader.id:
			return fmt.Sprintf("node %d follows node %d, but node %d leads", r.host.id, s.Leader, leader.id)
		case s.Applied != at.Applied:
			return fmt.Sprintf("node %d has applied index %d, the leader %d", r.host.id, s.Applied, at.Applied)
		}
	}
	return g.unnoticedDifference()
}

// unrepaired returns why a replica is not fully repaired yet, or "". If Schedule.Beyond is
// set, no disk may have some batch whole any more. The damage to the segment of such a batch is ignored.
func (c *Cluster) unrepaired(r *replica, s engine.PartitionStatus) string {
	switch {
	case s.Learner:
		return "its replica has no vote yet"
	case slices.ContainsFunc(s.Damaged, func(d engine.DamagedRange) bool { return !c.isLost(r.group, d.Base, d.End) }):
		return fmt.Sprintf("offsets %d to %d are damaged", s.Damaged[0].Base, s.Damaged[0].End)
	case c.schedule.Engine.ScrubBytesPerSecond == 0:
		return "" // without scrubbing, damage in files that are never read is not found
	}
	for _, d := range r.host.openDamage() {
		area, group := schedule.AreaOf(d.Name)
		switch {
		case group != r.group.id, area == AreaIndex:
			// The file does not belong to this group, or it is an index. A damaged index is rebuilt in
			// memory, so its file may stay damaged.
		case area == AreaSegment && !r.uses(d.Name):
			// The segment was trimmed, and is removed at the next checkpoint.
		case area == AreaSegment && (r.host.newest(d.Name) || r.host.disk.Hidden(d)):
			// This damage may stay. If it is in the newest segment, the next restart of the node
			// replaces all bytes after the last checkpoint with those in the journal. If it is in
			// another segment, newer bytes in the page cache cover the damage, and the next sync
			// repairs it. So the node should never read the damaged version. If it does read it,
			// the comparison of the replicas finds the damage.
		case area == AreaSegment && c.isLost(r.group, schedule.BaseOf(d.Name), schedule.BaseOf(d.Name)+1):
		default:
			return "not repaired: " + oracles.Describe(d)
		}
	}
	return ""
}

// isLost reports whether no disk has some batch of a segment whole any more, although Schedule.Beyond allows
// that.
func (c *Cluster) isLost(g *group, from, end int64) bool {
	return c.schedule.Beyond && g.copies().LostBatch(from, end) != ""
}

// uses reports whether a segment file is part of the replica's log, or may be so because its node is down.
func (r *replica) uses(name string) bool {
	if !r.host.serves() {
		return true
	}
	own, ok := r.host.process.node.Machine(r.group.id).(*wal.Log)
	return !ok || slices.ContainsFunc(own.Segments(), func(s wal.SegmentInfo) bool { return s.Name == name })
}

// newest reports whether a segment file is the last one of its log.
func (h *host) newest(name string) bool {
	dir, _ := path.Split(name)
	return !slices.ContainsFunc(h.disk.Files(), func(other string) bool {
		area, _ := schedule.AreaOf(other)
		return area == AreaSegment && other > name && strings.HasPrefix(other, dir)
	})
}

// openDamage returns the damage that is not repaired yet. It omits files whose directory entry was
// lost, because the node may have been about to delete them. If such a file is still needed, the
// comparison of the replicas finds the loss.
func (h *host) openDamage() []diskmodel.Damage {
	all := h.disk.Damaged()
	nameless := map[string]bool{}
	for _, d := range all {
		if d.Kind == diskmodel.KindLostEntry {
			nameless[d.Name] = true
		}
	}
	return slices.DeleteFunc(all, func(d diskmodel.Damage) bool { return nameless[d.Name] })
}

// stillDamaged reports whether a file is damaged and still needed. It returns false for journal
// files: the replicas that need the damaged bytes are fenced and return under new ids, and the file
// is recycled later.
func (h *host) stillDamaged(file string) bool {
	area, group := schedule.AreaOf(file)
	if area == AreaSegment {
		for _, r := range h.c.groups[group-1].members {
			if r.group.unreplicated == nil && r.host == h && !r.uses(file) {
				return false // the segment was trimmed, and is removed at the next checkpoint
			}
		}
	}
	return area != AreaJournal && slices.ContainsFunc(h.openDamage(), func(d diskmodel.Damage) bool { return d.Name == file })
}

// mustKeepUp reports whether a replica must get all entries and return to the in-sync set after the
// faults. This applies to the replicas on nodes that were healed.
func (c *Cluster) mustKeepUp(r *replica) bool { return slices.Contains(c.core, r.host) }

// countKeepingUp returns the number of a group's replicas that must keep up (see mustKeepUp).
func (c *Cluster) countKeepingUp(g *group) int {
	n := 0
	for _, r := range g.members {
		if c.mustKeepUp(r) {
			n++
		}
	}
	return n
}
