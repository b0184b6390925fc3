package known

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Run is what a run has shown. Reports of sweeps have it without the timeline.
type Run struct {
	Violations []Violation       `json:"violations"`
	Settings   map[string]string `json:"settings,omitempty"`
	Faults     []Fact            `json:"faults,omitempty"` // the kinds of faults that were injected
	// Files has the files that a fault has damaged, that a power loss has changed, or on which an operation has failed.
	Files []Fact `json:"files,omitempty"`
	// Places has the call sites and log lines at which faults were aimed, and the call sites that were slow.
	Places []Fact `json:"places,omitempty"`

	result *runs.Result      // nil if the timeline is not known
	seen   map[*Pattern]told // see Run.told
}

// Fact is something that has happened, with the time at which it first did.
type Fact struct {
	Text string `json:"text"`
	AtNs int64  `json:"atNs,omitempty"`
}

// Violation is a violation of a Run.
type Violation struct {
	Oracle  string   `json:"oracle"`
	Message string   `json:"message"`
	AtNs    int64    `json:"atNs,omitempty"`  // 0 if it is only found at the end
	Stack   []string `json:"stack,omitempty"` // see stack.Calls
	Known   string   `json:"known,omitempty"` // the name of the known failure that it is
	// Said is what a program has said about its assertion, as in "client-1 at main.go:12: got 7, want 8".
	Said string `json:"said,omitempty"`
}

// ViolationOf converts what an oracle has reported.
func ViolationOf(v checker.Violation) Violation {
	converted := Violation{Oracle: v.Oracle, Message: v.Message, AtNs: v.AtNs, Stack: stack.Calls(v.Details)}
	if v.Oracle == assertions {
		line, _, _ := strings.Cut(v.Details, "\n")
		converted.Said = strings.ToValidUTF8(line[:min(len(line), longestSaid)], "")
	}
	return converted
}

const (
	assertions  = "always" // the oracle of a program's own assertions
	longestSaid = 200
)

// Promise returns the first line of the message.
func (v *Violation) Promise() string {
	line, _, _ := strings.Cut(v.Message, "\n")
	return line
}

// Follows reports whether the violation has not happened before this time.
func (v *Violation) Follows(atNs int64) bool { return v.AtNs == 0 || atNs <= v.AtNs }

// Before returns the texts of the facts that have happened until the violation.
func (v *Violation) Before(facts []Fact) (texts []string) {
	for _, f := range facts {
		if v.Follows(f.AtNs) {
			texts = append(texts, f.Text)
		}
	}
	return texts
}

// RunOf returns what the run of a schedule has shown. If the run has not ended, result is nil. All faults of the
// schedule then count, and the caller adds the violations.
func RunOf(s *schedule.Schedule, result *runs.Result) *Run {
	r := &Run{Settings: maps.Clone(s.Settings), result: result}
	if result == nil {
		for _, f := range s.Faults {
			r.Faults = add(r.Faults, f.Kind, 0)
		}
		return r
	}
	for _, v := range result.Violations {
		r.Violations = append(r.Violations, ViolationOf(v))
	}
	for _, f := range result.Strikes {
		r.Faults = add(r.Faults, f.Kind, f.AtNs)
	}
	files := map[string]bool{}
	for i := range result.Timeline {
		if m := &result.Timeline[i]; m.File != "" && !files[m.File] {
			files[m.File], r.Files = true, append(r.Files, Fact{m.File, m.AtNs})
		}
	}
	for _, i := range slices.Sorted(maps.Keys(result.Wheres)) {
		atNs := result.LoadedNs
		if i < len(s.Faults) { // programs may have asked for further ones
			atNs += s.Faults[i].AtNs
		}
		r.Places = add(r.Places, result.Wheres[i], atNs)
	}
	for _, place := range result.SlowPlaces {
		r.Places = add(r.Places, place, 0)
	}
	return r
}

func add(facts []Fact, text string, atNs int64) []Fact {
	if slices.ContainsFunc(facts, func(f Fact) bool { return f.Text == text }) {
		return facts
	}
	return append(facts, Fact{text, atNs})
}
