package sweep

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Verify decides whether the bug of a saved schedule is gone. It runs the schedule and then its neighbours, until one
// fails or enough have passed. The answer does not depend on the number of workers.
type Verify struct {
	Registry *Registry
	// Pool makes the runs. Without workers, this process does.
	Pool Pool
	// Runs is the number of neighbours. 0 means as many as the answer needs.
	Runs int
	// Choose, unless it is nil, says which violations count, whether or not they are known or saved.
	Choose func(Violation) bool
	// Progress, unless it is nil, is called after each neighbour.
	Progress func(neighbours, failed int)
}

// The values of Verified.Answer.
const (
	StillFails = "still fails"
	Passes     = "passes"
	Unproven   = "nothing proven"
)

// Verified is the answer for one saved schedule.
type Verified struct {
	File    string           `json:"file,omitempty"` // the caller sets it
	Answer  string           `json:"answer"`
	Saved   schedule.Failure `json:"saved,omitzero"`
	AtSteps bool             `json:"atSteps"` // a fault of the schedule waits for a step or a place

	Neighbours int `json:"neighbours"` // that were run after the schedule itself
	Nearby     int `json:"nearby"`     // those of them that tried other steps
	Reached    int `json:"reached"`    // those of the rest that could have shown the violation, and have passed
	Needed     int `json:"needed"`     // see NeededRuns

	// Why says why nothing is proven. Unreached is the most frequent reason why a neighbour has not counted.
	Why       string `json:"why,omitempty"`
	Unreached string `json:"unreached,omitempty"`
	// Known names the known failures that have occurred and were not counted.
	Known []string `json:"known,omitempty"`

	// Violation is that of the run that has failed, and Same says whether it is the saved one. Fresh is the schedule of
	// that run, and FreshFile is where the caller has written it.
	Violation *Violation         `json:"violation,omitempty"`
	Same      bool               `json:"same,omitempty"`
	Fresh     *schedule.Schedule `json:"schedule,omitempty"`
	FreshFile string             `json:"scheduleFile,omitempty"`

	WallNs int64 `json:"wallNs"`
}

// verification is the state of Verify.Run.
type verification struct {
	*Verify
	Verified
	variants []schedule.Schedule
	reasons  map[string]int    // why neighbours have not counted, without numbers
	probes   map[string]uint64 // of all neighbours
}

// Run verifies a schedule. If ctx ends first, nothing is proven.
func (v *Verify) Run(ctx context.Context, saved schedule.Schedule) (*Verified, error) {
	began := time.Now()
	w := &verification{Verify: v, reasons: map[string]int{}, probes: map[string]uint64{}}
	w.Saved = saved.Failure
	w.Needed = NeededRuns(&saved.Failure)
	w.AtSteps = slices.ContainsFunc(saved.Faults, func(f schedule.Fault) bool { return f.Where != "" })
	err := w.search(ctx, saved)
	if err != nil && ctx.Err() == nil {
		return nil, err
	}
	w.decide(err != nil)
	w.WallNs = time.Since(began).Nanoseconds()
	return &w.Verified, nil
}

func (v *Verify) newCrew() *crew {
	c := newCrew(v.Pool)
	c.strict = true
	if v.Pool.Workers == 0 {
		c.local = v.Registry
	}
	return c
}

func (v *Verify) progress(neighbours, failed int) {
	if v.Progress != nil {
		v.Progress(neighbours, failed)
	}
}

func (w *verification) search(ctx context.Context, saved schedule.Schedule) error {
	saved, err := w.Registry.Renumbered(saved)
	if err != nil {
		return err
	}
	c := w.newCrew()
	defer c.retire()
	out, err := c.one(ctx, 0, &saved)
	if err != nil || w.fails(&saved, out) {
		return err
	}
	around := w.Registry.Around(saved)
	if w.Registry.OwnProcesses && len(saved.Faults) > 0 {
		long := around.long()
		c.nearby = true
		if out, err = c.one(ctx, 0, &long); err != nil || !w.count(&long, out, true) {
			return err
		}
		c.nearby = false
	}
	w.variants = around.variants(out.Nearby)
	isVariant := func(number int) bool { return number%2 == 1 && number/2 < len(w.variants) }
	before := w.Neighbours
	return c.inOrder(ctx, func(number int) schedule.Schedule {
		if isVariant(number) {
			return w.variants[number/2]
		}
		return around.Neighbour(number - min(number/2, len(w.variants)))
	}, func(s *schedule.Schedule, o *Outcome) bool { return w.count(s, o, isVariant(w.Neighbours-before)) })
}

// count judges the run of a neighbour, and reports whether another one is needed.
func (w *verification) count(s *schedule.Schedule, o *Outcome, nearby bool) bool {
	w.Neighbours++
	w.Nearby += oneIf(nearby)
	if w.fails(s, o) {
		return false
	}
	w.progress(w.Neighbours, 0)
	maps.Copy(w.probes, o.Probes)
	switch why := w.withOwnCheck(s, o).whyUnreached(s); {
	case nearby:
	case why == "":
		w.Reached++
	default:
		w.reasons[withoutNumbers(why)]++
		if w.reasons[withoutNumbers(why)] > w.reasons[withoutNumbers(w.Unreached)] {
			w.Unreached = why
		}
	}
	if w.Runs > 0 {
		return w.Neighbours < w.Runs
	}
	return w.variantsLeft() || w.worthMore()
}

func (w *verification) variantsLeft() bool { return w.Neighbours <= 2*len(w.variants) }

// worthMore reports whether further neighbours can still lead to a pass. Without that hope, a rare bug is searched for
// as long as it was measured.
func (w *verification) worthMore() bool {
	tried := w.Neighbours - w.Nearby
	if w.Needed == 0 {
		return tried < w.Saved.Neighbours
	}
	const headStart = 6
	allowed := patienceForSteps * (w.Reached + headStart) * max(w.Saved.Neighbours, 1) / max(w.Saved.Reached, 1)
	return w.Reached < w.Needed && tried < allowed
}

// fails reports whether a run has the saved violation or one that is not known, and keeps that run.
func (w *verification) fails(s *schedule.Schedule, o *Outcome) bool {
	w.Violation = o.recorded(&w.Saved)
	if w.Violation == nil {
		w.Violation = w.reworded(o)
	}
	w.Same = w.Violation != nil
	for _, v := range o.Violations {
		if w.Violation == nil && !w.needsOwnFaults(s, v) {
			w.Violation = &v
		}
	}
	if w.Choose != nil {
		w.Violation = nil
		all := slices.Concat(o.Violations, o.Known)
		if i := slices.IndexFunc(all, w.Choose); i >= 0 {
			w.Violation = &all[i]
		}
		w.Same = w.Violation != nil && w.Violation.Is(&w.Saved)
	}
	if w.Violation == nil {
		w.Known = slices.Compact(slices.Sorted(slices.Values(append(w.Known, o.KnownNames()...))))
		return false
	}
	w.Fresh = new(s.Pin(o.Pinned))
	w.Fresh.Failure = FailureOf(*w.Violation)
	w.Fresh.Failure.Servers = serverNames(o)
	w.Fresh.Digests = w.Registry.Digests
	return true
}

// reworded returns a violation of a known failure whose texts also match the saved message, or nil. That is the saved
// violation in other words.
func (w *verification) reworded(o *Outcome) *Violation {
	saved := &known.Run{Violations: []known.Violation{{Oracle: w.Saved.Oracle, Message: strings.ReplaceAll(w.Saved.Message, "#", "1")}}}
	for _, f := range w.Registry.Known {
		if f.Function != (known.Text{}) || len(f.Stack) > 0 { // its texts alone would match other panics
			continue
		}
		f.Pattern = known.Pattern{Oracle: f.Oracle, Promise: f.Promise, Message: f.Message}
		i := slices.IndexFunc(o.Known, func(v Violation) bool { return v.Known == f.Name && v.Oracle == w.Saved.Oracle })
		if i >= 0 && w.Choose == nil && (known.List{f}).Match(saved, 0) != "" {
			return &o.Known[i]
		}
	}
	return nil
}

// needsOwnFaults reports whether a violation comes from the check of a scenario, in a schedule that was shrunk for another
// one. Such a check expects the faults that the scenario draws.
func (w *verification) needsOwnFaults(s *schedule.Schedule, v Violation) bool {
	general := slices.ContainsFunc(w.Registry.Checks, func(o checker.Oracle) bool { return o.Name == v.Oracle })
	return v.Oracle == s.Scenario && !general && w.Saved.Recorded() && w.Saved.Oracle != v.Oracle
}

func (w *verification) decide(stopped bool) {
	w.Answer = Unproven
	switch {
	case w.Violation != nil:
		w.Answer = StillFails
	case stopped:
		w.Why = "the search was stopped"
	case len(w.Known) > 0 && !w.Saved.Recorded():
		w.Why = "the known failure " + w.Known[0] + " has occurred, and the schedule does not say whether it was saved for that one"
	case w.Needed == 0:
		w.Why = "the bug was too rare among the neighbours for a pass to mean anything"
	case w.Reached < w.Needed:
		w.Why = fmt.Sprintf("a pass needs %d neighbours that %s", w.Needed, w.reachedText())
	case w.variantsLeft():
		w.Why = "the runs did not suffice for the nearby steps"
	case w.unaccepted() != "":
		w.Why = w.unaccepted()
	default:
		w.Answer = Passes
	}
}
