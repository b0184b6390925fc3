package engine

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// reportMoves reports the completed moves of the partitions that this node leads. Later calls
// repeat a report until the metadata contains it. The target replicas or the leader may change
// before a report arrives at the metadata group. To make sure that an outdated report does no harm,
// reportMoves works in the order that the comment of package metadata prescribes: first it reads
// the target replicas, then it confirms the leadership, then it reads the members to report.
func (m *managed) reportMoves() {
	m.membersChanged = false
	for placed := range m.state.Moving() {
		p := m.n.byGroup[placed.Group]
		if p == nil || p.settling || !p.leads() || !moveComplete(p.replica.Membership(), placed.Targets) {
			continue
		}
		p.settling = true
		p.replica.ReadBarrier(m.n.cfg.LostEvery, func(err error) {
			p.settling = false
			if now := p.replica.Membership(); err == nil && moveComplete(now, placed.Targets) {
				m.submit(metadata.Settled{
					Group: placed.Group, Nodes: placed.Targets, ConfigIndex: now.Index,
					TargetsVersion: placed.TargetsVersion,
				})
			}
		})
	}
}

// moveComplete reports whether the members are exactly the target replicas, and all of them vote.
func moveComplete(s membership.State, targets []env.NodeID) bool {
	if s.Joint() || len(s.Members) != len(targets) {
		return false
	}
	for _, m := range s.Members {
		if m.Learner || !slices.Contains(targets, m.Node) {
			return false
		}
	}
	return true
}
