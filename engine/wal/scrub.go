package wal

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Scrub reads and verifies everything that the log has on the disk: all batches, the indexes and
// both files of the checkpoint. Before each read it calls the function `pace` with the number of
// bytes. This function may wait, to limit the rate.
//
// Damaged segments are reported to Config.OnDamage and listed by the method Bad, so that they can
// be repaired (Repair). Damaged indexes and checkpoint files are written again. Damage is not an
// error: Scrub returns only errors of the disk and ErrStopped.
func (l *Log) Scrub(t *env.Task, pace func(t *env.Task, bytes int64)) error {
	if !l.opened || l.dead {
		return ErrStopped
	}
	replaced := l.replaced
	for _, s := range slices.Clone(l.segments) {
		if l.replaced != replaced {
			// A snapshot has replaced the log. The segments of the snapshot were verified when it
			// was installed.
			break
		}
		if slices.Contains(l.segments, s) && s.standIns == nil {
			if err := l.scrubSegment(t, s, pace); err != nil && !l.dead {
				return err
			}
		}
		if l.dead {
			return ErrStopped // the log has failed or was closed, so a new Log may already use its files
		}
	}
	err := l.scrubRecords(t, pace)
	if l.dead {
		return ErrStopped
	}
	return err
}

// scrubSegment verifies a segment and its index.
func (l *Log) scrubSegment(t *env.Task, s *segment, pace func(*env.Task, int64)) error {
	if s == l.active() {
		l.flush()
	}
	e := s.extent
	x, err := l.scan(t, s, e, l.state.terms, pace)
	if err != nil {
		return nil //nolint:nilerr // scan has reported the damage
	}
	s.verified = s.extent == e && !l.isBad(e.Base)
	if s.extent != e || s == l.active() || !s.hasIndexFile {
		return nil // the index file is not written yet
	}
	return l.scrubIndex(t, e, x, pace)
}

// scrubIndex compares the index file of segment e with the index x, which was built from the
// segment. If they differ, scrubIndex writes the file again.
func (l *Log) scrubIndex(t *env.Task, e extent, x *index, pace func(*env.Task, int64)) error {
	want := encodeIndex(e, x)
	pace(t, int64(len(want)))
	l.store.Lock.Acquire(t)
	defer l.store.Lock.Release()
	if s := l.segmentAt(e.Base); l.dead || s == nil || s.extent != e {
		return nil
	}
	name := e.indexFile()
	p, err := l.store.ReadFile(t, name)
	if err == nil && string(p) == string(want) {
		return nil
	}
	damaged := err != nil || !outdated(p, e)
	// The new index is written to another file and renamed, because a reader may be reading the old
	// one.
	tmp := name + checkpoints.Temporary
	err = l.writeIndex(t, tmp, want)
	if err == nil {
		err = l.store.Rename(t, tmp, name)
	}
	if errors.Is(err, env.ErrNoSpace) {
		return l.store.Remove(t, tmp)
	}
	if err != nil {
		return fmt.Errorf("wal: scrub: %w", err)
	}
	if damaged {
		l.repaired(l.store.Path(name), int64(len(want)), "index")
	}
	return nil
}

// scrubRecords compares both files of the newest durable checkpoint with the copy in memory. If a
// file is damaged, scrubRecords replaces the file by this copy.
func (l *Log) scrubRecords(t *env.Task, pace func(*env.Task, int64)) error {
	pace(t, 2*int64(len(l.durable.record)))
	l.store.Lock.Acquire(t)
	defer l.store.Lock.Release()
	if l.dead {
		return ErrStopped
	}
	for _, name := range recordFormat.Files(l.durable.id) {
		if l.holds(t, name) {
			continue
		}
		full, failed := l.store.Rewrite(t, &l.durable, name)
		if failed != nil {
			l.failed(failed)
			return failed
		}
		if full != nil {
			return nil // the next scrub tries again
		}
		l.repaired(l.store.Path(name), int64(len(l.durable.record)), "checkpoint")
	}
	return nil
}
