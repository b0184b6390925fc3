package enginestory

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

func (x explanation) violation(b *strings.Builder) {
	v := &x.Violation
	if want := recordOf(v.Oracle).About; want != "" { // docs/reference/oracles.md has the exceptions
		b.WriteString(story.Labelled("expected", want) + "\n")
	}
	_, more, _ := strings.Cut(v.Message, "\n") // such as the requests that contradict each other
	label, indent := "got", ""
	if meaningOf(v.Oracle) != "" { // otherwise the opening has the message
		b.WriteString(story.Labelled(label, x.Story.named(v)) + "\n")
		label, indent = "", "  "
	}
	for _, text := range []string{story.Brief(more), v.Details} {
		for line := range strings.Lines(text) {
			if line = strings.TrimRight(line, "\n"); line != "" {
				b.WriteString(story.Labelled(label, indent+line) + "\n")
				label = ""
			}
		}
	}
	if v.Oracle == checker.ISRAccuracy {
		b.WriteString(x.Story.follower(v))
	}
	if x.Others > 0 {
		fmt.Fprintf(b, "  and %s, which sim run lists\n", story.Count(x.Others, "further violation"))
	}
	b.WriteString("\n")
}

// meaningOf explains the violations of an oracle. It returns "" for the checks of tests and scenarios, of which only the
// message says what was promised.
func meaningOf(oracle string) string {
	return recordOf(oracle).Meaning + ofPrograms[oracle]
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
func (s nodeStory) follower(v *checker.Violation) string {
	var leader, follower story.Replica
	for _, r := range s.StatesAt(s.IndexAt(v.AtNs)) {
		switch {
		case r.Group != v.Group:
		case r.Node == v.Node:
			follower = r
		case r.Role == checker.Leader && r.Up && r.Term >= leader.Term:
			leader = r
		}
	}
	heard := s.lastHeard(v.Node, leader.Node, v.AtNs)
	since := int64(0) // when the log of the follower last grew
	for i := range s.Events {
		if e := &s.Events[i]; e.AtNs <= v.AtNs && e.Kind == story.OfNode && e.Engine.Kind == checker.EventEntry && e.Engine.Group == v.Group && e.Engine.Node == v.Node {
			since = e.AtNs
		}
	}
	return fmt.Sprintf("  because   node %d has stored nothing since %s, when it had entries up to %d; node %d has entries up to %d, and still hears from node %d, last at %s\n",
		v.Node, story.Moment(since), follower.Last, leader.Node, leader.Last, v.Node, story.Moment(heard))
}

// lastHeard returns the last time up to atNs at which a message of one node has reached another, or 0.
func (s nodeStory) lastHeard(from, to uint64, atNs int64) (heard int64) {
	for i := range s.Messages {
		m := &s.Messages[i]
		if m.From == netmodel.Addr(from) && m.To == netmodel.Addr(to) && arrival(m) <= atNs {
			heard = max(heard, arrival(m))
		}
	}
	return heard
}

// events prints the events that explain the violation, with a column for each node. It returns the
// index of the event after which the states of the replicas should be shown.
func (x explanation) events(b *strings.Builder) int {
	s := x.Story
	lines, omitted := s.slice(&x.Violation, x.Lines)
	fmt.Fprintf(b, "What led there%s\n", map[bool]string{true: fmt.Sprintf(" (--all shows %s)", story.Count(omitted, "more event"))}[omitted > 0])
	story.WriteColumns(b, s.Story, s.Nodes)
	type mark struct {
		atNs int64
		text string
	}
	marks := []mark{{s.HealedNs, "all faults end"}}
	if x.Pivot != nil && !x.Pivot.Wide {
		marks = append(marks, mark{x.Pivot.LostNs, "the point of no return"})
	}
	for i := range lines {
		for k := range marks {
			if m := &marks[k]; m.atNs != 0 && lines[i].AtNs >= m.atNs {
				fmt.Fprintf(b, "  %11s  %s %s\n", story.Moment(m.atNs), strings.Repeat("-", 3*len(s.Nodes)-1), m.text)
				m.atNs = 0
			}
		}
		story.WriteLine(b, s.Story, s.Nodes, &lines[i])
	}
	b.WriteString("  o event  ! fault  X the event to which the check objects\n\n")
	return s.subject(&x.Violation).to
}

// replicas prints the state that the replicas had after an event. It omits groups that the
// violation is not about.
func (x explanation) replicas(b *strings.Builder, u *subject, event int) {
	s := x.Story
	if event < 0 || event >= len(s.Events) {
		return
	}
	states := s.StatesAt(event)
	if len(states) == 0 {
		return // there is nothing to print: the history of a live cluster usually has no events of nodes
	}
	group := u.group
	at := s.Events[event].AtNs
	fmt.Fprintf(b, "Replicas%s at %s\n", s.partition(group), story.Moment(at))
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
		fmt.Fprintf(t, "%s%d\t%s\t%s\t%s\n", where, r.Node, roleOf(r), numbers(r), s.clockText(r.Node, at))
	}
	_ = t.Flush() // writing to memory cannot fail
	if rows > shownReplicas {
		fmt.Fprintf(b, "  and %s\n", story.Count(rows-shownReplicas, "more replica"))
	}
	b.WriteString("\n")
}

// shownReplicas is the largest number of replicas that are shown if a violation names no partition.
const shownReplicas = 20

func roleOf(r *story.Replica) string {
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
func numbers(r *story.Replica) string {
	if r.Alone {
		return fmt.Sprintf("-\t-\t%d\t%d\t-\t-\t-", r.Last, r.Durable)
	}
	return fmt.Sprintf("%d\t%s\t%d\t%d\t%d\t%d\t%s", r.Term, orDash(r.Vote), r.Last, r.Durable, r.Committed, r.Applied, inSync(r.InSync))
}

// partition returns a phrase that names the partition of a group, such as " of log/0".
func (s nodeStory) partition(group uint64) string {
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
func (s nodeStory) clockText(node uint64, ns int64) string {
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
