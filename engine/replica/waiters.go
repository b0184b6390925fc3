package replica

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/machine"
)

// waiters holds the proposals of this leader's term, in log order, until their entries are
// acknowledged. A proposal whose deadline passes is answered at once, but stays in the queue until its
// entry is applied. When leadership is lost, all proposals are answered and removed.
type waiters struct {
	queue   []*proposal // sorted by index
	head    int         // number of proposals at the beginning of queue that are acknowledged
	applied int         // number of proposals at the beginning of queue whose entries are applied
	soonest time.Duration
}

func (w *waiters) len() int { return len(w.queue) - w.head }

func (w *waiters) add(p *proposal) {
	if w.len() == 0 || p.deadline < w.soonest {
		w.soonest = p.deadline
	}
	w.queue = append(w.queue, p)
}

// apply is called when an entry was applied. If a proposal has this term and index, apply stores
// two values in the proposal: the entry's result, and the log end offset after the entry.
func (w *waiters) apply(term, index uint64, result machine.Result, end int64) {
	for w.applied < len(w.queue) && w.queue[w.applied].index <= index {
		p := w.queue[w.applied]
		if p.index == index && p.term == term {
			p.applied, p.result, p.end = true, result, end
		}
		w.applied++
	}
}

// acknowledge answers the proposals up to and including the given index of the log, as far as the
// log is applied. Before it answers a proposal with success, it passes the proposal to the function
// `each`. Proposals that were answered at their deadline need no acknowledgement, which may never come.
func (w *waiters) acknowledge(index uint64, each func(*proposal)) {
	for w.head < w.applied && (w.queue[w.head].index <= index || w.queue[w.head].done == nil) {
		p := w.queue[w.head]
		w.queue[w.head] = nil
		w.head++
		switch {
		case p.done == nil: // the proposal was answered at its deadline
		case p.applied:
			each(p)
			p.finish(Outcome{Term: p.term, Index: p.index, Result: p.result})
		default: // another entry was applied at this index, because this replica lost its leadership
			p.finish(Outcome{Err: ErrNotLeader, Unknown: true})
		}
	}
	w.compact()
}

// compact removes answered proposals from the queue when they take up much of it.
func (w *waiters) compact() {
	if w.head == len(w.queue) {
		w.queue, w.head, w.applied = w.queue[:0], 0, 0
	} else if w.head > 1024 && w.head > len(w.queue)/2 {
		n := copy(w.queue, w.queue[w.head:])
		clear(w.queue[n:])
		w.queue, w.applied, w.head = w.queue[:n], w.applied-w.head, 0
	}
}

// expire answers the proposals whose deadline has passed. Their outcome is unknown.
func (w *waiters) expire(now time.Duration) {
	if w.len() == 0 || now < w.soonest {
		return
	}
	pending := w.queue[w.head:]
	w.soonest = now + time.Hour
	for _, p := range pending {
		switch {
		case p.done == nil:
		case p.deadline <= now:
			p.finish(Outcome{Err: ErrUnacknowledged, Unknown: true, Term: p.term, Index: p.index})
		default:
			w.soonest = min(w.soonest, p.deadline)
		}
	}
}

// failAll answers all proposals with an error. Their entries may still be committed, so the outcome
// is unknown.
func (w *waiters) failAll(err error) {
	pending := w.queue[w.head:]
	*w = waiters{}
	for _, p := range pending {
		p.finish(Outcome{Err: err, Unknown: true, Term: p.term, Index: p.index})
	}
}
