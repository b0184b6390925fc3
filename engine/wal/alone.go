package wal

import (
	"cmp"
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// This file is for logs without a journal (Config.Alone). Batches that were appended after the last
// checkpoint exist only in the segments of the log. Callers use Append and CheckpointFrom instead
// of Apply. They call Sync to make appended batches durable. After Open, Salvage recovers the
// batches that follow the checkpoint. Package direct uses logs of this kind for partitions that are
// not replicated.

// aloneTerm is the term of all batches in a log without a journal, because that log has no leader.
const aloneTerm = 0

// Append adds a batch at the end of the log and returns its base offset. It does not make the batch
// durable: the caller must call Sync for that.
func (l *Log) Append(batch []byte) (base int64, err error) {
	if !l.opened || !l.cfg.Alone {
		panic("wal: Append before Open, or to a log with a journal")
	}
	l.state.index++
	return l.appendBatch(batch, aloneTerm)
}

// AppendValid is like Append, but does not validate the batch again. h must be the header that
// record.Validate returned for it.
func (l *Log) AppendValid(batch []byte, h *record.Header) (base int64, err error) {
	if !l.opened || !l.cfg.Alone {
		panic("wal: AppendValid before Open, or to a log with a journal")
	}
	l.state.index++
	return l.appendValid(batch, h, aloneTerm)
}

// Repeats reports whether the log already has the batch with the header h, because its idempotent
// producer has sent it before. If so, Append adds nothing and returns the base offset of the first
// copy.
func (l *Log) Repeats(h *record.Header) bool {
	decision, err := l.producers.Check(producerBatch(h))
	return err == nil && decision.Duplicate
}

// Configure changes the settings at once. They become durable with the next checkpoint.
func (l *Log) Configure(s Settings) {
	if !l.opened || !l.cfg.Alone {
		panic("wal: Configure before Open, or of a log with a journal")
	}
	l.configure(s)
}

// EndOldSegment is Seal for a log without a journal. The end is not stored, so it has to be called again after Open.
func (l *Log) EndOldSegment(nowMs, segmentMs int64) {
	if l.Seal(nowMs, segmentMs) != nil {
		l.rollNext = true
	}
}

// CheckpointFrom makes a checkpoint that raises the log start offset to the given offset. It never
// lowers the log start offset. All records below the given offset must be durable.
//
// The log start offset changes only when the checkpoint is durable. Until then the older records
// can still be read. But Config.OnTrim is called earlier, before the checkpoint is written, because
// after a crash during the write the log may already begin at the new offset.
//
// If the disk is full, `done` gets env.ErrNoSpace. The log may then have removed whole old segments
// to free space (shed.go), which raises the log start offset durably, and before `done` is called.
func (l *Log) CheckpointFrom(offset int64, done func(machine.Checkpoint, error)) {
	offset = min(offset, l.state.end)
	if offset <= l.state.start {
		l.Checkpoint(nil, done)
		return
	}
	l.begin("CheckpointFrom")
	l.state.index++
	if l.cfg.OnTrim != nil {
		l.cfg.OnTrim(l.state.index, offset)
	}
	c := l.capture(nil)
	gone := l.countGone(offset)
	if gone > 0 && gone == len(l.segments) {
		// All segments are deleted, the active one too. The next batch must begin a new segment.
		l.rollNext = true
		c.lastEntry = 0
	}
	c.segments = slices.Delete(c.segments, 0, gone)
	c.state.start = offset
	c.state.dropTerms(c.segments)
	l.finishCheckpoint(c, slices.Clone(l.segments[gone:]), func(made machine.Checkpoint, err error) {
		if err == nil {
			l.dropBelow(offset)
			l.removeSegments(l.trimmed)
			l.trimmed = nil
		}
		done(made, err)
	})
}

// Sync makes all appended batches durable: their bytes, and the file names of new segments. If
// the disk is full, the error is env.ErrNoSpace. The unwritten bytes then stay in memory, and a
// later Sync can make them durable.
func (l *Log) Sync(done func(error)) {
	l.flush()
	l.zeroAhead()
	left, full := 1, error(nil)
	synced := func(s *segment, err error) {
		switch {
		case l.dead:
			return
		case err != nil && !s.onlyWaits(err):
			l.failed(err)
			return
		case s != nil:
			full = cmp.Or(l.unwritten(s), full)
		}
		if left--; left > 0 {
			return
		}
		if full != nil {
			done(full)
			return
		}
		l.syncNames(done)
	}
	for _, s := range l.segments {
		if s.file.dirty() || len(s.waiting) > 0 {
			left++
			s.file.sync(func(err error) { synced(s, err) })
		}
	}
	synced(nil, nil)
}

// Active returns the base offset of the active segment, or -1 if there is none.
func (l *Log) Active() int64 {
	if s := l.active(); s != nil {
		return s.Base
	}
	return -1
}

// Tip returns the name of the active segment's file, and the length that the file has once all its
// bytes are written. If there is no segment, the name is empty.
func (l *Log) Tip() (file string, bytes int64) {
	if s := l.active(); s != nil {
		return s.file.name, s.Bytes
	}
	return "", 0
}

// syncNames makes the file names of all segments durable, by syncing the directory.
func (l *Log) syncNames(done func(error)) {
	made := l.filesMade
	if made == l.filesNamed {
		done(nil)
		return
	}
	l.env.Disk.SyncDir(l.cfg.Dir, func(err error) {
		switch {
		case l.dead:
		case err != nil:
			l.failed(err)
		default:
			l.filesNamed = max(l.filesNamed, made)
			done(nil)
		}
	})
}

// zeroShare limits the work of zeroAhead, which writes zeros after the data so that later syncs are
// faster. If more than ZeroBytes/zeroShare bytes were written since the last sync, zeroAhead writes
// no zeros, because they would take more time than they save.
const zeroShare = 16

var zeros [1 << 20]byte

// zeroAhead writes zeros after the data of the active segment. Later batches overwrite the zeros
// without changing the file's length, which makes syncs faster. If much data was written since the
// last sync, zeroAhead does nothing, because writing the zeros would then take more time than it
// saves. A full disk is not an error.
func (l *Log) zeroAhead() {
	s := l.active()
	if s == nil || l.cfg.ZeroBytes == 0 {
		return
	}
	covers := s.issued - s.issuedAtSync
	s.issuedAtSync = s.issued
	if covers > l.cfg.ZeroBytes/zeroShare || len(s.waiting) > 0 || s.zeroed-s.issued >= l.cfg.ZeroBytes/2 {
		return
	}
	from := max(s.issued, s.zeroed)
	to := min(s.issued+l.cfg.ZeroBytes, l.state.settings.SegmentBytes)
	for from < to {
		n := min(to-from, int64(len(zeros)))
		l.writePiece(s, piece{p: zeros[:n], off: from}, l.failUnlessFull)
		from += n
	}
	s.zeroed = max(s.zeroed, to)
}

// cut truncates the file of segment s after its last batch. Earlier writes to the file take effect
// before the truncation. The next sync of the file makes the new length durable. If the disk has no
// room for that, the method `unwritten` tries again.
func (l *Log) cut(s *segment) {
	h := s.file
	h.writes++
	h.use(func(f env.File, err error) {
		if err != nil {
			h.done()
			s.uncut = true
			l.failUnlessFull(err)
			return
		}
		f.Truncate(s.Bytes, func(err error) {
			h.done()
			s.uncut = err != nil
			l.failUnlessFull(err)
		})
	})
}

func (l *Log) failUnlessFull(err error) {
	if err != nil && !errors.Is(err, env.ErrNoSpace) {
		l.failed(err)
	}
}
