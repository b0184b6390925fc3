package transactions

import (
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/producer"
)

// job is the leader's work for one phase of a transaction: it waits for the timeout of an ongoing
// transaction, or sends the markers of a decision. It is not replicated. The next leader begins it again.
type job struct {
	since     uint64        // Transaction.Since of the phase
	due       time.Duration // the phase ends at this time, or when all markers have arrived
	unmarked  []*target
	proposing bool     // the entry that ends the phase has no result yet
	waiting   []waiter // answers that wait for the markers
}

// target is a partition that has not acknowledged its marker yet.
type target struct {
	Partition
	sent bool // the marker is on its way
}

type waiter struct {
	until  time.Duration
	answer func()
}

// Tick aborts transactions whose timeout is over, and repeats what has failed. It must be called often.
func (c *Coordinator) Tick() {
	for _, t := range slices.Clone(c.State().active) {
		c.work(t.ID)
	}
	if len(c.jobs) > len(c.State().active) {
		c.dropJobs()
	}
}

// work does what the present phase of a transaction needs, and returns its job. The result is nil if there
// is nothing to do.
func (c *Coordinator) work(id string) *job {
	t, j := c.State().Find(id), c.jobs[id]
	if j != nil && c.obsolete(id) {
		delete(c.jobs, id)
		j.answer(forever)
		return c.work(id)
	}
	if c.closed || t == nil || !t.Phase.active() {
		return nil
	}
	if j == nil {
		j = c.newJob(t)
		c.jobs[id] = j
	}
	for _, to := range slices.Clone(j.unmarked) {
		if !to.sent {
			c.mark(t, j, to)
		}
	}
	c.finish(id, j)
	return j
}

const forever = time.Duration(1<<63 - 1)

func (c *Coordinator) newJob(t *Transaction) *job {
	j := &job{since: t.Since}
	if t.Phase == Ongoing {
		// The transaction may have begun under another leader. If a clock is wrong, it gets at most its whole
		// timeout from now on.
		leftMs := int64(t.TimeoutMs) - max(0, c.host.NowMs()-t.StartMs)
		j.due = c.host.Clock.Monotonic() + time.Duration(max(0, leftMs))*time.Millisecond
		return j
	}
	for _, p := range t.Partitions {
		j.unmarked = append(j.unmarked, &target{Partition: p})
	}
	return j
}

// mark sends a marker. After a failure, the next tick sends it again.
func (c *Coordinator) mark(t *Transaction, j *job, to *target) {
	to.sent = true
	c.host.Mark(to.Partition, producer.Marker{
		Coordinator: uint64(c.host.Group), Index: t.Since, ProducerID: t.Ran.ID, Epoch: t.Ran.Epoch,
		Commit: t.Phase == PrepareCommit, TimeMs: t.SinceMs,
	}, func(ok bool) {
		if to.sent = ok; ok {
			j.unmarked = slices.DeleteFunc(j.unmarked, func(other *target) bool { return other == to })
			c.finish(t.ID, j)
		}
	})
}

// finish proposes the end of a phase if it is due, and gives the answers that need not wait any more. The
// proposal comes first, so that it precedes the producer's next request in the log.
func (c *Coordinator) finish(id string, j *job) {
	now := c.host.Clock.Monotonic()
	if len(j.unmarked) > 0 || now < j.due {
		j.answer(now)
		return
	}
	if !j.proposing && c.jobs[id] == j {
		j.proposing = true
		c.propose(Command{Kind: advance, ID: id, Since: j.since}, func(a Answer) {
			if j.proposing = false; a.Code == OK {
				c.work(id)
			}
		})
	}
	j.answer(forever)
}

// answer gives the answers that wait until the given time at most.
func (j *job) answer(now time.Duration) {
	for len(j.waiting) > 0 && j.waiting[0].until <= now {
		w := j.waiting[0]
		j.waiting = j.waiting[1:]
		w.answer()
	}
}

// obsolete reports whether the job of a transactional id is for a phase that has ended.
func (c *Coordinator) obsolete(id string) bool {
	t := c.State().Find(id)
	return c.closed || t == nil || t.Since != c.jobs[id].since
}

// dropJobs removes the jobs that are obsolete.
func (c *Coordinator) dropJobs() {
	for _, id := range slices.Sorted(maps.Keys(c.jobs)) {
		if c.jobs[id] != nil && c.obsolete(id) {
			c.work(id)
		}
	}
}
