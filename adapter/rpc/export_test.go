package rpc

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// SetArrivalTime must be called before the server serves.
func (b *Budgets) SetArrivalTime(d time.Duration) { b.arrivalTime = d }

// Knows reports whether a node is in the client's list. It must be called on the event loop.
func (c *Conns) Knows(node env.NodeID) bool { return c.links[node] != nil }

// BePatient keeps the client from taking the nodes in its list for silent. It must be called on the event loop.
func (c *Conns) BePatient() {
	for _, l := range c.links {
		l.patience = time.Hour
	}
}
