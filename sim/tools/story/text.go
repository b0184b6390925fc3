package story

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
)

// PivotRuns is the number of runs that is usually enough to find a point of no return.
const PivotRuns = 40

// Pivot is the point of no return. If all faults had ended before it, the run would not have
// failed.
type Pivot struct {
	// If all faults end at SafeNs, the run passes. If they end at LostNs, which is slightly later,
	// the run fails. LostNs is 0 if no such time was found.
	SafeNs, LostNs int64
	// Always means that the run fails even without faults.
	Always bool
	// Wide means that SafeNs and LostNs may be far apart. This happens if each run takes long,
	// because the search for the two times then ends early.
	Wide bool
	// Runs is the number of runs that the search needed.
	Runs int
}

// Explanation is everything that is printed about a failure.
type Explanation struct {
	Story     *Story
	Violation checker.Violation
	Others    int    // number of further violations
	Pivot     *Pivot // nil if it was not searched for
	Lines     int    // the largest number of events to show; 0 means all
	Commands  []string
}

// Write prints the explanation as text.
func (x *Explanation) Write(w io.Writer) error {
	var b strings.Builder
	x.WriteStory(&b)
	x.WriteCommands(&b)
	_, err := io.WriteString(w, b.String())
	return err
}

// WriteStory prints all of the explanation except for its commands.
func (x *Explanation) WriteStory(b *strings.Builder) {
	b.WriteString(OpeningOf(x.Story, &x.Violation).String())
	x.Story.narrator().Explain(b, x)
}

// WriteCommands prints the commands that repeat the failure.
func (x *Explanation) WriteCommands(b *strings.Builder) {
	if len(x.Commands) > 0 {
		b.WriteString("Reproduce\n")
		for _, c := range x.Commands {
			fmt.Fprintf(b, "  %s\n", c)
		}
	}
}

// WritePivot prints the point of no return, if it was searched for.
func WritePivot(b *strings.Builder, x *Explanation) {
	what := "violation"
	if x.Story.OfPrograms() {
		what = "failure"
	}
	switch p := x.Pivot; {
	case p == nil:
		return
	case p.Always:
		b.WriteString("Point of no return: none. The run fails without any fault, too.\n\n")
	case p.LostNs == 0:
		fmt.Fprintf(b, "Point of no return: not found. Whenever the search ended all faults, this %s did not happen.\n\n", what)
	case p.Wide:
		fmt.Fprintf(b, "Point of no return: between %s and %s\n", Moment(p.SafeNs), Moment(p.LostNs))
		fmt.Fprintf(b, "  If all faults end before, this %s does not happen. "+
			"If they end after it, it happens all the same.\n", what)
		fmt.Fprintf(b, "  The search stopped after %s, and tried no moment in between. "+
			"To search longer, add --pivot-runs %d.\n\n", Count(p.Runs, "run"), max(2*p.Runs, PivotRuns))
	default:
		fmt.Fprintf(b, "Point of no return: %s%s\n", Moment(p.LostNs), x.Story.during(p.SafeNs, p.LostNs))
		fmt.Fprintf(b, "  If all faults end earlier, this %s does not happen. If they end then or later, it happens all the same.\n\n", what)
	}
}

// during describes what happened between two times, so that the reader knows what made the failure
// inevitable. It describes the last event or, if there was none, a message that arrived. It returns
// "" if there was neither.
func (s *Story) during(safeNs, lostNs int64) string {
	tell, _ := s.narrator().Teller(s)
	text := ""
	for i := range s.Events {
		e := &s.Events[i]
		if e.AtNs > lostNs {
			break
		}
		words := tell(e)
		if e.AtNs <= safeNs || e.Kind != OfNode && e.Kind != FaultBegan {
			continue
		}
		text = ", when this happens: " + words
		if e.Kind == OfNode {
			text = fmt.Sprintf(", when node %d %s", e.Engine.Node, words)
		}
	}
	for i := range s.Messages {
		if m := &s.Messages[i]; text == "" && m.Text != "" && m.ArriveNs > safeNs && m.ArriveNs <= lostNs {
			text = fmt.Sprintf(", when a message of %v reaches %v (%s)", s.Names.Of(m.From), s.Names.Of(m.To), m.Text)
		}
	}
	return text
}

// WriteColumns prints the heads of the columns.
func WriteColumns(b *strings.Builder, s *Story, nodes []uint64) {
	if s.OfPrograms() {
		var line strings.Builder
		fmt.Fprintf(&line, "  %11s  ", "")
		for _, n := range nodes {
			fmt.Fprintf(&line, "%-*s", s.width(n), s.Names.Of(netmodel.Addr(n)))
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
		return
	}
	fmt.Fprintf(b, "  %11s  ", "node")
	for _, n := range nodes {
		fmt.Fprintf(b, "%-3d", n)
	}
	b.WriteString("\n")
}

// width returns the width of a machine's column.
func (s *Story) width(node uint64) int {
	if !s.OfPrograms() {
		return 3
	}
	return max(3, utf8.RuneCountInString(s.Names.Of(netmodel.Addr(node)))+2)
}

// Count returns a number with a noun, such as "1 event" or "2 events".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// mark is a line of text that is printed between two events.
type mark struct {
	atNs int64
	text string
}

// WriteLine prints a line, with a sign in the column of each node.
func WriteLine(b *strings.Builder, s *Story, nodes []uint64, l *Line) {
	fmt.Fprintf(b, "  %11s  ", Moment(l.AtNs))
	for _, n := range nodes {
		sign := "."
		if slices.Contains(l.Nodes, n) {
			sign = map[bool]string{true: "!", false: "o"}[l.Fault]
			if l.Violates {
				sign = "X"
			}
		}
		fmt.Fprintf(b, "%-*s", s.width(n), sign)
	}
	switch {
	case s.OfPrograms():
		b.WriteString(s.actor(l))
	case l.Client >= 0:
		fmt.Fprintf(b, "client %d ", l.Client)
	case l.Fault:
	case len(l.Nodes) > 1:
		nodes := slices.Clone(l.Nodes)
		slices.Sort(nodes)
		fmt.Fprintf(b, "each of %s ", NodeList(nodes))
	default:
		fmt.Fprintf(b, "%s ", NodeList(l.Nodes))
	}
	if s.OfPrograms() { // a line of a log may be a whole stack
		b.WriteString(strings.ReplaceAll(l.Text, "\n", "\n                 "))
	} else {
		b.WriteString(l.Text)
	}
	if l.Times > 1 {
		fmt.Fprintf(b, " (%d times, until %s)", l.Times, Moment(l.UntilNs))
	}
	b.WriteString("\n")
}

// NodeList returns a text such as "nodes 1, 2".
func NodeList(nodes []uint64) string {
	if len(nodes) == 0 {
		return "no node"
	}
	text := strings.Trim(strings.ReplaceAll(fmt.Sprint(nodes), " ", ", "), "[]")
	if len(nodes) == 1 {
		return "node " + text
	}
	return "nodes " + text
}

// Moment formats a time of the run, with microseconds.
func Moment(ns int64) string { return fmt.Sprintf("%.6fs", time.Duration(ns).Seconds()) }
