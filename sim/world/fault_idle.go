package world

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

func init() { kinds[schedule.IdleTimeout] = healed(forgetIdle, doNothing) }

// forgetIdle silences the connections that have been idle for too long, and calls itself again while the fault lasts.
func forgetIdle(w *World, f *schedule.Fault, targets []*Machine) {
	if schedule.Idle(f) || !slices.Contains(targets[0].faults, f) {
		return
	}
	next := w.Now() + f.PeriodNs
	w.degraded(f, targets, func(from, to netmodel.Addr) {
		forgotten, due := w.Net.ForgetIdle(from, to, time.Duration(f.PeriodNs))
		next = min(next, due)
		for _, c := range forgotten {
			w.hits[f]++
			tellOfNetwork(w, from, fmt.Sprintf("%s%s:%d, and neither end is told", timeline.LosesIdle, w.Load.Names().Of(to), c.Remote().Port))
		}
	})
	w.Scheduler.At(next, func() { forgetIdle(w, f, targets) })
}
