package netmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// longestKeepAlive is the longest Patience.Idle that protects a connection from ForgetIdle. Real middleboxes wait for
// minutes, and programs choose their keep-alive for those, not for the seconds that fit into a run.
const longestKeepAlive = 5 * time.Minute

// ForgetIdle is like Silence, for the connections from one address to another that have carried no packet for some time.
// It spares those with a keep-alive of up to five minutes at either end. It returns the ends that have dialled, and the
// earliest time at which a further connection can have been idle for that long.
func (n *Net) ForgetIdle(from, to Addr, idle time.Duration) (forgotten []*Conn, next sim.Time) {
	now := n.scheduler.Now()
	next = now + sim.Time(idle)
	for _, c := range n.stack(from).conns {
		if !c.outgoing || c.remote.Addr != to || !c.forgettable() || !c.peer.forgettable() {
			continue
		}
		if due := max(c.lastSent, c.peer.lastSent) + sim.Time(idle); due > now {
			next = min(next, due)
			continue
		}
		c.silent = true
		c.peer.silent = true
		forgotten = append(forgotten, c)
	}
	return forgotten, next
}

// forgettable reports whether this end is open and does not keep the connection alive.
func (c *Conn) forgettable() bool {
	keepsAlive := c.patience.Idle > 0 && c.patience.Idle <= longestKeepAlive
	return !keepsAlive && !c.gone && !c.silent && c.dialled == nil && c.listener == nil
}
