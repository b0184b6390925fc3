package delivery

import (
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
)

// Verb is what an operation does.
type Verb string

// The verbs.
const (
	Add     Verb = "add"
	Take    Verb = "take"    // it removes items
	Drain   Verb = "drain"   // a take after which the queue is empty
	Members Verb = "members" // it reads all items, and removes none
)

// History has the operations on one queue or set, which starts empty. Record events in the order in which they happen.
type History struct {
	// Outages, unless it is nil, returns the events so far in which the newest items may have been lost, in their order.
	Outages func() []Outage
	// OnlyAcknowledged lets an item vanish that was read, but whose add was never acknowledged.
	OnlyAcknowledged bool

	clock  int64
	ops    []*Op   // in the order of their beginnings
	taken  []*Op   // the takes and drains that were acknowledged, in the order of their ends
	known  []*item // those that were acknowledged or delivered, in the order of item.known
	byText map[string]*item

	lacking, misread *Finding // the first read of all members that lacks an item, and the first in a wrong order
}

// NewHistory returns an empty history.
func NewHistory() *History { return &History{byText: map[string]*item{}} }

// Op is an operation that has begun. Until it ends, its outcome is unknown.
type Op struct {
	span.Span
	history      *History
	verb         Verb
	party        string  // the producer or consumer
	items        []*item // the one that is added, or those that were taken; for members, only the last one
	count        int     // how many it has returned
	due          int     // the length of History.known at its beginning
	began, ended int64
}

type item struct {
	text  string
	adds  []*Op
	takes []*Op // once for each delivery, in the order of their ends
	known *Op   // the first operation whose end has shown that the item is there
	first *Op   // the first that has returned it

	read     *Op // the latest read of all members that has it
	copies   int // in that read
	fullest  *Op // the read that has most copies
	mostRead int
}

// Add begins to add an item. The producer is "" unless the queue keeps the order of its items in flight.
func (h *History) Add(text, producer string, s span.Span) *Op {
	o, it := h.Begin(Add, producer, s), h.item(text)
	o.items, it.adds = []*item{it}, append(it.adds, o)
	return o
}

// Begin begins an operation that returns items.
func (h *History) Begin(verb Verb, consumer string, s span.Span) *Op {
	h.clock++
	o := &Op{Span: s, history: h, verb: verb, party: consumer, due: len(h.known), began: h.clock}
	h.ops = append(h.ops, o)
	return o
}

func (h *History) item(text string) *item {
	it := h.byText[text]
	if it == nil {
		it = &item{text: strings.Clone(text)} // the text may be a part of a long line
		h.byText[it.text] = it
	}
	return it
}

// Returns reports whether the operation ends with items.
func (o *Op) Returns() bool { return o.verb != Add }

// End records the outcome, and the items that an acknowledged operation has returned.
func (o *Op) End(outcome checker.Outcome, texts []string, nowNs int64) {
	h := o.history
	h.clock++
	o.Outcome, o.EndedNs, o.ended = outcome, nowNs, h.clock
	if !o.OK() {
		return
	}
	if o.verb == Add {
		h.know(o.items[0], o)
		return
	}
	o.items, o.count = make([]*item, len(texts)), len(texts)
	for i, text := range texts {
		it := h.item(text)
		h.know(it, o)
		if o.items[i] = it; it.first == nil {
			it.first = o
		}
		if o.verb != Members {
			it.takes = append(it.takes, o)
		}
	}
	if o.verb == Members {
		h.checkMembers(o)
	} else {
		h.taken = append(h.taken, o)
	}
}

func (h *History) know(it *item, by *Op) {
	if it.known == nil {
		it.known, h.known = by, append(h.known, it)
	}
}

func (it *item) String() string { return span.Quote(it.text) }

// attempts returns the adds of an item that have not failed, as far as is known.
func (it *item) attempts() (first *Op, count int) {
	for _, o := range it.adds {
		if o.Outcome == checker.Failed {
			continue
		}
		if count++; first == nil {
			first = o
		}
	}
	return first, count
}

// String describes the operation and its outcome.
func (o *Op) String() string {
	const mostListed = 4
	switch {
	case o.verb == Add:
		return o.Line(fmt.Sprint("add ", o.items[0]), "ok")
	case o.count == len(o.items) && o.count <= mostListed:
		return o.Line(string(o.verb), fmt.Sprint(o.items))
	}
	return o.Line(string(o.verb), fmt.Sprintf("%d items, the last is %s", o.count, o.items[len(o.items)-1]))
}
