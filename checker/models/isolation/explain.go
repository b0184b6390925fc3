package isolation

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker/models/span"
)

// The limits of a text.
const (
	mostEdges  = 12
	mostSteps  = 8
	mostValues = 3
)

// cast has the transactions and keys that a text mentions. The transactions are called T1, T2 and so on.
type cast struct {
	transactions []*Transaction
	keys         []*key
	inCycle      int // if not 0, the transactions after so many only explain an edge, and are called U1, U2 and so on
}

func (c *cast) name(t *Transaction) string {
	if !slices.Contains(c.transactions, t) {
		c.transactions = append(c.transactions, t)
	}
	n := slices.Index(c.transactions, t) + 1
	if c.inCycle > 0 && n > c.inCycle {
		return fmt.Sprint("U", n-c.inCycle)
	}
	return fmt.Sprint("T", n)
}

// say formats a sentence with %s for each argument, which may be a transaction, a key or a value.
func (c *cast) say(format string, args ...any) string {
	words := make([]any, len(args))
	for i, arg := range args {
		switch arg := arg.(type) {
		case *Transaction:
			words[i] = c.name(arg)
		case *key:
			words[i], c.keys = span.Quote(arg.name), append(c.keys, arg)
		case *value:
			words[i] = span.Quote(arg.text)
		default:
			words[i] = fmt.Sprint(arg)
		}
	}
	return fmt.Sprintf(format, words...)
}

// line describes a transaction. Of a long one, it only shows steps on the keys that were mentioned.
func (c *cast) line(t *Transaction) string {
	var steps []string
	for _, s := range t.steps {
		if len(t.steps) <= mostSteps || len(steps) < mostSteps && slices.Contains(c.keys, s.key) {
			steps = append(steps, s.String())
		}
	}
	if more := len(t.steps) - len(steps); more > 0 {
		steps = append(steps, fmt.Sprintf("other steps: %d", more))
	}
	role := [...]string{Stale: " (stale)", Final: " (final)"}[t.role]
	return c.name(t) + role + ": " + t.Line(cmp.Or(strings.Join(steps, "; "), "no steps"), "ok")
}

func (s step) String() string {
	name := span.Quote(s.key.name)
	switch {
	case s.saw != nil && s.key.list:
		return "read " + name + " " + s.key.text(s.saw)
	case s.saw != nil:
		return "get " + name + " " + s.key.text(s.saw)
	case s.key.list:
		return "append " + name + " " + span.Quote(s.own.text)
	}
	return "put " + name + " " + span.Quote(s.own.text)
}

// text returns the value of a register, or the end of a list.
func (k *key) text(n *node) string {
	if !k.list {
		return span.Quote(n.last.text)
	}
	var values []string
	for ; n.length > 0 && len(values) < mostValues; n = n.parent {
		values = append(values, span.Quote(n.last.text))
	}
	if n.length > 0 {
		values = append(values, fmt.Sprintf("(%d more)", n.length))
	}
	slices.Reverse(values)
	return "[" + strings.Join(values, " ") + "]"
}

// reportCycle adds an anomaly that is a cycle, unless there is one of its kind.
func (a *analysis) reportCycle(k kind, cycle []edge) {
	if a.has(k) {
		return
	}
	if slices.ContainsFunc(cycle, func(e edge) bool { return e.relation != ww }) { // otherwise writes may be interleaved
		cycle = a.abridge(cycle)
	}
	earliest := slices.Index(cycle, slices.MinFunc(cycle, func(e, f edge) int { return cmp.Compare(e.from, f.from) }))
	cycle = slices.Concat(cycle[earliest:], cycle[:earliest])
	c := &cast{inCycle: min(len(cycle), mostEdges+1)}
	for _, e := range cycle[:c.inCycle] {
		c.name(a.transactions[e.from])
	}
	var reasons []string
	for _, e := range cycle[:min(len(cycle), mostEdges)] {
		pair := c.say("%s before %s", a.transactions[e.from], a.transactions[e.to])
		reasons = append(reasons, fmt.Sprintf("%s (%s): %s.", pair, a.label(c, e), a.reason(c, e)))
	}
	if more := len(cycle) - mostEdges; more > 0 {
		reasons = append(reasons, fmt.Sprintf("Further steps of this kind lead back to T1: %d.", more))
	}
	a.add(k, c, "Each of these transactions must precede the next, and the last one the first", reasons)
}

// abridge leaves out the transactions of a cycle that only stand between two others in a list or in a session.
func (a *analysis) abridge(cycle []edge) []edge {
	first := slices.IndexFunc(cycle, func(e edge) bool { return e.relation == rw })
	cycle = slices.Concat(cycle[max(first, 0):], cycle[:max(first, 0)])
	short := []edge{cycle[0]}
	for i := 1; i < len(cycle); i++ {
		last, e := &short[len(short)-1], cycle[i]
		sameKey := a.keyOf(*last) == a.keyOf(e)
		switch {
		case last.from == e.to, last.inferred, e.inferred:
			short = append(short, e)
		case sameKey && last.relation == ww && e.relation&(ww|wr) != 0, last.relation == session && e.relation == session:
			e.from = last.from
			*last = e
		case sameKey && last.relation == rw && e.relation == ww && cycle[(i+1)%len(cycle)].relation != rw:
			last.to = e.to
		default:
			short = append(short, e)
		}
	}
	return short
}

// keyOf returns the key from which an edge comes, or nil.
func (a *analysis) keyOf(e edge) *key {
	switch {
	case e.relation == rw:
		return a.transactions[e.from].steps[e.step].key
	case e.relation&(ww|wr) != 0:
		return a.transactions[e.to].steps[e.step].key
	}
	return nil
}

// writesTo returns the first and the last write of a transaction that has written a key.
func (t *Transaction) writesTo(k *key) (first, last *value) {
	first = t.steps[slices.IndexFunc(t.steps, func(s step) bool { return s.key == k && s.saw == nil })].own
	for last = first; last.next != nil; {
		last = last.next
	}
	return first, last
}

// label returns a few words for an edge.
func (a *analysis) label(c *cast, e edge) string {
	words := [...]string{ww: "ww", wr: "wr", rw: "rw", session: "session", realtime: "real time"}[e.relation]
	if k := a.keyOf(e); k != nil {
		return c.say("%s %s", words, k)
	}
	return words
}

// reason returns a sentence that says why an edge is there.
func (a *analysis) reason(c *cast, e edge) (why string) {
	if e.inferred {
		return a.inferredReason(c, e)
	}
	t, u, k := a.transactions[e.from], a.transactions[e.to], a.keyOf(e)
	switch e.relation {
	case session:
		return c.say("%s was acknowledged before %s began, in the same session", t, u)
	case realtime:
		return c.say("%s was acknowledged before %s began", t, u)
	case wr:
		_, v := t.writesTo(k)
		return c.say("%s has written %s to %s, and %s has read that", t, v, k, u)
	case ww:
		v, _ := t.writesTo(k)
		later := u.steps[e.step].own
		if a.ofValue[later.id].position == 0 {
			return c.say("%s has appended %s to %s, and a read has that without %s's %s", t, v, k, u, later)
		}
		return c.say("%s has appended %s to %s, and a read has %s's %s after it", t, v, k, u, later)
	default: // rw
	}
	_, later := u.writesTo(k)
	saw := t.steps[e.step].saw
	switch {
	case k.list:
		why = c.say("%s has read %s without %s, which %s has appended", t, k, later, u)
	case saw.parent == nil:
		why = c.say("%s has found %s missing, and %s has put %s there", t, k, u, later)
	case slices.ContainsFunc(u.steps, func(s step) bool { return s.saw == saw }):
		why = c.say("%s has read %s from %s, which %s has read too, and replaced with %s", t, saw.last, k, u, later)
	default:
		why = c.say("%s has read %s from %s, which was acknowledged before %s began and put %s there", t, saw.last, k, u, later)
	}
	return why
}

// inferredReason says why an inferred edge is there, and how the order of its two values is known.
func (a *analysis) inferredReason(c *cast, e edge) string {
	t := a.transactions[e.from]
	u := a.transactions[e.to]
	k := a.keyOf(e)
	first := sighting{by: t}
	if e.relation == rw {
		first.value = t.steps[e.step].saw.last
	} else {
		_, first.value = t.writesTo(k)
	}
	_, later := u.writesTo(k)
	i := a.inferred(first.value, later)
	what := c.say("%s has %s, and %s has written %s to %s later", t, first, u, later, k)
	if i.path == nil {
		return c.say("%s, because the final transaction %s must see %s and has %s", what, i.later.by, first.value, i.later)
	}
	var steps []string
	for _, step := range i.path[:min(len(i.path), mostSteps)] {
		steps = append(steps, c.say("%s, %s", a.transactions[step.from], a.label(c, step)))
	}
	if len(i.path) > mostSteps {
		steps = append(steps, "...")
	}
	return c.say("%s, because %s, which has %s, precedes %s, which has %s (%s, %s)",
		what, i.earlier.by, i.earlier, i.later.by, i.later, strings.Join(steps, ", "), i.later.by)
}

func (s sighting) String() string {
	if s.writes() {
		return "written " + span.Quote(s.value.text)
	}
	return "read " + span.Quote(s.value.text)
}

// Link is a transaction of a cycle, with the edge that leaves it.
type Link struct {
	Name, Span, Outcome string   // such as "T1", "0.100000s to 0.200000s, client" and "ok"
	Steps               []string // such as `append "x" "1"`
	Label, Why          string   // of the edge; empty where the text leaves out the rest of a long cycle
}

const quoted = `"(?:[^"\\]|\\.)*"`

var (
	transactionLine = regexp.MustCompile(`(?m)^(T\d+(?: \(\w+\))?): (.*?): (.*) -> (\w+)$`)
	edgeLine        = regexp.MustCompile(`(?m)^T\d+ before T\d+ \(((?:` + quoted + `|[^")])+)\): (.*)$`)
	stepInLine      = regexp.MustCompile(`(?:` + quoted + `|[^";])+`)
)

// CycleIn returns the cycle that a message with the text of an anomaly describes, or nil. A message is all that reports
// keep of a failure.
func CycleIn(message string) (cycle []Link) {
	edges := edgeLine.FindAllStringSubmatch(message, -1)
	if len(edges) == 0 {
		return nil
	}
	for i, t := range transactionLine.FindAllStringSubmatch(message, -1) {
		link := Link{Name: t[1], Span: t[2], Outcome: t[4]}
		for _, s := range stepInLine.FindAllString(t[3], -1) {
			link.Steps = append(link.Steps, strings.TrimSpace(s))
		}
		if i < len(edges) {
			link.Label, link.Why = edges[i][1], edges[i][2]
		}
		cycle = append(cycle, link)
	}
	return cycle
}
