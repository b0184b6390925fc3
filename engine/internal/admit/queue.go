package admit

import (
	"errors"
	"slices"
	"time"
)

// ErrOverloaded refuses a batch that finds its queue full, or has not got its turn in time.
var ErrOverloaded = errors.New("admit: too many batches wait")

// Batch is a record batch that a producer has sent.
type Batch[R any] struct {
	Request R
	Bytes   int
	Topic   string        // batches with the same Topic share their turns
	Timeout time.Duration // for the wait and the replication together; it must be positive
}

func (b *Batch[R]) cost() int64 { return int64(b.Bytes) + batchCostBytes }

// Partition has all that a Queue needs from its partition.
type Partition[R any] struct {
	// Route returns a key that is equal for partitions that need the same acknowledgements.
	Route func() uint64
	// Leads reports whether this node leads the partition. If not, a batch need not wait for room to learn that.
	Leads func() bool
	// Backlogged reports whether the leader cannot take a batch now, however much room the window has.
	Backlogged func() bool
	// CheckLeader returns an error if the waiting batches have to go to another leader.
	CheckLeader func() error
	// Propose carries out a request within what is left of its timeout. It must call t.Answered once, now or later.
	Propose func(request R, timeout time.Duration, t *Ticket[R])
	// Refuse answers a request that will never be proposed.
	Refuse func(request R, err error)
	// NeedTicks asks for calls of Queue.Tick until the queue is Idle.
	NeedTicks func()
}

// Queue is a partition's entrance to the Window. It owns the partition's waiting batches, and the cost of its
// proposed ones.
type Queue[R any] struct {
	window    *Window[R]
	partition Partition[R]

	waiting []waiter[R] // oldest first
	flow    *flow[R]    // nil while the partition has no batches
	queued  bool        // the partition is in flow.turns
	cost    int64       // of the batches that are proposed and not answered
	// A partition is stuck if none of these batches was acknowledged for stuckAfter, as when it lacks a majority. It
	// then takes no room from the others, and its waiting batches get no turn.
	stuck   bool
	movedAt time.Duration
}

type waiter[R any] struct {
	Batch[R]
	deadline time.Duration // of the answer
}

// late reports whether the time that is left is too short for the replication.
func (w *waiter[R]) late(now time.Duration) bool {
	return now >= w.deadline-min(w.Timeout/2, replicationReserve)
}

const (
	// batchCostBytes and partitionCostBytes are added to the records for each batch, and each partition that has any.
	batchCostBytes     = 4 << 10
	partitionCostBytes = 16 << 10
	// turnBytes ends a partition's turn.
	turnBytes  = 256 << 10
	stuckAfter = time.Second
	// replicationReserve is the end of a batch's timeout, at most half of it, in which the batch is refused if it
	// still waits. Otherwise an overloaded node would replicate each batch just too late for its answer.
	replicationReserve = time.Second
)

// NewQueue returns the queue for a partition. The window refers to it only while it has batches.
func (w *Window[R]) NewQueue(p Partition[R]) *Queue[R] {
	return &Queue[R]{window: w, partition: p}
}

// Add proposes a batch, at once or when it is its turn, or refuses it.
func (q *Queue[R]) Add(b Batch[R]) {
	w := q.window
	first := len(q.waiting) == 0
	if first {
		w.join(q, b.Topic)
	}
	next := first && !q.partition.Backlogged()
	switch {
	case next && (w.admitsAtOnce(q.flow.route, b.cost()) || !q.partition.Leads()):
		q.propose(&b, false)
	case next && w.mayPass(q.flow, b.cost()):
		q.propose(&b, true)
	case len(q.waiting) >= w.cfg.MaxWaiting:
		q.partition.Refuse(b.Request, ErrOverloaded)
	default:
		q.waiting = append(q.waiting, waiter[R]{b, w.cfg.Clock.Monotonic() + b.Timeout})
		q.askForTurn()
		q.partition.NeedTicks()
	}
}

// Idle reports whether no batch waits or takes room.
func (q *Queue[R]) Idle() bool { return q.cost == 0 && len(q.waiting) == 0 }

// Tick notices that the partition is stuck, and refuses the batches that need not wait any longer.
func (q *Queue[R]) Tick(now time.Duration) {
	if q.cost > 0 && !q.stuck && now-q.movedAt >= stuckAfter {
		q.update(0, true)
		q.askForTurn()
	}
	if len(q.waiting) == 0 {
		return
	}
	if err := q.partition.CheckLeader(); err != nil {
		q.RefuseWaiting(err)
		return
	}
	var late []waiter[R]
	q.waiting = slices.DeleteFunc(q.waiting, func(w waiter[R]) bool {
		if !w.late(now) {
			return false
		}
		late = append(late, w)
		return true
	})
	q.refuse(late, ErrOverloaded)
	q.askForTurn() // a backlog may have ended without an answer
}

// RefuseWaiting refuses all batches that wait for their turn.
func (q *Queue[R]) RefuseWaiting(err error) {
	waiting := q.waiting
	q.waiting = nil
	if len(waiting) > 0 {
		q.askForTurn()
	}
	q.refuse(waiting, err)
}

func (q *Queue[R]) refuse(batches []waiter[R], err error) {
	for i := range batches {
		q.partition.Refuse(batches[i].Request, err)
	}
}

// askForTurn follows each change of the queue. It lines the partition up if batches wait, takes it out of its flow if
// it has none at all, and lets the lines advance.
func (q *Queue[R]) askForTurn() {
	w := q.window
	switch {
	case q.queued, q.stuck, len(q.waiting) > 0 && q.partition.Backlogged():
	case len(q.waiting) > 0:
		w.join(q, q.waiting[0].Topic)
		w.enqueue(q)
	case q.cost == 0:
		w.leave(q)
	}
	w.giveTurnsSoon()
}

// takeTurn proposes the oldest waiting batches. If the window is full, the turn ends with the share of the route.
func (q *Queue[R]) takeTurn() {
	w := q.window
	now := w.cfg.Clock.Monotonic()
	full := w.used >= w.limit()
	var bytes int64
	for len(q.waiting) > 0 && !q.stuck && bytes < turnBytes && w.cfg.Ready() && !q.partition.Backlogged() {
		first := q.waiting[0]
		if full && bytes > 0 && !w.hasRoom(q.flow.route, first.cost()) {
			return
		}
		q.waiting[0] = waiter[R]{}
		q.waiting = q.waiting[1:]
		bytes += first.cost()
		first.Timeout = max(first.deadline-now, time.Millisecond)
		q.propose(&first.Batch, false)
	}
}

// propose takes room for a batch, and hands it to the partition. passes is true if it was admitted only because its
// topic is quiet.
func (q *Queue[R]) propose(b *Batch[R], passes bool) {
	now := q.window.cfg.Clock.Monotonic()
	if q.cost == 0 {
		q.movedAt = now
	}
	t := &Ticket[R]{queue: q, route: q.flow.route, began: now, cost: b.cost(), passes: passes}
	q.update(t.cost, q.stuck)
	if passes {
		t.route.passing += t.cost
	}
	q.partition.Propose(b.Request, b.Timeout, t)
	if q.cost > 0 {
		q.partition.NeedTicks()
	}
}

// update changes the cost of the partition, and whether it is stuck.
func (q *Queue[R]) update(change int64, stuck bool) {
	q.window.count(q, -1)
	q.cost += change
	q.stuck = stuck && q.cost > 0
	q.window.count(q, 1)
}
