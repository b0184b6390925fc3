package sweep

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
)

// The severities of a failed run. It is minor if the oracles of all its violations are: see checker.Oracle.Minor.
const (
	Serious = "serious"
	Minor   = "minor"
)

// runsPerMinor is the number of runs for which Demands.AllowMinor allows one failure of each minor oracle.
const runsPerMinor = 1000

// firstSerious returns the first oracle that is not minor, or "".
func firstSerious(oracles []string) string {
	for _, name := range oracles {
		if !checker.IsMinor(name) {
			return name
		}
	}
	return ""
}

func severityOf(oracles []string) string {
	if len(oracles) == 0 || firstSerious(oracles) != "" {
		return Serious
	}
	return Minor
}

func (o *Outcome) oracles() (names []string) {
	for _, v := range o.Violations {
		names = append(names, v.Oracle)
	}
	return names
}

// Rate sets Outcome.Severity. It must be called when the run has all its violations.
func (o *Outcome) Rate() {
	if !o.Passed {
		o.Severity = severityOf(o.oracles())
	}
}

// severity says how bad a failed run of the engine is.
func (p *page) severity(o *Outcome) {
	if serious := firstSerious(o.oracles()); serious != "" {
		p.line("The failure is serious, because of its violation of %s.", serious)
	} else if len(o.Violations) > 0 {
		p.line("The failure is minor: something was late, too large or reported wrongly, but no promise about " +
			"data was broken.")
	}
}

// violated returns the oracles that each run has violated, apart from its known failures.
func (r *Report) violated() map[Job][]string {
	all := map[Job][]string{}
	for n := range r.FailedRuns {
		f := &r.FailedRuns[n]
		for _, v := range f.Violations {
			if v.Known == "" && !slices.Contains(all[f.Job], v.Oracle) {
				all[f.Job] = append(all[f.Job], v.Oracle)
			}
		}
	}
	return all
}

// severities counts the failed runs of a sweep.
type severities struct {
	serious, minor uint64
	minorOf        map[string]int // the minor ones, by oracle
}

// rate sets the severity of each failure, and counts them.
func (r *Report) rate() severities {
	s := severities{minorOf: map[string]int{}}
	violated := r.violated()
	for i := range r.Failures {
		f := &r.Failures[i]
		if f.Severity = severityOf(violated[f.Job]); f.Severity == Serious {
			s.serious++
			continue
		}
		s.minor++
		for _, oracle := range violated[f.Job] {
			s.minorOf[oracle]++
		}
	}
	return s
}

// minorLimit returns how many runs each minor oracle may fail with Demands.AllowMinor. A shard gets the limit of all
// shards together, because only their merge can tell whether the failures are rare.
func (r *Report) minorLimit() int {
	runs := r.Seeds
	if len(r.Parts) == 0 {
		runs *= r.Shard.of()
	}
	return max(int(runs/runsPerMinor), 1)
}

// failsWith reports whether the failed runs make the sweep fail.
func (r *Report) failsWith(d Demands) bool {
	if r.Failed == 0 || !d.AllowMinor {
		return r.Failed > 0
	}
	s := r.rate()
	return s.serious > 0 || slices.Max(slices.Collect(maps.Values(s.minorOf))) > r.minorLimit()
}

// Tolerates reports whether the sweep has failed runs, and does not fail because of them.
func (r *Report) Tolerates() bool { return r.Failed > 0 && r.result().Verdict != "FAIL" }

// SeverityText says how bad the failures of a sweep of the engine are, or returns "" if there are none.
func (r *Report) SeverityText() string {
	if r.Failed == 0 || r.Programs {
		return ""
	}
	s := r.rate()
	text := fmt.Sprintf("%d serious, %d minor", s.serious, s.minor)
	if s.minor > 0 {
		text += fmt.Sprintf(" (%s); --allow-minor allows %d for each oracle", Counts(s.minorOf), r.minorLimit())
	}
	return text
}

// rateCauses gives each cause the severity of its worst run.
func (r *Report) rateCauses() {
	violated := r.violated()
	for i := range r.Causes {
		c := &r.Causes[i]
		c.Severity = Minor
		if slices.ContainsFunc(c.Runs, func(j Job) bool { return severityOf(violated[j]) == Serious }) {
			c.Severity = Serious
		}
	}
}
