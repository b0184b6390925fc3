//go:build linux && (amd64 || arm64)

package whole

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/kernel"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/internal/sim/tools/story"
	"github.com/lockstep-log/lockstep/internal/sim/world"
	"github.com/lockstep-log/lockstep/netmodel"
)

// defineFaults adds the kinds of faults that only whole programs have.
func (r *run) defineFaults() {
	slow := func(_ *world.World, _ *schedule.Fault, targets []*world.Machine) {
		for _, m := range targets {
			r.applySlowPlaces(r.of(m))
		}
	}
	r.w.Define(schedule.SlowPlaces, world.Kind{Begin: slow, End: slow})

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

// applySlowPlaces gives a server's process the slow places of all present faults together.
func (r *run) applySlowPlaces(m *machine) {
	if m.process == nil {
		return
	}
	slow := kernel.Slow{Salt: r.w.Schedule.Seed}
	for _, f := range m.server.Under(schedule.SlowPlaces) {
		slow.Longest, slow.PPM = max(slow.Longest, time.Duration(f.LatencyNs)), max(slow.PPM, f.SlowPPM)
		slow.Places = append(slow.Places, f.Places...)
	}
	m.process.setSlow(slow)
}

// changing lets faults strike at a call that changes a server's disk.
func (p *process) changing(place string) {
	if s := p.m.server; s != nil {
		s.Reach(schedule.OnCall, place)
	}
}

// says lets faults strike after a line of a log, or the name of a condition that holds. What a client says counts for all
// servers.
func (r *run) says(who netmodel.Addr, line string) {
	client, shape := !slices.ContainsFunc(r.servers, func(m *machine) bool { return m.host.Addr == who }), ""
	for _, m := range r.servers {
		if (client || m.host.Addr == who) && m.server.Awaits(schedule.OnLog) {
			if shape == "" {
				shape = strings.ToValidUTF8(story.ShapeOf(timeline.Plain(line)), "")
			}
			m.server.Reach(schedule.OnLog, shape)
		}
	}
}
