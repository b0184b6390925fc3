package world

import (
	"slices"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func init() {
	kinds[schedule.Partition] = healed(beginPartition, endPartition)
	kinds[schedule.OneWay] = healed(beginOneWay, endOneWay)
	kinds[schedule.ClientCut] = healed(beginClientCut, endClientCut)
	kinds[schedule.Degrade] = healed(beginDegrade, endDegrade)
}

func beginPartition(w *World, f *schedule.Fault, targets []*Machine) {
	w.count.partitions++
	w.partition(f, targets, +1)
}

func endPartition(w *World, f *schedule.Fault, targets []*Machine) { w.partition(f, targets, -1) }

func (w *World) partition(f *schedule.Fault, targets []*Machine, by int) {
	w.between(targets, func(t, o *Machine) {
		w.cut(t.Addr(), o.Addr(), by)
		w.cut(o.Addr(), t.Addr(), by)
	})
	if f.Clients {
		w.cutClients(targets, by)
	}
}

func beginOneWay(w *World, f *schedule.Fault, targets []*Machine) {
	w.count.oneWayPartitions++
	w.oneWay(f, targets, w.cutting(+1))
}

func endOneWay(w *World, f *schedule.Fault, targets []*Machine) { w.oneWay(f, targets, w.cutting(-1)) }

// oneWay calls act for each link that a OneWay fault cuts.
func (w *World) oneWay(f *schedule.Fault, targets []*Machine, act func(from, to netmodel.Addr)) {
	w.peers(f, targets, func(t, o netmodel.Addr) {
		if f.Direction == schedule.DirectionIn {
			act(o, t)
		} else {
			act(t, o)
		}
	})
}

func beginClientCut(w *World, _ *schedule.Fault, targets []*Machine) { w.cutClients(targets, +1) }

func endClientCut(w *World, _ *schedule.Fault, targets []*Machine) { w.cutClients(targets, -1) }

func (w *World) cutClients(targets []*Machine, by int) {
	for _, t := range targets {
		for n := range w.Rules.Clients {
			w.cut(ClientAddr(n), t.Addr(), by)
			w.cut(t.Addr(), ClientAddr(n), by)
		}
	}
}

func beginDegrade(w *World, f *schedule.Fault, targets []*Machine) {
	w.degrade(f, targets, func(l *Link) { l.degradedBy = append(l.degradedBy, f) })
}

func endDegrade(w *World, f *schedule.Fault, targets []*Machine) {
	w.degrade(f, targets, func(l *Link) { l.forget(f) })
}

// degrade lets `edit` add a fault to each of its links, or remove it, and then computes their new properties.
func (w *World) degrade(f *schedule.Fault, targets []*Machine, edit func(*Link)) {
	w.degraded(f, targets, func(from, to netmodel.Addr) {
		l := w.Link(from, to)
		edit(l)
		w.Net.SetLink(from, to, w.Effective(l))
	})
}

// degraded calls act for each link that a Degrade fault affects. These include the links between its targets.
func (w *World) degraded(f *schedule.Fault, targets []*Machine, act func(from, to netmodel.Addr)) {
	for _, a := range w.Machines {
		for _, b := range w.Machines {
			if a != b && (slices.Contains(targets, a) || slices.Contains(targets, b)) {
				act(a.Addr(), b.Addr())
			}
		}
	}
	w.clientPeers(f, targets, bothWays(act))
}
