package replicated

import (
	"encoding/binary"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// All copies must forget the same ids, so a state has a clock of its own, which counts ticks in the log. The leader
// proposes a tick once tickTime has passed on its monotonic clock since it applied or loaded the last one. A tick names
// the count that it follows, so a late or repeated one does nothing. No time is ever compared between two nodes, and
// wall clocks play no part. If a monotonic clock jumps, the state gains one tick at most.
//
// The clock only runs while the state has more than RememberedIDs, so the log of a quiet state does not grow.

const (
	// tickTime is the shortest time between two ticks. A live node looks once a second, so it may take a second more.
	tickTime = 5 * time.Second
	// keptTicks is the age at which an id may be forgotten. The first tick may follow at once, so that takes 70 to 90
	// seconds. The manual promises a minute, which leaves room for a clock that runs fast.
	keptTicks = 15
	// maxIDs is the number of ids at which new ones wait. With 10,000 a second, a state has up to RememberedIDs and
	// those of 90 seconds. The rest is for elections and restarts.
	maxIDs = 1_200_000
)

// isOld reports whether an id may be forgotten for a newer one.
func (o *once) isOld(u *used) bool { return !o.timed || o.ticks-u.tick >= keptTicks }

// hasNoRoom reports whether new ids have to wait.
func (s *state[S, C, R]) hasNoRoom() bool { return s.once.order.Len() >= s.kind.MaxIDs }

// forgetOld forgets the ids that are old, and not among the last RememberedIDs.
func (o *once) forgetOld() {
	for o.order.Len() > RememberedIDs && o.isOld(o.order.Front().Value.(*used)) {
		o.forgetOldest()
	}
}

// applyTick applies the entry of a tick.
func (s *state[S, C, R]) applyTick(data []byte) {
	if follows, _ := binary.Uvarint(data); s.once.timed && follows == s.once.ticks {
		s.once.ticks++
		s.once.tickedAt = s.now()
		s.once.forgetOld()
	}
}

// dueTick returns the entry of the next tick, or nil if it is too early or no id waits to be forgotten.
func (o *once) dueTick(now time.Duration) []byte {
	if o.tickedAt == 0 {
		o.tickedAt = now
	}
	if !o.timed || o.order.Len() <= RememberedIDs || now-o.tickedAt < tickTime {
		return nil
	}
	return binary.AppendUvarint([]byte{clockTick}, o.ticks)
}

// keepTime proposes a tick if one is due. Followers call it too, so that they count from when they loaded the state.
func (k *Kind[S, C, R]) keepTime(n *engine.Node, g env.GroupID) {
	m := k.serving(n, g)
	if m == nil || m.ticking {
		return
	}
	if entry := m.State().once.dueTick(m.State().now()); entry != nil && n.Leads(g) {
		m.ticking = true
		n.Propose(g, entry, tickTime, func(engine.ProposeResponse) { m.ticking = false })
	}
}
