package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

// replayOne returns an error unless the schedule in a file shows a bug, or is stale.
func (b *bench) replayOne(ctx context.Context, r *release, path string, one *bug) error {
	stale, err := isStale(path)
	if err != nil {
		return err
	}
	if stale {
		fmt.Fprintf(b.out, "%s: stale\n", path)
		return nil
	}
	shown, why, err := r.showsSaved(ctx, path, one)
	if err != nil {
		return err
	}
	if shown == nil && b.mark {
		fmt.Fprintf(b.out, "%s: marked as stale: %s\n", path, why)
		return setStale(path, true)
	}
	if shown == nil {
		return fmt.Errorf("%s does not show its bug: %s\n  see: sim explain %s %s --all\n  after a change of the programs, of Go or of the simulator, measure the bug again, or add --mark", path, why, r.File, path)
	}
	fmt.Fprintf(b.out, "%s: %s\n", path, summary(shown))
	return nil
}
