package enginestory

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// FromHistory makes a Story from a recorded history of operations, for example of a live cluster.
// Such a history usually has no messages, disk operations or events of nodes, so the story has none
// either. The parameter `found` has the violations that [checker.Check] found in the history.
//
// A history does not record the individual attempts of an operation. Each operation therefore
// appears as one attempt, which was sent to the node that answered last.
func FromHistory(h *checker.History, found []checker.Violation) *story.Story {
	s := nodeStory{&story.Story{
		Seed: h.Meta.Seed, Scenario: h.Meta.Scenario, Groups: h.Groups, Logs: h.Logs,
		Ops: slices.Clone(h.Ops), Violations: slices.Clone(found), Narrator: Narrator{},
	}}
	if !timed(s.Ops) {
		s.timeByStamps()
	}
	numberClients(s.Ops)
	for i := range h.Events {
		s.Events = append(s.Events, story.Event{AtNs: h.Events[i].AtNs, Kind: story.OfNode, Engine: h.Events[i]})
	}
	for i := range s.Ops {
		o := &s.Ops[i]
		a := attemptFor(o)
		s.Events = append(s.Events, story.Event{AtNs: o.CallNs, Kind: story.Requested, Attempt: a})
		if o.Return != 0 {
			s.Events = append(s.Events, story.Event{AtNs: o.ReturnNs, Kind: story.Answered, Attempt: a})
		}
	}
	story.Order(s.Story)
	if len(s.Events) > 0 {
		s.EndNs = s.Events[len(s.Events)-1].AtNs
	}
	s.link()
	return s.Story
}

// attemptFor returns an attempt that stands for a whole operation, because a history does not
// record the individual attempts.
func attemptFor(o *checker.Op) *runs.Attempt {
	a := &runs.Attempt{
		Client: o.Client, Node: o.Node, SentNs: o.CallNs, Kind: o.Kind, Topic: o.Topic, Partition: o.Partition,
		Linearizable: o.Linearizable, Tries: o.Attempts,
	}
	if o.Return != 0 {
		a.AnsweredNs = o.ReturnNs
	}
	switch o.Kind {
	case checker.Produce:
		a.Answer, a.Batch = o.Offset, batchOf(o.Values)
	case checker.ListOffsets:
		a.Answer = o.Offset
	case checker.Fetch:
		a.Offset, a.Answer = o.Offset, o.HighWatermark
	case checker.DeleteRecords:
		a.Offset, a.Answer = o.Offset, o.LogStart
	}
	if o.Outcome != checker.OK {
		a.Code = o.Code
		a.Error, a.Answered = failure(o)
	}
	return a
}

// failure returns why an operation did not succeed. The reason is in `unanswered` if there was no
// answer, and in `refused` if there was one.
func failure(o *checker.Op) (unanswered, refused string) {
	code, text := engine.Code(o.Code), "the operation failed"
	if code != engine.None {
		text = code.String()
	}
	if o.Outcome == checker.Unknown {
		text += ", and it is unknown whether it took effect"
	}
	if code == engine.None || code == engine.RequestTimedOut {
		return text, ""
	}
	return "", text
}

func batchOf(values []string) []byte {
	b := record.NewBuilder(0)
	for _, v := range values {
		b.Add(0, nil, []byte(v))
	}
	return b.Build()
}

// timed reports whether the operations have usable times.
func timed(ops []checker.Op) bool {
	known := false
	for i := range ops {
		o := &ops[i]
		if o.CallNs < 0 || o.Return != 0 && o.ReturnNs < o.CallNs {
			return false
		}
		known = known || o.CallNs > 0 || o.ReturnNs > 0
	}
	return known
}

// timeByStamps gives the operations new times. It is called if the history has no times or
// impossible ones. The new times follow the order of the logical timestamps, one millisecond apart.
// Each violation gets the time of its last operation.
func (s nodeStory) timeByStamps() {
	var stamps []uint64
	for i := range s.Ops {
		stamps = append(stamps, s.Ops[i].Call, s.Ops[i].Return)
	}
	stamps = append(stamps, 0) // stands for an operation that never returned
	slices.Sort(stamps)
	stamps = slices.Compact(stamps)
	at := func(stamp uint64) int64 {
		i, _ := slices.BinarySearch(stamps, stamp)
		return int64(i) * int64(time.Millisecond)
	}
	ended := map[uint64]int64{}
	for i := range s.Ops {
		o := &s.Ops[i]
		o.CallNs, o.ReturnNs = at(o.Call), at(o.Return)
		ended[o.Seq] = max(o.CallNs, o.ReturnNs)
	}
	for i := range s.Violations {
		v := &s.Violations[i]
		for n, seq := range v.Ops() {
			if n == 0 {
				v.AtNs = 0
			}
			v.AtNs = max(v.AtNs, ended[seq])
		}
	}
}

// numberClients gives the clients new numbers from 0 on, in the order of their old numbers. It does so
// only if an old number is negative or most numbers are unused. Otherwise it keeps the numbers,
// because the messages of violations contain them.
func numberClients(ops []checker.Op) {
	var ids []int
	for i := range ops {
		ids = append(ids, ops[i].Client)
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	if len(ids) == 0 || ids[0] >= 0 && ids[len(ids)-1] <= 2*len(ids) {
		return
	}
	for i := range ops {
		ops[i].Client, _ = slices.BinarySearchFunc(ids, ops[i].Client, cmp.Compare[int])
	}
}
