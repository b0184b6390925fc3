package netmodel

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// Reset breaks the connection between two addresses, like a TCP reset that reaches both ends. All
// messages under way between them are lost in both directions, also those held by a clog or waiting
// for bandwidth. Both ends dial again at once. This takes a round trip, during which frames between
// the nodes are lost and a client's transfer waits. Nodes get PeerDown and, once the new connection
// is established, PeerUp.
//
// If the link is cut in any direction, the messages are lost, but the nodes do not notice the reset.
// They get neither PeerDown nor PeerUp, and use the same connection again when the cut is healed.
func (n *Net) Reset(a, b Addr) {
	there, back := n.link(a, b), n.link(b, a)
	opens := n.scheduler.Now() + sim.Time(there.latency(0)+back.latency(0))
	there.reset(max(opens, there.opens))
	back.reset(max(opens, back.opens))
	if from, to := n.port(a), n.port(b); from != nil && to != nil && from.knows(to) && !n.severed(a, b) {
		there.uses++
		from.forget(b)
		n.notify(a, to, false)
		n.notify(b, from, false)
	}
	if !n.severed(a, b) {
		n.resetConns(a, b)
	}
	n.scheduler.At(there.opens, func() { n.reconnect(a, b) })
}

// reset drops everything under way in one direction except notices, which report the state of
// the connection and are not sent over it.
func (l *link) reset(opens sim.Time) {
	l.epoch++ // messages in flight belong to the old epoch, so they are dropped when they arrive
	l.opens = opens
	if slices.Max(l.latest[:notices]) > l.net.scheduler.Now() {
		l.uses++
	}
	// Messages on the new connection must not wait for late messages of the old one.
	clear(l.latest[:notices])
	l.discard(WasReset, func(*delivery) bool { return true })
	l.held.filter(func(d *delivery) bool {
		if d.lane == notices {
			return true
		}
		d.lose(WasReset)
		return false
	})
}

// opening reports whether the connection between two addresses is being established again after a
// reset.
func (n *Net) opening(a, b Addr) bool { return n.scheduler.Now() < n.link(a, b).opens }
