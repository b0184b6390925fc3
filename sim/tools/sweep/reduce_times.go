package sweep

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// gapEdits returns changes that shorten the pauses between the n faults of a schedule. Each change
// moves one fault, and all later ones, closer to the fault before it. The first fault moves closer to
// the end of the warmup.
func gapEdits(n int, warmupNs int64) []Edit {
	var list []Edit
	for i := range n {
		for _, left := range []time.Duration{100 * time.Millisecond, time.Second, 2 * time.Second} {
			list = append(list, func(s *schedule.Schedule) {
				before := warmupNs
				if i > 0 {
					before = max(before, s.Faults[i-1].AtNs)
				}
				earlier := max(s.Faults[i].AtNs-before-int64(left), 0)
				for j := i; j < len(s.Faults); j++ {
					s.Faults[j].AtNs -= earlier
				}
				s.DurationNs = max(s.DurationNs-earlier, 1)
			})
		}
	}
	return list
}

// units has the units to which times are rounded, the largest first.
var units = []time.Duration{
	time.Second, 100 * time.Millisecond, 10 * time.Millisecond, time.Millisecond, 100 * time.Microsecond, 10 * time.Microsecond,
}

// roundEdits returns changes that round the times of a schedule's n faults and of the run: first
// all of them to the same unit, then each one alone.
func roundEdits(n int) []Edit {
	var list []Edit
	for _, u := range units {
		list = append(list, func(s *schedule.Schedule) {
			s.DurationNs = ceiling(s.DurationNs, u)
			for i := range s.Faults {
				roundFault(&s.Faults[i], u)
			}
		})
	}
	for _, u := range units {
		list = append(list, func(s *schedule.Schedule) { s.DurationNs = ceiling(s.DurationNs, u) })
		for i := range n {
			list = append(list,
				func(s *schedule.Schedule) { roundFault(&s.Faults[i], u) },
				func(s *schedule.Schedule) { s.Faults[i].AtNs = rounded(s.Faults[i].AtNs, u) },
				func(s *schedule.Schedule) { s.Faults[i].ForNs = rounded(s.Faults[i].ForNs, u) },
				func(s *schedule.Schedule) { s.Faults[i].DelayNs = rounded(s.Faults[i].DelayNs, u) },
				func(s *schedule.Schedule) { s.Faults[i].LatencyNs = rounded(s.Faults[i].LatencyNs, u) },
				func(s *schedule.Schedule) { s.Faults[i].PeriodNs = rounded(s.Faults[i].PeriodNs, u) },
			)
		}
	}
	return list
}

func roundFault(f *schedule.Fault, unit time.Duration) {
	for _, t := range []*int64{&f.AtNs, &f.ForNs, &f.DelayNs, &f.LatencyNs, &f.PeriodNs} {
		*t = rounded(*t, unit)
	}
}

// rounded returns the multiple of a unit that is nearest to a time. If this is 0, it returns the
// time itself.
func rounded(ns int64, unit time.Duration) int64 {
	if r := int64(time.Duration(ns).Round(unit)); r != 0 {
		return r
	}
	return ns
}

func ceiling(ns int64, unit time.Duration) int64 {
	return (ns + int64(unit) - 1) / int64(unit) * int64(unit)
}
