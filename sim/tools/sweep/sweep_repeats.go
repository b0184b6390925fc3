package sweep

import (
	"sync"
	"time"
)

// Limits of the failed runs that a sweep repeats unasked.
const (
	repeatsOfGroup = 3  // for each signature
	promptGroups   = 20 // signatures whose first run is repeated whatever that costs
	runsPerRepeat  = 50 // new seeds that pay for any other repetition
	repeatsOfKnown = 3  // for each known failure
)

// repeatShare is the share of a sweep's time that these repetitions may take before shrinking gets less. With the usual
// shares of shrinking and of the audit, new seeds keep three quarters.
const repeatShare = 0.025

// repetitions decides which runs with violations a sweep repeats. All workers share it.
type repetitions struct {
	sync.Mutex
	runs    int
	granted int
	lowest  uint64 // the lowest seed that was granted
	ofGroup map[Signature]int
	ofKnown map[string]int
	took    time.Duration // the sweep's time that the granted ones have taken
}

// begin counts the failures of a resumed report as repeated.
func (r *repetitions) begin(report *Report) {
	r.ofGroup = map[Signature]int{}
	r.ofKnown = map[string]int{}
	for i := range report.FailedRuns {
		for _, signature := range leadingGroups(&report.FailedRuns[i].Run) {
			r.ofGroup[signature]++
		}
	}
}

// grant counts a run, and reports whether its violations are still worth a repetition.
func (r *repetitions) grant(out *Outcome) (granted bool) {
	r.Lock()
	defer r.Unlock()
	r.runs++
	if out.Passed {
		for _, name := range out.KnownNames() {
			r.ofKnown[name]++
			granted = granted || r.ofKnown[name] <= repeatsOfKnown
		}
		return granted
	}
	if out.shown == nil {
		return true
	}
	leading := leadingGroups(out.shown)
	granted = out.Seed < r.lowest // workers end in any order, and the sweep ends by pointing to its first failure
	paid := r.granted*runsPerRepeat <= r.runs
	for _, signature := range leading {
		n := r.ofGroup[signature]
		granted = granted || (n == 0 && len(r.ofGroup) < promptGroups) || (n < repeatsOfGroup && paid)
	}
	if granted {
		if r.granted == 0 || out.Seed < r.lowest {
			r.lowest = out.Seed
		}
		r.granted++
		for _, signature := range leading {
			r.ofGroup[signature]++
		}
	}
	return granted
}

func (r *repetitions) spend(d time.Duration) {
	r.Lock()
	defer r.Unlock()
	r.took += d
}

// excess returns by how much the repetitions have exceeded their share of a time.
func (r *repetitions) excess(of time.Duration) time.Duration {
	r.Lock()
	defer r.Unlock()
	return max(r.took-time.Duration(repeatShare*float64(of)), 0)
}
