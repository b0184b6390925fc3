package world

import (
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Record adds an event of a program to the trace of the run, and so to its hash.
func (w *World) Record(at netmodel.Addr, what uint64, b []byte) {
	if logged := w.options.Observer.Logged; logged != nil && what == timeline.TraceLogged {
		logged(at, b)
	}
	w.Scheduler.Record(sim.KindTrace, uint64(at)<<8, 0, what, b)
}

// observed wraps the network of a process, so that the observer also gets each frame that the
// process sends.
func (w *World) observed(m *Machine, n env.Network) env.Network {
	if w.options.Observer.Frame == nil {
		return n
	}
	return &observedNetwork{Network: n, from: m.ID, frame: w.options.Observer.Frame}
}

type observedNetwork struct {
	env.Network
	from  env.NodeID
	frame func(from, to env.NodeID, lane env.Lane, frame []byte)
}

func (o *observedNetwork) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	frame := env.Join(pieces)
	o.frame(o.from, to, lane, frame)
	o.Network.Send(to, lane, frame)
}

// Attempt reports a request to the observer. It returns the Attempt to which the answer must be
// added, or nil if there is no observer.
func (w *World) Attempt(client int, node env.NodeID) *runs.Attempt {
	if w.options.Observer.Attempt == nil {
		return nil
	}
	a := &runs.Attempt{Client: client, Node: uint64(node), SentNs: w.Now()}
	w.options.Observer.Attempt(a)
	return a
}

// clockErrors says how far the two clocks of a machine are ahead of the true time.
type clockErrors struct{ monotonicNs, wallNs int64 }

// ObserveClocks tells the observer about each machine whose clock errors have changed by a millisecond
// or more. The phases call it regularly. A guest that runs the scheduler itself has to call it, too.
func (w *World) ObserveClocks() {
	if w.options.Observer.Clock == nil {
		return
	}
	now := w.Now()
	for _, m := range w.Machines {
		is := clockErrors{m.clock.Local(now) - now, m.clock.Wall(now) - EpochNs - now}
		if differ(is.monotonicNs, m.clockShown.monotonicNs) || differ(is.wallNs, m.clockShown.wallNs) {
			m.clockShown = is
			w.options.Observer.Clock(now, uint64(m.ID), is.monotonicNs, is.wallNs)
		}
	}
}

func differ(a, b int64) bool { return max(a-b, b-a) >= million }
