package world

import "github.com/lockstep-log/lockstep/sim/schedule"

func init() {
	kinds[schedule.WallJump] = Kind{Begin: beginWallJump}
	kinds[schedule.Drift] = stacked((*Machine).applyDrift)
	kinds[schedule.Freeze] = healed(beginFreeze, endFreeze)
}

func beginWallJump(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.clock.jump(f.LatencyNs)
	}
	w.Watch.ClocksJumped()
}

func beginFreeze(w *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.clock.freeze(w.Now())
	}
}

func endFreeze(_ *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		if len(m.Under(schedule.Freeze))+len(m.Under(schedule.Suspend)) == 0 {
			m.thaw()
		}
	}
}

// applyDrift sets the rate of the machine's clock. The drifts of all present faults are added.
func (m *Machine) applyDrift() {
	ppm := m.clock.ownPPM
	for _, f := range m.Under(schedule.Drift) {
		ppm += f.DriftPPM
	}
	if ppm = max(ppm, -slowestPPM); ppm != m.clock.ppm {
		faster := ppm > m.clock.ppm
		m.clock.setRate(m.w.Now(), ppm)
		if faster && m.process != nil {
			m.process.armAgain()
		}
		m.w.Watch.ClockChanged(m)
	}
}

// thaw lets the clock continue from the time at which it stopped. Timers that would have fired in
// the meantime are armed again, for the time that was left when the clock stopped.
func (m *Machine) thaw() {
	m.clock.thaw(m.w.Now())
	if p := m.process; p != nil {
		iced := p.heldTimers
		p.heldTimers = nil
		for _, t := range iced {
			t.arm()
		}
	}
	m.w.Watch.ClockChanged(m)
}
