package journal

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// There are two possible reasons why the last batch of the journal is invalid. Either a crash cut
// it short, or the batch was acknowledged and was damaged later.
//
// If the sectors of the batch can be read, recovery assumes that a crash cut the batch short.
// Damage of the last acknowledged batch is therefore not noticed. This is a documented gap (doc.go,
// "Known gaps").
//
// If the sectors cannot be read, recovery must assume that the batch was acknowledged. It fences
// every group that may have lost a record of the batch, because the record may have held an entry
// or a vote.
//
// Each recovery begins a new journal file, and copies the last records into it. The fence is a record
// after these copies, and becomes durable together with them. The fence remains even if the sectors
// can be read again later. By then the batch is void, because the new file says that the old file
// ends before the batch.

// InDoubt is a part of the text of EventDamaged if groups were fenced because of an unreadable
// sector at the end of the journal. The simulator recognizes such a case by this text.
const InDoubt = "what was acknowledged last may have stood here"

// judgeUnreadableTail handles a batch at the offset `tail` that cannot be read and may have been
// durable. If this is not the last attempt of Open, judgeUnreadableTail only stores the read error,
// and Open tries again. In the last attempt, it fences the groups that may have lost a record.
func (r *recovery) judgeUnreadableTail(f *chainFile, tail int64) {
	cause := fmt.Errorf("journal: %s after offset %d: %w", f.file.name, tail, f.scan.failed)
	if r.mayRetry {
		r.unreadableTail = cause
		return
	}
	w := f.scan.salvageTail(tail)
	err := &DamageError{File: f.file.name, Offset: tail, What: fmt.Sprintf("read: %v; %s", f.scan.failed, InDoubt)}
	r.addFinding(f, w.start, w.end, err)
	if !w.known {
		r.fenceAllAfterCopies(err)
		return
	}
	for _, b := range w.batches {
		bytes := slices.Clone(f.scan.at(b.offset, int(b.length)))
		for i := range b.dir.len() {
			id, start, _ := b.dir.at(i)
			rec, bad := parseRecord(b.dir.record(bytes, i), place{f.scan.incarnation, b.offset}.plus(start))
			if bad == nil && rec.group == id {
				r.copyRecord(&rec, b.offset+int64(start))
			} else if g := r.journal.groups.byID[id]; g != nil {
				r.fenceAfterCopies(g, err)
			}
		}
	}
}

// fenceAllAfterCopies fences every group, because the end of the journal may have held records of any of them.
func (r *recovery) fenceAllAfterCopies(err error) {
	for _, g := range r.journal.groups.ordered {
		r.fenceAfterCopies(g, err)
	}
}

// fenceAfterCopies fences the group, unless it is already fenced for good. Recovery copies the last
// records of the journal into a new file. The record of the fence comes after these copies, because a
// copied record may give the group a new replica, which ends every earlier fence.
func (r *recovery) fenceAfterCopies(g *group, err error) {
	replica, silent := g.replica, g.fenced != nil && !g.unread
	for i := range r.copied {
		switch c := &r.copied[i]; {
		case c.group != g:
		case c.rec.kind == recordAdopt && c.rec.replica > replica:
			replica, silent = c.rec.replica, false
		case c.rec.kind == recordFence:
			silent = true
		}
	}
	if !silent {
		r.copied = append(r.copied, copiedRecord{group: g, rec: record{
			kind: recordFence, group: g.id, replica: replica, payload: []byte(reasonText(err)),
		}})
	}
}

// salvageTail finds out which records the damaged batch at the offset `tail` had. It reads the
// directory of the batch, which lists them. In the result, `known` is false if the directory cannot
// be read. It is also false if the disk cannot read the bytes after the batch, because another
// batch may begin there.
func (s *scanner) salvageTail(tail int64) salvaged {
	w := salvaged{start: tail, end: s.size}
	if _, err := s.headerAt(tail); err == nil {
		w = s.salvage(tail, s.size)
	} else {
		for end := tail + sectorBytes; end <= s.size && !w.known; end += sectorBytes {
			if b, ok := s.endingAt(end, tail); ok && b.offset == tail {
				w.end, w.batches, w.known = end, []salvagedBatch{b}, true
			}
		}
	}
	w.known = w.known && !s.unreadIn(w.end, w.end+sectorBytes)
	return w
}

// finding is damage that Open found.
type finding struct {
	file     *file
	from, to int64
	err      error
}

func (r *recovery) addFinding(f *chainFile, from, to int64, err error) {
	r.findings = append(r.findings, finding{f.file, from, to, err})
}

// reportDamage traces the damage that Open has found. It also marks the damaged files, so that they
// are removed when their contents are no longer needed. It is called after all files were checked.
// If the disk could not read some bytes, and the next Open will try to read them again, they do not
// count as damage yet.
func (r *recovery) reportDamage() {
	j := r.journal
	for _, f := range r.findings {
		if d, ok := errors.AsType[*DamageError](f.err); ok && d.unread {
			j.repair.unread = append(j.repair.unread, f)
		} else {
			j.markDamaged(f)
		}
	}
}

// markDamaged marks a file as damaged and traces EventDamaged. The journal then tries to release
// the file (repair.go).
func (j *Journal) markDamaged(f finding) {
	f.file.damaged = true
	j.env.Tracer.Trace(env.Event{Kind: env.EventDamaged, File: f.file.name, Offset: f.from, Length: f.to - f.from, Text: f.err.Error()})
}

// giveUpUnread stops waiting for bytes that Open could not read: it marks their files as damaged,
// so that the journal releases these files. It does nothing while a group still needs such bytes,
// because the next Open may be able to read them.
func (j *Journal) giveUpUnread() {
	if len(j.repair.unread) == 0 || slices.ContainsFunc(j.groups.ordered, func(g *group) bool { return g.unread }) {
		return
	}
	for _, f := range j.repair.unread {
		if slices.Contains(j.files, f.file) {
			j.markDamaged(f)
		}
	}
	j.repair.unread = nil
	j.repairSoon()
}
