package sweep

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// crew is a group of worker processes that run schedules in parallel. The workers are reused for
// later schedules. A worker that dies in a run is replaced.
type crew struct {
	pool   Pool
	procs  []*process
	watch  bool // see request.Watch
	tell   bool // see request.Tell
	nearby bool // see request.Nearby
	strict bool // see request.Strict

	local *Registry // makes the runs in this process if the pool has no workers
}

func newCrew(p Pool) *crew { return &crew{pool: p, procs: make([]*process, p.Workers)} }

// limitWall lowers the time limit of the following runs.
func (c *crew) limitWall(wall time.Duration) {
	c.pool.Budget.limitWall(wall)
	for _, p := range c.procs {
		if p != nil {
			p.budget = c.pool.Budget
		}
	}
}

// run runs the schedules in parallel, each in a worker of its own, and returns their outcomes in
// order. There must not be more schedules than workers. The method returns an error if a worker
// could not be started or could not run its schedule, or if ctx ended.
func (c *crew) run(ctx context.Context, schedules []schedule.Schedule) ([]*Outcome, error) {
	outs, errs := make([]*Outcome, len(schedules)), make([]error, len(schedules))
	var all sync.WaitGroup
	for i := range schedules {
		all.Go(func() { outs[i], errs[i] = c.one(ctx, i, &schedules[i]) })
	}
	all.Wait()
	return outs, errors.Join(errs...)
}

// inOrder runs the schedules with the numbers 0, 1, ..., and passes their outcomes to more in that order, until it returns false.
func (c *crew) inOrder(ctx context.Context, numbered func(int) schedule.Schedule, more func(*schedule.Schedule, *Outcome) bool) error {
	batch := make([]schedule.Schedule, max(c.pool.Workers, 1))
	for first := 0; ; first += len(batch) {
		for i := range batch {
			batch[i] = numbered(first + i)
		}
		outs, err := c.run(ctx, batch)
		for i, o := range outs {
			if o == nil {
				return err
			}
			if !more(&batch[i], o) {
				return nil
			}
		}
	}
}

func (c *crew) one(ctx context.Context, worker int, s *schedule.Schedule) (*Outcome, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if c.local != nil {
		r := *c.local
		r.Options.Nearby = c.nearby
		return r.Run(*s, Recording{})
	}
	if c.procs[worker] == nil {
		p, err := c.pool.start()
		if err != nil {
			return nil, err
		}
		c.procs[worker] = p
	}
	p := c.procs[worker]
	out, alive, err := p.ask(ctx, request{Job: Job{s.Scenario, s.Seed}, Schedule: s, Watch: c.watch, Tell: c.tell, Nearby: c.nearby, Strict: c.strict})
	switch {
	case !alive:
		c.procs[worker] = nil
	case p.peak > c.pool.Budget.recycleBytes():
		p.retire()
		c.procs[worker] = nil
	}
	return out, err
}

// retire ends all workers. The method `run` starts new ones.
func (c *crew) retire() {
	for i, p := range c.procs {
		if p != nil {
			p.retire()
			c.procs[i] = nil
		}
	}
}
