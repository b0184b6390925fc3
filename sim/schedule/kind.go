package schedule

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// Kind says everything about a kind of fault, except what it does to the machines. That is in the files fault_*.go of
// package world, and for the faults that only the engine has in those of sim/cluster.
type Kind struct {
	Name   string // as in Fault.Kind
	Family string // reports and the documentation show the kinds of a family together
	Title  string // names the fault in the timeline, before its targets. "" means Name and "of"

	Span Span // what Fault.ForNs means
	Runs Runs // the runs in which the fault is possible

	// Topics means that the fault changes topics. So it has no nodes as targets.
	Topics bool
	// Together means that the fault strikes all targets at the same time. So it cannot wait for an
	// event on each of them.
	Together bool
	// Damages means that the fault damages files of Fault.Area, for good.
	Damages bool

	// Excuses says what the targets need not do while the fault lasts.
	Excuses Excuses
	// Answering means that the targets continue to answer. So the fault explains no crash, no
	// election and no missing answer.
	Answering bool
	// Harmless means that the fault does not affect the data of existing partitions. So the
	// explanation of a violation rarely needs it.
	Harmless bool

	// Usual means that a correct program survives the fault. So the fault strikes programs unless
	// their test chooses the kinds. If you set it for another kind, the faults of all seeds change.
	Usual bool
	// Weaker is a kind that does less or is easier to understand. Shrinking tries it instead, and also the kinds
	// that are weaker still, so the chain must end.
	Weaker string

	// Details describes the fields that only some kinds use, for the timeline.
	Details func(f *Fault) string
	// Draw draws such fields at random.
	Draw func(f *Fault, draw *sim.Rand)
	// Check returns a field with a value that makes no sense for this kind, such as ".bytes", and
	// what is wrong with the value.
	Check func(f *Fault, e *Engine) (field, problem string)
}

// Span says what Fault.ForNs means.
type Span int

// The spans.
const (
	Lasts     Span = iota // the fault has its effect for this time. If it is 0, there is none
	Returns               // the fault does something at once, and undoes or ends it after this time
	Waits                 // the fault waits that long for an operation of the disk, and strikes it
	Momentary             // nothing
)

// Runs says in which runs a kind of fault is possible.
type Runs int

// The runs.
const (
	All          Runs = iota // every run
	Nodes                    // runs of the engine's nodes
	Managed                  // those with a managed cluster
	Programs                 // runs of other programs (see package simtest/programs), also whole ones
	Whole                    // runs of whole programs, each in a process of its own (see package binaries)
	NodesOrWhole             // runs of the engine's nodes, and runs of whole programs
	TestsOrWhole             // runs of package simtest/programs and of whole programs, but not of other guests
)

// Excuses is a set of things that nodes need not do.
type Excuses uint8

// What nodes may be excused from.
const (
	Elections Excuses = 1 << iota // take part in elections
	KeepingUp                     // keep up with their leader, or judge how far others are behind
)

// The families of faults.
const (
	processes = "processes"
	network   = "network"
	disks     = "disks"
	damage    = "lasting damage"
	clocks    = "clocks"
	operators = "operators"
)

// Kinds returns all kinds of faults, by family.
func Kinds() []Kind { return slices.Clone(kinds) }

// KindOf returns the kind with this name. If there is none, the result has no name.
func KindOf(name string) *Kind {
	for i := range kinds {
		if kinds[i].Name == name {
			return &kinds[i]
		}
	}
	return new(Kind)
}

// ForPrograms reports whether faults of this kind can strike machines that run other programs than
// the engine's nodes.
func (k *Kind) ForPrograms() bool { return k.Runs == All || k.Runs == Programs }

// ForTests reports whether faults of this kind can strike the machines of package simtest/programs.
func (k *Kind) ForTests() bool { return k.ForPrograms() || k.Runs == TestsOrWhole }

// ForWhole reports whether faults of this kind can strike machines that run whole programs.
func (k *Kind) ForWhole() bool { return k.ForTests() || k.Runs == Whole || k.Runs == NodesOrWhole }

// ForNodes reports whether faults of this kind can strike the engine's nodes, at least those of a managed cluster.
func (k *Kind) ForNodes() bool {
	return k.Runs != Programs && k.Runs != Whole && k.Runs != TestsOrWhole
}

// Idle reports whether the fault has no effect because it ends at once.
func Idle(f *Fault) bool {
	span := KindOf(f.Kind).Span
	return f.ForNs == 0 && (span == Lasts || span == Waits && f.Area != AreaJournal)
}
