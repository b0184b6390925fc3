package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// phasesStruck returns the protocol phases of the groups that a fault is about to affect.
// TransferLeader and Reassign affect the group that Fault.Group selects. An operation on topics and
// the joining of a node affect the metadata group. Any other fault affects each group that has a
// replica on one of the targets.
func (t *tracker) phasesStruck(f *Fault, targets []*host) (all runs.PhaseSet) {
	c := t.c
	switch {
	case f.Kind == TransferLeader || f.Kind == Reassign:
		return t.conditionOf(c.groupOfFault(f)).Phases()
	case schedule.KindOf(f.Kind).Topics || f.Kind == JoinNode:
		return t.conditionOf(c.Groups[view.MetadataGroup-1]).Phases()
	}
	for _, g := range c.Groups {
		if !g.Deleted && slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return slices.Contains(targets, c.host(r.Host.ID)) }) {
			all |= t.conditionOf(g).Phases()
		}
	}
	return all
}

// conditionOf returns the present state of a group, as far as the protocol phases depend on it.
func (t *tracker) conditionOf(g *view.Group) *runs.Condition {
	s := &runs.Condition{Replicas: len(g.Members)}
	s.Led, s.Confirmed = g.Unreplicated != nil, g.Unreplicated != nil
	var leader *view.Member
	campaign := uint64(0) // the newest term in which a replica campaigns
	for _, r := range g.Members {
		p := r.Host.Process
		if p == nil {
			s.Down = true
			continue
		}
		if p.Ready() {
			s.Serving++
		}
		s.Recovering, s.Full = s.Recovering || !p.Ready(), s.Full || p.Full
		m := r.Current()
		switch {
		case m == nil:
		case m.Role == env.Leader && (leader == nil || m.Term > leader.Term):
			leader = m
		case m.Role == env.Candidate:
			campaign = max(campaign, m.Term)
		}
	}
	if leader != nil {
		s.Led, s.Contested, s.Confirmed = true, campaign > leader.Term, leader.Confirmed
		s.Changing, s.Quiet = leader.Changing, leader.Quiet
		describeLeading(&leader.Leading, s, g, t.c.Now())
	}
	return s
}

// describeLeading sets the fields HandsOver, Sending and Lagging of the condition s.
func describeLeading(l *view.Leading, s *runs.Condition, g *view.Group, now sim.Time) {
	s.Sending = len(l.Snapshots) > 0
	if l.HandsOver {
		cfg := engine.DefaultConfig()
		s.HandsOver = now-l.HandOver < int64(time.Duration(cfg.ElectionTicks)*cfg.Tick) // raft gives up a transfer after this time
	}
	for _, r := range g.Members {
		p := r.Host.Process
		s.Lagging = s.Lagging || len(l.InSync) > 0 && p != nil && p.Ready() && !slices.Contains(l.InSync, r.Host.ID)
	}
}
