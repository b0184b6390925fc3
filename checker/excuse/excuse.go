// Package excuse is the only way in which an oracle skips a check, gives time or tolerates an error.
//
// An excuse is declared once, beside its oracle, with a name and an end. The oracle applies it through a Tally,
// which counts the checks that it has cost. docs/reference/oracles.md is written from the declarations, and a sweep
// prints the costs.
//
// A condition that only says that there is nothing to check, such as a run without transactions, is no excuse.
// A condition that looks away from something that has happened is one.
package excuse

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// EndOfRun is the value of Excuse.Until for an excuse that never ends.
const EndOfRun = "the end of the run"

// Excuse is a reason for which oracles do not judge something. It has exactly one end: Until, or For or Plus, or UpTo.
type Excuse struct {
	Name    string   // unique among all excuses, such as "full-disk"
	Oracles []string // the oracles that may use it
	When    string   // completes "the oracle holds, unless ..."

	// Until is the end of an excuse that lasts as long as a condition, such as "the disk has room again".
	// Tally.Excuses applies it.
	Until string

	// For is how long the excuse lasts after its cause. A time limit is an excuse whose cause is that a task
	// became due. Tally.Allows and Deadline apply and enforce it.
	For time.Duration

	// UpTo is the largest error that the excuse tolerates, in Unit, such as "bytes". Tally.Allows enforces it.
	UpTo int64
	Unit string

	// Plus names the part of the time or the error that depends on the run, such as "four elections". Only an
	// excuse that has it may be extended by its caller.
	Plus string

	// EngineLimit marks an excuse that this engine needs, although another correct one could do without it.
	EngineLimit bool

	first int // index in Tally.costs for the first of Oracles
}

var (
	declared []*Excuse
	slots    int // the number of pairs of an excuse and one of its oracles
)

// Declare registers an excuse. It is for the declarations of variables, so that the list is complete when the
// program begins. It panics if the excuse is incomplete.
func Declare(e Excuse) *Excuse {
	if problem := e.incomplete(); problem != "" {
		panic(fmt.Sprintf("the excuse %q %s", e.Name, problem))
	}
	e.first = slots
	slots += len(e.Oracles)
	declared = append(declared, &e)
	return &e
}

func (e *Excuse) incomplete() string {
	measured := e.For > 0 || e.UpTo > 0 || e.Plus != ""
	switch {
	case e.Name == "" || slices.ContainsFunc(declared, func(o *Excuse) bool { return o.Name == e.Name }):
		return "needs a name of its own"
	case len(e.Oracles) == 0 || slices.Contains(e.Oracles, ""):
		return "needs the names of its oracles"
	case e.When == "":
		return "does not say when it applies"
	case measured == (e.Until != "") || e.For > 0 && e.Unit != "":
		return "needs exactly one end"
	case e.UpTo > 0 && e.Unit == "":
		return "needs a unit"
	}
	return ""
}

// All returns the declared excuses, by name.
func All() []*Excuse { return slices.SortedFunc(slices.Values(declared), byName) }

func byName(a, b *Excuse) int { return strings.Compare(a.Name, b.Name) }

// Of returns the excuses of an oracle, by name.
func Of(oracle string) []*Excuse {
	var own []*Excuse
	for _, e := range declared {
		if slices.Contains(e.Oracles, oracle) {
			own = append(own, e)
		}
	}
	slices.SortFunc(own, byName)
	return own
}

// Label returns the name of an excuse for reports, with a mark if it is a limit of the engine.
func Label(name string) string {
	if slices.ContainsFunc(declared, func(e *Excuse) bool { return e.Name == name && e.EngineLimit }) {
		return name + " (limit of the engine)"
	}
	return name
}

// Unless says in words when an oracle is excused. It returns "" if it never is.
func Unless(oracle string) string {
	var all []string
	for _, e := range Of(oracle) {
		all = append(all, e.When)
	}
	return strings.Join(all, "; or ")
}

// End says in words where the excuse ends.
func (e *Excuse) End() string {
	if e.Until != "" {
		return "until " + e.Until
	}
	var parts []string
	switch {
	case e.For > 0:
		parts = append(parts, e.For.String())
	case e.UpTo > 0:
		parts = append(parts, fmt.Sprintf("%d %s", e.UpTo, e.Unit))
	}
	if e.Plus != "" {
		parts = append(parts, e.Plus)
	}
	if e.Unit != "" {
		return "up to " + strings.Join(parts, " plus ")
	}
	return "for " + strings.Join(parts, " plus ")
}

// Limit returns the time in nanoseconds, or the error, at which the excuse ends. `plus` is the value of Plus in this
// run. Limit is for messages, for a run that waits until an oracle can decide, and for a bound that enters a
// calculation. It counts no cost.
func (e *Excuse) Limit(plus int64) int64 {
	switch {
	case e.Until != "":
		panic("the excuse " + e.Name + " ends with a condition, so Tally.Excuses applies it")
	case plus != 0 && e.Plus == "":
		panic("the excuse " + e.Name + " is extended, but does not declare by what (Excuse.Plus)")
	}
	return int64(e.For) + e.UpTo + plus
}
