package story

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Recorder records what happens in one run, and makes a Story of it.
type Recorder struct {
	// Frame describes a frame that one machine sends to another. If it is nil, frames have no description.
	Frame func([]byte) string
	// Narrator becomes that of the story.
	Narrator Narrator

	events   []Event
	attempts []*runs.Attempt
	messages []Message
	diskOps  []DiskOp
	clocks   []Clock
	losses   []loss
	refused  []DiskOp
	frames   map[uint64]string // description of each frame, by the digest of the frame
	votes    map[uint64][]Vote // likewise, for the frames that have any
	queued   map[sent]int64    // since when a message has been waiting for bandwidth
	underWay map[sent]int      // for each sender, receiver and content: index of the newest message
}

// Observe adds the recorder to the options of a run. The recorder does not change what happens in
// the run.
func (r *Recorder) Observe(o runs.Options) runs.Options {
	r.frames, r.underWay = map[uint64]string{}, map[sent]int{}
	r.votes = map[uint64][]Vote{}
	r.queued = map[sent]int64{}
	sink, onEvent := o.Sink, o.OnEvent
	o.Sink = func(e sim.Event) {
		if sink != nil {
			sink(e)
		}
		if e.Kind == sim.KindMessage {
			r.message(e)
		}
	}
	o.OnEvent = func(e checker.Event) {
		if onEvent != nil {
			onEvent(e)
		}
		r.event(e)
	}
	o.Observer.Frame = func(_, _ env.NodeID, _ env.Lane, frame []byte) {
		sum := sim.Sum(frame)
		if _, known := r.frames[sum]; !known && r.Frame != nil {
			r.frames[sum] = r.Frame(frame)
			r.noteVotes(sum, frame)
		}
	}
	o.Observer.Disk = func(atNs int64, node uint64, s diskmodel.Step) {
		op := DiskOp{
			RequestedNs: s.RequestedNs, BegunNs: s.BegunNs, AtNs: atNs,
			Node: node, Kind: s.Kind, File: s.Name, Off: s.Off, Bytes: s.Bytes,
		}
		if op.Error = Refusal(s.Err); op.Error != "" {
			r.refused = append(r.refused, op)
		}
		if s.Kind == diskmodel.StepRead || s.Kind == diskmodel.StepSize || s.Kind == diskmodel.StepList {
			return
		}
		if s.Err != nil {
			op.Error = s.Err.Error()
		}
		r.diskOps = append(r.diskOps, op)
	}
	o.Observer.Lost = func(atNs int64, node uint64, lost []diskmodel.Lost) {
		r.losses = append(r.losses, loss{atNs, node, lost})
	}
	o.Observer.Attempt = func(a *runs.Attempt) { r.attempts = append(r.attempts, a) }
	o.Observer.Clock = func(atNs int64, node uint64, monotonicNs, wallNs int64) {
		r.clocks = append(r.clocks, Clock{atNs, node, monotonicNs, wallNs})
	}
	o.KeepHistory = true
	return o
}

func (r *Recorder) noteVotes(sum uint64, frame []byte) {
	if r.Narrator == nil {
		return
	}
	if votes := r.Narrator.Votes(frame); votes != nil {
		r.votes[sum] = votes
	}
}

func (r *Recorder) event(e checker.Event) {
	e.Set, e.Voters, e.Outgoing, e.Learners = slices.Clone(e.Set), slices.Clone(e.Voters), slices.Clone(e.Outgoing), slices.Clone(e.Learners)
	r.events = append(r.events, Event{AtNs: e.AtNs, Kind: OfNode, Engine: e})
}

// sent identifies a message that may still be under way.
type sent struct {
	from, to netmodel.Addr
	sum      uint64
}

func (r *Recorder) message(e sim.Event) {
	fate, delay := netmodel.FateOf(e)
	id := sent{netmodel.Addr(e.A), netmodel.Addr(e.B), e.Sum}
	switch fate {
	case netmodel.Queued: // the message waits for bandwidth; its fate is recorded when it departs
		r.queued[id] = e.At
		return
	case netmodel.WasReset, netmodel.Held, netmodel.Abandoned: // the message was recorded when it was sent
		if at, known := r.underWay[id]; known && max(r.messages[at].ArriveNs, r.messages[at].HeldNs) >= e.At {
			r.messages[at].Fate, r.messages[at].ArriveNs, r.messages[at].harmedNs = fate, 0, e.At
			r.messages[at].HeldNs = 0
			if fate == netmodel.Held {
				r.messages[at].HeldNs = e.At + delay
			}
			return
		}
	default:
	}
	m := Message{SentNs: e.At, From: id.from, To: id.to, Fate: fate, Bytes: e.Bytes, Text: r.frames[e.Sum]}
	m.Votes = r.votes[e.Sum]
	m.QueuedNs = r.queued[id]
	delete(r.queued, id)
	if fate.Delivers() {
		m.ArriveNs = e.At + delay
	}
	r.underWay[id] = len(r.messages)
	r.messages = append(r.messages, m)
}

// Story returns the story of the run that has ended with this result.
func (r *Recorder) Story(result *runs.Result) *Story {
	s := &Story{
		Narrator: r.Narrator,
		Seed:     result.Seed, Scenario: result.Scenario, LoadedNs: result.LoadedNs, HealedNs: result.HealedNs, EndNs: result.VirtualNs,
		Messages: r.messages, DiskOps: r.diskOps, Clocks: r.clocks, Timeline: result.Notes,
		Violations: slices.Clone(result.Violations), Expected: slices.Clone(result.Expected), Names: result.Names, Settings: result.Settings,
		watched: r.underWay != nil, losses: r.losses, refused: r.refused, slowPlaces: result.SlowPlaces,
	}
	if result.History != nil {
		s.Groups, s.Ops, s.Logs = result.History.Groups, result.History.Ops, result.History.Logs
	}
	for _, a := range r.attempts {
		s.Events = append(s.Events, Event{AtNs: a.SentNs, Kind: Requested, Attempt: a})
		if a.AnsweredNs != 0 {
			s.Events = append(s.Events, Event{AtNs: a.AnsweredNs, Kind: Answered, Attempt: a})
		}
	}
	for _, f := range result.Strikes {
		s.Events = append(s.Events, Event{AtNs: f.AtNs, Kind: FaultBegan, Fault: f})
		if f.EndNs != 0 {
			s.Events = append(s.Events, Event{AtNs: f.EndNs, Kind: FaultEnded, Fault: f})
		}
	}
	if s.OfPrograms() {
		s.addMarks(result.Timeline)
		s.addRequests(result.Messages)
	} else {
		s.Events = append(s.Events, r.events...)
	}
	Order(s)
	if s.OfPrograms() && len(r.attempts) == 0 {
		s.nameClients()
	}
	s.narrator().Link(s)
	return s
}

// Order sorts everything by time, and counts nodes and clients.
func Order(s *Story) {
	// Faults come first among the events of one moment, because they cause the other events. Answers
	// come before requests, because a client may send its next request in the moment in which it gets
	// an answer.
	ranks := [...]int{OfNode: 3, Requested: 2, Answered: 1, FaultBegan: 0, FaultEnded: 0, OfProgram: 4}
	afterOperation := map[int64]bool{} // the times of the faults at steps of disks
	for i := range s.Events {
		if e := &s.Events[i]; e.Kind == FaultBegan && e.Fault.Step != nil && e.Fault.Step.OnDisk() {
			afterOperation[e.AtNs] = true
		}
	}
	rank := func(e *Event) int {
		changesFile := e.Mark != nil && e.Mark.Kind == timeline.MarkFile
		if (e.Sent != nil && e.Sent.Fate != "") || (changesFile && afterOperation[e.AtNs]) { // its fault has waited for it
			return -1
		}
		return ranks[e.Kind]
	}
	slices.SortStableFunc(s.Events, func(a, b Event) int {
		return cmp.Or(cmp.Compare(a.AtNs, b.AtNs), cmp.Compare(rank(&a), rank(&b)))
	})
	slices.SortStableFunc(s.Violations, func(a, b checker.Violation) int {
		if (a.AtNs == 0) != (b.AtNs == 0) {
			return cmp.Compare(b.AtNs, a.AtNs)
		}
		return cmp.Compare(a.AtNs, b.AtNs)
	})
	nodes := map[uint64]bool{}
	for i := range s.Names.Machines {
		nodes[uint64(i+1)] = true
	}
	s.Clients = len(s.Names.Clients)
	for i := range s.Events {
		e := &s.Events[i]
		if n := e.Node(); n != 0 {
			nodes[n] = true
		}
		if e.Attempt != nil {
			s.Clients = max(s.Clients, e.Attempt.Client+1)
		}
	}
	for i := range s.Ops {
		s.Clients = max(s.Clients, s.Ops[i].Client+1)
	}
	for n := range nodes {
		s.Nodes = append(s.Nodes, n)
	}
	slices.Sort(s.Nodes)
}
