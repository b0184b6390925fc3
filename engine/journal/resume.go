package journal

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A start must not depend on room that something else can take, and a spare is such room: appends use it up, and a
// disk that refuses renames has to be paid with it. So Open can also resume the newest file. That only overwrites
// bytes that exist, and creates, renames and extends nothing.

// startFraction is the part at the end of each file that is only used by a process that could not begin another file.
// However full the files were when the last process ended, its groups can then elect leaders and delete records.
const startFraction = 32

// startUnitBytes is about the least that a start appends, so less is not worth holding back.
const startUnitBytes = 8 * sectorBytes

// startBytes returns the length of that part.
func (j *Journal) startBytes() int64 {
	return j.cfg.FileBytes / startFraction / startUnitBytes * startUnitBytes
}

// tail is the end of the newest file: valid batches that no watermark covers, so they may exist only in the page cache.
type tail struct {
	offset int64
	bytes  []byte
}

func (t *tail) end() int64 { return t.offset + int64(len(t.bytes)) }

func (r *recovery) newest() *chainFile { return r.files[len(r.files)-1] }

// canResume reports whether the journal can continue in its newest file. It cannot if damage hides the end of that
// file, or has cost a replica since the file was begun: only a new head can record that in one step.
func (r *recovery) canResume() bool {
	j := r.journal
	if r.ending.offset == math.MaxInt64 || (j.witness.handle == nil && !r.sealFits()) {
		return false
	}
	return !slices.ContainsFunc(j.groups.ordered, func(g *group) bool {
		return g.fenced != nil && !g.unread && !r.fenceIsStored(g)
	})
}

// fenceIsStored reports whether a record or the newest head says that the group's replica is fenced for good.
func (r *recovery) fenceIsStored(g *group) bool {
	return slices.Contains(r.fences, Genesis{g.id, g.replica}) ||
		slices.ContainsFunc(r.newest().head.table, func(row tableRow) bool {
			return row.group == g.id && row.replica == g.replica && row.fenced && !row.unread
		})
}

// sealFits reports whether the newest file has room for a seal after its tail.
func (r *recovery) sealFits() bool { return r.tail.end()+sectorBytes <= r.newest().head.fileBytes }

// costsLastSpare reports whether a new file that follows `prev` would take the last spare, and release no file.
func (r *recovery) costsLastSpare(prev position) bool {
	s := &r.journal.spares
	return len(s.ready) == 1 && len(r.retired)+len(s.retired) == 0 && prev.seq == r.newest().file.seq
}

// resume makes the journal continue in its newest file, of which it leaves the last heldBack bytes unused.
func (r *recovery) resume(heldBack int64) error {
	j := r.journal
	f := r.newest().file
	if err := r.freeReleased(position{f.seq, r.tail.end()}); err != nil {
		return err
	}
	j.incarnation = r.lastNumber() + 1
	r.endLastRun()
	j.beginRun(j.env.Entropy.Uint64())
	// The history must say where the previous process has ended before a torn batch is erased.
	for range witnessSlots {
		if err := j.updateWitness(r.t, f.seq); err != nil {
			return err
		}
	}
	f.prepared = r.newest().head.fileBytes
	f.heldBack = heldBack
	f.resumes = true
	f.process = j.incarnation
	if err := r.secureTail(f); err != nil {
		return err
	}
	if err := r.sealTail(f); err != nil {
		return err
	}
	for _, older := range r.files[:len(r.files)-1] {
		j.files = append(j.files, older.file)
	}
	for i := range r.copied {
		c := &r.copied[i]
		r.apply(&c.rec, extent{file: f, offset: c.offset, length: c.length()})
	}
	r.finish(f, r.tail.offset)
	j.giveUpUnread()
	return nil
}

// secureTail makes the tail durable, and erases everything after it.
//
// A sync is not enough for the tail, because an earlier sync may have failed. So the same bytes are written again,
// which no power loss can tear. After the tail, a torn batch may have left records whose checksums are right, and
// which could fill the gaps of another torn batch. Nothing shows how far they reach: a process may have erased them
// in the page cache alone.
func (r *recovery) secureTail(f *file) error {
	j := r.journal
	r.traceTail(env.EventWritten, f)
	if len(r.tail.bytes) > 0 {
		if err := r.writeDurably(f, r.tail.bytes, r.tail.offset); err != nil {
			return err
		}
	}
	r.traceTail(env.EventPersisted, f)
	for off := r.tail.end(); off < f.prepared && j.failed == nil; off += urgentChunkBytes {
		if err := r.writeDurably(f, zeros[:min(urgentChunkBytes, f.prepared-off)], off); err != nil {
			return err
		}
	}
	return nil
}

// sealTail writes a seal, which shows that the tail was durable, and has the number of this process.
func (r *recovery) sealTail(f *file) error {
	f.end = r.tail.end()
	if r.sealFits() {
		var w batchWriter
		w.begin(r.journal.headerAt(batchSeal, f, f.end), 0, 0)
		if err := r.writeDurably(f, w.finish(), f.end); err != nil {
			return err
		}
		f.end += sectorBytes
	}
	f.begin = f.end
	return nil
}

func (r *recovery) writeDurably(f *file, p []byte, off int64) error {
	if err := r.journal.overwrite(r.t, f.handle, p, off); err != nil {
		return fmt.Errorf("journal: write %s at %d: %w", f.name, off, err)
	}
	if err := r.t.Sync(f.handle); err != nil {
		return fmt.Errorf("journal: sync %s: %w", f.name, err)
	}
	return nil
}

// traceTail traces an event for each record of the tail.
func (r *recovery) traceTail(kind env.EventKind, f *file) {
	for i := range r.copied {
		if c := &r.copied[i]; c.offset >= r.tail.offset {
			written := c.writtenAt(c.offset)
			r.journal.traceRecord(kind, f, &written)
		}
	}
}

// withoutVoid returns the numbers of the journal files, except those that were begun, never used, and already gone when
// a later process resumed the file before them. A power loss can bring their names back if a sync of the directory has
// failed. Their heads would then void what that process has appended.
func (w *witnessSlot) withoutVoid(seqs []uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(seqs), func(seq uint64) bool { return seq > w.seq && seq <= w.incarnation })
}
