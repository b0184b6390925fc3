package clientside

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// Facts is what an administrator knows about the things that only it changes: topics, settings, users,
// access rules and quotas. Each has a name, and its value is a text. A thing that does not exist has the
// value "".
type Facts map[string]*Fact

// Fact has the possible values of one thing.
type Fact struct {
	values []string     // the value is one of these
	late   []lateChange // changes that may still take effect, even after a later one was acknowledged
	past   []string     // all values that the thing may have had
}

// lateChange is a change whose request got no answer. It may take effect until the given time.
type lateChange struct {
	value string
	until sim.Time
}

// Of returns what is known about the thing with this name.
func (f Facts) Of(name string) *Fact {
	if f[name] == nil {
		f[name] = &Fact{values: []string{""}, past: []string{""}}
	}
	return f[name]
}

// Outcome says what a request has done.
type Outcome uint8

// These are the outcomes.
const (
	Refused    Outcome = iota // nothing
	CarriedOut                // what it asked for
	Uncertain                 // either, or it will
)

// Change notes that a request was to give the thing a value.
func (f *Fact) Change(value string, o Outcome, now sim.Time) {
	switch o {
	case Refused:
		return
	case CarriedOut:
		f.isNow(value, now)
	case Uncertain:
		f.values = append(f.values, value)
		f.late = append(f.late, lateChange{value, now + lateEffect.Limit(0)})
	}
	if !slices.Contains(f.past, value) {
		f.past = append(f.past, value)
	}
}

// Allow adds a value that the thing may have now.
func (f *Fact) Allow(value string) { f.values = append(f.values, value) }

// Pending reports whether a change without an answer may still take effect.
func (f *Fact) Pending() bool { return len(f.late) > 0 }

// MayBe reports whether the thing may have the value now.
func (f *Fact) MayBe(value string) bool { return slices.Contains(f.values, value) }

// Had reports whether the thing may have had the value at any time.
func (f *Fact) Had(value string) bool { return slices.Contains(f.past, value) }

// Exists reports whether the thing may exist, with any value.
func (f *Fact) Exists() bool {
	return slices.ContainsFunc(f.values, func(v string) bool { return v != "" })
}

// Known returns the value if only one is possible.
func (f *Fact) Known() (value string, ok bool) {
	return f.values[0], !slices.ContainsFunc(f.values, func(v string) bool { return v != f.values[0] })
}

// isNow is called when an answer shows the present value. A late change may replace it at any time.
func (f *Fact) isNow(value string, now sim.Time) {
	f.late = slices.DeleteFunc(f.late, func(l lateChange) bool { return l.until < now })
	f.values = []string{value}
	for _, l := range f.late {
		f.values = append(f.values, l.value)
	}
}
