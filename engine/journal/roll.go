package journal

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
)

// roll makes the journal continue in a new file. It runs between two batches, so everything in the
// old file is durable and the end of the old file is known.
func (j *Journal) roll() {
	j.enterActivity(rolling)
	j.writer.began = j.env.Clock.Monotonic()
	j.tasks.Go("journal roll", func(t *env.Task) {
		old := j.current()
		old.end = j.writer.offset
		var changed []groupChange
		var moved []copiedRecord
		f, records, err := j.startFile(t, old.number()+1, position{old.seq, old.end}, func(f *file) []copiedRecord {
			changed = j.applyGroupChanges()
			moved = j.movedRecords(f)
			return moved
		})
		if err != nil {
			j.stop(err)
			return
		}
		if j.failed != nil {
			return
		}
		j.stats.Rolls++
		j.position = positionOf(f.seq, 0)
		j.settleMoved(f, moved, records)
		j.appendTo(f)
		for _, r := range changed {
			r.done() // if this callback appends entries, they are written later
		}
		j.enterActivity(idle)
		j.flushSoon()
	})
}

// appendTo makes f the current file, and releases files that are no longer needed.
func (j *Journal) appendTo(f *file) {
	j.files = append(j.files, f)
	j.spares.letGo(f)
	j.account.headBytes = f.headEnd
	// A seal is an empty batch that shows that everything before it is durable. The head already
	// shows that, so no seal is needed yet.
	j.writer.offset, j.sealing.sealed = f.end, true
	j.retireFiles(f.oldest)
	j.listNeeds()
	j.measure()
	j.prepareSpares()
}

// startFile turns a prepared file (a spare) into the journal's next file. It writes and syncs the
// head and the copied records while the file still has the name of a spare, and renames the file
// afterwards. So every file with the name of a journal file has a durable head. After a crash at
// any time, the copied records are in the old file or in the new one. Finally, startFile stores the
// number of the new file in the witness, so that recovery notices if the file is lost.
func (j *Journal) startFile(t *env.Task, seq uint64, prev position, copies func(*file) []copiedRecord) (*file, []writtenRecord, error) {
	f, err := j.takeSpare(t)
	if err != nil {
		return nil, nil, fmt.Errorf("journal: no file to continue in: %w", err)
	}
	if f.zeroed() {
		f.firstUse = seq
	}
	f.zeroBytes = 0
	f.prepared = f.size
	f.heldBack = j.startBytes()
	f.resumes = false
	f.process = 0
	spare := f.name
	name := fileName(j.cfg.Dir, seq)
	f.seq, f.incarnation = seq, j.env.Entropy.Uint64()
	if seq == j.incarnation {
		// The history must say where the previous process has ended before the new file hides that.
		if j.beginRun(f.incarnation); j.witness.handle != nil {
			if err := j.writeSlot(t); err != nil {
				return nil, nil, err
			}
		}
	}
	copied := copies(f)
	h := j.newHead(f, prev)
	b, written := j.buildFirstWrite(f, h, copied)
	f.oldest, f.headEnd, f.begin, f.end = h.oldest, h.end, h.durableEnd, h.durableEnd
	j.account.resize(f, max(f.size, f.end))
	j.traceFile(env.EventWritten, name, h, written)
	if err := j.overwrite(t, f.handle, b, 0); err != nil {
		return nil, nil, fmt.Errorf("journal: write head of %s: %w", name, err)
	}
	if err := t.Sync(f.handle); err != nil {
		return nil, nil, fmt.Errorf("journal: sync head of %s: %w", name, err)
	}
	f.name = name
	if err := j.rename(t, spare, name); err != nil {
		return nil, nil, fmt.Errorf("journal: rename %s to %s: %w", spare, name, err)
	}
	if err := t.SyncDir(j.env.Disk, j.cfg.Dir); err != nil {
		return nil, nil, fmt.Errorf("journal: sync directory %s: %w", j.cfg.Dir, err)
	}
	if err := j.updateWitness(t, seq); err != nil {
		return nil, nil, err
	}
	j.traceFile(env.EventPersisted, name, h, written)
	return f, written, nil
}

// newHead returns the head of the new file f. The head holds the state that all groups have before
// anything is appended to f.
func (j *Journal) newHead(f *file, prev position) *head {
	// Reset what a recycled file still has from its earlier use.
	f.unreadGroups, f.damaged, f.damage = nil, false, nil
	h := &head{
		seq: f.seq, incarnation: f.incarnation, id: j.id,
		prevSeq: prev.seq, prevEnd: prev.offset, oldest: f.seq, fileBytes: f.size, born: j.groups.born, life: j.groups.life,
		table: make([]tableRow, len(j.groups.ordered)),
	}
	h.oldest = j.oldestKept(f)
	j.keepUnread(h)
	for i, g := range j.groups.ordered {
		h.table[i], g.checkpointWritten = g.headRow(), true
		if g.unread {
			f.unreadGroups = append(f.unreadGroups, g.id)
		}
	}
	return h
}

// retireFiles removes the files with a sequence number below `oldest` from the journal, so that
// they can be recycled.
func (j *Journal) retireFiles(oldest uint64) {
	n := 0
	for n < len(j.files) && j.files[n].seq < oldest {
		n++
	}
	if n == 0 {
		return
	}
	for _, f := range j.files[:n] {
		j.traceRepaired(f)
	}
	j.spares.retired = append(j.spares.retired, j.files[:n]...)
	j.files = append(j.files[:0], j.files[n:]...)
	for _, g := range j.groups.ordered {
		g.dropExtents(oldest)
	}
}
