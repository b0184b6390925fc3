package world

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

func init() {
	kinds[schedule.Crash] = healed(beginCrash, release)
	kinds[schedule.PowerLoss] = healed(beginPowerLoss, release)
	kinds[schedule.Stop] = healed(beginStop, release)
	kinds[schedule.Pause] = healed(beginPause, endPause)
	kinds[schedule.Suspend] = healed(beginSuspend, endSuspend)
}

func beginCrash(w *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.down++
		if m.process != nil {
			w.count.crashes++
			if m.process.failed == nil && !m.process.ready {
				w.count.crashesInRecovery++
			}
		}
		m.Crash()
	}
}

func beginPowerLoss(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.down++
		w.count.powerLosses++
		m.PowerLossBy(f)
	}
}

func beginStop(_ *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.down++
		m.stop()
	}
}

// stopLimit is how long a clean stop may take. After that the process is killed, as an init system would do.
const stopLimit = 2 * time.Second

// stop ends the machine's process cleanly, or kills it if it does not serve. The process starts again at once, unless
// a fault keeps the machine down.
func (m *Machine) stop() {
	p := m.process
	if p != nil && p.stopping && m.w.Rules.Spares(m) {
		return
	}
	if !m.Serves() {
		m.Crash()
		return
	}
	m.w.count.stops++
	p.stopping = true
	m.w.Guest.Stop(p)
	p.awaitStop(stopLimit)
}

// awaitStop kills a process that takes too long to stop.
func (p *Process) awaitStop(waited time.Duration) {
	p.w.Scheduler.After(stopLimit, func() {
		if p.Alive() && p.w.Rules.Waits(p.Machine, waited) {
			p.awaitStop(waited + stopLimit)
			return
		}
		p.stopped()
	})
}

// release is called at the end of a fault that kept its targets down. It starts each target again,
// unless another fault still keeps it down.
func release(_ *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.Release()
	}
}

func beginPause(w *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.pause()
		w.count.pauses++
	}
}

func endPause(_ *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.paused--
		m.resume()
	}
}

func beginSuspend(w *World, f *schedule.Fault, targets []*Machine) {
	beginFreeze(w, f, targets)
	beginPause(w, f, targets)
}

func endSuspend(w *World, f *schedule.Fault, targets []*Machine) {
	endFreeze(w, f, targets)
	endPause(w, f, targets)
}
