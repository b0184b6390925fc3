package clients

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// facts is what an administrator knows about the things that only it changes: topics, settings, users,
// access rules and quotas. Each has a name, and its value is a text. A thing that does not exist has the
// value "".
type facts map[string]*fact

// fact has the possible values of one thing.
type fact struct {
	values []string     // the value is one of these
	late   []lateChange // changes that may still take effect, even after a later one was acknowledged
	past   []string     // all values that the thing may have had
}

// lateChange is a change whose request got no answer. It may take effect until the given time.
type lateChange struct {
	value string
	until sim.Time
}

func (f facts) of(name string) *fact {
	if f[name] == nil {
		f[name] = &fact{values: []string{""}, past: []string{""}}
	}
	return f[name]
}

// outcome says what a request has done.
type outcome uint8

const (
	refused    outcome = iota // nothing
	carriedOut                // what it asked for
	uncertain                 // either, or it will
)

// change notes that a request was to give the thing a value.
func (f *fact) change(value string, o outcome, now sim.Time) {
	switch o {
	case refused:
		return
	case carriedOut:
		f.isNow(value, now)
	case uncertain:
		f.values = append(f.values, value)
		f.late = append(f.late, lateChange{value, now + lateEffect.Limit(0)})
	}
	if !slices.Contains(f.past, value) {
		f.past = append(f.past, value)
	}
}

// mayBe reports whether the thing may have the value now.
func (f *fact) mayBe(value string) bool { return slices.Contains(f.values, value) }

// had reports whether the thing may have had the value at any time.
func (f *fact) had(value string) bool { return slices.Contains(f.past, value) }

// exists reports whether the thing may exist, with any value.
func (f *fact) exists() bool {
	return slices.ContainsFunc(f.values, func(v string) bool { return v != "" })
}

// known returns the value if only one is possible.
func (f *fact) known() (value string, ok bool) {
	return f.values[0], !slices.ContainsFunc(f.values, func(v string) bool { return v != f.values[0] })
}

// isNow is called when an answer shows the present value. A late change may replace it at any time.
func (f *fact) isNow(value string, now sim.Time) {
	f.late = slices.DeleteFunc(f.late, func(l lateChange) bool { return l.until < now })
	f.values = []string{value}
	for _, l := range f.late {
		f.values = append(f.values, l.value)
	}
}
