package delivery

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker/models/span"
)

// Outage is an event that may take what a server has not synced, such as a power loss.
type Outage struct {
	What    string // as in "the power loss of db"
	AtNs    int64
	SinceNs int64 // What was acknowledged before this time has been synced.
	UntilNs int64 // What begins after this time is not affected.
}

// window judges the items that one read or drain lacks, in a queue that may lose its newest items in an outage.
type window struct {
	outages []Outage
	kept    []*Op // for each outage, the last add before it whose item was found after it, or nil
}

// newWindow returns nil if the queue may lose nothing. foundBy returns the operation that has found an item, or nil.
func (h *History) newWindow(foundBy func(*item) *Op) *window {
	if h.Outages == nil {
		return nil
	}
	w := &window{outages: h.Outages()}
	w.kept = make([]*Op, len(w.outages))
	for _, it := range h.known {
		add, attempts := it.attempts()
		found := foundBy(it)
		if found == nil || attempts != 1 || !add.OK() { // It may have been added after the outage.
			continue
		}
		for i, o := range w.outages {
			if add.EndedNs < o.AtNs && found.BeganNs > o.UntilNs && (w.kept[i] == nil || add.began > w.kept[i].began) {
				w.kept[i] = add
			}
		}
	}
	return w
}

// excuses reports whether outages explain the loss of each copy of an item that was there when the read began.
func (w *window) excuses(it *item, read *Op) bool { return w != nil && w.unexplained(it, read) == nil }

// unexplained returns an operation that has shown the item to be there, and whose effect no outage can have taken.
func (w *window) unexplained(it *item, read *Op) *Op {
	for _, shown := range append([]*Op{it.known}, it.adds...) {
		if shown.OK() && shown.ended < read.began {
			if outage, kept := w.cause(shown); outage == nil || kept != nil {
				return shown
			}
		}
	}
	return nil
}

// cause returns an outage that has followed an operation closely enough to undo it, or nil. If each such outage has
// spared a later add, it also returns that add.
func (w *window) cause(shown *Op) (outage *Outage, kept *Op) {
	for i, o := range w.outages {
		if shown.EndedNs < o.SinceNs || shown.BeganNs > o.UntilNs {
			continue
		}
		outage = &w.outages[i]
		kept = w.kept[i]
		if kept == nil || kept.began < shown.ended {
			return outage, nil
		}
	}
	return outage, kept
}

// finding returns the finding for a loss without an excuse, and says why there is none. The read is the first of ops.
func (w *window) finding(it *item, title, sentence string, ops []*Op) *Finding {
	if w == nil {
		return newFinding(title, sentence, ops...)
	}
	shown := w.unexplained(it, ops[0])
	if outage, kept := w.cause(shown); kept != nil {
		sentence += fmt.Sprintf(". The later %s has survived %s at %s", kept.items[0], outage.What, span.Seconds(outage.AtNs))
		return newFinding(Hole, sentence, ops[0], shown, kept)
	}
	for _, o := range w.outages {
		if o.AtNs > shown.EndedNs {
			age := time.Duration(o.AtNs - shown.EndedNs).Round(time.Millisecond)
			return newFinding(title, fmt.Sprintf("%s. It was %v old at %s", sentence, age, o.What), ops...)
		}
	}
	return newFinding(title, sentence+". No server has gone down since it was added", ops...)
}
