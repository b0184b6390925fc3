package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// effort is what a sweep has cost until it found a bug, or until it gave up.
type effort struct {
	First       uint64 `json:"firstSeed"`
	Seeds       uint64 `json:"seeds"`
	ProcessorMs int64  `json:"processorMs"`
	Found       bool   `json:"found"` // by the last seed
}

func (e effort) time() time.Duration { return time.Duration(e.ProcessorMs) * time.Millisecond }

func (e effort) String() string {
	if e.Seeds == 1 {
		return short(e.time()) + ", 1 seed"
	}
	return fmt.Sprintf("%s, %d seeds", short(e.time()), e.Seeds)
}

// short formats a time with about two digits.
func short(d time.Duration) string {
	switch {
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < 100*time.Second:
		return fmt.Sprintf("%.0f s", d.Seconds())
	default:
		return fmt.Sprintf("%.1f min", d.Minutes())
	}
}

// seedSweep is the state of a search in one release.
type seedSweep struct {
	*release
	left   []*bug // not found yet
	first  uint64
	seeds  uint64
	used   time.Duration
	others map[string][]uint64 // the seeds of the failures that have shown no new bug, by what they were
}

// search runs one seed after the other, until it has found all bugs or has used its budget. It calls done once for
// each bug, with the schedule if it was found. The time to repeat such a run does not count.
func (b *bench) search(ctx context.Context, r *release, bugs []*bug, first uint64, budget time.Duration, done func(*bug, effort, *schedule.Schedule) error) error {
	s := &seedSweep{release: r, left: slices.Clone(bugs), first: first, others: map[string][]uint64{}}
	defer s.printOthers(b)
	for shown := time.Now(); len(s.left) > 0 && s.used < budget; {
		suspect, err := s.stretch(ctx, budget-s.used)
		if err == nil && suspect {
			err = s.judge(ctx, done)
		}
		if err != nil {
			return err
		}
		if time.Since(shown) > time.Minute {
			shown = time.Now()
			fmt.Fprintf(b.log, "%s: %v; still looking for %v\n", r.name, s.effort(false), s.left)
		}
	}
	for _, one := range s.left {
		if err := done(one, s.effort(false), nil); err != nil {
			return err
		}
	}
	return nil
}

func (s *seedSweep) effort(found bool) effort {
	return effort{s.first, s.seeds, s.used.Milliseconds(), found}
}

// stretch runs seeds for some seconds, or until a run shows one of the bugs. Then it ends the worker, because
// only then does the system tell how much time the worker and its programs have used.
func (s *seedSweep) stretch(ctx context.Context, most time.Duration) (suspect bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	more, end, next := make(chan bool, 1), time.Now().Add(min(most, 10*time.Second)), s.first+s.seeds
	jobs := func(yield func(sweep.Job) bool) {
		for seed := next; yield(sweep.Job{Scenario: schedule.WholeScenario, Seed: seed}); seed++ {
			select {
			case <-ctx.Done():
				return
			case again := <-more:
				if !again {
					return
				}
			}
		}
	}
	before := childrenTime()
	err = sweep.Each(ctx, new(s.pool(s.left...)), jobs, func(job sweep.Job, o *sweep.Outcome) bool {
		s.seeds++
		suspect = len(o.Known) > 0
		if !suspect && len(o.Violations) > 0 {
			what := firstLine(sweep.SignatureOf(o.Violations[0]).String())
			s.others[what] = append(s.others[what], job.Seed)
		}
		more <- !suspect && time.Now().Before(end)
		return true
	})
	s.used += childrenTime() - before
	return suspect, cmp.Or(err, ctx.Err())
}

// judge repeats the last seed for each bug, and calls done for those that it shows.
func (s *seedSweep) judge(ctx context.Context, done func(*bug, effort, *schedule.Schedule) error) error {
	seed := s.first + s.seeds - 1
	run := s.Scenarios[0].Schedule(seed)
	var left []*bug
	for _, b := range s.left {
		shown, err := s.shows(ctx, run, b)
		if err != nil {
			return fmt.Errorf("seed %d: %w", seed, err)
		}
		if !shown {
			left = append(left, b)
		} else if err := done(b, s.effort(true), &run); err != nil {
			return err
		}
	}
	if len(left) == len(s.left) {
		const what = "the run has shown a bug, but does not when it is repeated"
		s.others[what] = append(s.others[what], seed)
	}
	s.left = left
	return nil
}

func (s *seedSweep) printOthers(b *bench) {
	if len(s.others) > 0 {
		fmt.Fprintf(b.log, "%s: other failures, which sim explain %s --all --seed N explains:\n", s.name, s.File)
	}
	for _, what := range slices.Sorted(maps.Keys(s.others)) {
		seeds := s.others[what]
		fmt.Fprintf(b.log, "  %4d of %d, first %v  %s\n", len(seeds), s.seeds, seeds[:min(len(seeds), 3)], what)
	}
}
