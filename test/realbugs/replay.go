package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// replay is the command of that name.
func (b *bench) replay(ctx context.Context, s *system) error {
	saved := slices.DeleteFunc(slices.Clone(s.Bugs), func(one *bug) bool {
		_, err := os.Stat(one.schedulePath())
		return err != nil
	})
	err := b.byRelease(ctx, saved, bad, func(r *release, bugs []*bug) (err error) {
		for _, one := range bugs {
			err = errors.Join(err, b.replayOne(ctx, r, one.schedulePath(), one))
		}
		return err
	})
	// These are the bugs that were found in the newest release.
	paths, _ := filepath.Glob(s.path("found", "new-*.json")) // the pattern is valid
	if len(paths) == 0 || s.chosen {
		return err
	}
	r, failed := b.open(ctx, s, "")
	if failed != nil {
		return errors.Join(err, failed)
	}
	defer r.close()
	for _, path := range paths {
		one, failed := s.newBug(path)
		if failed == nil {
			failed = b.replayOne(ctx, r, path, one)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// newBug returns the bug that a schedule found/new-NAME.json must show.
func (s *system) newBug(path string) (*bug, error) {
	name := strings.TrimSuffix(filepath.Base(path), ".json")
	patterns := s.patterns(name)
	if len(patterns) == 0 {
		return nil, fmt.Errorf("%s: write how it fails into %s, as a known failure with the name %s", path, knownName, name)
	}
	return &bug{patterns: patterns}, nil
}

// replayOne returns an error unless the schedule in a file or one of its neighbours shows a bug.
func (b *bench) replayOne(ctx context.Context, r *release, path string, one *bug) error {
	saved, err := r.read(path)
	if err != nil {
		return err
	}
	before := childrenTime()
	v, err := r.verify(ctx, saved, one, b.budget)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	took := short(childrenTime()-before) + ", " + story.Count(v.Neighbours, "neighbour")
	switch {
	case v.Answer == sweep.StillFails:
		fmt.Fprintf(b.out, "%s: after %s: %s\n", path, took, summary(v.Violation))
		if b.update && (v.Neighbours > 0 || !saved.Failure.Recorded()) {
			return sweep.WriteBytes(path, v.Fresh.JSON())
		}
		return nil
	case b.update:
		fmt.Fprintf(b.out, "%s: removed after %s; its page should keep a commit at which it replays, and: %s\n", path, took, faultsText(&saved))
		return os.Remove(path)
	}
	return fmt.Errorf("%s does not show its bug in %s\n  see: sim explain %s %s --all\n  measure the bug again, raise --budget, or remove the schedule with --update", path, took, r.File, path)
}

// leastNeighbours keeps the answer from depending on the machine where runs are slow, as those of a JVM.
const leastNeighbours = 20

// verify searches as sim verify does, until a run shows the bug or the budget of processor time is used up. A budget
// of 0 means a minute, but at least leastNeighbours. Other failures do not count, because these releases have many bugs.
func (r *release) verify(ctx context.Context, saved schedule.Schedule, one *bug, budget time.Duration) (*sweep.Verified, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	pool := r.pool(one)
	v := sweep.Verify{Registry: r.Registry, Pool: pool, Runs: math.MaxInt, Choose: isBug}
	if !saved.Failure.Recorded() { // it is older than today's clients, so keeping their seeds would only repeat one wrong load
		v.Registry = new(*r.Registry)
		v.Registry.OwnProcesses = false
	}
	var worker *exec.Cmd
	v.Pool.Command = func() (c *exec.Cmd, err error) {
		worker, err = pool.Command()
		return worker, err
	}
	end := childrenTime() + cmp.Or(budget, time.Minute)
	v.Progress = func(neighbours, _ int) {
		if (budget > 0 || neighbours >= leastNeighbours) && childrenTime()+runningTime(worker.Process.Pid) >= end {
			cancel()
		}
	}
	return v.Run(ctx, saved)
}
