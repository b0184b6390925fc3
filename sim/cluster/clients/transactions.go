package clients

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TransactionTopic is the topic to which transactions write. It has the settings of the load's topic, and as
// many partitions.
const TransactionTopic = "transacted"

// transactionGroup is the consumer group whose offsets transactions commit.
const transactionGroup = "group-of-transactions"

// Transactions are the transactional producers of a run, and a reader of their records. Each producer also
// works for a member of a consumer group, like a program that copies one topic to another: it reads the
// group's offset of a partition that the member owns, and commits the next offset together with its records.
type Transactions struct {
	c      Cluster
	tasks  env.Tasks
	ids    []*transactionalID
	reader *committedReader
	fresh  *freshJob // nil unless the schedule asks for it
	stamp  uint64    // logical time; it grows with each event of the history
	closed bool      // no producer begins or continues anything

	// History is what the producers and the reader have recorded.
	History clientside.Transactions
}

// transactionalID is a program with a transactional id. Several of its processes may run at a time.
type transactionalID struct {
	clientside.Program
	all    *Transactions
	number int // number of the client
	seat   *seat
	draw   *sim.Rand
	newest *transactor // the process that was started last
}

// CountTransactors returns the number of clients that transactions need: one for each transactional id, a
// reader, and perhaps one for fresh ids.
func CountTransactors(w *schedule.WorkloadSpec) int {
	if w.FreshIDs && w.TransactionalIDs > 0 {
		return w.TransactionalIDs + 2
	}
	return w.TransactionalIDs + min(w.TransactionalIDs, 1)
}

// TransactionTimeout returns the longest timeout that the producers of a run choose.
func TransactionTimeout(w *schedule.WorkloadSpec) time.Duration {
	return cmp.Or(time.Duration(w.TransactionTimeoutNs), 3*time.Second)
}

// NewTransactions returns the transactional producers that the schedule asks for, or nil if there are none.
// Their clients have consecutive numbers, which begin with `first`.
func NewTransactions(c Cluster, consumers *Consumers, first int) *Transactions {
	count := c.Schedule().Workload.TransactionalIDs
	if count == 0 {
		return nil
	}
	q, seats := &Transactions{c: c}, consumers.groups[len(consumers.groups)-1].seats
	q.History = clientside.Transactions{
		Found: c.Findings(), Source: Topic, OffsetsExpire: c.Schedule().Engine.OffsetRetentionNs > 0,
	}
	for i := range count {
		q.ids = append(q.ids, &transactionalID{
			Program: clientside.Program{Name: fmt.Sprintf("writer-%d", i+1)},
			all:     q, number: first + i, seat: seats[i],
			draw: c.Scheduler().Rand("transactor", uint64(i)),
		})
	}
	q.reader = newCommittedReader(q, first+count)
	if c.Schedule().Workload.FreshIDs {
		q.fresh = newFreshJob(q, first+count+1)
	}
	return q
}

// Start starts the producers and the reader.
func (q *Transactions) Start() {
	for _, id := range q.ids {
		id.startAfter(id.draw.Duration(0, time.Second))
	}
	q.tasks.Go("reader", q.reader.run)
	if q.fresh != nil {
		q.tasks.Go("fresh ids", q.fresh.run)
	}
}

// startAfter starts another process, which will fence the earlier ones.
func (id *transactionalID) startAfter(d time.Duration) {
	p := newTransactor(id)
	id.newest = p
	id.all.c.Scheduler().After(d, func() {
		if !id.all.closed {
			id.all.tasks.Go(id.Name, p.run)
		}
	})
}

// Close is called when the load ends. All producers die, wherever they are.
func (q *Transactions) Close() { q.closed = true }

// End ends all tasks, at the end of the run.
func (q *Transactions) End() { q.tasks.Stop() }

// next returns the logical time of a new event.
func (q *Transactions) next() uint64 {
	q.stamp++
	return q.stamp
}

func (q *Transactions) sleep(t *env.Task, d time.Duration) {
	t.Await(func(done func()) { q.c.Scheduler().After(d, done) })
}

// Settle is called when the cluster has recovered. It waits until the abandoned transactions have ended. Then
// each transactional id commits one more, and the reader reads everything.
func (q *Transactions) Settle(open func() string) {
	k := q.c.Scheduler()
	within, lastWithin := clientside.TransactionLimits(TransactionTimeout(&q.c.Schedule().Workload))
	problem, deadline := "", k.Now()+sim.Time(within)
	for k.Now() < deadline {
		if problem = open(); problem == "" && q.tasks.Live() == 0 {
			break
		}
		k.Run(k.Now() + sim.Time(lookEvery))
	}
	if q.History.JudgeAbandoned(problem, within); problem != "" {
		return
	}
	last := func(what string, f func(t *env.Task) bool) {
		done := false
		q.tasks.Go(what, func(t *env.Task) {
			for !done {
				if done = f(t); !done {
					q.sleep(t, coordinatorPause)
				}
			}
		})
		q.c.Findings().Count(clientside.OracleTransactionsEnd, 1)
		if !q.c.Until(lastWithin, func() bool { return done }) {
			q.c.Findings().Violate(clientside.OracleTransactionsEnd, fmt.Sprintf(
				"%s within %v, although the faults have ended", what, lastWithin))
			done = true
		}
	}
	for _, id := range q.ids {
		last(id.Name+" cannot commit a transaction", func(t *env.Task) bool { return newTransactor(id).last(t) })
	}
	last("the reader does not get all records and offsets", q.reader.last)
}
