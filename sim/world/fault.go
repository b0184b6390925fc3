package world

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Kind says what faults of one kind do. Everything else about the kind is in its schedule.Kind.
type Kind struct {
	// Begin applies a fault to its targets, and End undoes it. If there is nothing to undo, End is nil.
	Begin, End func(w *World, f *schedule.Fault, targets []*Machine)
	// Healed means that such faults are not undone when the time for faults is over. Instead, healMachines
	// removes their effects on machines and links. What operators have changed stays.
	Healed bool
	// May reports whether a fault may strike this target now. If May is nil, it always may.
	May func(target *Machine) bool
	// Victim names what a fault that begins now would strike on a target, for the timeline. If it returns "", there is
	// nothing, and the target is left out. It may be nil.
	Victim func(f *schedule.Fault, target *Machine) string
	// NoVictim continues a sentence that begins with such a target.
	NoVictim string
	// Incidental means that what succeeds during such faults proves nothing about faults: see runs.Result.Unproven.
	Incidental bool

	// apply is set for the kinds that stacked returns. It gives a machine the effects of all faults of the
	// kind that are in force on it, and is nil for other kinds.
	apply func(*Machine)
}

// kinds has the kinds of faults that mean the same for all guests. The files fault_*.go add the entries.
var kinds = map[string]Kind{}

// Define adds a kind of fault that only the guest has, such as the command of an operator. It panics if the kind
// has a meaning already.
func (w *World) Define(name string, k Kind) {
	if _, defined := w.kinds[name]; defined {
		panic("world: the fault " + name + " has a meaning already")
	}
	w.kinds[name] = k
}

// Kind returns what faults of a kind do. If neither the world nor its guest has the kind, Begin is nil.
func (w *World) Kind(name string) Kind { return w.kinds[name] }

// healed returns a kind whose faults need not be undone when the machines are healed.
func healed(begin, end func(w *World, f *schedule.Fault, targets []*Machine)) Kind {
	return Kind{Begin: begin, End: end, Healed: true}
}

// stacked returns a kind that can strike a machine several times at once. The function `apply` gives the machine
// the effect of all such faults together: see Machine.Under. If there are none, it removes the effect.
func stacked(apply func(*Machine)) Kind {
	each := func(_ *World, _ *schedule.Fault, targets []*Machine) {
		for _, m := range targets {
			apply(m)
		}
	}
	k := healed(each, each)
	k.apply = apply
	return k
}

// applyFaults is called when faults were healed, or when the machine has got another disk. It gives the
// machine the effects of the stacked faults that are in force on it, and no others.
func (m *Machine) applyFaults() {
	for _, k := range schedule.Kinds() {
		if apply := kinds[k.Name].apply; apply != nil {
			apply(m)
		}
	}
}

// Inflict applies a fault to its targets.
func (w *World) Inflict(f *schedule.Fault, targets []*Machine) {
	if kindOf(w, f).End != nil {
		for _, m := range targets {
			m.faults = append(m.faults, f)
		}
	}
	kindOf(w, f).Begin(w, f, targets)
}

// Lift undoes what Inflict has done.
func (w *World) Lift(f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.faults = without(m.faults, f)
	}
	kindOf(w, f).End(w, f, targets)
}

// without removes one occurrence of an element from a list. There can be a second one: if a fault
// strikes both ends of a link one after the other, the link's list has that fault twice.
func without[T comparable](list []T, one T) []T {
	if i := slices.Index(list, one); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}
