//go:build linux && (amd64 || arm64)

package whole

import (
	"github.com/lockstep-log/lockstep/internal/sim/kernel"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// defineFaults adds the kinds of faults that only whole programs have.
func (r *run) defineFaults() {
	stop := r.w.Kind(schedule.Stop)
	upgrade := stop
	upgrade.Begin = func(w *world.World, f *schedule.Fault, targets []*world.Machine) {
		for _, target := range targets {
			if m := r.of(target); m.find(f.Version) >= 0 { // the role "all" may include other servers
				m.version = m.find(f.Version)
			}
		}
		stop.Begin(w, f, targets)
	}
	r.w.Define(schedule.Upgrade, upgrade)
}

// applySlowPlaces gives a server's process the slow places that it has now.
func (r *run) applySlowPlaces(m *machine) {
	if m.process == nil {
		return
	}
	slow := m.rules.Slow()
	m.process.setSlow(kernel.Slow{Longest: slow.Longest, Salt: r.w.Schedule.Seed, PPM: slow.PPM, Places: slow.Places})
}

// changing lets faults strike at a call that changes a server's disk.
func (p *process) changing(place string) {
	if s := p.m.server; s != nil {
		s.Reach(schedule.OnCall, place)
	}
}
