package steps

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

const (
	mostRecent   = 4096 // occurrences that are kept for pin, unless they have one time
	longestBurst = 8
)

func (t *Tracker) remember(o *occurrence) {
	if n := len(t.recent); n >= mostRecent && t.recent[n/2].atNs < o.atNs {
		t.forgottenNs = t.recent[n/2].atNs + 1
		t.recent = slices.Delete(t.recent, 0, n/2)
	}
	t.recent = append(t.recent, *o)
}

// pin returns the fault that names the occurrence which f has chosen. It should find a like occurrence when shrinking
// has shifted the times of the run. So it begins to wait in the middle of a pause, and counts only within a burst.
func (t *Tracker) pin(f schedule.Fault, o *occurrence) schedule.Fault {
	target := o.target(&f)
	f.On = schedule.OnStep
	f.Where = o.step.String()
	f.Role = ""
	f.Nodes = []uint64{uint64(target)}
	if f.OnConnection() {
		f.Bytes = o.cut(f.Bytes)
	} else if !o.step.OnDisk() {
		f.Side = o.side(target)
	}
	f.AtNs = max(f.AtNs, t.forgottenNs)
	named := parsePattern(f.Where)
	times := []int64{o.atNs} // the newest first
	for i := len(t.recent) - 1; i >= 0 && t.recent[i].atNs >= f.AtNs; i-- {
		if earlier := &t.recent[i]; named.matches(earlier.step) && earlier.target(&f) != 0 {
			times = append(times, earlier.atNs)
		}
	}
	f.AtNs, f.Nth = startOfBurst(times, f.AtNs)
	return f
}

// startOfBurst returns a time from earliestNs on, and how many of the falling times are not before it.
func startOfBurst(times []int64, earliestNs int64) (atNs int64, nth int) {
	longest := int64(0)
	for i := 1; i < len(times); i++ {
		if pause := times[i-1] - times[i]; pause > 4*longest {
			longest = pause
			atNs = times[i-1] - pause/2
			nth = i
		}
		if nth > 0 && i >= longestBurst {
			return atNs, nth
		}
	}
	if times[len(times)-1]-earliestNs >= 4*longest {
		return earliestNs, len(times)
	}
	return atNs, nth
}
