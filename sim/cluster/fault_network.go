package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// Kinds of faults. docs/schedule.md describes them.
const (
	Partition = schedule.Partition
	OneWay    = schedule.OneWay
	ClientCut = schedule.ClientCut
	Degrade   = schedule.Degrade
)

func init() {
	kinds[Partition] = healed((*Cluster).beginPartition, (*Cluster).endPartition)
	kinds[OneWay] = healed((*Cluster).beginOneWay, (*Cluster).endOneWay)
	kinds[ClientCut] = healed((*Cluster).beginClientCut, (*Cluster).endClientCut)
	kinds[Degrade] = healed((*Cluster).beginDegrade, (*Cluster).endDegrade)
}

// link is one direction between two addresses.
type link struct {
	cuts       int      // number of faults that cut the link
	flushing   bool     // the messages that a Clog fault held back are being delivered
	clogs      int      // number of Clog faults that affect the link
	degradedBy []*Fault // Degrade and Clog faults that affect the link
	resetAt    sim.Time // when a fault last reset the connection
}

// open reports whether the link is free of faults that cut it or hold its messages back.
func (l *link) open() bool { return l.cuts == 0 && l.clogs == 0 }

// forget removes a Degrade or Clog fault that has ended.
func (l *link) forget(f *Fault) { l.degradedBy = without(l.degradedBy, f) }

// between calls f for each pair of a target and a node that is not a target.
func (c *Cluster) between(targets []*host, f func(target, other *host)) {
	for _, t := range targets {
		for _, o := range c.hosts {
			if !slices.Contains(targets, o) {
				f(t, o)
			}
		}
	}
}

// cut is called with by = +1 when a fault cuts a link, and with by = -1 when the fault ends. The
// link works again when no fault cuts it any more.
func (c *Cluster) cut(from, to netmodel.Addr, by int) {
	l := c.link(from, to)
	l.cuts += by
	switch {
	case by > 0 && l.cuts == 1:
		c.net.Cut(from, to)
	case by < 0 && l.cuts == 0:
		c.net.Heal(from, to)
	}
}

func (c *Cluster) link(from, to netmodel.Addr) *link {
	key := [2]netmodel.Addr{from, to}
	l := c.links[key]
	if l == nil {
		l = new(link)
		c.links[key] = l
	}
	return l
}

// connected reports whether two hosts can communicate in both directions.
func (c *Cluster) connected(a, b *host) bool {
	return a == b || c.link(a.addr(), b.addr()).open() && c.link(b.addr(), a.addr()).open()
}

func (c *Cluster) beginPartition(f *Fault, targets []*host) {
	c.count.partitions++
	c.partition(f, targets, +1)
}
func (c *Cluster) endPartition(f *Fault, targets []*host) { c.partition(f, targets, -1) }

func (c *Cluster) partition(f *Fault, targets []*host, by int) {
	c.between(targets, func(t, o *host) {
		c.cut(t.addr(), o.addr(), by)
		c.cut(o.addr(), t.addr(), by)
	})
	if f.Clients {
		c.cutClients(targets, by)
	}
}

func (c *Cluster) beginOneWay(f *Fault, targets []*host) {
	c.count.oneWayPartitions++
	c.oneWay(f, targets, +1)
}
func (c *Cluster) endOneWay(f *Fault, targets []*host) { c.oneWay(f, targets, -1) }

func (c *Cluster) oneWay(f *Fault, targets []*host, by int) {
	c.between(targets, func(t, o *host) {
		if f.Direction == DirectionIn {
			c.cut(o.addr(), t.addr(), by)
		} else {
			c.cut(t.addr(), o.addr(), by)
		}
	})
}

func (c *Cluster) beginClientCut(_ *Fault, targets []*host) { c.cutClients(targets, +1) }
func (c *Cluster) endClientCut(_ *Fault, targets []*host)   { c.cutClients(targets, -1) }

func (c *Cluster) cutClients(targets []*host, by int) {
	for _, t := range targets {
		for n := range c.clients() {
			c.cut(clientAddr(n), t.addr(), by)
			c.cut(t.addr(), clientAddr(n), by)
		}
	}
}

// clients returns the number of clients. These are the clients of the schedule, and one that writes
// at the end of the run to prove that the cluster works. A managed cluster also has the operator,
// the administrator, and the clients of consumer groups and transactions.
func (c *Cluster) clients() int {
	if c.schedule.Managed {
		return c.administratorClient() + 1 + clients.CountTransactors(&c.schedule.Workload)
	}
	return c.schedule.Workload.Clients + 1
}

func (c *Cluster) beginDegrade(f *Fault, targets []*host) {
	c.degrade(targets, func(l *link) { l.degradedBy = append(l.degradedBy, f) })
}

func (c *Cluster) endDegrade(f *Fault, targets []*host) {
	c.degrade(targets, func(l *link) { l.forget(f) })
}

// degrade changes each link that begins or ends at a target. The function `edit` adds or removes a
// fault of the link. Then the method computes the link's new properties.
func (c *Cluster) degrade(targets []*host, edit func(*link)) {
	for _, a := range c.hosts {
		for _, b := range c.hosts {
			if a == b || !slices.Contains(targets, a) && !slices.Contains(targets, b) {
				continue
			}
			l := c.link(a.addr(), b.addr())
			edit(l)
			c.net.SetLink(a.addr(), b.addr(), c.effective(l))
		}
	}
}

// tighter returns the smaller of two limits. 0 means no limit.
func tighter(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// effective returns the properties of a link under all its present faults. The delays of the faults
// are added. For each probability, the highest value applies.
func (c *Cluster) effective(l *link) netmodel.Link {
	now := c.linkConfig()
	for _, f := range l.degradedBy {
		if f.Kind != Degrade {
			continue
		}
		now.BytesPerSecond = tighter(now.BytesPerSecond, f.BytesPerSecond)
		now.QueueBytes = tighter(now.QueueBytes, f.QueueBytes)
		now.Base += time.Duration(f.LatencyNs)
		now.LossPPM = max(now.LossPPM, f.LossPPM)
		now.DuplicatePPM = max(now.DuplicatePPM, f.DuplicatePPM)
		now.ReorderPPM = max(now.ReorderPPM, f.ReorderPPM)
		now.CorruptPPM = max(now.CorruptPPM, f.CorruptPPM)
	}
	return now
}
