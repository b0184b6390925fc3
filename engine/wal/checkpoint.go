package wal

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Checkpoint implements machine.StateMachine. It makes the state after the last applied entry
// durable, together with `meta`. Entries that are applied while the checkpoint is under way are not
// part of it.
//
// The parts of a checkpoint become durable in this order: the bytes of segments, the names of
// segments, the checkpoint record, the record's name. So a checkpoint record never refers to
// segment bytes that are missing (a wrong order caused etcd#13766).
//
// If the disk is full, `done` gets env.ErrNoSpace. The last checkpoint stays valid, nothing is lost,
// and Checkpoint may be called again.
func (l *Log) Checkpoint(meta []byte, done func(machine.Checkpoint, error)) {
	l.begin("Checkpoint")
	segments, _ := onDisk(l.segments)
	l.finishCheckpoint(l.capture(meta), slices.Clone(segments), done)
}

// finishCheckpoint makes the checkpoint c durable and then calls the function `done`. The parameter
// `segments` lists the segments that c names.
func (l *Log) finishCheckpoint(c checkpoint, segments []*segment, done func(machine.Checkpoint, error)) {
	trimmed := len(l.trimmed)
	l.store.Change("wal checkpoint", func(t *env.Task) (full, failed error) {
		full, failed = l.persist(t, c, segments, trimmed)
		if full != nil && failed == nil && !l.dead {
			failed = l.shed(t, c.state.start)
		}
		return full, failed
	}, func(full error) {
		l.busy = false
		if full != nil {
			l.store.AwaitSpace(len(l.durable.record))
			done(machine.Checkpoint{}, full)
			return
		}
		l.dropCache(c, segments)
		l.releaseIdle()
		done(c.public(), nil)
	})
}

// begin marks that a checkpoint or a restore is under way.
func (l *Log) begin(what string) {
	if !l.opened || l.busy {
		panic("wal: " + what + " before Open, or during a Checkpoint or Restore")
	}
	l.busy = true
}

// capture returns the current state as a checkpoint with a new id. If some bytes of the log are
// only in memory, the method also starts to write them to the disk.
func (l *Log) capture(meta []byte) checkpoint {
	l.flush()
	c := checkpoint{id: l.store.NextID(), generation: l.generation, replica: l.cfg.Replica, state: l.state, meta: slices.Clone(meta)}
	c.state.terms = slices.Clone(l.state.terms)
	c.producers = l.producers.AppendTo(nil)
	segments, swaps := onDisk(l.segments)
	c.segments = make([]extent, len(segments))
	for i, s := range segments {
		c.segments[i] = s.extent
	}
	for _, j := range swaps {
		c.unfinished = appendUnfinished(c.unfinished, j)
	}
	if s := l.active(); s != nil && !s.Compacted { // a compacted segment never grows, and may have no index yet
		c.lastEntry = s.index.last()
	}
	return c
}

// persist makes the checkpoint c durable. Then it removes the files of the segments that were
// trimmed before c was made. These segments are the first ones in l.trimmed, and the parameter
// `trimmed` is their number. If an unfinished compaction still needs them, their files stay. If the
// disk is full, the previous checkpoint stays valid and the error is in the result `full`. Any
// other error is in the result `failed`.
func (l *Log) persist(t *env.Task, c checkpoint, segments []*segment, trimmed int) (full, failed error) {
	for _, s := range segments {
		if full, failed := l.syncSegment(t, s); full != nil || failed != nil {
			return full, failed
		}
	}
	if err := l.saveIndexes(t, c); err != nil {
		return nil, err
	}
	old := l.durable.id
	made := l.filesMade
	if full, failed := l.commit(t, c); full != nil || failed != nil {
		return full, failed
	}
	l.filesNamed = max(l.filesNamed, made)
	if err := l.fitLengths(t, segments); err != nil {
		return nil, err
	}
	if len(c.unfinished) > 0 {
		trimmed = 0 // remove no segments, because unfinished compactions still need them
	}
	l.removeSegments(l.trimmed[:trimmed])
	l.trimmed = slices.Delete(l.trimmed, 0, trimmed)
	l.awaitRemovals(t) // so that a clean stop leaves no deleted records on the disk
	if err := l.dropLeftovers(t); err != nil {
		return nil, err
	}
	files := recordFormat.Files(old)
	return nil, l.store.Remove(t, files[:]...)
}

// syncSegment syncs the file of a segment. If the disk has no space for some of the segment's
// bytes, the error is in the result `full`. Any other error is in the result `failed`.
func (l *Log) syncSegment(t *env.Task, s *segment) (full, failed error) {
	if s.overlong {
		s.overlong = false
		l.cut(s)
	}
	if s.file.dirty() {
		if err := t.AwaitError(s.file.sync); err != nil && !s.onlyWaits(err) {
			return nil, err
		}
	}
	return l.unwritten(s), nil
}

// unwritten is called after a sync of a segment, when all earlier changes of its file have ended. It returns an error
// if the disk had no room for some of them.
func (l *Log) unwritten(s *segment) error {
	if s.uncut && !l.dead {
		l.cut(s)
	}
	if len(s.waiting) > 0 || s.uncut {
		return fmt.Errorf("%w: %s has unwritten bytes", env.ErrNoSpace, s.file.name)
	}
	return nil
}

// commit writes the checkpoint c to the disk as the newest one. The bytes of the segments that c names
// must be durable. The error of a full disk is in the result `full`, any other error in `failed`.
func (l *Log) commit(t *env.Task, c checkpoint) (full, failed error) {
	s := newStored(c)
	full, failed = l.store.Commit(t, s)
	if full == nil && failed == nil {
		l.durable = *s
	}
	return full, failed
}

// saveIndexes writes the indexes of the segments that were sealed since the last checkpoint, and
// the index of the active segment up to the checkpoint c. It does not sync the index files, because
// a torn index is detected and built again.
//
// After a burst it writes several at once, because the journal can release nothing until the checkpoint ends.
func (l *Log) saveIndexes(t *env.Task, c checkpoint) error {
	const indexesForEach = 32 // a further task, and so a further open file, needs this much work
	var due []int
	for i := range c.segments {
		if l.needsIndexFile(c, i) {
			due = append(due, i)
		}
	}
	return t.Each(len(due), min(1+len(due)/indexesForEach, segmentsAtOnce), func(t *env.Task, n int) error {
		if !l.needsIndexFile(c, due[n]) {
			return nil // the segment has changed meanwhile
		}
		e := c.segments[due[n]]
		s := l.segmentAt(e.Base)
		entries := s.index.entries[:countBelow(s.index.entries, e.Bytes)]
		made, err := l.saveIndex(t, e, &index{entries: entries, aborted: s.index.aborted[:s.index.abortedFrom(e.End)], bases: s.index.bases})
		if err != nil {
			return err
		}
		s.hasIndexFile = made && s.Bytes == e.Bytes && s != l.active()
		return nil
	})
}

// needsIndexFile reports whether a checkpoint has to write the index of its segment i.
func (l *Log) needsIndexFile(c checkpoint, i int) bool {
	e := c.segments[i]
	s := l.segmentAt(e.Base)
	if s == nil || s.Generation != e.Generation || s.index == nil || s.unloaded != nil {
		// There is no index to write: the segment was trimmed or compacted, or its index is
		// already in a file, or the next reader will build its index.
		return false
	}
	return i == len(c.segments)-1 || (s.Bytes == e.Bytes && !s.hasIndexFile)
}

// countBelow returns the number of entries whose position is below pos.
func countBelow(entries []indexEntry, pos int64) int {
	n, _ := slices.BinarySearchFunc(entries, pos, func(e indexEntry, at int64) int {
		if e.Pos < at {
			return -1
		}
		return 1
	})
	return n
}

// saveIndex writes an index file and reports whether there was space for the file. A full disk is
// not an error, because the next checkpoint tries again and readers can build the index.
func (l *Log) saveIndex(t *env.Task, e extent, x *index) (made bool, err error) {
	err = l.writeIndex(t, e.indexFile(), encodeIndex(e, x))
	if errors.Is(err, env.ErrNoSpace) {
		return false, nil
	}
	return err == nil, err
}

func (l *Log) writeIndex(t *env.Task, name string, p []byte) error {
	f, err := l.store.Open(t, name, env.OpenCreate)
	if err != nil {
		return err
	}
	defer f.Close()
	// The write comes before the truncation, so that the index is complete after a crash between
	// them.
	if err := t.WriteAt(f, p, 0); err != nil {
		return err
	}
	return t.Truncate(f, int64(len(p)))
}

// releaseIdle closes the files of all segments, except those that were read lately.
func (l *Log) releaseIdle() {
	for _, s := range l.segments {
		if !slices.Contains(l.readable, s) {
			l.releaseFile(s)
		}
	}
}

// dropCache is called when the checkpoint c, which names these segments, is durable. See Config.Standby.
func (l *Log) dropCache(c checkpoint, segments []*segment) {
	if l.wasRead || l.cfg.Standby == nil || !l.cfg.Standby() {
		return
	}
	for i, s := range segments {
		if f := s.file.file; f != nil {
			f.DropCache(c.segments[i].Bytes)
		}
	}
}
