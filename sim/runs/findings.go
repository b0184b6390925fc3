package runs

import (
	"maps"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
)

// Findings collects the checks and the violations of the oracles that work during a run. Count only checks that
// could have failed, and skip a check only with Excuses, Allows or Late.
type Findings struct {
	excuse.Tally

	now     func() int64
	found   []checker.Violation
	again   []checker.Violation
	checked map[string]uint64
}

// NewFindings returns empty findings. The function `now` returns the time of the run.
func NewFindings(now func() int64) *Findings {
	return &Findings{now: now, checked: map[string]uint64{}}
}

// Rule counts a check of an oracle. If the oracle has found a problem, Rule adds a violation.
func (f *Findings) Rule(oracle, problem string) {
	f.checked[oracle]++
	if problem != "" {
		f.Violate(oracle, problem)
	}
}

// Count counts n checks of an oracle, whose violations the caller adds itself.
func (f *Findings) Count(oracle string, n uint64) { f.checked[oracle] += n }

// Late looks at a task that has a time limit, and counts the checks: see excuse.Deadline. It reports, once, that
// the task has been due for longer than the limit. The caller then adds the violation.
func (f *Findings) Late(oracle string, limit *excuse.Excuse, d *excuse.Deadline, task excuse.Task) bool {
	checked, late := d.Look(&f.Tally, oracle, limit, task)
	if checked {
		f.checked[oracle]++
	}
	return late
}

// Violate adds a violation at the present time.
func (f *Findings) Violate(oracle, message string) { f.ViolateWith(oracle, message, "") }

// ViolateWith is like Violate, for a violation with details, such as the stack of a panic.
func (f *Findings) ViolateWith(oracle, message, details string) {
	f.Include(checker.Violation{Oracle: oracle, Message: message, Details: details, AtNs: f.now()})
}

// AsOf calls report, and gives an earlier time to the violations that it adds.
func (f *Findings) AsOf(atNs int64, report func()) {
	before := len(f.found)
	report()
	for i := before; i < len(f.found); i++ {
		f.found[i].AtNs = atNs
	}
}

// mostAgain limits the violations that Again keeps.
const mostAgain = 10_000

// Again notes a violation that is like an earlier one. It is not counted.
func (f *Findings) Again(oracle, message string) {
	if len(f.again) < mostAgain {
		f.again = append(f.again, checker.Violation{Oracle: oracle, Message: message, AtNs: f.now()})
	}
}

// Unlisted returns the violations that AddTo does not list if there is no other report.
func (f *Findings) Unlisted() (all []checker.Violation) {
	listed := checker.Merge(checker.Report{Violations: f.found}).Violations
	for _, v := range f.found {
		same := func(o checker.Violation) bool {
			return o.Oracle == v.Oracle && o.Message == v.Message && o.AtNs == v.AtNs
		}
		if i := slices.IndexFunc(listed, same); i >= 0 {
			listed = slices.Delete(listed, i, i+1)
		} else {
			all = append(all, v)
		}
	}
	return append(all, f.again...)
}

// Include adds violations as they are.
func (f *Findings) Include(all ...checker.Violation) { f.found = append(f.found, all...) }

// Violations returns the violations so far. An oracle may correct its own.
func (f *Findings) Violations() []checker.Violation { return f.found }

// Checked returns how many checks an oracle has made so far.
func (f *Findings) Checked(oracle string) uint64 { return f.checked[oracle] }

// Failed reports whether there is a violation.
func (f *Findings) Failed() bool { return len(f.found) > 0 }

// AddTo adds the findings to the report of package checker. It counts all violations, but lists at most
// checker.KeptViolations of each oracle, including those that the report has.
func (f *Findings) AddTo(report checker.Report) checker.Report {
	report = checker.Merge(report, checker.Report{Violations: f.found, Excused: f.Costs()})
	checked, found := maps.Clone(f.checked), map[string]int{}
	for _, v := range f.found {
		found[v.Oracle]++
	}
	for i := range report.Verdicts {
		v := &report.Verdicts[i]
		v.Violations += found[v.Oracle]
		v.Checked += checked[v.Oracle]
		delete(checked, v.Oracle)
		delete(found, v.Oracle)
	}
	// Package checker does not know the remaining oracles, so the report has no verdicts for them yet. A guest need
	// not count its checks, but each violation needed one.
	for name, n := range found { //lockstep:unordered each name has its own element
		checked[name] = max(checked[name], uint64(n))
	}
	for _, name := range slices.Sorted(maps.Keys(checked)) {
		report.Verdicts = append(report.Verdicts, checker.Verdict{Oracle: name, Checked: checked[name], Violations: found[name]})
	}
	return report
}
