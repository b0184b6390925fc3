package story

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
	"unicode/utf8"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
)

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
	if x.Story.OfPrograms() {
		x.program(&b)
		_, err := io.WriteString(w, b.String())
		return err
	}
	x.violation(&b)
	x.pivot(&b)
	last := x.Story.subject(&x.Violation).to
	if x.Pivot == nil || !x.Pivot.Always || ofPrograms[x.Violation.Oracle] == "" { // otherwise, no fault matters
		last = x.events(&b)
	}
	x.requests(&b)
	x.replicas(&b, last)
	x.commands(&b)
	_, err := io.WriteString(w, b.String())
	return err
}

func (x *Explanation) commands(b *strings.Builder) {
	if len(x.Commands) > 0 {
		b.WriteString("Reproduce\n")
		for _, c := range x.Commands {
			fmt.Fprintf(b, "  %s\n", c)
		}
	}
}

func (x *Explanation) violation(b *strings.Builder) {
	v := &x.Violation
	oracle := recordOf(v.Oracle)
	meaning := oracle.Meaning + ofPrograms[v.Oracle]
	if meaning == "" {
		meaning = "A check of the scenario failed."
	}
	fmt.Fprintf(b, "%s (%s)\n", meaning, v.Oracle)
	if want := oracle.Promise(); want != "" {
		fmt.Fprintf(b, "  expected  %s\n", want)
	}
	fmt.Fprintf(b, "  got       %s\n", x.Story.named(v))
	if _, more, long := strings.Cut(v.Message, "\n"); long { // such as the requests that contradict each other
		for line := range strings.Lines(Brief(more)) {
			fmt.Fprintf(b, "              %s\n", strings.TrimRight(line, "\n"))
		}
	}
	for line := range strings.Lines(v.Details) {
		fmt.Fprintf(b, "              %s\n", strings.TrimRight(line, "\n"))
	}
	if v.Oracle == checker.ISRAccuracy {
		b.WriteString(x.Story.follower(v))
	}
	if x.Others > 0 {
		fmt.Fprintf(b, "  and %s, which sim run lists\n", Count(x.Others, "further violation"))
	}
	b.WriteString("\n")
}

// recordOf returns the record of an oracle. It is empty for the checks of scenarios.
func recordOf(oracle string) (o checker.Oracle) {
	all := checker.AllOracles()
	if i := slices.IndexFunc(all, func(o checker.Oracle) bool { return o.Name == oracle }); i >= 0 {
		o = all[i]
	}
	return o
}

// follower explains a violation of the in-sync set. It describes how far the follower lags behind,
// and when the leader last received a message from it.
func (s *Story) follower(v *checker.Violation) string {
	var leader, follower Replica
	for _, r := range s.StatesAt(s.IndexAt(v.AtNs)) {
		switch {
		case r.Group != v.Group:
		case r.Node == v.Node:
			follower = r
		case r.Role == checker.Leader && r.Up && r.Term >= leader.Term:
			leader = r
		}
	}
	heard := int64(0)
	for i := range s.Messages {
		m := &s.Messages[i]
		if m.From == netmodel.Addr(v.Node) && m.To == netmodel.Addr(leader.Node) && m.ArriveNs <= v.AtNs {
			heard = max(heard, m.ArriveNs)
		}
	}
	since := int64(0) // when the log of the follower last grew
	for i := range s.Events {
		if e := &s.Events[i]; e.AtNs <= v.AtNs && e.Kind == OfNode && e.Engine.Kind == checker.EventEntry && e.Engine.Group == v.Group && e.Engine.Node == v.Node {
			since = e.AtNs
		}
	}
	return fmt.Sprintf("  because   node %d has stored nothing since %s, when it had entries up to %d; node %d has entries up to %d, and still hears from node %d, last at %s\n",
		v.Node, moment(since), follower.Last, leader.Node, leader.Last, v.Node, moment(heard))
}

func (x *Explanation) pivot(b *strings.Builder) {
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
		fmt.Fprintf(b, "Point of no return: between %s and %s\n", moment(p.SafeNs), moment(p.LostNs))
		fmt.Fprintf(b, "  If all faults end before, this %s does not happen. If they end after it, it happens all the same.\n\n", what)
	default:
		fmt.Fprintf(b, "Point of no return: %s%s\n", moment(p.LostNs), x.Story.during(p.SafeNs, p.LostNs))
		fmt.Fprintf(b, "  If all faults end earlier, this %s does not happen. If they end then or later, it happens all the same.\n\n", what)
	}
}

// during describes what happened between two times, so that the reader knows what made the failure
// inevitable. It describes the last event or, if there was none, a message that arrived. It returns
// "" if there was neither.
func (s *Story) during(safeNs, lostNs int64) string {
	t, text := newTeller(s), ""
	for i := range s.Events {
		e := &s.Events[i]
		if e.AtNs > lostNs {
			break
		}
		words := t.tell(e)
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
			text = fmt.Sprintf(", when a message of %v reaches %v (%s)", m.From, m.To, m.Text)
		}
	}
	return text
}

// events prints the events that explain the violation, with a column for each node. It returns the
// index of the event after which the states of the replicas should be shown.
func (x *Explanation) events(b *strings.Builder) int {
	s := x.Story
	lines, omitted := s.Slice(&x.Violation, x.Lines)
	fmt.Fprintf(b, "What led there%s\n", map[bool]string{true: fmt.Sprintf(" (--all shows %s)", Count(omitted, "more event"))}[omitted > 0])
	x.columns(b, s.Nodes)
	marks := []mark{{s.HealedNs, "all faults end"}}
	if x.Pivot != nil && !x.Pivot.Wide {
		marks = append(marks, mark{x.Pivot.LostNs, "the point of no return"})
	}
	for i := range lines {
		for k := range marks {
			if m := &marks[k]; m.atNs != 0 && lines[i].AtNs >= m.atNs {
				fmt.Fprintf(b, "  %11s  %s %s\n", moment(m.atNs), strings.Repeat("-", 3*len(s.Nodes)-1), m.text)
				m.atNs = 0
			}
		}
		x.line(b, s.Nodes, &lines[i])
	}
	b.WriteString("  o event  ! fault  X the event to which the check objects\n\n")
	return s.subject(&x.Violation).to
}

// columns prints the heads of the columns.
func (x *Explanation) columns(b *strings.Builder, nodes []uint64) {
	s := x.Story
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

func (x *Explanation) line(b *strings.Builder, nodes []uint64, l *Line) {
	fmt.Fprintf(b, "  %11s  ", moment(l.AtNs))
	for _, n := range nodes {
		sign := "."
		if slices.Contains(l.Nodes, n) {
			sign = map[bool]string{true: "!", false: "o"}[l.Fault]
			if l.Violates {
				sign = "X"
			}
		}
		fmt.Fprintf(b, "%-*s", x.Story.width(n), sign)
	}
	switch {
	case x.Story.OfPrograms():
		b.WriteString(x.Story.actor(l))
	case l.Client >= 0:
		fmt.Fprintf(b, "client %d ", l.Client)
	case l.Fault:
	case len(l.Nodes) > 1:
		nodes := slices.Clone(l.Nodes)
		slices.Sort(nodes)
		fmt.Fprintf(b, "each of %s ", nodeList(nodes))
	default:
		fmt.Fprintf(b, "%s ", nodeList(l.Nodes))
	}
	if x.Story.OfPrograms() { // a line of a log may be a whole stack
		b.WriteString(strings.ReplaceAll(l.Text, "\n", "\n                 "))
	} else {
		b.WriteString(l.Text)
	}
	if l.Times > 1 {
		fmt.Fprintf(b, " (%d times, until %s)", l.Times, moment(l.UntilNs))
	}
	b.WriteString("\n")
}

// replicas prints the state that the replicas had after an event. It omits groups that the
// violation is not about.
func (x *Explanation) replicas(b *strings.Builder, event int) {
	s := x.Story
	if event < 0 || event >= len(s.Events) {
		return
	}
	states := s.StatesAt(event)
	if len(states) == 0 {
		return // there is nothing to print: the history of a live cluster usually has no events of nodes
	}
	u := s.subject(&x.Violation)
	group := u.group
	at := s.Events[event].AtNs
	fmt.Fprintf(b, "Replicas%s at %s\n", s.partition(group), moment(at))
	t := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	where := "  node\t"
	if group == 0 {
		where = "  partition\tnode\t"
	}
	fmt.Fprintln(t, where+"role\tterm\tvote\tlast entry\tdurable\tcommitted\tapplied\tin sync\tclock")
	rows := 0
	for i := range states {
		r := &states[i]
		if group != 0 && r.Group != group || group == 0 && u.node != 0 && r.Node != u.node {
			continue
		}
		if rows++; rows > shownReplicas {
			continue
		}
		where = "  "
		if group == 0 {
			where = "  " + strings.TrimPrefix(s.partition(r.Group), " of ") + "\t"
		}
		fmt.Fprintf(t, "%s%d\t%s\t%s\t%s\n", where, r.Node, roleOf(r), r.numbers(), s.clockText(r.Node, at))
	}
	_ = t.Flush() // writing to memory cannot fail
	if rows > shownReplicas {
		fmt.Fprintf(b, "  and %s\n", Count(rows-shownReplicas, "more replica"))
	}
	b.WriteString("\n")
}

// shownReplicas is the largest number of replicas that are shown if a violation names no partition.
const shownReplicas = 20

func roleOf(r *Replica) string {
	switch {
	case r.Fenced != "":
		return "out of service"
	case r.Starts:
		return "starting"
	case !r.Up:
		return "down"
	case r.Alone:
		return "only copy"
	}
	return r.Role.String()
}

// numbers returns a part of the replica's row in the table of replicas: the cells from the term to
// the in-sync set.
func (r *Replica) numbers() string {
	if r.Alone {
		return fmt.Sprintf("-\t-\t%d\t%d\t-\t-\t-", r.Last, r.Durable)
	}
	return fmt.Sprintf("%d\t%s\t%d\t%d\t%d\t%d\t%s", r.Term, orDash(r.Vote), r.Last, r.Durable, r.Committed, r.Applied, inSync(r.InSync))
}

// partition returns a phrase that names the partition of a group, such as " of log/0".
func (s *Story) partition(group uint64) string {
	for i := range s.Groups {
		if g := &s.Groups[i]; g.ID == group && strings.HasPrefix(g.Topic, "(") {
			return " of the cluster's metadata"
		} else if g.ID == group && g.Topic != "" {
			return fmt.Sprintf(" of %s/%d", g.Topic, g.Partition)
		}
	}
	if group != 0 {
		return fmt.Sprintf(" of group %d", group)
	}
	return ""
}

func orDash(node uint64) string {
	if node == 0 {
		return "-"
	}
	return fmt.Sprint(node)
}

func inSync(nodes []uint64) string {
	if len(nodes) == 0 {
		return "-"
	}
	return strings.Trim(fmt.Sprint(nodes), "[]")
}

// clockText describes how far a node's clocks are ahead of the true time or behind it.
func (s *Story) clockText(node uint64, ns int64) string {
	monotonic, wall := s.ClockAt(node, ns)
	wrong := wall
	if max(monotonic, -monotonic) > max(wall, -wall) {
		wrong = monotonic
	}
	if wrong == 0 {
		return "right"
	}
	sign := ""
	if wrong > 0 {
		sign = "+"
	}
	return sign + time.Duration(wrong).Round(time.Millisecond).String()
}
