package expected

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
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// The verbs of operations.
const (
	put  = "put"
	get  = "get"
	swap = "swap"
	add  = "append"
	read = "read"
)

// never is the return of an operation that may take effect at any later time.
const never = math.MaxInt64

// op is a recorded operation.
type op struct {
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

func (o *op) ok() bool     { return o.outcome == checker.OK }
func (o *op) writes() bool { return o.verb != get && o.verb != read }

// object is a key of the map, or a log. Objects do not depend on each other, so each is judged alone.
type object struct {
	objectName
	ops []*op // in the order of their calls

	longest  *op // of the reads of a log that agree with each other; the others share its values
	diverges *op // the first read that does not agree with longest, which stays as it is from then on
}

type objectName struct {
	name string
	log  bool
}

// history has the operations of a run.
type history struct {
	clock   int64 // advances by two, so that a search has room for its end between two events
	counts  runs.OpCounts
	objects []*object
	byName  map[objectName]*object
}

// begin records a call. The words are the name of the object and the arguments.
func (h *history) begin(verb string, words []string, by netmodel.Addr, nowNs int64) *op {
	name := objectName{words[0], verb == add || verb == read}
	of := h.byName[name]
	if of == nil {
		if of = (&object{objectName: name}); h.byName == nil {
			h.byName = map[objectName]*object{}
		}
		h.byName[name], h.objects = of, append(h.objects, of)
	}
	h.countBegin()
	o := &op{verb: verb, of: of, by: by, outcome: checker.Unknown, call: h.clock, ret: never, callNs: nowNs, retNs: -1}
	if o.writes() {
		o.value = words[len(words)-1]
	}
	if verb == swap {
		o.old = words[1]
	}
	of.ops = append(of.ops, o)
	return o
}

// countBegin counts the call of an operation of any model.
func (h *history) countBegin() {
	h.clock += 2
	h.counts.Unknown++
	h.counts.Unanswered++
}

// countEnd counts its return.
func (h *history) countEnd(outcome checker.Outcome) {
	h.clock += 2
	h.counts.Unknown--
	h.counts.Unanswered--
	h.counts.Add(outcome)
}

// end records a return.
func (h *history) end(o *op, outcome checker.Outcome, values []string, nowNs int64) {
	h.countEnd(outcome)
	if o.outcome, o.retNs = outcome, nowNs; !o.ok() {
		return
	}
	o.ret = h.clock
	switch o.verb {
	case get:
		o.value = values[0]
	case read:
		o.of.addRead(o, values)
	}
}

// finding is what is wrong with the operations of an object.
type finding struct {
	title string // the same for all findings of a kind
	text  string
	last  *op   // the answer that has made it certain
	with  []*op // further operations that matter; may have nil
}

// judge reports the objects whose operations are not linearizable.
func (h *history) judge(found *runs.Findings, names timeline.Names) {
	for _, of := range h.objects {
		if !slices.ContainsFunc(of.ops, func(o *op) bool { return o.ok() && o.verb != put && o.verb != add }) {
			continue // without an answer that tells a value, any order would do
		}
		judge := judgeRegister
		if of.log {
			judge = judgeLog
		}
		found.Count(checker.Linearizability, uint64(len(of.ops)))
		if f := judge(of); f != nil {
			found.Include(checker.Violation{Oracle: checker.Linearizability, AtNs: f.last.retNs, Message: f.message(names)})
			if f.title == notProven {
				return // the run has failed, and each further search may take as long
			}
		}
	}
}

// mostShown limits the operations in a message.
const mostShown = 12

func (f *finding) message(names timeline.Names) string {
	shown := []*op{f.last}
	for _, o := range f.with {
		if o != nil && !slices.Contains(shown, o) && len(shown) < mostShown {
			shown = append(shown, o)
		}
	}
	slices.SortFunc(shown, func(a, b *op) int { return cmp.Compare(a.call, b.call) })
	lines := []string{f.title, f.text + ":"}
	for _, o := range shown {
		end := "the end"
		if o.retNs >= 0 {
			end = span.Seconds(o.retNs)
		}
		lines = append(lines, fmt.Sprintf("%s to %s, %s: %s", span.Seconds(o.callNs), end, nameOf(names, o.by), o))
	}
	return strings.Join(lines, "\n")
}

// String describes the operation and its outcome.
func (o *op) String() string {
	call, result := o.verb+" "+span.Quote(o.of.name), "ok"
	switch o.verb {
	case put, add:
		call += " " + span.Quote(o.value)
	case swap:
		call += " from " + span.Quote(o.old) + " to " + span.Quote(o.value)
	case get:
		result = span.Quote(o.value)
	case read:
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
func (of *object) latest(matches func(*op) bool) *op {
	for _, o := range slices.Backward(of.ops) {
		if matches(o) {
			return o
		}
	}
	return nil
}
