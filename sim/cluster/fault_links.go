package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// Kinds of faults. docs/schedule.md describes them.
const (
	Ring    = schedule.Ring
	Bridge  = schedule.Bridge
	Flap    = schedule.Flap
	Reset   = schedule.Reset
	Silence = schedule.Silence
	Clog    = schedule.Clog
)

func init() {
	kinds[Ring] = healed((*Cluster).beginRing, (*Cluster).endRing)
	kinds[Bridge] = healed((*Cluster).beginBridge, (*Cluster).endBridge)
	kinds[Flap] = healed((*Cluster).beginFlap, (*Cluster).endFlap)
	kinds[Reset] = kind{begin: (*Cluster).beginReset}
	kinds[Silence] = kind{begin: (*Cluster).beginSilence}
	kinds[Clog] = healed((*Cluster).beginClog, (*Cluster).endClog)
}

func (c *Cluster) beginRing(f *Fault, targets []*host) { c.ring(f, targets, +1) }
func (c *Cluster) endRing(f *Fault, targets []*host)   { c.ring(f, targets, -1) }

// ring arranges the targets in a ring, sorted by id, and cuts the links between targets that are not
// neighbours. If f.Direction is set, it also cuts the links between neighbours in one direction. If `by`
// is -1, ring heals all these links instead. In a ring of five nodes without a direction, each node still
// reaches a majority, but no two nodes reach the same majority.
func (c *Cluster) ring(f *Fault, targets []*host, by int) {
	around := slices.SortedFunc(slices.Values(targets), func(a, b *host) int { return cmp.Compare(a.id, b.id) })
	n := len(around)
	for i, from := range around {
		for k, to := range around {
			next, before := (i+1)%n == k, (k+1)%n == i
			switch {
			case from == to, next && f.Direction != DirectionIn, before && f.Direction != DirectionOut:
			default:
				c.cut(from.addr(), to.addr(), by)
			}
		}
	}
}

func (c *Cluster) beginBridge(f *Fault, targets []*host) { c.bridge(f, targets, +1) }
func (c *Cluster) endBridge(f *Fault, targets []*host)   { c.bridge(f, targets, -1) }

// bridge divides the nodes that are not targets into two halves, and cuts all links between the
// halves. With by = -1 it heals these links.
func (c *Cluster) bridge(f *Fault, targets []*host, by int) {
	var others []*host
	for _, h := range c.hosts {
		if !slices.Contains(targets, h) {
			others = append(others, h)
		}
	}
	draw := sim.NewRand(c.schedule.Seed, "bridge", uint64(f.AtNs))
	draw.Shuffle(len(others), func(i, k int) { others[i], others[k] = others[k], others[i] })
	half := len(others) / 2
	for _, a := range others[:half] {
		for _, b := range others[half:] {
			c.cut(a.addr(), b.addr(), by)
			c.cut(b.addr(), a.addr(), by)
		}
	}
}

// flapping is the state of a Flap fault.
type flapping struct {
	fault   *Fault
	targets []*host
	cut     bool
	timer   sim.Timer
}

func (c *Cluster) beginFlap(f *Fault, targets []*host) {
	fl := &flapping{fault: f, targets: targets}
	c.flapping = append(c.flapping, fl)
	c.flap(fl)
}

// flap cuts the targets off from the other nodes or, if they are cut off, connects them again. Then it
// plans the next call.
func (c *Cluster) flap(fl *flapping) {
	fl.cut = !fl.cut
	by := -1
	if fl.cut {
		by = +1
	}
	c.lookAtAll()
	c.partition(fl.fault, fl.targets, by)
	c.reassess()
	fl.timer = c.k.After(time.Duration(fl.fault.PeriodNs/2), func() { c.flap(fl) })
}

func (c *Cluster) endFlap(f *Fault, targets []*host) {
	for i, fl := range c.flapping {
		if fl.fault == f && slices.Equal(fl.targets, targets) {
			fl.timer.Stop()
			if fl.cut {
				c.partition(f, targets, -1)
			}
			c.flapping = slices.Delete(c.flapping, i, i+1)
			return
		}
	}
}

// beginReset breaks the connections once. There is nothing to undo.
func (c *Cluster) beginReset(f *Fault, targets []*host) {
	c.between(targets, func(t, o *host) {
		c.link(t.addr(), o.addr()).resetAt, c.link(o.addr(), t.addr()).resetAt = c.k.Now(), c.k.Now()
		c.net.Reset(t.addr(), o.addr())
	})
	if !f.Clients {
		return
	}
	for _, t := range targets {
		for n := range c.clients() {
			c.net.Reset(clientAddr(n), t.addr())
		}
		c.resetClients(t)
		if t.process != nil {
			c.reset(t.process)
		}
	}
}

// beginSilence breaks the connections without a sign. There is nothing to undo.
func (c *Cluster) beginSilence(f *Fault, targets []*host) {
	c.between(targets, func(t, o *host) { c.net.Silence(t.addr(), o.addr()) })
	for _, t := range targets {
		for n := range c.clients() {
			if f.Clients {
				c.net.Silence(clientAddr(n), t.addr())
			}
		}
	}
}

func (c *Cluster) beginClog(f *Fault, targets []*host) {
	until := c.k.Now() + f.ForNs
	c.clogged(f, targets, func(from, to netmodel.Addr) {
		l := c.link(from, to)
		l.clogs++
		l.degradedBy = append(l.degradedBy, f)
		c.net.Clog(from, to, until)
	})
}

func (c *Cluster) endClog(f *Fault, targets []*host) {
	c.clogged(f, targets, func(from, to netmodel.Addr) {
		l := c.link(from, to)
		l.clogs--
		l.forget(f)
		if l.clogs == 0 {
			c.net.Unclog(from, to)
			l.flushing = true
		}
	})
	// The messages that were held back arrive now, even if the process that sent them has ended. They
	// may show the leader that a follower has caught up. Because `flushing` is set, lookAtAll considers
	// these messages even if the follower does not run now.
	c.lookAtAll()
	c.clogged(f, targets, func(from, to netmodel.Addr) { c.link(from, to).flushing = false })
}

// clogged calls the function `act` for each link that a Clog fault affects. The two directions
// between two nodes are separate links.
func (c *Cluster) clogged(f *Fault, targets []*host, act func(from, to netmodel.Addr)) {
	c.between(targets, func(t, o *host) {
		if f.Direction != DirectionIn {
			act(t.addr(), o.addr())
		}
		if f.Direction != DirectionOut {
			act(o.addr(), t.addr())
		}
	})
}
