// Package jobs is a replicated queue of jobs, and a worker that carries them out. Each job is done at least
// once, and a job is given to one worker at a time.
package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/lockstep-log/lockstep"
)

// Queue is the replicated state.
type Queue struct {
	jobs []*Job // the oldest first
	last int
}

// Job is a job that is not done yet.
type Job struct {
	ID   int
	Text string
	// Until is when the job is given to another worker if it is not done.
	Until time.Time
}

// Command is one of the following commands: the others are nil.
type Command struct {
	Add  *Add
	Take *Take
	Done *Done
}

type (
	// Add adds a job.
	Add struct{ Text string }
	// Take asks for a job, to be done until Now+For.
	Take struct {
		Now time.Time // the clock of the worker, because Apply must not read a clock
		For time.Duration
	}
	// Done removes a job.
	Done struct{ ID int }
)

// New returns an empty queue.
func New() *Queue { return new(Queue) }

// Apply carries out a command. It returns the job that was added or taken, or a job without an id.
func (q *Queue) Apply(c Command) (Job, error) {
	switch {
	case c.Add != nil:
		q.last++
		q.jobs = append(q.jobs, &Job{ID: q.last, Text: c.Add.Text})
		return *q.jobs[len(q.jobs)-1], nil
	case c.Take != nil:
		if j := q.free(c.Take.Now); j != nil {
			j.Until = c.Take.Now.Add(c.Take.For)
			return *j, nil
		}
	case c.Done != nil:
		for i, j := range q.jobs {
			if j.ID == c.Done.ID {
				q.jobs = append(q.jobs[:i], q.jobs[i+1:]...)
				break
			}
		}
	}
	return Job{}, nil
}

// free returns the oldest job that no worker has at the given time, or nil.
func (q *Queue) free(now time.Time) *Job {
	for _, j := range q.jobs {
		if !now.Before(j.Until) {
			return j
		}
	}
	return nil
}

// Waiting returns the texts of the jobs that are not done yet.
func (q *Queue) Waiting() (texts []string) {
	for _, j := range q.jobs {
		texts = append(texts, j.Text)
	}
	return texts
}

// Node is a node of the queue.
type Node = lockstep.Node[*Queue, Command, Job]

// Submit adds a job once, even if it has to repeat the request. The id is chosen by the caller, such as the
// number of an order. If it was used for another text, the error matches lockstep.ErrIDReused.
func Submit(ctx context.Context, node *Node, id, text string) error {
	_, err := node.ProposeOnce(ctx, "", id, Command{Add: &Add{text}})
	return err
}

// Backlog returns the number of jobs that are not done yet. It is meant for a dashboard, so it may be a little
// behind, and works without a majority of the nodes.
func Backlog(ctx context.Context, node *Node) (jobs int, err error) {
	keys, err := node.PartitionKeys(ctx)
	for _, key := range keys {
		if err := node.ReadStale(ctx, key, func(q *Queue) error { jobs += len(q.jobs); return nil }); err != nil {
			return 0, err
		}
	}
	return jobs, err
}

// jobTime is how long a worker has for a job.
const jobTime = 5 * time.Second

// Work takes jobs and calls do for each, until ctx ends or the node cannot serve.
func Work(ctx context.Context, node *Node, do func(Job)) {
	for ctx.Err() == nil {
		// A job also becomes free when its time is over. No command says so, and so the wait has a limit.
		limited, cancel := context.WithTimeout(ctx, jobTime)
		err := node.WaitUntil(limited, "", func(q *Queue) bool { return q.free(time.Now()) != nil })
		if cancel(); errors.Is(err, context.DeadlineExceeded) {
			continue
		}
		if err != nil {
			return
		}
		job, err := node.Propose(ctx, "", Command{Take: &Take{time.Now(), jobTime}})
		if err != nil || job.ID == 0 { // a job whose answer is lost is given to somebody else later
			continue
		}
		do(job)
		// If this fails, the job is done again.
		_, _ = node.Propose(ctx, "", Command{Done: &Done{job.ID}})
	}
}
