package world

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Link is one direction between two addresses.
type Link struct {
	cuts       int               // number of faults that cut the link
	flushing   bool              // the messages that a Clog fault held back are being delivered
	clogs      int               // number of Clog faults that affect the link
	degradedBy []*schedule.Fault // Degrade and Clog faults that affect the link
	resetAt    sim.Time
}

// Open reports whether the link is free of faults that cut it or hold its messages back.
func (l *Link) Open() bool { return l.cuts == 0 && l.clogs == 0 }

// Cut reports whether a fault cuts the link.
func (l *Link) Cut() bool { return l.cuts != 0 }

// Degraded reports whether a fault delays or harms the messages on the link.
func (l *Link) Degraded() bool { return len(l.degradedBy) > 0 }

// Flushing reports whether the messages that a fault held back are being delivered.
func (l *Link) Flushing() bool { return l.flushing }

// ResetAt returns when a fault last reset the connection, or 0.
func (l *Link) ResetAt() sim.Time { return l.resetAt }

// forget removes a Degrade or Clog fault that has ended.
func (l *Link) forget(f *schedule.Fault) { l.degradedBy = without(l.degradedBy, f) }

// Link returns the link from one address to another.
func (s *State) Link(from, to netmodel.Addr) *Link {
	if from < netmodel.ClientBase && to < netmodel.ClientBase {
		return &s.machines[from-1].links[to-1]
	}
	key := [2]netmodel.Addr{from, to}
	l := s.clientLinks[key]
	if l == nil {
		l = new(Link)
		s.clientLinks[key] = l
	}
	return l
}

// linkConfig returns the properties of a link without faults.
func (s *State) linkConfig() netmodel.Link {
	n := &s.Schedule.Network
	return netmodel.Link{
		Base: time.Duration(n.BaseNs), Jitter: time.Duration(n.JitterNs), PerKiB: time.Microsecond,
		Tail: time.Duration(n.TailNs), TailPPM: n.TailPPM, LossPPM: n.LossPPM,
		DuplicatePPM: n.DuplicatePPM, ReorderPPM: n.ReorderPPM, ReorderBy: time.Duration(n.ReorderNs),
		CorruptPPM: n.CorruptPPM, BytesPerSecond: n.BytesPerSecond, QueueBytes: n.QueueBytes,
		SplitPPM: n.SplitPPM, JoinPPM: n.JoinPPM,
	}
}

// Effective returns the properties of a link under all its present faults. The delays of the faults
// are added. For each probability, the highest value applies.
func (s *State) Effective(l *Link) netmodel.Link {
	now := s.linkConfig()
	for _, f := range l.degradedBy {
		if f.Kind != schedule.Degrade {
			continue
		}
		now.BytesPerSecond = tighter(now.BytesPerSecond, f.BytesPerSecond)
		now.QueueBytes = tighter(now.QueueBytes, f.QueueBytes)
		now.LargestBytes = tighter(now.LargestBytes, f.Bytes)
		now.Base += time.Duration(f.LatencyNs)
		now.LossPPM = max(now.LossPPM, f.LossPPM)
		now.DuplicatePPM = max(now.DuplicatePPM, f.DuplicatePPM)
		now.ReorderPPM = max(now.ReorderPPM, f.ReorderPPM)
		now.CorruptPPM = max(now.CorruptPPM, f.CorruptPPM)
	}
	return now
}

// tighter returns the smaller of two limits. 0 means no limit.
func tighter(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// cut is called with by = +1 when a fault cuts a link, and with by = -1 when the fault ends. The
// link works again when no fault cuts it any more.
func (w *World) cut(from, to netmodel.Addr, by int) {
	l := w.Link(from, to)
	l.cuts += by
	switch {
	case by > 0 && l.cuts == 1:
		w.Net.Cut(from, to)
	case by < 0 && l.cuts == 0:
		w.Net.Heal(from, to)
	}
}

// between calls f for each pair of a target and a machine that is not a target.
func (w *World) between(targets []*Machine, f func(target, other *Machine)) {
	for _, t := range targets {
		for _, o := range w.Machines {
			if !slices.Contains(targets, o) {
				f(t, o)
			}
		}
	}
}

// peers calls act for each pair of a target and a machine that is not a target, and then does what clientPeers does.
func (w *World) peers(f *schedule.Fault, targets []*Machine, act func(target, other netmodel.Addr)) {
	w.between(targets, func(t, o *Machine) { act(t.Addr(), o.Addr()) })
	w.clientPeers(f, targets, act)
}

// clientPeers calls act for each pair of a target and a client, if the fault extends to the clients of programs.
func (w *World) clientPeers(f *schedule.Fault, targets []*Machine, act func(target, client netmodel.Addr)) {
	if !w.Rules.Programs || (!f.Clients && f.Kind != schedule.ClientCut) {
		return
	}
	for _, t := range targets {
		for n := range w.Rules.Clients {
			act(t.Addr(), ClientAddr(n))
		}
	}
}

// bothWays returns a function that calls act for both directions between two addresses.
func bothWays(act func(from, to netmodel.Addr)) func(a, b netmodel.Addr) {
	return func(a, b netmodel.Addr) {
		act(a, b)
		act(b, a)
	}
}

// cutting returns a function that calls cut.
func (w *World) cutting(by int) func(from, to netmodel.Addr) {
	return func(from, to netmodel.Addr) { w.cut(from, to, by) }
}
