package sweep

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// warmupNs returns the time before which the reducer must not put a fault of a schedule. Other settings can prolong it,
// but not shorten it: a fault during the first start would often fail the run because of another bug.
func (r *reducer) warmupNs(s *schedule.Schedule) int64 {
	if r.own.Warmup == nil {
		return 0
	}
	return max(r.firstWarmupNs, int64(r.own.Warmup(s)))
}

// early counts the faults in the warmup, and the power losses before the disks are synced.
// Only a schedule that was written by hand begins with any.
func (r *reducer) early(s *schedule.Schedule) (n int) {
	warmupNs := r.warmupNs(s)
	for i := range s.Faults {
		if f := &s.Faults[i]; f.AtNs < warmupNs || (f.AtNs < s.SyncedNs && f.CutsPower()) {
			n++
		}
	}
	return n
}

// settingEdits returns the guest's edits of settings. If one leaves faults in the warmup, all faults are postponed.
func (r *reducer) settingEdits() []Edit {
	list := slices.Clone(r.own.Settings)
	for i, edit := range list {
		list[i] = func(s *schedule.Schedule) {
			edit(s)
			if r.early(s) <= r.early(&r.best) {
				return
			}
			later := r.warmupNs(s) - s.Faults[0].AtNs
			s.DurationNs += later
			for i := range s.Faults {
				s.Faults[i].AtNs += later
			}
		}
	}
	return list
}
