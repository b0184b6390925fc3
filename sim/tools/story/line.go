package story

import (
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
)

// Line is an event in words. It can also stand for the same event on several nodes.
type Line struct {
	AtNs   int64
	Event  int // index of the first event
	Nodes  []uint64
	Client int // -1 if no client took part
	Fault  bool
	Text   string
	// Violates means that an oracle objected to this event.
	Violates bool
	// Times is how often the same event happened in a row, and UntilNs is the time of the last one.
	Times   int
	UntilNs int64
}

// LineOf returns the line for the event with the index i.
func LineOf(s *Story, i int, text string) Line {
	e := &s.Events[i]
	l := Line{AtNs: e.AtNs, Event: i, Client: -1, Times: 1, UntilNs: e.AtNs, Text: text}
	switch {
	case e.Kind == Requested, e.Kind == Answered:
		l.Client = e.Attempt.Client
	case e.Kind == FaultBegan, e.Kind == FaultEnded:
		l.Fault, l.Nodes = true, e.Fault.Nodes
	case e.Kind == OfProgram && e.Mark.Node >= uint64(netmodel.ClientBase):
		l.Client = int(e.Mark.Node - uint64(netmodel.ClientBase))
	default:
		l.Nodes = []uint64{e.Node()}
	}
	return l
}

// Describe describes an event in words that fit any guest. The text of a request, an answer or a mark continues a
// sentence that begins with the machine.
func Describe(s *Story, e *Event) string {
	switch e.Kind {
	case OfProgram:
		return e.Mark.OfProgram()
	case FaultBegan:
		return e.Fault.Text
	case FaultEnded:
		return "end of: " + e.Fault.Text
	case Requested, Answered:
		return describeAttempt(e, s.Names.Of(netmodel.Addr(e.Attempt.Node)))
	default:
		return e.Engine.Kind.String()
	}
}

func describeAttempt(e *Event, machine string) string {
	with := func(text, detail string) string { return strings.TrimSuffix(text+": "+detail, ": ") }
	switch a := e.Attempt; {
	case e.Kind == Requested && a.AnsweredNs == 0:
		return with("sends "+machine+" a request that is never answered", a.Request)
	case e.Kind == Requested:
		return with("sends "+machine+" a request", a.Request)
	case a.Error != "":
		return with("gets no answer from "+machine, a.Error)
	default:
		return with("gets an answer from "+machine, a.Answered)
	}
}

// Slice returns the events that led to a violation, in order. If there are more than `most` lines, it
// leaves out the less important ones, and returns their number as `omitted`. If `most` is 0, it returns
// all lines.
func (s *Story) Slice(v *checker.Violation, most int) (lines []Line, omitted int) {
	return s.narrator().Slice(s, v, most)
}

// Tell returns all events in words.
func (s *Story) Tell() (all []Line) {
	s.Walk(func(_ *Event, text string, _ *States) { all = append(all, LineOf(s, len(all), text)) })
	return all
}
