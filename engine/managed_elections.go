package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// election is a client's request to transfer the leadership of a partition to its preferred leader.
type election struct {
	group          env.GroupID
	deadline, next time.Duration
	done           func(Code)
}

// ElectPreferred transfers the leadership of a partition to its preferred leader. It works on every
// node of a managed cluster: a node that does not lead the partition asks the leader to hand over.
// The function `done` is called with None once the preferred leader leads. If that does not happen
// in time, the code is REQUEST_TIMED_OUT, or PREFERRED_LEADER_NOT_AVAILABLE if the preferred leader
// is not in sync.
func (n *Node) ElectPreferred(topic string, number int32, timeout time.Duration, done func(Code)) {
	m := n.managed
	if m == nil || !n.Ready() {
		done(n.notAdministered().Err)
		return
	}
	spec := n.lookUp(topic, number)
	switch {
	case spec == nil:
		done(UnknownTopicOrPartition)
	case len(m.elections) >= n.cfg.MaxWaiters:
		done(ThrottlingQuotaExceeded)
	default:
		now := n.env.Clock.Monotonic()
		m.elections = append(m.elections, &election{
			group: spec.Group, done: done, deadline: now + min(orDefault(timeout, n.cfg.ProduceTimeout), maxWait),
		})
	}
}

// repeatElections goes through the calls of ElectPreferred that still wait. It answers a call if
// the partition's preferred leader leads now, or if the deadline has passed. Otherwise it asks the
// present leader to transfer its leadership. It repeats this request, because messages may get
// lost.
func (m *managed) repeatElections(now time.Duration) {
	pending := m.elections
	m.elections = nil
	for _, e := range pending {
		code, ended := m.elect(e, now)
		if ended {
			e.done(code)
		} else {
			m.elections = append(m.elections, e)
		}
	}
}

// elect takes the next step of an election. The result `ended` reports whether the election has
// ended, and `code` is its outcome.
func (m *managed) elect(e *election, now time.Duration) (code Code, ended bool) {
	s := m.current()
	p := s.Partition(e.group)
	if p == nil || s.Verdict(e.group) == metadata.Drop {
		return UnknownTopicOrPartition, true
	}
	status := m.n.status(specOf(s, p))
	to := p.Targets[0]
	switch {
	case status.Leader == to:
		return None, true
	case now >= e.deadline && !slices.Contains(status.ISR, to):
		return PreferredLeaderNotAvailable, true
	case now >= e.deadline:
		return RequestTimedOut, true
	case status.Leader == 0 || now < e.next:
	case status.Leader == m.n.cfg.Node:
		m.n.partitionOf(e.group).handToPreferred()
	default:
		e.next = now + askAgain
		m.n.Send(status.Leader, wire.Message{Group: e.group, Control: &wire.Request{}})
	}
	return None, false
}

// handToPreferred transfers the leadership of a partition to its preferred leader, if this node
// leads the partition and the preferred leader is in sync.
func (p *partition) handToPreferred() {
	if p.replica != nil && p.placed != nil && p.placed.Targets[0] != p.node.cfg.Node &&
		p.mayTransfer(p.node.env.Clock.Monotonic()) {
		_ = p.transferTo(p.placed.Targets[0]) // if this fails, the node that asked will ask again
	}
}

// failElections is called when this node stops. It answers all callers of ElectPreferred that still
// wait.
func (m *managed) failElections() {
	pending := m.elections
	m.elections = nil
	for _, e := range pending {
		e.done(RequestTimedOut)
	}
}
