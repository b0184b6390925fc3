package known

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/stack"
)

// Failure is a failure that somebody has named.
type Failure struct {
	Name   string `json:"name"`
	Link   string `json:"link,omitempty"`
	Reason string `json:"reason,omitempty"`
	Pattern
}

// Pattern describes violations. All conditions that are set must hold, and so must all elements of a list. Only what has
// happened until the violation counts.
type Pattern struct {
	Oracle   string `json:"oracle,omitempty"`
	Promise  Text   `json:"promise,omitzero"`  // the whole first line of the message
	Message  []Text `json:"message,omitempty"` // anywhere in the message
	Function Text   `json:"function,omitzero"` // the whole name of the innermost function on the stack
	Stack    []Text `json:"stack,omitempty"`   // in any call: see stack.Calls
	After    []Text `json:"after,omitempty"`   // the Promise of an earlier violation

	Faults   [][]string          `json:"faults,omitempty"`   // of each list of kinds, one was injected
	Without  []string            `json:"without,omitempty"`  // none of these kinds was injected
	Settings map[string][]string `json:"settings,omitempty"` // each has one of its values
	Files    []Text              `json:"files,omitempty"`    // see Run.Files
	Places   []Text              `json:"places,omitempty"`   // see Run.Places

	Log      []Text `json:"log,omitempty"`      // in lines of the logs, each of which begins with its machine and a colon
	Timeline []Text `json:"timeline,omitempty"` // in lines of the timeline, which includes the logs, in this order
	// Within, unless it is 0, is the longest time from the first of the lines of Timeline to the last.
	Within time.Duration `json:"withinNs,omitempty"`
	Unless []Text        `json:"unless,omitempty"` // the timeline does not have all of these in this order

	Except []Pattern `json:"except,omitempty"` // none of these matches
}

// NeedsTimeline reports whether the pattern can only match in the process that has made the run.
func (p *Pattern) NeedsTimeline() bool {
	return len(p.Log)+len(p.Timeline)+len(p.Unless) > 0 || slices.ContainsFunc(p.Except, func(e Pattern) bool { return e.NeedsTimeline() })
}

// Matches reports whether the pattern describes r.Violations[i].
func (p *Pattern) Matches(r *Run, i int) bool {
	v := &r.Violations[i]
	if !p.describes(v) || !p.hasCircumstances(r, v) || r.result == nil && p.NeedsTimeline() {
		return false
	}
	for n := range p.Except {
		if p.Except[n].Matches(r, i) {
			return false
		}
	}
	for _, t := range p.After {
		if !slices.ContainsFunc(r.Violations[:i], func(earlier Violation) bool { return v.Follows(earlier.AtNs) && t.Is(earlier.Promise()) }) {
			return false
		}
	}
	if len(p.Log)+len(p.Timeline)+len(p.Unless) == 0 {
		return true
	}
	t := r.told(p)
	return t.wanted != nil && v.Follows(*t.wanted) && (t.unwanted == nil || !v.Follows(*t.unwanted))
}

// describes checks the conditions on the violation itself.
func (p *Pattern) describes(v *Violation) bool {
	switch {
	case p.Oracle != "" && p.Oracle != v.Oracle:
		return false
	case p.Promise != Text{} && !p.Promise.Is(v.Promise()):
		return false
	case p.Function != Text{} && (len(v.Stack) == 0 || !p.Function.Is(stack.Function(v.Stack[0]))):
		return false
	}
	return allIn(p.Message, []string{v.Message}) && allIn(p.Stack, v.Stack)
}

func (p *Pattern) hasCircumstances(r *Run, v *Violation) bool {
	for name, values := range p.Settings {
		if value, has := r.Settings[name]; !has || !slices.Contains(values, value) {
			return false
		}
	}
	injected := v.Before(r.Faults)
	oneOf := func(kinds []string) bool {
		return slices.ContainsFunc(kinds, func(kind string) bool { return slices.Contains(injected, kind) })
	}
	for _, kinds := range p.Faults {
		if !oneOf(kinds) {
			return false
		}
	}
	return !oneOf(p.Without) && allIn(p.Files, v.Before(r.Files)) && allIn(p.Places, v.Before(r.Places))
}

// allIn reports whether each text occurs in one of the lines.
func allIn(texts []Text, lines []string) bool {
	for _, t := range texts {
		if !slices.ContainsFunc(lines, t.In) {
			return false
		}
	}
	return true
}

// List has known failures in the order of their file.
type List []Failure

// Files has the functions of package clusterfile for the files of known failures, for packages that must not import it.
type Files struct {
	Path func(cluster string) string
	Read func(path string) (List, error)
	Add  func(path string, more List) error
}

// Match returns the name of the first failure that describes r.Violations[i], or "".
func (l List) Match(r *Run, i int) string {
	for n := range l {
		if l[n].Matches(r, i) {
			return l[n].Name
		}
	}
	return ""
}
