package sweep

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// knownVariable begins the names of the environment variables in which a worker gets Registry.Known. Each failure has
// its own, because the size of one is limited.
const knownVariable = "SIM_KNOWN_FAILURE_"

// knownEnv returns these variables. An empty one follows the last failure.
func (r *Registry) knownEnv() (env []string) {
	for i, f := range r.Known {
		f.Link, f.Reason = "", ""
		text, _ := json.Marshal(f) // it has only strings
		env = append(env, fmt.Sprintf("%s%d=%s", knownVariable, i, text))
	}
	return append(env, fmt.Sprintf("%s%d=", knownVariable, len(r.Known)))
}

// inheritedKnown returns the known failures of the process that has started this worker.
func inheritedKnown() (list known.List, err error) {
	for {
		text := os.Getenv(fmt.Sprint(knownVariable, len(list)))
		if text == "" {
			return list, nil
		}
		var f known.Failure
		if err := json.Unmarshal([]byte(text), &f); err != nil {
			return nil, fmt.Errorf("worker: unreadable known failure: %w", err)
		}
		list = append(list, f)
	}
}

// shownBy returns what a run has shown. The result is nil if the run has not ended.
func (r *Registry) shownBy(s *schedule.Schedule, result *runs.Result) *known.Run {
	shown := known.RunOf(s, result)
	if len(r.FirstSettings) > 0 {
		shown.Settings = maps.Clone(r.FirstSettings)
		maps.Copy(shown.Settings, s.Settings)
	}
	return shown
}

// mostAdded limits the violations that a run lists in addition to those that its oracles have listed.
const mostAdded = 100

// judged returns the outcome of a run that has ended, with its known violations apart. In the result, they become
// expected ones, so that the story is about a new violation if there is one.
func (r *Registry) judged(s *schedule.Schedule, result *runs.Result) *Outcome {
	if len(result.Violations) == 0 {
		return outcomeOf(result)
	}
	shown, all, listed := r.shownBy(s, result), slices.Concat(result.Violations, result.Unlisted), len(result.Violations)
	seen, added := wordings{}, 0
	var fresh, expected []checker.Violation
	var named []Violation
	shown.Violations = nil
	for i, v := range all {
		n := len(shown.Violations)
		shown.Violations = append(shown.Violations, known.ViolationOf(v))
		name := r.Known.Match(shown, n)
		shown.Violations[n].Known = name
		nth := seen.add(&shown.Violations[n])
		switch {
		case i < listed:
		case nth == 0 || added >= mostAdded:
			shown.Violations = shown.Violations[:n]
			continue
		case nth > 1: // only a report needs it
			continue
		default:
			added++
		}
		if name == "" {
			fresh = append(fresh, v)
			continue
		}
		expected, named = append(expected, v), append(named, violationOf(v))
		named[len(named)-1].Known = name
	}
	result.Violations, result.Passed = fresh, len(fresh) == 0
	out := outcomeOf(result)
	out.Known, out.shown = named, condensed(shown)
	result.Expected = append(result.Expected, expected...)
	return out
}

// judgeUnended is like judged for a run that has panicked, hangs, or has ended its worker.
func (r *Registry) judgeUnended(s *schedule.Schedule, out *Outcome) {
	shown, v := r.shownBy(s, nil), out.Violations[0]
	shown.Violations = []known.Violation{v.shown()}
	if v.Known = r.Known.Match(shown, 0); v.Known != "" {
		shown.Violations[0].Known = v.Known
		out.Passed, out.Violations, out.Known = true, []Violation{}, []Violation{v}
	}
	out.shown = condensed(shown)
}

func (v Violation) shown() known.Violation {
	return known.ViolationOf(checker.Violation{Oracle: v.Oracle, Message: v.Message, AtNs: v.AtNs, Details: v.Details})
}

// KnownNames returns the names of the known failures that the run has shown.
func (o *Outcome) KnownNames() (names []string) {
	for _, v := range o.Known {
		if !slices.Contains(names, v.Known) {
			names = append(names, v.Known)
		}
	}
	return names
}

// known prints the first violation of each known failure.
func (p *page) known(o *Outcome) {
	if len(o.Known) == 0 {
		return
	}
	p.section("Known failures, which do not fail the run", func(row func(...string)) {
		for _, name := range o.KnownNames() {
			v := o.Known[slices.IndexFunc(o.Known, func(v Violation) bool { return v.Known == name })]
			row(name + ", at " + instant(v.AtNs) + ": " + indented(v.Message))
		}
	})
}

// Limits of what a report has about a run.
const (
	keptMessage  = 1000 // characters
	keptCalls    = 12
	keptFiles    = 40
	keptPlaces   = 8
	keptWordings = 4
)

// wordings has the different messages and stacks of each kind of violation. A pattern that is written after the sweep may
// match only some of them, and must not hide the others.
type wordings map[violationKind][]string

type violationKind struct {
	Signature
	known string
}

// add returns the number of a violation's wording, from 1. It returns 0 if the wording is not new, or is one too many.
func (w wordings) add(v *known.Violation) int {
	kind := violationKind{signatureOf(v), v.Known}
	if len(w[kind]) == keptWordings {
		return 0
	}
	text := withoutNumbers(Clip(v.Message, keptMessage)) + strings.Join(v.Stack[:min(len(v.Stack), keptCalls)], "\n")
	if slices.Contains(w[kind], text) {
		return 0
	}
	w[kind] = append(w[kind], text)
	return len(w[kind])
}

// condensed returns what a report keeps of a run: a few violations and one file of each kind, and no timeline.
func condensed(r *known.Run) *known.Run {
	c := &known.Run{Settings: r.Settings, Faults: r.Faults, Places: r.Places[:min(len(r.Places), keptPlaces)]}
	seen := wordings{}
	for _, v := range r.Violations {
		if seen.add(&v) > 0 {
			v.Message, v.Stack = Clip(v.Message, keptMessage), v.Stack[:min(len(v.Stack), keptCalls)]
			c.Violations = append(c.Violations, v)
		}
	}
	kinds := map[string]bool{}
	for _, f := range r.Files {
		if kind := kindOfFile(f.Text); !kinds[kind] && len(kinds) < keptFiles {
			kinds[kind], c.Files = true, append(c.Files, f)
		}
	}
	return c
}
