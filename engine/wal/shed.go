package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The file of a trimmed segment can be removed only when no checkpoint names the segment. Normally
// this is the case after the next checkpoint. But a new checkpoint needs space, so on a full disk a
// trim would never free space. The log then sheds segments: it overwrites the durable checkpoint in
// place with a version that omits the trimmed segments, and removes their files. This version is
// not longer than the old one, so it needs no further space.

// withoutBelow returns a copy of the checkpoint without the segments that are entirely below the
// offset `start`. The last segment always stays, because after a restart the engine appends entries
// to it again.
func (c *checkpoint) withoutBelow(start int64) checkpoint {
	gone := 0
	for gone < len(c.segments)-1 && c.segments[gone].End <= start {
		gone++
	}
	s := *c
	if gone > 0 {
		s.segments = c.segments[gone:]
		s.state.start = max(c.state.start, s.segments[0].Base)
		s.state.dropTerms(s.segments)
	}
	return s
}

// TrimAhead drops whole segments below start, which is the log start offset of another replica. A
// committed trim has deleted the records of these segments, but this log has not applied the trim
// yet. If the disk is full, this log may have no space for the entries before the trim, and would
// never reach the trim. So the segments are dropped early. The last segment always stays.
func (l *Log) TrimAhead(start int64) {
	if l.state.compaction != (compaction{}) {
		return // a compaction that is not applied yet may need these segments
	}
	if gone := min(l.countGone(start), len(l.segments)-1); l.opened && gone > 0 {
		l.dropBelow(l.segments[gone].Base)
	}
}

// shed overwrites the durable checkpoint with a version that omits segments below the offset
// `start`, and removes these segments. If the checkpoint cannot be overwritten, the segments stay.
func (l *Log) shed(t *env.Task, start int64) (failed error) {
	if l.swappedAt > l.durable.state.index || len(l.durable.unfinished) > 0 {
		// After a crash, the log would start from this checkpoint and repeat a compaction. For
		// that, it would need all segments that the checkpoint names. So none of them may be
		// removed.
		return nil
	}
	if l.removedBefore != l.durable.id {
		// Without this sync, a power loss could bring back files of older checkpoints. Open would
		// then write the newest checkpoint again, and the full disk may have no space for that.
		if err := l.store.Sync(t); err != nil {
			return err
		}
		l.removedBefore = l.durable.id
	}
	c := l.durable.withoutBelow(start)
	if len(c.segments) == len(l.durable.segments) && len(l.spared) == 0 {
		return nil
	}
	next := newStored(c)
	full, failed := l.overwriteRecords(t, next.record)
	if full != nil || failed != nil || l.dead {
		return failed
	}
	l.durable = *next
	if l.cfg.Alone && l.state.start < c.state.start {
		l.dropBelow(c.state.start) // without a journal, the overwritten checkpoint alone decides the start
	}
	gone := 0
	for gone < len(l.trimmed) && l.trimmed[gone].End <= c.state.start {
		gone++
	}
	l.removeSegments(l.trimmed[:gone])
	l.trimmed = slices.Delete(l.trimmed, 0, gone)
	l.awaitRemovals(t) // the next checkpoint needs their room
	spared := l.spared
	l.spared = nil
	return l.removeStrays(t, spared, nil)
}

// confirmShed is called by Open. If the directory has segments that are older than those in the
// checkpoint, the last process may have ended inside the method `shed`, while it overwrote the
// checkpoint to free space. One of the checkpoint's two files may then not be durable, so
// confirmShed writes both files again. If it cannot write them, it returns the older segments. They
// must stay until the next checkpoint, because a power loss could bring back the old version of this
// one, which needs them.
func (l *Log) confirmShed(t *env.Task, names []string) (older []string, failed error) {
	if older = l.olderSegments(names); len(older) == 0 {
		return nil, nil
	}
	gaveUp, failed := l.overwriteRecords(t, l.durable.record)
	if gaveUp == nil {
		older = nil
	}
	return older, failed
}

// olderSegments returns the files in the list `names` that belong to segments older than the first
// segment of the durable checkpoint.
func (l *Log) olderSegments(names []string) (older []string) {
	for _, name := range names {
		base, _, ok := parseSegmentName(name)
		if ok && len(l.durable.segments) > 0 && base < l.durable.segments[0].Base {
			older = append(older, name)
		}
	}
	return older
}

// freeShed removes the segment files in the list `shed`. The newest checkpoint (l.durable) does not
// name these segments any more, but its previous version did. A power loss could bring that version
// back. So before the removal, freeShed writes and syncs the newest version again. If this fails,
// the segment files stay, and the error is in one of the results; see overwriteRecords.
func (l *Log) freeShed(t *env.Task, shed []string) (gaveUp, failed error) {
	if _, gaveUp, failed = l.confirmRecords(t); gaveUp != nil || failed != nil {
		return gaveUp, failed
	}
	return nil, l.removeStrays(t, shed, nil)
}

// overwriteRecords replaces the bytes of both files of the durable checkpoint by the parameter
// `body`. It overwrites one file after the other, so that one of them is good and durable at any
// time. If the disk is full or a file is missing, the checkpoint is still valid, and the error is
// in the result `gaveUp`. If both files are damaged already, overwriteRecords changes nothing, and
// the error is in `gaveUp`, too. Any other error is in the result `failed`.
func (l *Log) overwriteRecords(t *env.Task, body []byte) (gaveUp, failed error) {
	whole, gaveUp, failed := l.confirmRecords(t)
	if gaveUp != nil || failed != nil {
		return gaveUp, failed
	}
	names := recordFormat.Files(l.durable.id)
	order := slices.DeleteFunc([]string{names[1], names[0]}, func(name string) bool { return slices.Contains(whole, name) })
	for _, name := range append(order, whole...) {
		if gaveUp, failed = l.writeOver(t, name, body); gaveUp != nil || failed != nil {
			return gaveUp, failed
		}
	}
	return nil, nil
}

// confirmRecords makes sure that the record of the checkpoint l.durable is on the disk and not only
// in the page cache. It overwrites each file that contains this record with the same bytes, and
// syncs the file. The result `whole` has the names of these files. See overwriteRecords for the two
// errors.
func (l *Log) confirmRecords(t *env.Task) (whole []string, gaveUp, failed error) {
	names := recordFormat.Files(l.durable.id)
	for _, name := range []string{names[1], names[0]} {
		if l.holds(t, name) {
			whole = append(whole, name)
		}
	}
	if len(whole) == 0 {
		return nil, fmt.Errorf("%w: both records of checkpoint %d are damaged", ErrDamaged, l.durable.id), nil
	}
	for _, name := range whole {
		if gaveUp, failed = l.writeOver(t, name, l.durable.record); gaveUp != nil || failed != nil {
			return nil, gaveUp, failed
		}
	}
	return whole, nil, nil
}

// holds reports whether the file with the given name has the record of the durable checkpoint.
func (l *Log) holds(t *env.Task, name string) bool {
	p, err := l.store.ReadFile(t, name)
	return err == nil && string(unpadded(p)) == string(l.durable.record)
}

// writeOver replaces the bytes of a checkpoint file in place and syncs them. If `body` is shorter
// than the file, zeros fill the rest, so that the file keeps its space for a longer record. See
// overwriteRecords for the two errors.
func (l *Log) writeOver(t *env.Task, name string, body []byte) (gaveUp, failed error) {
	f, err := l.store.Open(t, name, env.OpenExisting)
	if errors.Is(err, env.ErrNotExist) {
		return err, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := t.Size(f)
	if err != nil {
		return nil, err
	}
	p := make([]byte, max(size, int64(len(body))))
	copy(p, body)
	if l.dead {
		return nil, ErrStopped
	}
	if err = t.WriteAt(f, p, 0); errors.Is(err, env.ErrNoSpace) {
		return err, nil
	}
	if err == nil {
		err = t.Sync(f)
	}
	return nil, err
}

// unpadded returns a record without the zeros after it.
func unpadded(p []byte) []byte {
	if len(p) < checkpointHeaderBytes {
		return p
	}
	n := binary.LittleEndian.Uint32(p[8:])
	if uint64(n) >= uint64(len(p)) || n < checkpointHeaderBytes || slices.ContainsFunc(p[n:], func(b byte) bool { return b != 0 }) {
		return p
	}
	return p[:n]
}

// hasShed reports whether the method `shed` has made the checkpoint c from the checkpoint o, by
// leaving out some of the first segments. In this case c is valid and o is not, because the files
// of these segments may no longer exist.
func (c *checkpoint) hasShed(o *checkpoint) bool {
	if c.state.start < o.state.start {
		return false
	}
	shed := o.withoutBelow(c.state.start)
	return string(shed.encode()) == string(c.encode())
}
