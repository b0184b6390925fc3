package admit

import "time"

// Ticket is the room that a proposed batch takes in the window.
type Ticket[R any] struct {
	queue  *Queue[R]
	route  *route[R] // the partition may be on another one by the time of the answer
	began  time.Duration
	cost   int64 // 0 once the room is released
	passes bool  // the batch has passed waiting ones
}

// Answered releases the room, and lets waiting batches take it. Only an acknowledgement is progress: a stuck
// partition stays stuck if its batches time out.
func (t *Ticket[R]) Answered(acknowledged bool) {
	q := t.queue
	if acknowledged {
		q.movedAt = q.window.cfg.Clock.Monotonic()
		t.route.acknowledged(q.movedAt, q.movedAt-t.began, t.passes && t.cost > 0)
	}
	t.release(q.stuck && !acknowledged)
	q.askForTurn()
}

// Release gives the room back early, for a batch that waits for something other than its replication. It may be
// called only within Partition.Propose. Answered must still be called.
func (t *Ticket[R]) Release() { t.release(t.queue.stuck) }

func (t *Ticket[R]) release(stuck bool) {
	t.queue.update(-t.cost, stuck)
	if t.passes {
		t.route.passing -= t.cost
	}
	t.cost = 0
}
