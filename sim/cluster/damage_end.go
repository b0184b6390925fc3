package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// repairMargin is how long a replica must have been whole before its damage stops excusing. Reads that have met the
// damage return in this time.
const repairMargin = 300 * time.Millisecond

// repairs follows the recovery of a host from damage. Group 0 stands for the journal.
type repairs struct {
	wholeSince  map[env.GroupID]sim.Time
	journalBoot uint64        // the newest process at the time of the last damage to the journal
	replaced    []env.GroupID // the groups that have got a fresh replica in a later process, which has read that damage
}

func (r *repairs) damaged(id env.GroupID, boot uint64) {
	if id == 0 {
		*r = repairs{journalBoot: boot}
	}
	delete(r.wholeSince, id)
}

func (r *repairs) replacedIn(id env.GroupID, boot uint64) {
	if boot > r.journalBoot {
		r.replaced = append(r.replaced, id)
	}
}

// stayedWhole records whether a replica is whole now, and reports whether it has been so for repairMargin.
func (r *repairs) stayedWhole(id env.GroupID, whole bool, now sim.Time) bool {
	since, was := r.wholeSince[id]
	switch {
	case !whole:
		delete(r.wholeSince, id)
	case r.wholeSince == nil:
		r.wholeSince = map[env.GroupID]sim.Time{id: now}
	case !was:
		r.wholeSince[id] = now
	}
	return whole && was && now-since >= sim.Time(repairMargin)
}

// followRepairs ends the damage of the replicas that are repaired or replaced. It is called regularly, and before each
// start, because a power loss can bring a damaged file back.
func (h *host) followRepairs() {
	if !h.Damage.Any() || h.Foreign() {
		return
	}
	onDisk, unreadable := h.damageOnDisk()
	works := h.Fit() && !h.Degraded() && !h.old.restored && h.registered()
	follow := func(id env.GroupID, damaged, whole bool) {
		if repaired := h.repairs.stayedWhole(id, whole && !damaged, h.c.Now()); repaired || damaged {
			h.Damage.SetRepaired(id, repaired)
		}
	}
	all := works
	for _, g := range h.c.Groups {
		// A fresh replica does not need the old records, but a recycled file keeps its unreadable sectors.
		inJournal := onDisk[0] && (unreadable || !slices.Contains(h.repairs.replaced, g.ID))
		whole := works && (!h.Damage.Lasts(g.ID) || h.hasWhole(g))
		follow(g.ID, onDisk[g.ID] || inJournal, whole)
		all = all && whole
	}
	follow(0, onDisk[0], all)
}

// damageOnDisk returns the groups that have damaged files now, and whether the journal has unreadable sectors.
func (h *host) damageOnDisk() (groups map[env.GroupID]bool, unreadable bool) {
	groups = map[env.GroupID]bool{}
	for _, d := range h.OpenDamage() {
		id, _ := schedule.GroupOfFile(d.Name)
		groups[id] = true
		unreadable = unreadable || (id == 0 && d.Kind == diskmodel.KindUnreadable)
	}
	for _, name := range h.machine.Device().Straying() {
		id, _ := schedule.GroupOfFile(name)
		groups[id] = true
	}
	return groups, unreadable
}

// registered reports whether the metadata knows the present process. Until then, new topics may count on a lost disk.
func (h *host) registered() bool {
	s := h.Process.Node.Cluster()
	if s == nil {
		return !h.c.Schedule.Managed
	}
	n, _ := s.Node(h.ID)
	return n.Incarnation == h.Process.Announced
}

// hasWhole reports whether the node's replica of a group serves without known damage and its leader counts on it, or
// whether the node has no replica and needs none.
func (h *host) hasWhole(g *view.Group) bool {
	s := h.Status(g.ID)
	r := h.Process.Node.Replica(g.ID)
	votes := slices.Contains(hostsOf(g.Members), h.Host) || slices.Contains(hostsOf(g.Outgoing), h.Host)
	switch {
	case r == nil && s.State == "":
		return g.Deleted || (!votes && !slices.Contains(g.Targets, h.Host))
	case !g.IsMetadata && (s.State != engine.StateServing || s.Learner || len(s.Damaged) > 0):
		return false
	case g.Unreplicated != nil:
		return true
	case r == nil || r.Fenced() != nil || g.LeaderHost() == nil || r.Term() != g.Term:
		return false
	}
	leader := g.Leader.Current()
	voters := g.VotersKnownTo(leader)
	if !votes {
		return g.IsMetadata // most nodes stay learners of this group
	}
	return slices.Contains(voters[0], r.Self()) && len(voters[1]) == 0 && slices.Contains(leader.Leading.InSync, h.ID)
}
