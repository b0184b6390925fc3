package journal

import "github.com/lockstep-log/lockstep/engine/env"

// copiedRecord is a record that is written again, into a new file. Recovery copies the records that
// were written last, because they may exist only in the page cache. While the journal runs, it
// copies entries that only an old file contains. The old file can then be released (move.go).
type copiedRecord struct {
	// group is the record's group. If recovery already knows that a replica is fenced for good, it
	// does not copy the records of that replica. If the group got a new replica after the fence,
	// recovery copies the new replica's records, from its adoption on (recordAdopt).
	group *group
	rec   record

	sameVote bool  // the record is a new one, and does not change the term or the vote
	offset   int64 // where Open has found the record in the newest file
}

func (c *copiedRecord) length() int { return recordHeaderBytes + len(c.rec.payload) }

// writtenAt describes the record as one that is written at the given offset.
func (c *copiedRecord) writtenAt(offset int64) writtenRecord {
	w := writtenRecord{group: c.group, replica: c.rec.replica, hs: c.rec.hs, offset: offset, length: int64(c.length())}
	w.traceState = !c.sameVote && (c.rec.kind == recordAppend || c.rec.kind == recordRestart)
	if c.rec.count > 0 {
		w.first = c.rec.index
		w.last = c.rec.last()
	}
	return w
}

// buildFirstWrite returns the first write of a file: the head, and a batch with the copied records.
// It also returns the offset and length of each copied record.
func (j *Journal) buildFirstWrite(f *file, h *head, copied []copiedRecord) ([]byte, []writtenRecord) {
	b := appendHead(nil, h, 0)
	if len(copied) == 0 {
		return b, nil
	}
	body := 0
	for i := range copied {
		body += copied[i].length()
	}
	w := &batchWriter{}
	w.begin(j.headerAt(batchData, f, h.end), len(copied), body)
	records := make([]writtenRecord, len(copied))
	for i := range copied {
		c := &copied[i]
		start := len(w.buf)
		w.buf = appendRecord(w.buf, w.next(), &c.rec, nil)
		w.added(c.rec.group, start)
		records[i] = c.writtenAt(h.end + int64(start))
	}
	batch := w.finish()
	b = appendHead(b[:0], h, int64(len(batch)))
	return append(b, batch...), records
}

// traceFile traces an event for each hard state in the head of a new file, and events for the
// copied records that follow the head.
func (j *Journal) traceFile(kind env.EventKind, name string, h *head, records []writtenRecord) {
	for i := range h.table {
		r := &h.table[i]
		if r.fenced || r.hs == (HardState{}) {
			continue
		}
		j.env.Tracer.Trace(env.Event{
			Kind: kind, Group: r.group, Replica: r.replica, Term: r.hs.Term, Vote: r.hs.Vote, Index: r.hs.Commit,
			File: name, Offset: 0, Length: h.end,
		})
	}
	f := &file{name: name}
	for i := range records {
		j.traceRecord(kind, f, &records[i])
	}
}
