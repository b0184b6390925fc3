package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

func (n *Node) armTick() { n.tick = n.env.Clock.AfterFunc(n.cfg.Tick, n.ticked) }

// onTick does everything that has to be done at regular times. Work that is not necessary at each
// tick has a field of the type periodic.Due, which says when it must be done next.
func (n *Node) onTick() {
	n.armTick()
	n.tickPartitions()
	if n.idle != nil {
		n.idle.Tick()
	}
	n.expireUnreplicated()
	n.coordinate()
	n.retryTransfers(n.env.Clock.Monotonic())
	n.forwarder.tick(n.env.Clock.Monotonic())
	n.trackSilence(n.env.Clock.Monotonic())
	if n.managed != nil {
		n.managed.tick(n.env.Clock.Monotonic())
	} else if n.removals.Passed(n.env.Clock.Monotonic(), n.cfg.LostEvery) {
		n.askWhetherRemoved(n.env.Clock.Monotonic())
	}
	n.releaseJournal()
	n.reviewSpace()
	if !n.turn.posted {
		n.sums.Forget() // frames that were dropped have begun no turn
	}
	now := n.env.Clock.Monotonic()
	n.peers.Tick(n.members(), now)
	n.readiness.Review()
	n.guide.reviewSplit(now)
	if n.announcing.next.Passed(now, peers.FrequentEvery) {
		n.announceToAll()
	}
	n.probeLinks(now)
	n.yieldLeadership(now)
	n.guide.reviewWaits()
	if n.clock.Tick(now) {
		n.giveUpLeading(now)
	}
	if n.sweeps.Passed(now, time.Second) {
		n.pool.Sweep(now, sweptSyncs)
	}
	if n.unread.Passed(now, time.Second) {
		n.readBuffers.Trim()
	}
	if n.trims.Passed(now, n.cfg.RetentionEvery) {
		n.retain()
		n.compactLogs()
		n.expireProducers()
		n.expireOffsets()
		for _, c := range n.TransactionCoordinators() {
			c.Expire(n.clock.ExpiryMs())
		}
		n.cleanStaged()
	}
}

// sweptSyncs limits how many unused files with unsynced writes are closed each second, because each
// of them has to be synced first.
const sweptSyncs = 10

// The cost of a tick depends on how many partitions are in use, not on how many the node has. A
// partition needs no ticks while its replica is quiescent (see package quiet), its log has written
// everything to the disk, and no client waits for its records.

// needTicks makes the node include a replicated partition in its ticks again. Unreplicated
// partitions always get ticks.
func (n *Node) needTicks(p *partition) {
	if !p.ticking {
		p.ticking, p.contact.lostAt = true, n.env.Clock.Monotonic()
		n.ticking = append(n.ticking, p)
	}
}

// tickPartitions gives a tick to the replicated partitions that need it.
func (n *Node) tickPartitions() {
	if n.idle != nil {
		for _, r := range n.idle.Woken() {
			if p := n.byGroup[r.Group()]; p != nil {
				n.needTicks(p)
			}
		}
	}
	now := n.env.Clock.Monotonic()
	// Partitions that are added during the loop wait for the next tick.
	between := n.idle != nil && n.idle.BetweenRounds()
	for _, p := range n.ticking {
		p.skipped = between && p.shares
		if !p.skipped {
			p.tick(now)
			p.admission.Tick(now)
			p.shares = p.replica.SharesHeartbeats()
		}
		p.expireFetches()
		p.serveEarly()
	}
	n.ticking = slices.DeleteFunc(n.ticking, func(p *partition) bool {
		p.ticking = p.skipped || p.needsTicks()
		return !p.ticking
	})
}

func (p *partition) needsTicks() bool {
	switch {
	case p.ended:
		return false
	case !p.replica.Quiescent() || len(p.fetches.waiting)+len(p.early) > 0:
		return true
	case !p.admission.Idle():
		return true
	default:
		return p.keeper != nil && (p.keeper.Backlog() > 0 || p.keeper.NoSpace())
	}
}
