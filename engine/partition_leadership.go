package engine

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// transfer is a client's unanswered request to transfer the leadership of a partition.
type transfer struct {
	p        *partition
	to       env.NodeID
	deadline time.Duration
	done     func(Code)
}

// Leading returns the number of partitions that this node leads. The metadata group does not count.
func (n *Node) Leading() (led int) {
	for p := range n.hosted() {
		if p.leads() && p.spec.Topic != "" {
			led++
		}
	}
	return led
}

// Leads reports whether this node leads a raft group.
func (n *Node) Leads(g env.GroupID) bool {
	p := n.byGroup[g]
	return p != nil && n.Ready() && p.leads()
}

// transferTimeout is how long a transfer of leadership may take. Raft gives up an attempt after an
// election timeout, so there is time for three attempts.
func (n *Node) transferTimeout() time.Duration {
	return 3 * time.Duration(n.cfg.ElectionTicks) * n.cfg.Tick
}

// TransferLeader transfers the leadership of a partition from this node to another one. It calls
// `done` with None once the other node leads. These are the most important errors:
//
//   - PREFERRED_LEADER_NOT_AVAILABLE: the other node has no in-sync replica.
//   - REQUEST_TIMED_OUT: the other node did not become the leader in time. This node still leads,
//     or a third one does.
//
// If the other node does not answer, is getting a snapshot, or Kafka clients cannot find it, the transfer begins when that
// has changed. Until then, this node accepts records.
func (n *Node) TransferLeader(topic string, number int32, to env.NodeID, done func(Code)) {
	p, code := n.findAny(topic, number)
	switch {
	case code != None:
		done(code)
	case to == n.cfg.Node && p.leads():
		done(None)
	case p.spec.Unreplicated: // no other node has the records
		done(PreferredLeaderNotAvailable)
	case len(n.transfers) >= n.cfg.MaxWaiters:
		done(ThrottlingQuotaExceeded)
	default:
		now := n.env.Clock.Monotonic()
		switch err := p.transferTo(to); {
		case errors.Is(err, replica.ErrNotInSync):
			done(PreferredLeaderNotAvailable)
			return
		case err == nil:
			p.beganTransfer(now)
		case !errors.Is(err, replica.ErrSilent):
			done(codeOf(err))
			return
		}
		deadline := now + n.transferTimeout()
		if p.replica.Finishing() { // that may take as long again
			deadline += n.transferTimeout()
		}
		n.transfers = append(n.transfers, transfer{p, to, deadline, done})
	}
}

// transferTo starts to hand over the leadership to a node, as Replica.TransferTo does. If that node
// would serve clients worse than this one, it counts as silent.
func (p *partition) transferTo(node env.NodeID) error {
	if p.leads() && !p.servesAsWell(node) && slices.Contains(p.replica.InSync(nil), node) {
		return replica.ErrSilent
	}
	return p.replica.TransferTo(node)
}

// mayTransfer reports whether this node leads the partition and no transfer of its leadership is
// under way. If so, mayTransfer also marks a transfer as under way, and the caller must then start
// the transfer.
func (p *partition) mayTransfer(now time.Duration) bool {
	if !p.canTransfer(now) {
		return false
	}
	p.beganTransfer(now)
	return true
}

func (p *partition) canTransfer(now time.Duration) bool {
	return p.leads() && now >= p.leadership.transferUntil
}

// beganTransfer notes that a transfer of the leadership has begun. The transfer counts as under way for
// an election timeout, after which raft gives it up. A call during this time does not extend it.
func (p *partition) beganTransfer(now time.Duration) {
	if now >= p.leadership.transferUntil {
		p.leadership.transferUntil = now + time.Duration(p.node.cfg.ElectionTicks)*p.node.cfg.Tick
	}
}

// retryTransfers answers the requests whose transfer has succeeded or timed out. It starts the
// transfers of all other requests again.
func (n *Node) retryTransfers(now time.Duration) {
	if len(n.transfers) == 0 {
		return
	}
	pending := n.transfers
	n.transfers = nil
	for _, one := range pending {
		switch {
		case one.p.leader() == one.to:
			one.done(None)
		case now >= one.deadline:
			one.done(RequestTimedOut)
		default:
			// TransferTo fails while the other node is not in sync or does not answer. The next tick tries
			// again, because this may change before the deadline.
			if one.p.canTransfer(now) && one.p.transferTo(one.to) == nil {
				one.p.beganTransfer(now)
			}
			n.transfers = append(n.transfers, one)
		}
	}
}

// failTransfers is called when this node stops. It answers the callers of all transfers that are
// under way.
func (n *Node) failTransfers() {
	pending := n.transfers
	n.transfers = nil
	for _, one := range pending {
		one.done(RequestTimedOut)
	}
}

// leadership has the times that decide when this node may transfer the leadership of a partition.
// If another node is preferred, this node transfers the leadership to it after a while. If the
// preferred leader loses the leadership again, the next transfer to it waits longer.
type leadership struct {
	transferUntil time.Duration // a transfer counts as under way until this time
	// clockRetryAt is the time of the next attempt to give up the leadership while this node's
	// clock is wrong, or it has no metadata.
	clockRetryAt time.Duration

	misplaced  bool          // the partition is in the list managed.misplaced
	giveBackAt time.Duration // earliest time of a transfer to the preferred leader; 0 if not set
	triedAt    time.Duration // when a transfer to the preferred leader was last started
	tries      int
}

const (
	// preferredEvery is how often a node checks the partitions that it leads in place of their
	// preferred leaders.
	preferredEvery = time.Second
	// preferredAfter is how long a node leads a partition before it transfers the leadership to the
	// preferred leader. This time doubles with each attempt, at most maxDoublings times.
	preferredAfter = 5 * time.Second
	maxDoublings   = 6
	// preferredAnew is the time after which a node forgets its attempts to transfer a partition to
	// the preferred leader. The next attempt then counts as the first one.
	preferredAnew = 10 * time.Minute
)

// noteMisplaced adds the partition to the list managed.misplaced if another node should lead it
// instead of this node.
func (m *managed) noteMisplaced(p *partition) {
	if !p.leadership.misplaced && p.placed.Targets[0] != m.n.cfg.Node {
		p.leadership.misplaced = true
		m.misplaced = append(m.misplaced, p)
	}
}

// transferToPreferred transfers leadership to the preferred leaders that are in sync. The preferred
// leader of a partition is the first of its target replicas, so leaders are spread as evenly as the
// placement intended.
func (m *managed) transferToPreferred(now time.Duration) {
	if !m.nextPreferred.Passed(now, preferredEvery) {
		return
	}
	left, all := m.n.cfg.LeadersAtOnce, m.misplaced
	m.misplaced = nil
	for _, p := range all {
		p.leadership.misplaced = !p.ended && p.placed.Targets[0] != m.n.cfg.Node && p.leads()
		if !p.leadership.misplaced {
			p.leadership.giveBackAt = 0
			continue
		}
		m.misplaced = append(m.misplaced, p)
		if left > 0 && p.giveBack(now) {
			left--
		}
	}
}

// stopLeadingIfRemoved transfers all leadership of this node to others if the node was removed from
// the cluster but still runs. Clients do not get the address of such a node any more, and the node
// receives no changes of the metadata, such as new target replicas.
func (m *managed) stopLeadingIfRemoved(now time.Duration) {
	if !m.n.isGone(m.n.cfg.Node) && !m.seemsRemoved(now) {
		return
	}
	for _, p := range m.n.replicated {
		if p != m.metadata && p.mayTransfer(now) {
			p.transferAway(m.n.isFull)
		}
	}
}

// seemsRemoved reports whether the metadata group has removed this node's replica, and has not taken a new one. A node
// that was away when it was removed from the cluster learns no more than that.
func (m *managed) seemsRemoved(now time.Duration) bool {
	h := m.metadata
	return h != nil && !h.serves() && errors.Is(h.why, replica.ErrRemoved) &&
		now-h.replacement.fencedAt >= m.n.transferTimeout()
}

// giveBack transfers the leadership of a partition to the preferred leader, if this node has led it
// for long enough. It reports whether it has started a transfer.
func (p *partition) giveBack(now time.Duration) bool {
	l := &p.leadership
	if l.giveBackAt == 0 {
		if now-l.triedAt > preferredAnew {
			l.tries = 0
		}
		l.giveBackAt = now + preferredAfter<<min(l.tries, maxDoublings)
	}
	to := p.placed.Targets[0]
	if on, _ := p.node.managed.state.Node(to); on.State == metadata.Gone {
		// The preferred node was removed from the cluster, so clients could not find it, even if it
		// still runs.
		return false
	}
	if !p.servesAsWell(to) || p.node.peers.Service(to).Has(announce.Returning) {
		return false
	}
	if now < l.giveBackAt || p.placed.Moving() || p.node.isFull(to) || p.node.clockIsOff(to) || !p.mayTransfer(now) || p.replica.TransferTo(to) != nil {
		return false
	}
	l.tries, l.triedAt = l.tries+1, now
	l.giveBackAt = now + preferredAfter<<min(l.tries, maxDoublings)
	return true
}
