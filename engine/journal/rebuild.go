package journal

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// rebuild reads the files, the oldest first, and rebuilds the state of every group. All batches before
// the watermark were durable, so an invalid batch there is damage. Later batches may not have been
// durable, so they are copied into a new file, up to the first invalid batch. Normally, a crash has cut
// this invalid batch short.
//
// rebuild returns the position up to which the old files remain valid. This is normally the
// watermark, or the end of the second newest file if the whole newest file is copied.
func (r *recovery) rebuild() position {
	j := r.journal
	for i, f := range r.files {
		if f.headErr != nil {
			r.addFinding(f, 0, f.file.size, f.headErr)
			r.fenceForLoss(f.headErr)
			continue
		}
		switch {
		case i > 0 && f.head.prevSeq != r.files[i-1].file.seq:
			r.fenceForLoss(r.missing(f.head.prevSeq, f.file.name))
		case i == 0 && f.file.seq > r.oldest:
			r.fenceForLoss(r.missing(max(r.oldest, f.head.prevSeq), f.file.name))
		}
		r.applyHead(f)
		if i+1 < len(r.files) {
			r.applyOlder(f, r.files[i+1])
		}
	}
	end := r.applyNewest()
	for _, g := range j.groups.ordered {
		g.checkGap(r.copied)
	}
	return end
}

// fenceForLoss fences all groups known so far, because a lost part of the journal may have held
// records of any group. Groups that are listed only in heads of later files are not known yet;
// applyHead fences them.
func (r *recovery) fenceForLoss(err error) {
	r.lost = err
	r.journal.fenceAll(err)
}

// beginNewLife is called when the newest table of groups is lost. The journal may then have forgotten
// groups that were on this disk. To show this to callers, Journal.Life returns a new number from now
// on. If the caller of Open expects a group that is unknown now, beginNewLife adds it as a fenced
// group.
func (r *recovery) beginNewLife() {
	j := r.journal
	j.groups.born, j.groups.life = 0, newLife(j.env.Entropy)
	for _, e := range r.expect {
		if j.groups.byID[e.Group] == nil {
			j.addGroup(&group{id: e.Group, replica: e.Replica, log: newLogTerms(0, 0), checkpointWritten: true, fenced: r.lost, blank: e.Replica == 0})
		}
	}
}

// applyNewest rebuilds the state from the newest file. If that file or its head is lost, all groups
// are fenced instead, and a new life of the disk begins (see Journal.Life). applyNewest returns the
// position up to which the old files remain valid.
func (r *recovery) applyNewest() position {
	var end position
	var last *chainFile
	if n := len(r.files); n > 0 {
		last = r.files[n-1]
		end.seq, end.offset = last.file.seq, last.head.end
	}
	r.ending = ending{max(end.seq, r.journal.witness.slot.number()), math.MaxInt64, true}
	switch w := r.journal.witness.slot.seq; {
	case w > end.seq:
		r.fenceForLoss(r.missing(w, "the witness"))
		r.beginNewLife()
	case last.headErr != nil:
		r.beginNewLife()
	default:
		end = r.applyNewestFile(last)
		r.tail.offset = last.file.end
		if last.file.process = uint64(last.scan.process); r.ending.offset != math.MaxInt64 {
			r.ending.seq = last.file.number() // the witness may know a later process, which has written nothing
		}
		r.ending.seq = max(r.ending.seq, last.file.number())
	}
	return end
}

// applyHead adds the groups that no earlier file has listed. For all other groups, it compares the
// state in the head with the state that the earlier records give. A difference means that a record
// was lost. The table of a head is complete, so groups that it does not name have ended.
func (r *recovery) applyHead(f *chainFile) {
	j := r.journal
	j.groups.born, j.groups.life = f.head.born, f.head.life
	j.dropUnnamed(f.head.table)
	for i := range f.head.table {
		row := &f.head.table[i]
		g, known := j.groups.byID[row.group]
		if !known {
			g = &group{id: row.group, replica: row.replica, hs: row.hs, log: row.log, checkpointWritten: true}
			j.addGroup(g)
			if r.lost != nil {
				g.fence(r.lost)
			}
		}
		// The group had a replica in the earlier files, but this head lists the group without one. So
		// the group was removed, and was added again without a replica (see Regroup).
		if row.blank && row.replica == 0 && g.replica != 0 {
			*g = group{id: row.group, log: row.log, checkpointWritten: true}
		}
		if row.checkpoint.index >= g.checkpoint.index {
			g.checkpoint = row.checkpoint
		}
		// The head has a newer replica id than the earlier records. So Adopt has given the group a
		// new replica, and the record of that is lost.
		if g.fenced != nil && row.replica > g.replica {
			g.replica, g.hs, g.log, g.checkpoint, g.extents = row.replica, row.hs, row.log, row.checkpoint, nil
		}
		// A row that is marked as unread was written without the state of its group, so it does not
		// say whether the group is fenced. The state then comes from an older file. If no older
		// file has the group, the state is lost, and the group must be fenced.
		if row.fenced && !row.unread || row.unread && !known {
			g.fence(rowFence(row))
			g.blank = g.blank || row.blank
		}
		if g.fenced == nil && !row.unread && (row.replica != g.replica || row.hs != g.hs || row.log.last != g.log.last || row.log.lastTerm() != g.log.lastTerm()) {
			g.fence(&DamageError{File: f.file.name, What: fmt.Sprintf(
				"group %d: head has replica %d, %+v, last entry %d of term %d; the files before it give replica %d, %+v, %d of term %d",
				g.id, row.replica, row.hs, row.log.last, row.log.lastTerm(), g.replica, g.hs, g.log.last, g.log.lastTerm())})
		}
	}
}

// addGroup adds the group to the journal's table. The list of groups stays sorted by id.
func (j *Journal) addGroup(g *group) {
	j.groups.byID[g.id] = g
	n, _ := slices.BinarySearchFunc(j.groups.ordered, g.id, func(o *group, id env.GroupID) int {
		switch {
		case o.id < id:
			return -1
		case o.id > id:
			return 1
		}
		return 0
	})
	j.groups.ordered = slices.Insert(j.groups.ordered, n, g)
}

// applyOlder applies the records of a file that is not the newest one. The head of the next file
// says where the valid data of this file ends. All of that data was durable.
func (r *recovery) applyOlder(f, next *chainFile) {
	if next.headErr != nil || next.head.prevSeq != f.file.seq {
		// The end of this file is unknown. rebuild fences every group because of that.
		return
	}
	end := next.head.prevEnd
	if end < f.head.end || end > f.file.size {
		err := &DamageError{File: f.file.name, Offset: f.file.size, What: fmt.Sprintf("%s follows offset %d", next.file.name, end)}
		r.addFinding(f, 0, f.file.size, err)
		r.journal.fenceAll(err)
		return
	}
	f.file.end = end
	r.applyDurable(f, end)
}

// applyNewestFile applies the records of the newest file that are known to be durable. Later
// records may not be durable, so Open copies them into the new file that it creates. The result is
// the position up to which the old files remain valid.
func (r *recovery) applyNewestFile(f *chainFile) position {
	end := max(f.scan.watermark(f.head.end, f.head.durableEnd), f.head.end)
	whole := max(f.head.fileBytes, end)
	if whole > f.file.size {
		err := &DamageError{File: f.file.name, Offset: f.file.size, What: fmt.Sprintf("ends here, %d bytes were durable", whole)}
		r.addFinding(f, f.file.size, whole, err)
		r.journal.fenceAll(err)
		defer r.fenceAllAfterCopies(err) // the rest of the file may give a group a new replica, which has lost records, too
		end = min(end, roundUp(f.file.size-sectorBytes+1))
	}
	f.file.end = end
	prev := position{f.head.prevSeq, f.head.prevEnd}
	if !r.copiesWhole(f, end) {
		r.applyDurable(f, end)
		prev = position{f.file.seq, end}
	}
	tail := r.copyBatches(f, end, f.file.size)
	r.resyncedBytes = tail - end
	if f.scan.mayHaveBeenDurable(tail) {
		r.judgeUnreadableTail(f, tail)
		return prev
	}
	if f.scan.tornAt(tail) {
		r.journal.env.Tracer.Trace(env.Event{Kind: env.EventTornTail, File: f.file.name, Offset: tail})
		tail += sectorBytes // the batch may also have been durable, and damaged later
	}
	if whole <= f.file.size {
		r.ending.offset, r.ending.appended = tail, tail > f.head.durableEnd
	}
	return prev
}

// applyDurable applies the records up to offset `end`. All of them were durable, so an invalid
// batch is damage.
func (r *recovery) applyDurable(f *chainFile, end int64) {
	for off := f.head.end; off < end; {
		b, err := f.scan.batchAt(off)
		if err == nil && b.header.end() > end {
			err = errShape
		}
		if err != nil {
			off = r.applySalvaged(f, f.scan.salvage(off, end), err)
			continue
		}
		for i := range b.dir.len() {
			rec, _ := b.record(i)
			_, start, length := b.dir.at(i)
			r.apply(&rec, extent{file: f.file, offset: off + int64(start), length: length})
		}
		off = b.header.end()
	}
}

// damage returns the error for the durable bytes in the range [from, to), which are damaged or
// could not be read.
func (f *chainFile) damage(from, to int64, what string, cause error) error {
	d := &DamageError{File: f.file.name, Offset: from, What: fmt.Sprintf("%s: %v", what, cause)}
	if d.unread = f.scan.unreadIn(from, to); d.unread {
		d.What = fmt.Sprintf("%s: read: %v", what, f.scan.failed)
	}
	return d
}

// applySalvaged applies those records in a damaged range that are still valid. For each damaged
// record it fences the group of the record. If nothing shows which groups had records there, it
// fences every group. It returns the offset at which the next batch begins.
func (r *recovery) applySalvaged(f *chainFile, w salvaged, cause error) int64 {
	if !w.known {
		err := f.damage(w.start, w.end, "batch and both its directories", cause)
		r.addFinding(f, w.start, w.end, err)
		r.journal.fenceAll(err)
		return w.end
	}
	r.addFinding(f, w.start, w.end, f.damage(w.start, w.end, "batch", cause))
	for _, b := range w.batches {
		for i := range b.dir.len() {
			id, start, length := b.dir.at(i)
			bytes := f.scan.at(b.offset, int(b.length))
			at := place{f.scan.incarnation, b.offset}.plus(start)
			rec, err := parseRecord(b.dir.record(bytes, i), at)
			if err == nil && rec.group != id {
				err = errPlace
			}
			if err == nil {
				r.apply(&rec, extent{file: f.file, offset: at.offset, length: length})
			} else if g := r.journal.groups.byID[id]; g != nil {
				g.fence(f.damage(at.offset, at.offset+int64(length), fmt.Sprintf("record of group %d", id), err))
			}
		}
	}
	return w.end
}

// copyBatches adds the records of valid batches to r.copied, beginning at offset off. It returns
// the offset of the first invalid batch, or `limit` if all batches are valid. It also keeps the bytes of the tail.
func (r *recovery) copyBatches(f *chainFile, off, limit int64) int64 {
	for off < limit {
		b, err := f.scan.batchAt(off)
		if err != nil {
			break
		}
		for i := range b.dir.len() {
			rec, _ := b.record(i)
			_, start, _ := b.dir.at(i)
			r.copyRecord(&rec, off+int64(start))
		}
		if off >= f.file.end {
			r.tail.bytes = append(r.tail.bytes, b.bytes...)
		}
		off = b.header.end()
	}
	return off
}

func (r *recovery) copyRecord(rec *record, offset int64) {
	r.noteFence(rec)
	g := r.journal.groups.byID[rec.group]
	if g == nil || g.fenced != nil && !g.unread && !r.servesAgain(g, rec) {
		return
	}
	kept := *rec
	kept.payload = slices.Clone(rec.payload)
	r.copied = append(r.copied, copiedRecord{group: g, rec: kept, offset: offset})
}

// noteFence remembers the replica if the record fences it.
func (r *recovery) noteFence(rec *record) {
	if rec.kind == recordFence {
		r.fences = append(r.fences, Genesis{rec.group, rec.replica})
	}
}

// servesAgain reports whether a record of a fenced group belongs to a new replica, which was
// adopted after the group was fenced. Such records must be copied. The first of them is the record
// of the adoption.
func (r *recovery) servesAgain(g *group, rec *record) bool {
	return g.adopts(rec) || slices.ContainsFunc(r.copied, func(c copiedRecord) bool {
		return c.group == g && c.rec.kind == recordAdopt && c.rec.replica == rec.replica
	})
}

// copiesWhole copies the records of f, the last file before the crash, up to offset `end`. The
// copies go into the file that this recovery begins, so f is no longer needed. Without the copies,
// a node that crashes again and again would keep one more file after each crash. copiesWhole
// returns false if some records are damaged, or if there are many and the journal can afford to keep the file.
func (r *recovery) copiesWhole(f *chainFile, end int64) bool {
	j := r.journal
	inUse := int64(0)
	for _, one := range r.files {
		inUse += one.file.size
	}
	j.account.headBytes = f.head.end
	recordBytes := end - f.head.end
	// To keep f is to begin a further file, so the slots that the writer holds back must stay free. The records of f
	// are not applied yet, and may all be uncommitted.
	most := j.account.mostInUse(j.uncommittedBytes() + recordBytes)
	lastSlot := j.account.leavesASlot(inUse) && inUse+j.cfg.FileBytes > most
	few := end <= f.head.durableEnd || recordBytes <= int64(j.cfg.MaxBatchBytes)
	if long := f.file.size > j.cfg.FileBytes && recordBytes > j.cfg.FileBytes/2; long || (!few && !lastSlot) {
		return false
	}
	if r.copyBatches(f, f.head.end, end) == end {
		return true
	}
	r.copied = nil // the journal keeps a damaged file, so its records need no copies
	return false
}

// uncommittedBytes returns the length of the records that hold entries beyond the stored commit indexes.
func (j *Journal) uncommittedBytes() (bytes int64) {
	for _, g := range j.groups.ordered {
		if g.fenced == nil {
			for _, x := range g.extents[g.findExtent(g.hs.Commit+1):] {
				bytes += int64(x.length)
			}
		}
	}
	return bytes
}

// apply applies a record to the state of its group. x is the place of the record.
func (r *recovery) apply(rec *record, x extent) {
	r.noteFence(rec)
	g := r.journal.groups.byID[rec.group]
	if g == nil || g.fenced != nil && !g.adopts(rec) {
		return
	}
	if what := g.contradiction(rec); what != "" {
		g.fence(&DamageError{File: x.file.name, Offset: x.offset, What: fmt.Sprintf("group %d: %s", g.id, what)})
		return
	}
	switch rec.kind {
	case recordAppend:
		if rec.count > 0 {
			if rec.index < g.log.first() { // the entries were moved into this file
				g.log = newLogTerms(g.checkpoint.index, g.checkpoint.term)
			}
			g.log.cut(rec.index)
			rec.each(func(_ uint64, e entry) bool { g.log.add(e.term); return true })
			x.first, x.last = rec.index, rec.last()
			g.addExtent(x)
		}
		g.hs = rec.hs
	case recordCheckpoint:
		g.checkpoint = rec.checkpoint()
	case recordRestart:
		g.restart(rec.checkpoint(), rec.hs)
	case recordAdopt:
		g.adopt(rec.replica, rec.checkpoint(), x.file.seq)
	case recordFence:
		g.fence(recordedFence(string(rec.payload)))
	}
}

// adopts reports whether the record makes this node continue the group as a new replica. If so,
// everything before the record is void.
func (g *group) adopts(rec *record) bool { return rec.kind == recordAdopt && rec.replica > g.replica }

// contradiction says how a record contradicts the state of the group. It returns "" if there is no
// contradiction. The journal never writes such a record, so a contradiction shows that an earlier
// record is missing.
func (g *group) contradiction(rec *record) string {
	switch {
	case g.adopts(rec):
	case rec.replica != g.replica:
		return fmt.Sprintf("record of replica %d in the journal of replica %d", rec.replica, g.replica)
	case (rec.kind == recordAppend || rec.kind == recordRestart) && rec.hs.Term < g.hs.Term:
		return fmt.Sprintf("term goes back from %d to %d", g.hs.Term, rec.hs.Term)
	case rec.kind == recordAppend && rec.count > 0 && (rec.index > g.log.last+1 || rec.index < g.log.first() && rec.index != g.neededFrom()):
		return fmt.Sprintf("entries %d..%d do not continue a log of %d..%d", rec.index, rec.last(), g.log.first(), g.log.last)
	}
	return ""
}

// checkGap fences the group if entries between its checkpoint and its log are missing. Recovery
// may copy all records of the newest file into a new file. The entries in these records are not in
// g.extents yet, so checkGap also looks at `copied`.
func (g *group) checkGap(copied []copiedRecord) {
	if g.unread || hasReset(copied, g) {
		return
	}
	first := g.log.last + 1
	if len(g.extents) > 0 {
		first = g.extents[0].first
	}
	for i := range copied {
		if c := &copied[i]; c.group == g && c.rec.kind == recordAppend && c.rec.count > 0 {
			first = min(first, c.rec.index)
		}
	}
	if first > g.checkpoint.index+1 {
		g.fence(fmt.Errorf("%w: group %d: entries %d to %d are in no file, and the checkpoint ends at %d",
			ErrDamaged, g.id, g.checkpoint.index+1, first-1, g.checkpoint.index))
	}
}

// trim shortens the log to the entries that the files still hold.
func (g *group) trim() {
	first := g.log.last + 1
	if len(g.extents) > 0 {
		first = g.extents[0].first
	}
	g.log.compact(first)
}
