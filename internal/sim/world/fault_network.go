package world

import (
	"slices"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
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
	w.oneWay(f, targets, +1)
}

func endOneWay(w *World, f *schedule.Fault, targets []*Machine) { w.oneWay(f, targets, -1) }

func (w *World) oneWay(f *schedule.Fault, targets []*Machine, by int) {
	w.between(targets, func(t, o *Machine) {
		if f.Direction == schedule.DirectionIn {
			w.cut(o.Addr(), t.Addr(), by)
		} else {
			w.cut(t.Addr(), o.Addr(), by)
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
	w.degrade(targets, func(l *Link) { l.degradedBy = append(l.degradedBy, f) })
}

func endDegrade(w *World, f *schedule.Fault, targets []*Machine) {
	w.degrade(targets, func(l *Link) { l.forget(f) })
}

// degrade changes each link that begins or ends at a target. The function `edit` adds or removes a
// fault of the link. Then the method computes the link's new properties.
func (w *World) degrade(targets []*Machine, edit func(*Link)) {
	for _, a := range w.Machines {
		for _, b := range w.Machines {
			if a == b || !slices.Contains(targets, a) && !slices.Contains(targets, b) {
				continue
			}
			l := w.Link(a.Addr(), b.Addr())
			edit(l)
			w.Net.SetLink(a.Addr(), b.Addr(), w.Effective(l))
		}
	}
}
