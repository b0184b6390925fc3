package admit

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Config has the limits of a Window, and all that it needs from its node.
type Config struct {
	WindowBytes int64 // limits the cost of the batches that are proposed and not answered
	MaxWaiting  int   // limits the batches that wait in one Queue

	Clock env.Clock
	// Headroom rates the room in the journal, from 0 for none to most for plenty.
	Headroom func(most int64) int64
	// Ready reports whether the node serves requests. No partition gets a turn while it does not.
	Ready func() bool
}

// Window limits the batches that the leaders of a node replicate at the same time. It owns the count of their cost,
// and the order in which partitions get their turns. All calls must be made on the node's event loop.
type Window[R any] struct {
	cfg Config
	load
	routes map[uint64]*route[R]
	turns  []*route[R] // those in which partitions wait
	posted bool        // giveTurns will run in this turn of the event loop
}

// narrowest is the factor by which the window shrinks at most.
const narrowest = 128

// NewWindow returns an empty window.
func NewWindow[R any](cfg Config) *Window[R] {
	return &Window[R]{cfg: cfg, routes: map[uint64]*route[R]{}}
}

// UsedBytes returns how much of Config.WindowBytes is in use.
func (w *Window[R]) UsedBytes() int64 { return w.used }

// limit returns the size of the window. It shrinks before the journal has to refuse or delay the records of all
// topics.
func (w *Window[R]) limit() int64 {
	parts := max(w.cfg.Headroom(narrowest), 1)
	return max(w.cfg.WindowBytes/narrowest*parts, 1)
}

// admitsAtOnce reports whether a route has room that no waiting batch is about to take.
func (w *Window[R]) admitsAtOnce(r *route[R], cost int64) bool {
	return len(r.turns) == 0 && !w.posted && w.hasRoom(r, cost)
}

// enqueue makes q the last partition of its flow that waits for a turn.
func (w *Window[R]) enqueue(q *Queue[R]) {
	f := q.flow
	r := f.route
	if len(r.turns) == 0 {
		w.turns = append(w.turns, r)
	}
	if len(f.turns) == 0 {
		r.turns = append(r.turns, f)
	}
	f.turns = append(f.turns, q)
	q.queued = true
}

// dequeue removes and returns the partition whose turn it is, or nil if no route has room. Its flow and its route
// go to the end of their lines.
func (w *Window[R]) dequeue() *Queue[R] {
	i := slices.IndexFunc(w.turns, func(r *route[R]) bool {
		waiting := r.turns[0].turns[0].waiting
		return len(waiting) == 0 || w.hasRoom(r, waiting[0].cost())
	})
	if i < 0 {
		return nil
	}
	r := w.turns[i]
	f := r.turns[0]
	q := f.turns[0]
	q.queued = false
	f.turns = f.turns[1:]
	r.turns = r.turns[1:]
	w.turns = slices.Delete(w.turns, i, i+1)
	if len(f.turns) > 0 {
		r.turns = append(r.turns, f)
	}
	if len(r.turns) > 0 {
		w.turns = append(w.turns, r)
	}
	return q
}

// giveTurnsSoon posts giveTurns, unless that is done or nobody waits.
func (w *Window[R]) giveTurnsSoon() {
	if len(w.turns) > 0 && !w.posted {
		w.posted = true
		w.cfg.Clock.Post(w.giveTurns)
	}
}

// giveTurns lets partitions propose their waiting batches while the window has room.
func (w *Window[R]) giveTurns() {
	for w.cfg.Ready() {
		q := w.dequeue()
		if q == nil {
			break
		}
		q.takeTurn()
		q.askForTurn()
	}
	w.posted = false
}
