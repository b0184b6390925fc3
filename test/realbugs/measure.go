package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// measure is the command of that name. It saves each result at once, so that an interruption loses little.
func (b *bench) measure(ctx context.Context, s *system) error {
	var found []*bug
	err := b.byRelease(ctx, s.Bugs, bad, func(r *release, bugs []*bug) error {
		return b.search(ctx, r, bugs, b.first, b.budgetFor(s), func(one *bug, e effort, run *schedule.Schedule) error {
			before, err := one.result()
			if err != nil {
				return err
			}
			if e = before.plus(e); !e.Found {
				return b.missed(one, before, e)
			}
			fmt.Fprintf(b.out, "%v: found after %v, with seed %d\n", one, e, run.Seed)
			found = append(found, one)
			return b.found(ctx, r, one, before, newResult(one, e), *run)
		})
	})
	if ctx.Err() != nil {
		return err
	}
	return errors.Join(err, b.confirmAll(ctx, found))
}

// found saves a find. If the new schedule will not be shrunk, a shrunk one that still shows the bug stays, and so does
// its control.
func (b *bench) found(ctx context.Context, r *release, one *bug, before, now *result, run schedule.Schedule) error {
	if b.shrinkRuns == 0 && before != nil && before.Shrunk {
		if shown, _ := r.showsSaved(ctx, one.schedulePath(), one); shown { // after an error, it is replaced
			now.Shrunk, now.Control = true, before.Control
			return one.save(now)
		}
	}
	return one.saveWith(run, now)
}

// missed saves that a bug was not found. A trial of less than a minute does not replace a find or a longer sweep.
func (b *bench) missed(one *bug, before *result, e effort) error {
	fmt.Fprintf(b.out, "%v: not found in %v\n", one, e)
	if before != nil && e.time() < time.Minute && (before.Search.Found || before.Search.time() > e.time()) {
		fmt.Fprintf(b.out, "%v: the saved result stays, because this sweep was short: %s\n", one, before.verdict(one))
		return nil
	}
	return one.save(newResult(one, e))
}

// confirm is the command of that name.
func (b *bench) confirm(ctx context.Context, s *system) error {
	var found []*bug
	for _, one := range s.Bugs {
		r, err := one.result()
		if err != nil {
			return err
		}
		if r != nil && r.Search.Found {
			found = append(found, one)
		} else {
			fmt.Fprintf(b.out, "%v: %s\n", one, r.verdict(one))
		}
	}
	return b.confirmAll(ctx, found)
}

// confirmAll shrinks the schedules of bugs that were found, and makes their controls.
func (b *bench) confirmAll(ctx context.Context, bugs []*bug) (err error) {
	if b.shrinkRuns > 0 {
		err = b.byRelease(ctx, bugs, bad, func(r *release, bugs []*bug) (err error) {
			for _, one := range bugs {
				if failed := b.shrink(ctx, r, one); failed != nil {
					err = errors.Join(err, fmt.Errorf("shrinking %s: %w", one.ID, failed))
				}
			}
			return err
		})
	}
	if b.control != 0 && ctx.Err() == nil {
		err = errors.Join(err, b.byRelease(ctx, bugs, fixed, func(r *release, bugs []*bug) error { return b.checkFixed(ctx, r, bugs) }))
	}
	for _, one := range bugs {
		r, failed := one.result()
		err = errors.Join(err, failed)
		fmt.Fprintf(b.out, "%v: %s\n", one, r.verdict(one))
	}
	return err
}

// shrink replaces the saved schedule of a bug by a smaller one that still shows it.
func (b *bench) shrink(ctx context.Context, r *release, one *bug) error {
	saved, err := one.result()
	if err != nil {
		return err
	}
	run, err := readSchedule(one.schedulePath())
	if err != nil {
		return err
	}
	run = r.Trimmed(run)
	shrink := sweep.Shrink{Pool: r.pool(one), Runs: b.shrinkRuns, Edits: r.Edits, Choose: isBug}
	small, err := shrink.Run(ctx, run)
	if errors.Is(err, sweep.ErrPasses) {
		return fmt.Errorf("%w; measure it again", err)
	}
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	fmt.Fprintf(b.log, "%v: shrunk from %d to %d faults in %d runs; %s\n", one, small.Before.Faults, small.After.Faults, small.Runs, small.Ended)
	if saved.Shrunk = true; saved.Control != nil && !slices.Equal(small.Schedule.JSON(), run.JSON()) {
		saved.Control = nil // it has replayed another schedule
	}
	return one.saveWith(small.Schedule, saved)
}

// checkFixed looks for bugs in the release that has fixed them, with their saved schedules and with a sweep.
func (b *bench) checkFixed(ctx context.Context, r *release, bugs []*bug) error {
	budget, results := b.control, map[*bug]*result{}
	for _, one := range bugs {
		saved, err := one.result()
		if err != nil {
			return err
		}
		shown, err := r.showsSaved(ctx, one.schedulePath(), one)
		if err != nil {
			return err
		}
		results[one], saved.Control = saved, &control{Replayed: shown}
		if b.control < 0 && one.system.benchmark() == otherLanguages {
			budget = max(budget, saved.Search.time())
		} else if b.control < 0 {
			budget = max(budget, min(max(5*saved.Search.time(), time.Minute), b.budgetFor(one.system)))
		}
	}
	return b.search(ctx, r, bugs, b.first, budget, func(one *bug, e effort, _ *schedule.Schedule) error {
		results[one].Control.Search = e
		return one.save(results[one])
	})
}

// saveWith saves a result together with its schedule.
func (b *bug) saveWith(run schedule.Schedule, r *result) error {
	if err := os.MkdirAll(filepath.Dir(b.schedulePath()), 0o755); err != nil {
		return err
	}
	if err := sweep.WriteBytes(b.schedulePath(), run.JSON()); err != nil {
		return err
	}
	return b.save(r)
}

func readSchedule(path string) (schedule.Schedule, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return schedule.Schedule{}, err
	}
	s, err := schedule.Parse(text)
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return s, err
}
