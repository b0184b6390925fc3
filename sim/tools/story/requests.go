package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Limits of the messages that are shown around a fault.
const (
	requestsBefore = 2   // on the connection that the fault has met
	messagesAfter  = 2   // of the machines of that connection
	linesAfter     = 2   // of the logs
	mostCallers    = 2   // requests that were being served meanwhile
	nearMessages   = 200 // how far to look for these
)

// addRequests makes events of the named messages, and gives their names to the packets that begin them. The timeline
// has connections already, so their steps only count if a fault has hit them, like the second part of a message.
func (s *Story) addRequests(all []timeline.Message) {
	type departure struct {
		from, to netmodel.Addr
		atNs     int64
	}
	previous := map[int]string{} // the last step of each connection
	names := map[departure]string{}
	for i := range all {
		m := &all[i]
		continues := m.Step.String() == previous[m.Connection]+" (more)"
		previous[m.Connection] = m.Step.String()
		if m.Fate == "" && (m.Step.What == "connect" || m.Step.What == "close" || continues) {
			continue
		}
		names[departure{from: m.From, to: m.To, atNs: m.AtNs}] = m.Step.Action()
		text := strings.TrimSpace(fmt.Sprintf("→ %s: %s %s", s.Names.Of(m.To), m.Step.Action(), m.Fate))
		mark := &timeline.Mark{AtNs: m.AtNs, Kind: timeline.MarkConnection, Node: uint64(m.From), Text: text}
		s.Events = append(s.Events, Event{AtNs: m.AtNs, Kind: OfProgram, Mark: mark, Sent: m})
	}
	for i := range s.Messages {
		if m := &s.Messages[i]; m.Text == "" {
			m.Text = names[departure{from: m.From, to: m.To, atNs: m.SentNs}]
		}
	}
}

// request names a message within a sentence, as in "the answer to COMMIT from db to shop".
func (s *Story) request(m *timeline.Message) string {
	text := fmt.Sprintf("%s from %s to %s", m.Step.Action(), s.Names.Of(m.From), s.Names.Of(m.To))
	if m.Step.Answer {
		return "the " + text
	}
	return text
}

// met returns the event of the message at which a fault was aimed, or else that of its targets' last message, or -1.
func (s *Story) met(f *runs.Strike) int {
	aimed := f.Step != nil && !f.Step.OnDisk()
	for i := s.IndexAt(f.AtNs); i >= 0; i-- {
		switch m := s.Events[i].Sent; {
		case m == nil:
		case aimed && m.Fate != "" && *m.Step == *f.Step:
			return i
		case !aimed && (slices.Contains(f.Nodes, uint64(m.From)) || slices.Contains(f.Nodes, uint64(m.To))):
			return i
		}
	}
	return -1
}

// Sequence returns, in order, the events of the faults that the opening tells of and of the few messages around them.
// It returns none if there are no such messages.
func Sequence(s *Story, v *checker.Violation) (events []int) {
	var sent []int
	for i := range s.Events[:s.upTo(v)] {
		if s.Events[i].Sent != nil {
			sent = append(sent, i)
		}
	}
	if len(sent) == 0 || slices.Contains(s.Faultless, v.Message) {
		return nil
	}
	for _, f := range s.telling(s.faultsBefore(v), v) {
		if at := slices.Index(sent, s.met(f.Strike)); at >= 0 {
			before := s.leadingTo(sent[max(at-nearMessages, 0) : at+1])
			events = slices.Concat(events, before, s.following(before, sent[at+1:min(at+nearMessages, len(sent))]))
			events = append(events, slices.IndexFunc(s.Events, func(e Event) bool { return e.Fault == f.Strike }))
		}
	}
	slices.Sort(events)
	return slices.Compact(events)
}

// requester returns the machine that has sent a request, or gets its answer.
func requester(m *timeline.Message) netmodel.Addr {
	if m.Step.Answer {
		return m.To
	}
	return m.From
}

// leadingTo returns, going back in time, the last one of some messages, those before it on its connection, and the
// unanswered requests on whose behalf it was probably sent. It adds the last request that another machine has
// answered meanwhile, because a retry may repeat its effect.
func (s *Story) leadingTo(sent []int) (chosen []int) {
	last := s.Events[sent[len(sent)-1]].Sent
	caller := requester(last)
	later := map[int]bool{} // the connections that have a later message
	answered := map[int]bool{}
	elsewhere := false
	var requests, callers int
	for _, i := range slices.Backward(sent) {
		m := s.Events[i].Sent
		switch {
		case m.Connection == last.Connection && requests < requestsBefore && callers == 0:
			chosen = append(chosen, i)
			if !m.Step.Answer {
				requests++
			}
		case m.Step.Answer:
			answered[m.Connection] = true
		case m.From == caller && callers == 0 && !elsewhere && answered[m.Connection] && m.To != last.From && m.To != last.To:
			chosen = append(chosen, i)
			elsewhere = true
		case m.To == caller && !later[m.Connection] && callers < mostCallers:
			chosen = append(chosen, i)
			caller = m.From
			callers++
		}
		later[m.Connection] = true
	}
	return chosen
}

// following returns the first later messages between the machines of a result of leadingTo, and the next occurrence of
// each of its requests, which is often a retry.
func (s *Story) following(before, sent []int) (chosen []int) {
	machines := map[netmodel.Addr]bool{}
	awaited := map[timeline.Step]netmodel.Addr{} // with the sender
	for _, i := range before {
		m := s.Events[i].Sent
		machines[m.From] = true
		machines[m.To] = true
		if !m.Step.Answer {
			awaited[*m.Step] = m.From
		}
	}
	for _, i := range sent {
		m := s.Events[i].Sent
		if awaited[*m.Step] == m.From || (len(chosen) < messagesAfter && machines[m.From] && machines[m.To]) {
			chosen = append(chosen, i)
			delete(awaited, *m.Step)
		}
	}
	return chosen
}

// weighRequests raises the weights of the lines of a Sequence. Its other messages get at most half of the `most` lines.
// The first lines of the logs after its faults matter, too, because they mostly say what the programs have noticed.
func (s *Story) weighRequests(v *checker.Violation, lines []Line, weights []int, most int) {
	sequence := Sequence(s, v)
	room := most / 2
	reactions := 0
	for i, l := range lines {
		switch e := &s.Events[l.Event]; {
		case reactions > 0 && e.Mark != nil && e.Mark.Kind == timeline.MarkLogged:
			weights[i] = max(weights[i], lastLoggedWeight+lastLogged)
			reactions--
		case !slices.Contains(sequence, l.Event):
		case e.Sent == nil || e.Sent.Fate != "":
			reactions = linesAfter
			weights[i] = firstErrorWeight - 1
		case room > 0:
			weights[i] = lastLoggedWeight + lastLogged/4 // only the very last lines of the logs matter more
			room--
		}
	}
}
