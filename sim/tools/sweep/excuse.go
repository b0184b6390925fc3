package sweep

import (
	"fmt"
	"slices"
)

// Excuse is a run that passed although it did not show what runs should show: its cluster did not
// recover, or nothing succeeded while faults lasted.
type Excuse struct {
	Job
	Proof string `json:"proof"` // why the run passed nevertheless, or what it did not show
}

// Excuses counts the runs that passed with the same kind of excuse, and lists the first of them.
type Excuses struct {
	Count uint64   `json:"count"`
	First []Excuse `json:"first"` // runs with the lowest seeds, at most maxExcuses
}

const maxExcuses = 10

// NothingDuringFaults is the title of the runs in Report.Unproven.
const NothingDuringFaults = "Nothing proven about the faults: these runs passed, but no operation succeeded while faults lasted"

// add counts a run of the report r. The parameter `proof` is "" if the run needs no
// excuse. The result does not depend on the order of the calls.
func (u *Excuses) add(r *Report, job Job, proof string) {
	if proof == "" {
		return
	}
	u.Count++
	u.keep(r, Excuse{job, proof})
}

func (u *Excuses) keep(r *Report, e Excuse) {
	at, _ := slices.BinarySearchFunc(u.First, e.Job, func(a Excuse, j Job) int { return r.compareJobs(a.Job, j) })
	u.First = slices.Insert(u.First, at, e)
	u.First = u.First[:min(len(u.First), maxExcuses)]
}

// RunsText returns in words how many runs were made, passed and failed.
func (r *Report) RunsText() string {
	passed := fmt.Sprintf("%d passed", r.Passed)
	if n := r.Unrecoverable.Count; n > 0 {
		passed += fmt.Sprintf(", of them %d proven unrecoverable", n)
	}
	if n := r.passedWithKnown(); n > 0 {
		passed += fmt.Sprintf(", %d of them with known failures", n)
	}
	if n := r.Unproven.Count; n > 0 && !r.Programs { // see UnprovenText
		passed += fmt.Sprintf(", %d of them without any success during the faults", n)
	}
	return fmt.Sprintf("%d of %d: %s, %d failed", r.Seeds, r.total(), passed, r.Failed)
}

// UnprovenText says how many runs of programs are in Report.Unproven, or returns "".
func (r *Report) UnprovenText() string {
	if !r.Programs || r.Unproven.Count == 0 {
		return ""
	}
	return fmt.Sprintf("in %d of the passed runs, operations succeeded only before or after the faults, as is normal if these stop the only server", r.Unproven.Count)
}

// OpsText returns the number of operations in words. It names connections and syncs where these stand for operations.
func (r *Report) OpsText() string {
	recorded := r.Ops
	recorded.OK -= r.UnrecordedOps
	switch {
	case r.UnrecordedOps == 0:
		return OpsText(r.Ops)
	case recorded.Total() == 0:
		return fmt.Sprintf("none recorded by the programs; %d connections and syncs show that they worked", r.UnrecordedOps)
	default:
		return fmt.Sprintf("%s; and %d connections and syncs in runs that recorded none", OpsText(recorded), r.UnrecordedOps)
	}
}

// include adds the excuses of another report to those of the report r.
func (u *Excuses) include(r *Report, o *Excuses) {
	u.Count += o.Count
	for _, e := range o.First {
		u.keep(r, e)
	}
}

// check checks excuses that were read from a file. It returns an error if they contradict
// the rest of the report r, in which an aimed run may have made the seed of an excused run fail. The parameter `what` describes the runs in the error.
func (u *Excuses) check(r *Report, what string) error {
	if u.Count > r.Passed+r.Tried.aimed() || uint64(len(u.First)) != min(u.Count, maxExcuses) {
		return fmt.Errorf("%d %s runs out of %d passed ones, and %d of them listed", u.Count, what, r.Passed, len(u.First))
	}
	for _, e := range u.First {
		if !r.covers(e.Job) {
			return fmt.Errorf("seed %d of %q is %s, but the report does not cover it", e.Seed, e.Scenario, what)
		}
	}
	return nil
}
