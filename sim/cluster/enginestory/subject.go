package enginestory

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// subject says which entries, terms and requests a violation is about.
type subject struct {
	group    uint64
	node     uint64 // the node that the violation names, or 0
	event    int    // the event that shows the violation, or -1
	from, to int    // the events that can matter, as a range of indexes
	entries  map[uint64]bool
	terms    map[uint64]bool
	attempts map[*runs.Attempt]bool
	// voting is true if the violation is about votes or terms, not about entries.
	voting bool
}

func (s nodeStory) subject(v *checker.Violation) *subject {
	u := &subject{
		group: v.Group, node: v.Node, event: -1, to: len(s.Events) - 1,
		entries: map[uint64]bool{}, terms: map[uint64]bool{}, attempts: map[*runs.Attempt]bool{},
	}
	if v.AtNs != 0 {
		u.to = s.IndexAt(v.AtNs)
	}
	if v.Group != 0 && v.Seq != 0 {
		u.event = slices.IndexFunc(s.Events, func(e story.Event) bool { return e.Kind == story.OfNode && e.Engine.Seq == v.Seq })
	}
	if u.event >= 0 {
		u.to = u.event
		u.ofEvent(&s.Events[u.event].Engine)
	}
	for _, seq := range v.Ops() {
		if i := slices.IndexFunc(s.Ops, func(o checker.Op) bool { return o.Seq == seq }); i >= 0 {
			s.ofOperation(u, &s.Ops[i])
		}
	}
	if v.Group == 0 && len(v.Ops()) == 0 {
		u.group, u.node = numberIn(v.Message, groupInText), numberIn(v.Message, nodeInText)
	}
	if u.event < 0 {
		if u.event = s.culprit(u, v); u.event >= 0 {
			u.to = u.event
		}
	}
	s.madeBy(u)
	for i := range s.Events[:u.to+1] { // add the requests that created the entries
		if e := &s.Events[i]; e.Kind == story.OfNode && e.Engine.Kind == checker.EventEntry && e.Engine.Group == u.group && u.entries[e.Engine.Index] {
			for _, c := range e.Causes {
				if from := &s.Events[c]; from.Kind == story.Requested {
					u.attempts[from.Attempt] = true
				}
			}
		}
	}
	u.voting = u.voting || strings.Contains(v.Message, " vote")
	u.from = s.beginningOf(u)
	return u
}

func (u *subject) ofEvent(e *checker.Event) {
	switch e.Kind {
	case checker.EventVoteSent:
		u.voting = true
	case checker.EventPersisted, checker.EventWritten:
		u.voting = e.First == 0
		if e.First != 0 {
			u.entries[e.Last] = true
		}
	case checker.EventRecovered:
		u.voting = e.Last < e.First
	case checker.EventMembers, checker.EventSnapshot, checker.EventEntry, checker.EventApply, checker.EventCommit, checker.EventProduceAcked, checker.EventAckSent:
		u.entries[e.Index] = true
	default: // other events say nothing about entries or votes
	}
	if e.Term != 0 {
		u.terms[e.Term] = true
	}
}

// ofOperation adds the attempts of an operation to the subject of a violation. If the operation is a
// successful produce request, its log entry is added, too.
func (s nodeStory) ofOperation(u *subject, o *checker.Op) {
	u.group = s.groupOf(o.Topic, o.Partition)
	for i := range s.Events {
		e := &s.Events[i]
		if e.Kind == story.Requested && s.attemptOf(e.Attempt, o) {
			u.attempts[e.Attempt] = true
			u.to = max(u.to, s.IndexAt(e.Attempt.AnsweredNs))
		}
		if g := &e.Engine; e.Kind == story.OfNode && g.Group == u.group && g.Kind == checker.EventProduceAcked && o.Outcome == checker.OK &&
			o.Kind == checker.Produce && g.Offset == o.Offset {
			u.entries[g.Index] = true
		}
	}
}

// madeBy adds to u.entries the entries that the requests in u.attempts created.
func (s nodeStory) madeBy(u *subject) {
	for i := range s.Events[:u.to+1] {
		e := &s.Events[i]
		if e.Kind != story.OfNode || e.Engine.Kind != checker.EventEntry || e.Engine.Group != u.group {
			continue
		}
		for _, c := range e.Causes {
			if from := &s.Events[c]; from.Kind == story.Requested && from.Attempt.Kind == checker.Produce && u.attempts[from.Attempt] {
				u.entries[e.Engine.Index] = true
			}
		}
	}
}

// attemptOf reports whether a request is an attempt of an operation.
func (s nodeStory) attemptOf(a *runs.Attempt, o *checker.Op) bool {
	if a.Client != o.Client || a.Kind != o.Kind || a.Topic != o.Topic || a.Partition != o.Partition ||
		a.SentNs < o.CallNs || o.Return != 0 && a.SentNs > o.ReturnNs {
		return false
	}
	return o.Kind != checker.Produce || len(o.Values) == 0 || strings.HasPrefix(o.Values[0], firstValue(a.Batch))
}

// beginningOf returns the index of the first event about the entries, terms or requests in u. Earlier
// events rarely matter.
func (s nodeStory) beginningOf(u *subject) int {
	for i := range s.Events[:max(u.to, 0)] {
		e := &s.Events[i]
		switch {
		case e.Attempt != nil && u.attempts[e.Attempt]:
			return i
		case e.Kind != story.OfNode || e.Engine.Group != u.group:
		case u.voting && u.terms[e.Engine.Term], !u.voting && e.Engine.Kind == checker.EventEntry && u.entries[e.Engine.Index]:
			return i
		}
	}
	return 0
}

// groupOf returns the group of a partition, or 0 if there is none.
func (s nodeStory) groupOf(topic string, partition int32) uint64 {
	for i := range s.Groups {
		if g := &s.Groups[i]; g.Topic == topic && g.Partition == partition {
			return g.ID
		}
	}
	return 0
}
