package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// OfPrograms reports whether programs or another guest ran on the machines, in place of the engine's nodes.
func (s *Story) OfPrograms() bool { return len(s.Names.Machines)+len(s.Names.Clients) > 0 }

// programs is the Narrator for every guest other than the engine's nodes. It needs only what the machines show of a guest.
type programs struct{}

// OfUser is true for all violations of programs.
func (programs) OfUser(*checker.Violation) bool { return true }

// Votes returns nothing, because the frames of programs are not understood.
func (programs) Votes([]byte) []Vote { return nil }

// Link makes each request the cause of its answer. Only the author of a guest knows other causes.
func (programs) Link(s *Story) {
	sent := map[*runs.Attempt]int32{}
	for i := range s.Events {
		if e := &s.Events[i]; e.Kind == Requested {
			sent[e.Attempt] = int32(i)
		} else if request, known := sent[e.Attempt]; known {
			e.Causes = []int32{request}
		}
	}
}

func (programs) Teller(s *Story) (func(*Event) string, *States) {
	return func(e *Event) string { return Describe(s, e) }, &States{}
}

// addMarks makes events of what the programs have done. The faults are events already.
func (s *Story) addMarks(marks []timeline.Mark) {
	marks = joinStacks(marks)
	for i := range marks {
		if m := &marks[i]; m.Node != 0 && m.Kind != timeline.MarkDeclined {
			s.Events = append(s.Events, Event{AtNs: m.AtNs, Kind: OfProgram, Mark: m})
		}
	}
}

// nameClients adds names such as "client 0" for the clients that the guest has not named. Pictures show a client
// with a name as a machine, and one without by its requests.
func (s *Story) nameClients() {
	seen := func(a netmodel.Addr) {
		if a >= netmodel.ClientBase {
			s.Clients = max(s.Clients, int(a-netmodel.ClientBase)+1)
		}
	}
	for i := range s.Messages {
		seen(max(s.Messages[i].From, s.Messages[i].To))
	}
	for i := range s.Events {
		if m := s.Events[i].Mark; m != nil {
			seen(netmodel.Addr(m.Node))
		}
	}
	for i := len(s.Names.Clients); i < s.Clients; i++ {
		s.Names.Clients = append(slices.Clip(s.Names.Clients), (netmodel.ClientBase + netmodel.Addr(i)).String())
	}
}

// Promise returns the first line of the message, which is in the words of the program or of its test.
func (programs) Promise(_ *Story, v *checker.Violation) string {
	first, _, _ := strings.Cut(v.Message, "\n")
	return first
}

// Explain prints the explanation of a run of programs.
func (programs) Explain(b *strings.Builder, x *Explanation) {
	s, v := x.Story, &x.Violation
	label := "got"
	for _, line := range strings.Split(strings.TrimRight(v.Message, "\n"), "\n")[1:] {
		b.WriteString(strings.TrimRight(Labelled(label, line), " ") + "\n")
		label = ""
	}
	if v.AtNs != 0 {
		fmt.Fprintf(b, "  at %s, in seed %d\n", Moment(v.AtNs), s.Seed)
	} else {
		fmt.Fprintf(b, "  in seed %d\n", s.Seed)
	}
	if s.Settings != "" {
		fmt.Fprintf(b, "  settings: %s\n", s.Settings)
	}
	if x.Others > 0 {
		fmt.Fprintf(b, "  and %s, which the command run lists\n", Count(x.Others, "further failure"))
	}
	b.WriteString("\n")
	WritePivot(b, x)
	WriteDecisive(b, x)
	lines, omitted := s.Slice(v, x.Lines)
	fmt.Fprintf(b, "What led there%s\n", map[bool]string{true: fmt.Sprintf(" (--all shows %s)", Count(omitted, "more event"))}[omitted > 0])
	x.Timeline(b, lines)
	if v.Details != "" {
		title := "Where the goroutines wait"
		if v.Oracle == "crash" || v.Oracle == "program" || v.Oracle == "exit" { // the stack of a panic
			title = "Where it happened"
		}
		details := strings.TrimRight(v.Details, "\n")
		if x.Lines > 0 {
			details = CutDetails(details, "--all")
		}
		fmt.Fprintf(b, "%s\n  %s\n\n", title, strings.ReplaceAll(details, "\n", "\n  "))
	}
}

// shownDetails is how many lines of a failure's stacks fit into a terminal beside the rest.
const shownDetails = 40

// CutDetails returns the beginning of the details of a failure, and names the flag that shows all of them.
func CutDetails(details, flag string) string {
	lines := strings.Split(strings.TrimRight(details, "\n"), "\n")
	if len(lines) <= shownDetails+1 {
		return details
	}
	return fmt.Sprintf("%s\n(%d more lines; %s shows them)", strings.Join(lines[:shownDetails], "\n"), len(lines)-shownDetails, flag)
}

// Timeline prints lines with a column for each machine that may fail, and says when the faults ended and when the
// violation happened.
func (x *Explanation) Timeline(b *strings.Builder, lines []Line) {
	s := x.Story
	nodes := s.withColumns(lines)
	if len(nodes) > 0 {
		WriteColumns(b, s, nodes)
	}
	marks := []mark{{s.HealedNs, "all faults are over"}}
	if x.Pivot != nil && !x.Pivot.Wide {
		marks = append(marks, mark{x.Pivot.LostNs, "the point of no return"})
	}
	marks = append(marks, mark{x.Violation.AtNs, "the failure"})
	slices.SortStableFunc(marks, func(a, b mark) int { return cmp.Compare(a.atNs, b.atNs) })
	width := -1
	for _, n := range nodes {
		width += s.width(n)
	}
	until := func(ns int64) {
		for len(marks) > 0 && marks[0].atNs < ns {
			if m := marks[0]; m.atNs != 0 && (m.atNs <= x.Violation.AtNs || x.Violation.AtNs == 0) {
				fmt.Fprintf(b, "  %11s  %s %s\n", Moment(m.atNs), strings.Repeat("-", max(width, 3)), m.text)
			}
			marks = marks[1:]
		}
	}
	for i := range lines {
		until(lines[i].AtNs)
		WriteLine(b, s, nodes, &lines[i])
	}
	until(s.EndNs + 1)
	b.WriteString("\n")
}

// mostColumns is how many machines fit beside each other.
const mostColumns = 9

// withColumns returns the machines that get a column. If there are too many, these are only the ones that the lines are
// about, or none. Each line names its machines anyway.
func (s *Story) withColumns(lines []Line) []uint64 {
	if len(s.Nodes) <= mostColumns {
		return s.Nodes
	}
	nodes := slices.DeleteFunc(slices.Clone(s.Nodes), func(n uint64) bool {
		return !slices.ContainsFunc(lines, func(l Line) bool { return slices.Contains(l.Nodes, n) })
	})
	if len(nodes) > mostColumns {
		return nil
	}
	return nodes
}

// actor returns the beginning of a line: the name of the machine.
func (s *Story) actor(l *Line) string {
	m, a := s.Events[l.Event].Mark, s.Events[l.Event].Attempt
	switch {
	case a != nil:
		return s.Names.Of(netmodel.ClientBase+netmodel.Addr(a.Client)) + " "
	case m == nil: // a fault, which names its machines
		return ""
	case m.Kind == timeline.MarkLogged:
		return s.Names.Of(netmodel.Addr(m.Node)) + ": "
	default:
		return s.Names.Of(netmodel.Addr(m.Node)) + " "
	}
}

// nearFault is how long after the beginning or the end of a fault a line of a log counts as near.
const nearFault = 100e6

// Slice returns what happened up to the violation, or up to the end if it has no time. If there are more than `most`
// lines, it omits those that probably matter least.
func (programs) Slice(s *Story, v *checker.Violation, most int) (lines []Line, omitted int) {
	said := map[saying]int{} // since the last fault or failure of a machine
	var weights []int
	fault := int64(-nearFault)
	lastFile := -1 // the line with the last change of a file's name
	for i := range s.Events[:s.upTo(v)] {
		e := &s.Events[i]
		weight := weightOfProgram(e, e.AtNs-fault < nearFault)
		l := LineOf(s, i, Describe(s, e))
		whole := l.Text
		if most != 0 && e.Mark != nil {
			l.Text = Clip(l.Text)
		}
		if e.Fault != nil {
			fault = e.AtNs
		}
		if e.Kind == FaultBegan && lastFile >= 0 {
			weights[lastFile] = fileBeforeFaultWeight
		}
		if e.Mark == nil || !slices.Contains(repeating, e.Mark.Kind) {
			clear(said)
		} else if e.Sent == nil {
			id := saying{e.Mark.Node, whole}
			to, connects := strings.CutPrefix(l.Text, timeline.ConnectsTo)
			if connects {
				id.text = timeline.ConnectsTo
			}
			if at, again := said[id]; again {
				if connects && !strings.Contains(lines[at].Text+",", " "+to+",") {
					lines[at].Text += ", " + to
				}
				lines[at].Times++
				lines[at].UntilNs = l.AtNs
				continue
			}
			said[id] = len(lines)
			if e.Mark.Kind == timeline.MarkFile {
				lastFile = len(lines)
			}
		}
		lines, weights = append(lines, l), append(weights, weight)
	}
	if most == 0 {
		return lines, 0
	}
	chosen := s.weightiest(v, lines, weights, most)
	return chosen, len(lines) - len(chosen)
}

// weightiest returns, in their order, at most `most` lines that probably matter most for a violation.
func (s *Story) weightiest(v *checker.Violation, lines []Line, weights []int, most int) []Line {
	firsts := s.firstErrors(s.upTo(v))
	late, lost := s.weighLogs(v, lines, weights), lastLost // the last requests, lines of the logs and lost writes matter most
	for i, l := range slices.Backward(lines) {
		switch e := &s.Events[l.Event]; {
		case slices.Contains(firsts, l.Event):
			weights[i] = firstErrorWeight
		case late > 0 && (e.Attempt != nil || e.Mark != nil && e.Mark.Kind == timeline.MarkLogged):
			weights[i] = max(weights[i], lastLoggedWeight+late)
			late--
		case lost > 0 && e.Mark != nil && e.Mark.Kind == timeline.MarkLost:
			weights[i] = lastLostWeight
			lost--
		}
	}
	s.weighRequests(v, lines, weights, most)
	order := make([]int, len(lines))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(b, a)) })
	kept := slices.DeleteFunc(order[:min(most, len(order))], func(i int) bool { return weights[i] == 0 })
	slices.Sort(kept)
	chosen := make([]Line, 0, most)
	for _, i := range kept {
		chosen = append(chosen, lines[i])
	}
	return chosen
}

const (
	firstErrorWeight = 300
	lastLogged       = 8 // lines of logs before the failure that matter more than most faults
	lastLoggedWeight = 150
	lastLost         = 4 // changes that power losses have undone, and that matter as much as faults
	lastLostWeight   = 160

	fileBeforeFaultWeight = 26 // just above the later changes of files
)

// saying is a text of a machine.
type saying struct {
	machine uint64
	text    string
}

// repeating has the kinds of marks that share a line if they are repeated.
var repeating = []timeline.MarkKind{timeline.MarkLogged, timeline.MarkConnection, timeline.MarkFile, timeline.MarkRefused}

// weightOfProgram returns how much an event matters, or 0 if it is normal.
func weightOfProgram(e *Event, near bool) int {
	switch {
	case e.Kind == FaultBegan:
		return 160
	case e.Kind == FaultEnded:
		return 100
	case e.Attempt != nil && (e.Attempt.AnsweredNs == 0 || e.Attempt.Error != ""):
		return 80
	case e.Attempt != nil:
		return 30
	case e.Kind != OfProgram, e.Sent != nil:
		return 0
	}
	switch e.Mark.Kind {
	case timeline.MarkServes:
		if e.Mark.Term > 0 {
			return 140
		}
		return 0
	case timeline.MarkStopped:
		if e.Mark.Text != "" {
			return 200
		}
		return 60
	case timeline.MarkLogged:
		if near {
			return 90
		}
		return 40
	case timeline.MarkConnection:
		if strings.HasPrefix(e.Mark.Text, timeline.ConnectsTo) {
			return 20
		}
		return 110
	case timeline.MarkRefused:
		return 120
	case timeline.MarkLost:
		return 105
	case timeline.MarkFile:
		return 25
	default:
		return 0
	}
}
