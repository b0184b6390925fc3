package wal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// replaceSegments executes the command that ends a compaction: the new segments replace the old
// ones. If this replica has not finished its own work on the compaction, it has no files for the
// new segments yet. The old segments then stand in for the new ones: readers get the old batches,
// and checkpoints name the old segments (unfinished.go).
func (l *Log) replaceSegments(c swap) error {
	p := l.state.compaction.plan
	if p.index == 0 || c.plan != p.index || c.segments[len(c.segments)-1].End != p.end {
		return fmt.Errorf("%w: swap for the plan at index %d, the log has a plan at index %d", ErrCompaction, c.plan, p.index)
	}
	l.state.compaction.swapped(c.tombstones)
	j := l.planned
	l.planned, l.cancelled = nil, 0
	before := bytesOf(l.segments)
	l.standIn(j, 0, c.segments)
	l.dropGone()
	l.swappedAt = l.state.index
	if l.cfg.OnCompact != nil {
		l.cfg.OnCompact(l.state.index, p.end, before-bytesOf(l.segments))
	}
	l.settle(j)
	return nil
}

func bytesOf(segments []*segment) (n int64) {
	for _, s := range segments {
		n += s.Bytes
	}
	return n
}

// standIn adds the result of the compaction j to the log. The new segments replace those segments
// in j's plan that begin at the offset `from` or later. Until j has written the new files, readers
// still use the old segments.
func (l *Log) standIn(j *compactionJob, from int64, swapped []extent) {
	first, end := 0, len(l.upTo(j.plan.end))
	for first < end && l.segments[first].Base < from {
		first++
	}
	if j.replaces = slices.Clone(l.segments[first:end]); len(j.replaces) == 0 {
		j.canceled = true // a trim has already removed all segments that j would replace
		return
	}
	j.swapped = swapped
	l.forget(j.replaces)
	l.tail.forget(j.plan.end)
	if end == len(l.segments) {
		l.ages.begin() // the new last segment also has batches of other segments
	}
	for _, e := range swapped {
		e.Interval, e.Generation = j.plan.interval, j.generation
		s := l.newSegment(e)
		s.issued, s.job, s.standIns = e.Bytes, j, j.replaces
		j.target = append(j.target, s)
	}
	l.segments = slices.Concat(l.segments[:first], j.target, l.segments[end:])
}

// dropGone drops segments that are entirely below the log start offset.
func (l *Log) dropGone() {
	gone := l.countGone(l.state.start)
	l.forget(l.segments[:gone])
	l.segments = slices.Delete(l.segments, 0, gone)
}

// forget moves segments that are no longer part of the log to l.trimmed. Their files stay until no
// durable checkpoint names them.
func (l *Log) forget(old []*segment) {
	gone := func(s *segment) bool { return slices.Contains(old, s) }
	l.trimmed = append(l.trimmed, old...)
	l.readable = slices.DeleteFunc(l.readable, gone)
	l.bad = slices.DeleteFunc(l.bad, func(b BadFile) bool {
		return slices.ContainsFunc(old, func(s *segment) bool { return s.Base == b.Base })
	})
}

// settle takes the files that the compaction j has written, and assigns each of them to its new
// segment in the log. It does nothing while j is still running, or while the new segments are not
// part of the log yet.
//
// A segment counts as damaged if this replica could not write its file, or if the file differs from
// that of the leader. The file is then fetched from another replica.
func (l *Log) settle(j *compactionJob) {
	if j.phase == jobRuns || len(j.target) == 0 && !l.obsolete(j) {
		return
	}
	for _, f := range j.files {
		i := slices.IndexFunc(j.target, func(s *segment) bool { return s.same(f.extent) })
		if i < 0 || l.obsolete(j) || !l.keeps(j.target[i]) || j.target[i].standIns == nil {
			l.removeSegments([]*segment{f})
			continue
		}
		s := j.target[i]
		s.Generation, s.file, s.index, s.verified = f.Generation, f.file, f.index, true
		l.gotFile(s)
		if slices.Contains(l.segments, s) {
			l.bad = slices.DeleteFunc(l.bad, func(b BadFile) bool { return b.Base == s.Base })
		}
	}
	j.files = nil
	l.lackAll(j, cmp.Or(j.err, errOtherBytes))
	if j.triesAgain() && l.awaited(j) {
		// The disks of the other replicas may have been full, too, and then no replica has the
		// files. So this replica tries again to write them.
		l.env.Clock.AfterFunc(lackRetry, func() {
			if l.awaited(j) {
				j.generation, j.phase, j.err = l.nextGeneration(), jobRuns, nil
				l.run(j)
			}
		})
	}
}

// forgetSources drops the references to the old segments that the compaction j has replaced. It does
// nothing while the log still waits for files of the new segments.
func (l *Log) forgetSources(j *compactionJob) {
	if j == nil || slices.ContainsFunc(j.target, func(s *segment) bool { return s.standIns != nil && l.keeps(s) }) {
		return
	}
	for _, s := range j.target {
		s.job = nil
	}
	j.sources, j.replaces, j.aborting = nil, nil, nil
}

// triesAgain reports whether the compaction j is running, or has failed because the disk was full.
// In the second case it runs again later, if the log still needs its files.
func (j *compactionJob) triesAgain() bool {
	return j.phase == jobRuns || errors.Is(j.err, env.ErrNoSpace)
}

// awaited reports whether the log still needs files that the compaction j has to write. The log may
// need them for its own segments, or because a later compaction reads them.
func (l *Log) awaited(j *compactionJob) bool {
	if l.obsolete(j) {
		return false
	}
	_, swaps := onDisk(l.segments)
	return slices.Contains(swaps, j)
}

var errOtherBytes = errors.New("this replica has compacted the records to other bytes than the leader")

// keeps reports whether the log still uses a segment or its file.
func (l *Log) keeps(s *segment) bool {
	return slices.Contains(l.segments, s) || slices.Contains(l.trimmed, s)
}

// lackAll finds another source for each new segment of the compaction j that has no file yet.
func (l *Log) lackAll(j *compactionJob, why error) {
	for _, s := range j.target {
		if s.standIns != nil && !l.inherit(s) {
			l.lack(s, why)
		}
	}
	l.forgetSources(j)
}

// inherit gives a new segment the file of an old one with the same bytes, and reports whether there is one. A
// compaction often leaves most segments as they were. A replica that fetched them again after each one might never have
// them all.
//
// The new segment is trimmed after the old one, so the file stays for as long as either needs it.
func (l *Log) inherit(s *segment) bool {
	old := s.stored(s.Base)
	usable := old.same(s.extent) && old.verified && !old.marked && !old.bequeathed
	if !usable || s.missing || !slices.Contains(l.segments, s) {
		return false
	}
	old.bequeathed = true
	s.Generation = old.Generation
	s.file = l.newHandle(s.extent)
	s.verified = true
	l.gotFile(s)
	return true
}

// lack is called if this replica could not write the file of a compacted segment. The replica then
// fetches the file from another replica, as it does with a damaged file.
//
// The fetched file gets a name of its own: at the same time, the compaction may be writing its file for
// this segment, or removing one that it could not finish.
func (l *Log) lack(s *segment, why error) {
	known := s.missing
	s.missing = true
	if known || !slices.Contains(l.segments, s) {
		return
	}
	s.Generation = l.nextGeneration()
	s.file = l.newHandle(s.extent)
	b := l.badSegment(s.extent, -1, why)
	b.Missing = true
	l.noteBad(b)
	if l.cfg.OnDamage != nil {
		l.cfg.OnDamage(b)
	}
}

// stored returns the segment whose file has the records at the given offset. This is s itself, or
// an old segment that is used until the file of s exists.
func (s *segment) stored(offset int64) *segment {
	for s.standIns != nil {
		i := slices.IndexFunc(s.standIns, func(o *segment) bool { return offset < o.End })
		s = s.standIns[i]
	}
	return s
}

// awaitFile waits until the file of a compacted segment exists.
func (l *Log) awaitFile(t *env.Task, s *segment) {
	for s.standIns != nil && !l.dead && slices.Contains(l.segments, s) {
		l.awaitFiles(t)
	}
}

// awaitFiles waits until a compacted segment has got its file, or at most for spaceRetry. A replica that applies old entries
// may begin dozens of compactions, each of which needs the files of the one before it.
func (l *Log) awaitFiles(t *env.Task) {
	t.Await(func(done func()) {
		w := &fileWaiter{done: done}
		l.fileWaiters = append(l.fileWaiters, w)
		l.env.Clock.AfterFunc(spaceRetry, func() {
			if i := slices.Index(l.fileWaiters, w); i >= 0 {
				l.fileWaiters = slices.Delete(l.fileWaiters, i, i+1)
				done()
			}
		})
	})
}

// fileWaiter is a task in awaitFiles.
type fileWaiter struct{ done func() }

// gotFile is called when the file of a compacted segment exists, so that it needs the old segments no longer.
func (l *Log) gotFile(s *segment) {
	s.standIns, s.missing = nil, false
	for _, w := range l.fileWaiters {
		l.env.Clock.Post(w.done)
	}
	l.fileWaiters = nil
}
