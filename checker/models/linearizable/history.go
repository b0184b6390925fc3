package linearizable

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// The verbs of operations.
const (
	Put    = "put"
	Get    = "get"
	Swap   = "swap"
	Append = "append"
	Read   = "read"
)

// never is the return of an operation that may take effect at any later time.
const never = math.MaxInt64

// Op is a recorded operation.
type Op struct {
	verb       string
	of         *object
	old, value string   // the value that is written, or that a get has returned
	values     []string // what a read has returned
	by         netmodel.Addr
	outcome    checker.Outcome

	// call and ret order the events of a run, also those of one virtual moment. Unless the outcome is OK, ret is never.
	call, ret     int64
	callNs, retNs int64 // true time; retNs is negative while there is no answer
}

// Verb returns one of the verbs of operations.
func (o *Op) Verb() string { return o.verb }

func (o *Op) ok() bool     { return o.outcome == checker.OK }
func (o *Op) writes() bool { return o.verb != Get && o.verb != Read }

// object is a key of the map, or a log. Objects do not depend on each other, so each is judged alone.
type object struct {
	objectName
	ops []*Op // in the order of their calls

	longest  *Op // of the reads of a log that agree with each other; the others share its values
	diverges *Op // the first read that does not agree with longest, which stays as it is from then on
}

type objectName struct {
	name string
	log  bool
}

// History has the operations of a run.
type History struct {
	clock   int64 // advances by two, so that a search has room for its end between two events
	Counts  runs.OpCounts
	objects []*object
	byName  map[objectName]*object
}

// Begin records a call. The words are the name of the object and the arguments.
func (h *History) Begin(verb string, words []string, by netmodel.Addr, nowNs int64) *Op {
	name := objectName{words[0], verb == Append || verb == Read}
	of := h.byName[name]
	if of == nil {
		if of = (&object{objectName: name}); h.byName == nil {
			h.byName = map[objectName]*object{}
		}
		h.byName[name], h.objects = of, append(h.objects, of)
	}
	h.CountBegin()
	o := &Op{verb: verb, of: of, by: by, outcome: checker.Unknown, call: h.clock, ret: never, callNs: nowNs, retNs: -1}
	if o.writes() {
		o.value = words[len(words)-1]
	}
	if verb == Swap {
		o.old = words[1]
	}
	of.ops = append(of.ops, o)
	return o
}

// Empty reports whether no operation of any model has begun.
func (h *History) Empty() bool { return h.clock == 0 }

// CountBegin counts the call of an operation of any model.
func (h *History) CountBegin() {
	h.clock += 2
	h.Counts.Unknown++
	h.Counts.Unanswered++
}

// CountEnd counts its return.
func (h *History) CountEnd(outcome checker.Outcome) {
	h.clock += 2
	h.Counts.Unknown--
	h.Counts.Unanswered--
	h.Counts.Add(outcome)
}

// End records a return.
func (h *History) End(o *Op, outcome checker.Outcome, values []string, nowNs int64) {
	h.CountEnd(outcome)
	if o.outcome, o.retNs = outcome, nowNs; !o.ok() {
		return
	}
	o.ret = h.clock
	switch o.verb {
	case Get:
		o.value = values[0]
	case Read:
		o.of.addRead(o, values)
	}
}

// finding is what is wrong with the operations of an object.
type finding struct {
	title string // the same for all findings of a kind
	text  string
	last  *Op   // the answer that has made it certain
	with  []*Op // further operations that matter; may have nil
}

// Judge reports the objects whose operations are not linearizable. name returns the name of a program.
func (h *History) Judge(found *runs.Findings, name func(netmodel.Addr) string) {
	for _, of := range h.objects {
		if !slices.ContainsFunc(of.ops, func(o *Op) bool { return o.ok() && o.verb != Put && o.verb != Append }) {
			continue // without an answer that tells a value, any order would do
		}
		judge := judgeRegister
		if of.log {
			judge = judgeLog
		}
		found.Count(checker.Linearizability, uint64(len(of.ops)))
		if f := judge(of); f != nil {
			found.Include(checker.Violation{
				Oracle: checker.Linearizability, AtNs: f.last.retNs, Message: f.message(name),
			})
			if f.title == notProven {
				return // the run has failed, and each further search may take as long
			}
		}
	}
}

// mostShown limits the operations in a message.
const mostShown = 12

func (f *finding) message(name func(netmodel.Addr) string) string {
	shown := []*Op{f.last}
	for _, o := range f.with {
		if o != nil && !slices.Contains(shown, o) && len(shown) < mostShown {
			shown = append(shown, o)
		}
	}
	slices.SortFunc(shown, func(a, b *Op) int { return cmp.Compare(a.call, b.call) })
	lines := []string{f.title, f.text + ":"}
	for _, o := range shown {
		end := "the end"
		if o.retNs >= 0 {
			end = span.Seconds(o.retNs)
		}
		lines = append(lines, fmt.Sprintf("%s to %s, %s: %s", span.Seconds(o.callNs), end, name(o.by), o))
	}
	return strings.Join(lines, "\n")
}

// String describes the operation and its outcome.
func (o *Op) String() string {
	call, result := o.verb+" "+span.Quote(o.of.name), "ok"
	switch o.verb {
	case Put, Append:
		call += " " + span.Quote(o.value)
	case Swap:
		call += " from " + span.Quote(o.old) + " to " + span.Quote(o.value)
	case Get:
		result = span.Quote(o.value)
	case Read:
		result = fmt.Sprintf("length %d", len(o.values))
		if n := len(o.values); n > 0 {
			result += ", ends with " + span.Quote(o.values[n-1])
		}
	}
	switch o.outcome {
	case checker.Failed:
		result = "failed"
	case checker.Unknown:
		result = "unknown"
	default:
	}
	return call + " -> " + result
}

// latest returns the operation that matches and was called last, or nil.
func (of *object) latest(matches func(*Op) bool) *Op {
	for _, o := range slices.Backward(of.ops) {
		if matches(o) {
			return o
		}
	}
	return nil
}
