package rules

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Slow says at which places a program is sometimes delayed, so that its other threads overtake. What a place is, and
// how it delays, is up to whatever runs the program.
type Slow struct {
	Longest time.Duration
	PPM     uint64   // the share of all places, which the seed of the run chooses
	Places  []string // further ones, as in schedule.Fault.Places
}

func (s *Slow) add(f *schedule.Fault) {
	s.Longest = max(s.Longest, time.Duration(f.LatencyNs))
	s.PPM = max(s.PPM, f.SlowPPM)
	s.Places = append(s.Places, f.Places...)
}

func (r *Run) defineSlowPlaces() {
	changed := func(_ *world.World, _ *schedule.Fault, targets []*world.Machine) {
		for _, m := range targets {
			r.SlowChanged(r.Of(m))
		}
	}
	r.w.Define(schedule.SlowPlaces, world.Kind{Begin: changed, End: changed, Incidental: r.settings.SlowEverywhere})
}

// Slow returns the slow places that the machine has now, from all faults together.
func (m *Machine) Slow() (slow Slow) {
	w, everywhere := m.run.w, m.run.settings.SlowEverywhere
	if m.Server != nil || everywhere {
		for _, f := range m.Under(schedule.SlowPlaces) {
			slow.add(f)
		}
	}
	if !everywhere || w.Healed() {
		return slow
	}
	// Seeds once drew this key in place of the fault, and users have saved such schedules.
	locks := w.Schedule.Locks
	slow.add(&schedule.Fault{SlowPPM: locks.SlowPPM, LatencyNs: locks.DelayNs})
	if m.Server != nil && w.Now() == 0 { // servers start before the first fault begins
		for i := range w.Schedule.Faults {
			f := &w.Schedule.Faults[i]
			if f.Kind == schedule.SlowPlaces && f.AtNs == 0 && f.On == "" && slices.Contains(w.Targets(f), m.Server) {
				slow.add(f)
			}
		}
	}
	return slow
}

// Delayed notes that a slow place has had an effect. Shrinking replaces the share of slow places by these names.
func (r *Run) Delayed(place string) {
	if !slices.Contains(r.w.SlowPlaces, place) {
		r.w.SlowPlaces = append(r.w.SlowPlaces, place)
	}
}

// Says lets faults strike after a line of a log, or the name of a condition that holds. What a client says counts for all
// servers.
func (r *Run) Says(who netmodel.Addr, line string) {
	client := !slices.ContainsFunc(r.Servers, func(m *Machine) bool { return m.Addr() == who })
	shape := ""
	for _, m := range r.Servers {
		if (client || m.Addr() == who) && m.Server.Awaits(schedule.OnLog) {
			if shape == "" {
				shape = strings.ToValidUTF8(story.ShapeOf(timeline.Plain(line)), "")
			}
			m.Server.Reach(schedule.OnLog, shape)
		}
	}
}
