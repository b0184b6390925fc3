package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// OfPrograms reports whether programs ran on the machines, in place of the engine's nodes.
func (s *Story) OfPrograms() bool { return len(s.Names.Machines)+len(s.Names.Clients) > 0 }

// addMarks makes events of what the programs have done. The faults are events already.
func (s *Story) addMarks(marks []cluster.Mark) {
	for i := range marks {
		if m := &marks[i]; m.Node != 0 {
			s.Events = append(s.Events, Event{AtNs: m.AtNs, Kind: OfProgram, Mark: m})
		}
	}
}

// program prints the explanation of a run of programs.
func (x *Explanation) program(b *strings.Builder) {
	s, v := x.Story, &x.Violation
	fmt.Fprintf(b, "%s\n", strings.TrimRight(v.Message, "\n"))
	if v.AtNs != 0 {
		fmt.Fprintf(b, "  at %s, in seed %d\n", moment(v.AtNs), s.Seed)
	} else {
		fmt.Fprintf(b, "  in seed %d\n", s.Seed)
	}
	if x.Others > 0 {
		fmt.Fprintf(b, "  and %s, which the command run lists\n", Count(x.Others, "further failure"))
	}
	b.WriteString("\n")
	x.pivot(b)
	lines, omitted := s.Slice(v, x.Lines)
	fmt.Fprintf(b, "What led there%s\n", map[bool]string{true: fmt.Sprintf(" (--all shows %s)", Count(omitted, "more event"))}[omitted > 0])
	x.Timeline(b, lines)
	if v.Details != "" {
		title := "Where the goroutines wait"
		if v.Oracle == oracleCrash || v.Oracle == "program" { // the stack of a panic
			title = "Where it happened"
		}
		fmt.Fprintf(b, "%s\n  %s\n\n", title, strings.ReplaceAll(strings.TrimRight(v.Details, "\n"), "\n", "\n  "))
	}
	x.commands(b)
}

// Timeline prints lines with a column for each machine that may fail, and says when the faults ended and when the
// violation happened.
func (x *Explanation) Timeline(b *strings.Builder, lines []Line) {
	s := x.Story
	nodes := s.withColumns(lines)
	if len(nodes) > 0 {
		x.columns(b, nodes)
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
				fmt.Fprintf(b, "  %11s  %s %s\n", moment(m.atNs), strings.Repeat("-", max(width, 3)), m.text)
			}
			marks = marks[1:]
		}
	}
	for i := range lines {
		until(lines[i].AtNs)
		x.line(b, nodes, &lines[i])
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
	m := s.Events[l.Event].Mark
	switch {
	case m == nil: // a fault, which names its machines
		return ""
	case m.Kind == cluster.MarkLogged:
		return s.Names.Of(netmodel.Addr(m.Node)) + ": "
	default:
		return s.Names.Of(netmodel.Addr(m.Node)) + " "
	}
}

// text describes a fault, or what a program has done.
func text(e *Event) string {
	switch e.Kind {
	case OfProgram:
		return e.Mark.OfProgram()
	case FaultEnded:
		return "end of: " + e.Fault.Text
	default:
		return e.Fault.Text
	}
}

// programLine describes an event of a run of programs.
func (s *Story) programLine(i int) Line {
	e := &s.Events[i]
	l := Line{AtNs: e.AtNs, Event: i, Client: -1, Times: 1, UntilNs: e.AtNs, Text: text(e)}
	if m := e.Mark; m == nil {
		l.Fault, l.Nodes = true, e.Fault.Nodes
	} else if m.Node >= uint64(netmodel.ClientBase) {
		l.Client = int(m.Node - uint64(netmodel.ClientBase))
	} else {
		l.Nodes = []uint64{m.Node}
	}
	return l
}

// nearFault is how long after the beginning or the end of a fault a line of a log counts as near.
const nearFault = 100e6

// programSlice returns what happened up to a time, or up to the end if it is 0. If there are more than `most` lines,
// it omits those that probably matter least.
func (s *Story) programSlice(untilNs int64, most int) (lines []Line, omitted int) {
	to := len(s.Events)
	if untilNs != 0 {
		to = s.IndexAt(untilNs) + 1
	}
	type saying struct {
		machine uint64
		text    string
	}
	said := map[saying]int{} // since the last fault or failure of a machine
	var weights []int
	fault := int64(-nearFault)
	for i := range s.Events[:to] {
		e := &s.Events[i]
		weight := weightOfProgram(e, e.AtNs-fault < nearFault)
		l := s.programLine(i)
		if first, _, several := strings.Cut(l.Text, "\n"); several && most != 0 {
			l.Text = first + " ..."
		}
		if e.Mark == nil {
			fault = e.AtNs
		}
		if e.Mark == nil || e.Mark.Kind != cluster.MarkLogged && e.Mark.Kind != cluster.MarkConnection {
			clear(said)
		} else {
			id := saying{e.Mark.Node, l.Text}
			to, connects := strings.CutPrefix(l.Text, cluster.ConnectsTo)
			if connects {
				id.text = cluster.ConnectsTo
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
		}
		lines, weights = append(lines, l), append(weights, weight)
	}
	if most == 0 {
		return lines, 0
	}
	late := lastLogged // the last lines of the logs matter most
	for i := len(lines) - 1; i >= 0 && late > 0; i-- {
		if m := s.Events[lines[i].Event].Mark; m != nil && m.Kind == cluster.MarkLogged {
			weights[i] = max(weights[i], lastLoggedWeight+late)
			late--
		}
	}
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
	return chosen, len(lines) - len(chosen)
}

const (
	lastLogged       = 8 // lines of logs before the failure that matter more than most faults
	lastLoggedWeight = 150
)

// weightOfProgram returns how much an event matters, or 0 if it is normal.
func weightOfProgram(e *Event, near bool) int {
	switch {
	case e.Kind == FaultBegan:
		return 160
	case e.Kind == FaultEnded:
		return 100
	case e.Kind != OfProgram:
		return 0
	}
	switch e.Mark.Kind {
	case cluster.MarkServes:
		if e.Mark.Term > 0 {
			return 140
		}
		return 0
	case cluster.MarkStopped:
		if e.Mark.Text != "" {
			return 200
		}
		return 60
	case cluster.MarkLogged:
		if near {
			return 90
		}
		return 40
	case cluster.MarkConnection:
		if strings.HasPrefix(e.Mark.Text, cluster.ConnectsTo) {
			return 20
		}
		return 110
	default:
		return 0
	}
}
