package world

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func init() {
	kinds[schedule.Ring] = healed(beginRing, endRing)
	kinds[schedule.Bridge] = healed(beginBridge, endBridge)
	kinds[schedule.Flap] = healed(beginFlap, endFlap)
	kinds[schedule.Reset] = Kind{Begin: beginReset}
	kinds[schedule.Silence] = Kind{Begin: beginSilence}
	kinds[schedule.Clog] = healed(beginClog, endClog)
}

func beginRing(w *World, f *schedule.Fault, targets []*Machine) { w.ring(f, targets, w.cutting(+1)) }

func endRing(w *World, f *schedule.Fault, targets []*Machine) { w.ring(f, targets, w.cutting(-1)) }

// ring arranges the targets in a ring, sorted by id, and calls cut for the links between targets that are not
// neighbours. If f.Direction is set, it also does so for the links between neighbours in one direction.
// In a ring of five without a direction, each machine still
// reaches a majority, but no two machines reach the same majority.
func (w *World) ring(f *schedule.Fault, targets []*Machine, cut func(from, to netmodel.Addr)) {
	around := slices.SortedFunc(slices.Values(targets), func(a, b *Machine) int { return cmp.Compare(a.ID, b.ID) })
	n := len(around)
	for i, from := range around {
		for k, to := range around {
			next, before := (i+1)%n == k, (k+1)%n == i
			switch {
			case from == to, next && f.Direction != schedule.DirectionIn, before && f.Direction != schedule.DirectionOut:
			default:
				cut(from.Addr(), to.Addr())
			}
		}
	}
}

func beginBridge(w *World, f *schedule.Fault, targets []*Machine) {
	w.bridge(f, targets, w.cutting(+1))
}

func endBridge(w *World, f *schedule.Fault, targets []*Machine) { w.bridge(f, targets, w.cutting(-1)) }

// bridge divides the machines that are not targets into two halves, and calls cut for all links between the
// halves.
func (w *World) bridge(f *schedule.Fault, targets []*Machine, cut func(from, to netmodel.Addr)) {
	var others []*Machine
	for _, m := range w.Machines {
		if !slices.Contains(targets, m) {
			others = append(others, m)
		}
	}
	draw := sim.NewRand(w.Schedule.Seed, "bridge", uint64(f.AtNs))
	draw.Shuffle(len(others), func(i, k int) { others[i], others[k] = others[k], others[i] })
	half := len(others) / 2
	for _, a := range others[:half] {
		for _, b := range others[half:] {
			cut(a.Addr(), b.Addr())
			cut(b.Addr(), a.Addr())
		}
	}
}

// flapping is the state of a Flap fault.
type flapping struct {
	fault   *schedule.Fault
	targets []*Machine
	cut     bool
	timer   sim.Timer
}

func beginFlap(w *World, f *schedule.Fault, targets []*Machine) {
	fl := &flapping{fault: f, targets: targets}
	w.flapping = append(w.flapping, fl)
	w.flap(fl)
}

// flap cuts the targets off from the other machines or, if they are cut off, connects them again. Then it
// plans the next call.
func (w *World) flap(fl *flapping) {
	fl.cut = !fl.cut
	by := -1
	if fl.cut {
		by = +1
	}
	w.Watch.Changing()
	w.partition(fl.fault, fl.targets, by)
	w.Watch.Changed()
	fl.timer = w.Scheduler.After(time.Duration(fl.fault.PeriodNs/2), func() { w.flap(fl) })
}

func endFlap(w *World, f *schedule.Fault, targets []*Machine) {
	for i, fl := range w.flapping {
		if fl.fault == f && slices.Equal(fl.targets, targets) {
			fl.timer.Stop()
			if fl.cut {
				w.partition(f, targets, -1)
			}
			w.flapping = slices.Delete(w.flapping, i, i+1)
			return
		}
	}
}

// beginReset breaks the connections once. There is nothing to undo.
func beginReset(w *World, f *schedule.Fault, targets []*Machine) {
	w.between(targets, func(t, o *Machine) {
		w.Link(t.Addr(), o.Addr()).resetAt, w.Link(o.Addr(), t.Addr()).resetAt = w.Now(), w.Now()
		w.Net.Reset(t.Addr(), o.Addr())
	})
	if !f.Clients {
		return
	}
	for _, t := range targets {
		for n := range w.Rules.Clients {
			w.Net.Reset(ClientAddr(n), t.Addr())
		}
		w.Watch.ClientsReset(t)
	}
}

// beginSilence breaks the connections without a sign. There is nothing to undo.
func beginSilence(w *World, f *schedule.Fault, targets []*Machine) {
	w.between(targets, func(t, o *Machine) { w.Net.Silence(t.Addr(), o.Addr()) })
	for _, t := range targets {
		for n := range w.Rules.Clients {
			if f.Clients {
				w.Net.Silence(ClientAddr(n), t.Addr())
			}
		}
	}
}

func beginClog(w *World, f *schedule.Fault, targets []*Machine) {
	until := w.Now() + f.ForNs
	w.clogged(f, targets, func(from, to netmodel.Addr) {
		l := w.Link(from, to)
		l.clogs++
		l.degradedBy = append(l.degradedBy, f)
		w.Net.Clog(from, to, until)
	})
}

func endClog(w *World, f *schedule.Fault, targets []*Machine) {
	w.clogged(f, targets, func(from, to netmodel.Addr) {
		l := w.Link(from, to)
		l.clogs--
		l.forget(f)
		if l.clogs == 0 {
			w.Net.Unclog(from, to)
			l.flushing = true
		}
	})
	// The messages that were held back arrive now, even if the process that sent them has ended. They
	// may show the leader that a follower has caught up. Because `flushing` is set, the guest can consider
	// these messages even if the follower does not run now.
	w.Watch.Changing()
	w.clogged(f, targets, func(from, to netmodel.Addr) { w.Link(from, to).flushing = false })
}

// clogged calls the function `act` for each link that a Clog fault affects. The two directions
// between two machines are separate links.
func (w *World) clogged(f *schedule.Fault, targets []*Machine, act func(from, to netmodel.Addr)) {
	w.peers(f, targets, func(t, o netmodel.Addr) {
		if f.Direction != schedule.DirectionIn {
			act(t, o)
		}
		if f.Direction != schedule.DirectionOut {
			act(o, t)
		}
	})
}
