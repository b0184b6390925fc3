package cluster

import (
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
)

// Observer receives details of a run that can be shown to people. `go doc` shows its fields with the package
// internal/sim/runs.
type Observer = runs.Observer

// Attempt is one request of a client to a node, and its answer.
type Attempt = runs.Attempt

// observed wraps the network of a process, so that the observer also gets each frame that the
// process sends.
func (c *Cluster) observed(p *process, n env.Network) env.Network {
	if c.options.Observer.Frame == nil {
		return n
	}
	return &observedNetwork{Network: n, from: p.host.id, frame: c.options.Observer.Frame}
}

type observedNetwork struct {
	env.Network
	from  env.NodeID
	frame func(from, to env.NodeID, lane env.Lane, frame []byte)
}

func (o *observedNetwork) Send(to env.NodeID, lane env.Lane, frame []byte) {
	o.frame(o.from, to, lane, frame)
	o.Network.Send(to, lane, frame)
}

// attempt reports a request to the observer. It returns the Attempt to which the answer must be
// added, or nil if there is no observer.
func (c *Cluster) attempt(client int, node env.NodeID) *Attempt {
	if c.options.Observer.Attempt == nil {
		return nil
	}
	a := &Attempt{Client: client, Node: uint64(node), SentNs: c.k.Now()}
	c.options.Observer.Attempt(a)
	return a
}

// clockErrors says how far the two clocks of a host are ahead of the true time.
type clockErrors struct{ monotonicNs, wallNs int64 }

// observeClocks tells the observer about each host whose clock errors have changed by a millisecond
// or more.
func (c *Cluster) observeClocks() {
	if c.options.Observer.Clock == nil {
		return
	}
	now := c.k.Now()
	for _, h := range c.hosts {
		is := clockErrors{h.clock.local(now) - now, h.clock.wall(now) - epochNs - now}
		if differ(is.monotonicNs, h.clockShown.monotonicNs) || differ(is.wallNs, h.clockShown.wallNs) {
			h.clockShown = is
			c.options.Observer.Clock(now, uint64(h.id), is.monotonicNs, is.wallNs)
		}
	}
}

func differ(a, b int64) bool { return max(a-b, b-a) >= million }

// liftFaults ends all faults that are in force, and prevents later faults. Nodes that were down
// because of a fault start again.
func (c *Cluster) liftFaults() {
	if c.healed {
		return
	}
	c.lifted = true
	for _, h := range c.hosts {
		h.armed = nil
	}
	for _, a := range c.active {
		c.undo(a)
	}
}
