package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// GroupPhase is a protocol phase of a group, such as an election.
type GroupPhase = runs.GroupPhase

// PhaseSet is a set of protocol phases.
type PhaseSet = runs.PhaseSet

// GroupPhases returns all protocol phases, from the usual to the unusual ones. A group can be in
// several of them at once. Only "steady" excludes all others.
func GroupPhases() []GroupPhase { return runs.GroupPhases() }

// leading has what a leader has reported about its group in its present term.
type leading struct {
	inSync    []env.NodeID
	snapshots []env.ReplicaID // replicas to which the leader sends a snapshot
	handsOver bool
	handOver  sim.Time // when the last transfer of leadership began
}

// followLeading records whether the replica is quiescent, whether it transfers its leadership, and to
// which other replicas it sends snapshots.
func (m *member) followLeading(c *Cluster, e *env.Event) {
	l := &m.leading
	switch e.Kind {
	case env.EventQuiet, env.EventWoken:
		m.quiet = e.Kind == env.EventQuiet
		m.group.noteQuiet(c.k.Now())
	case env.EventTransfer:
		l.handsOver, l.handOver = true, c.k.Now()
	case env.EventSnapshotSent:
		l.snapshots = append(without(l.snapshots, e.Peer), e.Peer)
	case env.EventSnapshotFailed:
		l.snapshots = without(l.snapshots, e.Peer)
	default: // the other events do not change the phase, or member.follow handles them
	}
}

// received is called when a replica has installed a snapshot. It records that no leader is sending
// a snapshot to this replica any more.
func (g *group) received(id env.ReplicaID) {
	for _, r := range g.members {
		if m := r.current(); m != nil {
			m.leading.snapshots = without(m.leading.snapshots, id)
		}
	}
}

// phasesStruck returns the protocol phases of the groups that a fault is about to affect.
// TransferLeader and Reassign affect the group that Fault.Group selects. An operation on topics and
// the joining of a node affect the metadata group. Any other fault affects each group that has a
// replica on one of the targets.
func (c *Cluster) phasesStruck(f *Fault, targets []*host) (all PhaseSet) {
	switch {
	case f.Kind == TransferLeader || f.Kind == Reassign:
		return c.conditionOf(c.groupOfFault(f)).Phases()
	case schedule.KindOf(f.Kind).Topics || f.Kind == JoinNode:
		return c.conditionOf(c.groups[metadataGroup-1]).Phases()
	}
	for _, g := range c.groups {
		if !g.deleted && slices.ContainsFunc(g.members, func(r *replica) bool { return slices.Contains(targets, r.host) }) {
			all |= c.conditionOf(g).Phases()
		}
	}
	return all
}

// conditionOf returns the present state of a group, as far as the protocol phases depend on it.
func (c *Cluster) conditionOf(g *group) *runs.Condition {
	s := &runs.Condition{Replicas: len(g.members)}
	s.Led, s.Confirmed = g.unreplicated != nil, g.unreplicated != nil
	var leader *member
	campaign := uint64(0) // the newest term in which a replica campaigns
	for _, r := range g.members {
		p := r.host.process
		if p == nil {
			s.Down = true
			continue
		}
		if p.ready {
			s.Serving++
		}
		s.Recovering, s.Full = s.Recovering || !p.ready, s.Full || p.full
		m := r.current()
		switch {
		case m == nil:
		case m.role == env.Leader && (leader == nil || m.term > leader.term):
			leader = m
		case m.role == env.Candidate:
			campaign = max(campaign, m.term)
		}
	}
	if leader != nil {
		s.Led, s.Contested, s.Confirmed = true, campaign > leader.term, leader.confirmed
		s.Changing, s.Quiet = leader.changing, leader.quiet
		leader.leading.describe(s, g, c.k.Now())
	}
	return s
}

// describe sets the fields HandsOver, Sending and Lagging of the condition s.
func (l *leading) describe(s *runs.Condition, g *group, now sim.Time) {
	s.Sending = len(l.snapshots) > 0
	if l.handsOver {
		cfg := engine.DefaultConfig()
		s.HandsOver = now-l.handOver < int64(time.Duration(cfg.ElectionTicks)*cfg.Tick) // raft gives up a transfer after this time
	}
	for _, r := range g.members {
		p := r.host.process
		s.Lagging = s.Lagging || len(l.inSync) > 0 && p != nil && p.ready && !slices.Contains(l.inSync, r.host.id)
	}
}
