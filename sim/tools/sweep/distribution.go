package sweep

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
)

// Distribution collects the times of many runs in a limited amount of memory. It rounds each time
// up to a number of milliseconds with at most three significant digits, and stores only how often
// each rounded time occurred. It is part of a report, so that a resumed sweep can add to it.
type Distribution struct {
	Quantiles
	// Longest is the run with the longest time. Ties go to the lowest seed, and then to the
	// scenario that is first in the alphabet.
	Longest Job `json:"longest"`
	// Counts contains the number of samples for each rounded time in milliseconds.
	Counts map[int64]uint64 `json:"counts"`
	// Slow lists the runs with a time of runs.RequiredRecovery or more, the slowest first, and at most maxSlow of them.
	Slow []SlowRun `json:"slow,omitempty"`
}

// SlowRun is a run with its longest time, which is rounded like those of a Distribution.
type SlowRun struct {
	Job
	Ms int64 `json:"ms"`
}

const maxSlow = 100

// addSlow adds runs to Slow. The result does not depend on the order of the calls.
func (d *Distribution) addSlow(slow ...SlowRun) {
	d.Slow = append(d.Slow, slow...)
	slices.SortFunc(d.Slow, func(a, b SlowRun) int { return cmp.Or(cmp.Compare(b.Ms, a.Ms), compareRuns(a.Job, b.Job)) })
	d.Slow = d.Slow[:min(len(d.Slow), maxSlow)]
}

// add adds the samples of a run, in nanoseconds, and returns the distribution. A distribution
// without samples is nil.
func (d *Distribution) add(job Job, ns []int64) *Distribution {
	if len(ns) == 0 {
		return d
	}
	if d == nil {
		d = &Distribution{Counts: map[int64]uint64{}}
	}
	before, longest := d.max(), int64(0)
	for _, t := range ns {
		ms := roundUp((t + int64(time.Millisecond) - 1) / int64(time.Millisecond))
		d.Counts[ms]++
		longest = max(longest, ms)
	}
	if longest > before || longest == before && compareRuns(job, d.Longest) < 0 {
		d.Longest = job
	}
	if longest >= runs.RequiredRecovery.Milliseconds() {
		d.addSlow(SlowRun{job, longest})
	}
	d.Quantiles = d.quantiles()
	return d
}

// merge adds the samples of another distribution and returns the result.
func (d *Distribution) merge(o *Distribution) *Distribution {
	if o == nil {
		return d
	}
	if d == nil {
		d = &Distribution{Counts: map[int64]uint64{}}
	}
	if now, then := o.max(), d.max(); now > then || now == then && compareRuns(o.Longest, d.Longest) < 0 {
		d.Longest = o.Longest
	}
	for ms, n := range o.Counts {
		d.Counts[ms] += n
	}
	d.addSlow(o.Slow...)
	d.Quantiles = d.quantiles()
	return d
}

func compareRuns(a, b Job) int {
	return cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Scenario, b.Scenario))
}

// roundUp rounds a number up, so that it has at most three significant digits.
func roundUp(ms int64) int64 {
	unit := int64(1)
	for ms/unit >= 1000 {
		unit *= 10
	}
	return (ms + unit - 1) / unit * unit
}

func (d *Distribution) max() int64 {
	most := int64(-1)
	for ms := range d.Counts {
		most = max(most, ms)
	}
	return most
}

func (d *Distribution) quantiles() Quantiles {
	var total uint64
	for _, n := range d.Counts {
		total += n
	}
	q := Quantiles{Samples: total, P50: -1, P99: -1}
	var below uint64
	for _, ms := range slices.Sorted(maps.Keys(d.Counts)) {
		below += d.Counts[ms]
		if q.P50 < 0 && below*100 >= total*50 {
			q.P50 = float64(ms)
		}
		if q.P99 < 0 && below*100 >= total*99 {
			q.P99 = float64(ms)
		}
		q.Max = float64(ms)
	}
	return q
}

// check returns an error if a distribution that was read from a file contradicts itself.
func (d *Distribution) check() error {
	if d == nil {
		return nil
	}
	if len(d.Counts) == 0 || d.max() != int64(d.Max) {
		return errors.New("a distribution contradicts itself")
	}
	return nil
}
