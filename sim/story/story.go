package story

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/enginestory"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/options"
	core "github.com/lockstep-log/lockstep/internal/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// Line is an event in words.
type Line = core.Line

// Replica is the state of one replica after an event, according to the events of its node.
type Replica = core.Replica

// States has the state of all replicas after one event.
type States = core.States

// Story is everything that happened in a run.
type Story = core.Story

// EventKind is the kind of an Event.
type EventKind = core.EventKind

// Event is something that happened on a node, at a client or to the machines.
type Event = core.Event

// Message is a frame between nodes, or a request or an answer between a client and a node.
type Message = core.Message

// DiskOp is a write, a sync, or another operation that changes a disk.
type DiskOp = core.DiskOp

// Clock says how far the clocks of a node are ahead of the true time, from AtNs on.
type Clock = core.Clock

// The kinds of events.
const (
	OfNode     = core.OfNode     // something happened in a process; Event.Engine has the details
	Requested  = core.Requested  // a client sent a request; see Event.Attempt
	Answered   = core.Answered   // a client got an answer or an error; see Event.Attempt
	FaultBegan = core.FaultBegan // a fault began; see Event.Fault
	FaultEnded = core.FaultEnded // a fault was undone; see Event.Fault
	OfProgram  = core.OfProgram  // something happened to a program or on its machine; see Event.Mark
)

// Pivot is the point of no return.
type Pivot = core.Pivot

// Explanation is everything that is printed about a failure.
type Explanation = core.Explanation

// Recorder records what happens in one run, and makes a Story of it.
type Recorder struct{ core core.Recorder }

// Observe adds the recorder to the options of a run. The recorder does not change what happens in
// the run.
func (r *Recorder) Observe(o cluster.Options) cluster.Options {
	r.core.Frame = enginestory.DescribeFrame
	return options.With(o, r.core.Observe(options.OfTools(o)))
}

// Story returns the story of the run that has ended with this result.
func (r *Recorder) Story(result *cluster.Result) *Story { return r.core.Story(result) }

// FromHistory makes a Story from a recorded history of operations, for example of a live cluster. The parameter `found`
// has the violations that [checker.Check] found in it. Each operation appears as one attempt, which was sent to the
// node that answered last.
func FromHistory(h *checker.History, found []checker.Violation) *Story {
	return enginestory.FromHistory(h, found)
}

// Brief shortens the long quoted values in a message.
func Brief(message string) string { return core.Brief(message) }

// Count returns a number with a noun, such as "1 event" or "2 events".
func Count(n int, noun string) string { return core.Count(n, noun) }
