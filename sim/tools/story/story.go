package story

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Story is everything that happened in a run.
type Story struct {
	Seed     uint64
	Scenario string
	Settings string         // see runs.Result
	Names    timeline.Names // empty unless programs ran in place of nodes
	Nodes    []uint64       // in ascending order
	Clients  int            // number of clients; the first client has the number 0
	Groups   []checker.Group
	LoadedNs int64 // when the load began; 0 if it never did
	HealedNs int64 // when the phase with faults ended; 0 if it never did
	EndNs    int64

	// Narrator knows what the events of nodes mean. A story of programs needs none.
	Narrator Narrator

	// Events are in the order in which they happened.
	Events []Event
	// Messages are in the order in which they were sent.
	Messages []Message
	DiskOps  []DiskOp
	Clocks   []Clock
	Ops      []checker.Op
	// Logs are the final logs of the partitions.
	Logs []checker.Log
	// Violations are ordered by time. Those without a time come last.
	Violations []checker.Violation
	// Expected are the violations that the scenario requires, because it breaks an assumption of
	// the engine on purpose. They do not make the run fail.
	Expected []checker.Violation
	// Timeline is the summary that sim run prints.
	Timeline []timeline.Note

	// ShrunkFor is the message of the violation that needs each fault of the run, as shrinking has shown. It is empty
	// for other runs.
	ShrunkFor string
	// Faultless has the messages of the violations that the same run has without its faults, too.
	Faultless []string

	usual      map[string]bool // the shapes of the lines that are logged without faults; nil if they are not known
	watched    bool            // a Recorder has seen the run, so its faults and what they did are known
	losses     []loss
	refused    []DiskOp // including reads; Error is a result of Refusal
	slowPlaces []string // see runs.Result
}

// loss is what a power loss has undone.
type loss struct {
	atNs int64
	node uint64
	lost []diskmodel.Lost
}

// EventKind is the kind of an Event.
type EventKind uint8

// The kinds of events.
const (
	OfNode     EventKind = iota // something happened in a process; Event.Engine has the details
	Requested                   // a client sent a request; see Event.Attempt
	Answered                    // a client got an answer or an error; see Event.Attempt
	FaultBegan                  // a fault began; see Event.Fault
	FaultEnded                  // a fault was undone; see Event.Fault
	OfProgram                   // something happened to a program or on its machine; see Event.Mark
)

// Event is something that happened on a node, at a client or to the machines.
type Event struct {
	AtNs    int64
	Kind    EventKind
	Engine  checker.Event
	Attempt *runs.Attempt
	Fault   *runs.Strike
	Mark    *timeline.Mark
	Sent    *timeline.Message // the request or answer of a whole program, if Mark describes one
	// Causes are the indexes of the direct causes of this event. They are smaller than the event's
	// own index.
	Causes []int32
}

// Node returns the node of an event, or 0 if the event concerns no node or more than one.
func (e *Event) Node() uint64 {
	switch e.Kind {
	case OfNode:
		return e.Engine.Node
	case Requested, Answered:
		return e.Attempt.Node
	case OfProgram:
		if e.Mark.Node < uint64(netmodel.ClientBase) {
			return e.Mark.Node
		}
		return 0
	default:
		if len(e.Fault.Nodes) == 1 {
			return e.Fault.Nodes[0]
		}
		return 0
	}
}

// Message is a frame between nodes, or a request or an answer between a client and a node.
type Message struct {
	SentNs   int64
	ArriveNs int64 // time of the arrival; 0 if the message never arrived
	From, To netmodel.Addr
	Fate     netmodel.Fate
	Bytes    int
	Text     string // description of the content; empty if a client sent or receives the message
	Votes    []Vote // the messages of elections in a frame
	QueuedNs int64  // when the message began to wait for bandwidth, which it got at SentNs; 0 if it did not wait
	HeldNs   int64  // until when a clogged link was to hold the message back; 0 if none did

	harmedNs int64 // when the message met its fate, if it was under way by then
}

// Vote is a request for a vote or a pre-vote, or the answer to one.
type Vote struct {
	Group, Term    uint64
	Pre            bool
	Answer         bool
	Refused        bool
	Last, LastTerm uint64 // in a request, the last entry of the asker's log and its term
}

// DiskOp is a write, a sync, or another operation that changes a disk. The process requested it at
// RequestedNs. The disk began it at BegunNs and finished it at AtNs.
type DiskOp struct {
	RequestedNs int64
	BegunNs     int64

	AtNs  int64
	Node  uint64
	Kind  diskmodel.StepKind
	File  string
	Off   int64
	Bytes int
	Error string // empty if the operation succeeded
}

// Clock says how far the clocks of a node are ahead of the true time, from AtNs on.
type Clock struct {
	AtNs        int64
	Node        uint64
	MonotonicNs int64
	WallNs      int64
}

// ToExplain returns the violations that made the run fail. If there are none, it returns the
// violations that the scenario expected.
func (s *Story) ToExplain() []checker.Violation {
	if len(s.Violations) == 0 {
		return s.Expected
	}
	return s.Violations
}
