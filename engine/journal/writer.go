package journal

import (
	"errors"
	"fmt"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The journal has only one write and one sync in flight at a time. Meanwhile, the appends of all
// groups wait, and are then written together in the next batch (group commit). So no timer is
// needed to collect appends for a batch.

// writtenRecord is a record of the batch in flight.
type writtenRecord struct {
	group       *group
	replica     env.ReplicaID
	first, last uint64 // indexes of the first and last entry; 0 if the record has no entries
	hs          HardState
	traceState  bool // the hard state is traced with an event of its own
	offset      int64
	length      int64
	truncations uint64
}

// batchInFlight is the batch that is being written. It stays in flight until its callbacks have been
// called. The next batch reuses the memory of its slices.
type batchInFlight struct {
	records []writtenRecord
	done    []func()
	end     int64
	seal    bool
}

// writer writes one batch after the other.
type writer struct {
	offset      int64 // offset of the batch in flight or, if there is none, of the next batch
	batch       batchWriter
	bufferMade  bool // the disk was already asked for a buffer
	batchNumber uint64
	inFlight    batchInFlight
	began       time.Duration // when the batch or file in flight was begun
	flushPosted bool
	encoded     []byte // the batch in flight
	refusals    int    // how often the disk has had no room for it

	rollRequests reason // why a file should be begun before the next batch
	lacksFile    bool   // the journal's limit prevents a file that is needed
	lacksSince   time.Duration
	waits        bool // the queue waits for that file

	// Callbacks for the clock and the disk. They are created once, so that a batch needs no
	// allocation for them.
	onPosted  func()
	onWritten func(error)
	onSynced  func(error)
}

// plan says how many requests of the queue go into the next batch.
type plan struct {
	requests int // number of requests that fit into the batch completely
	partial  int // number of entries of the next request that fit, if the whole request does not
	records  int
	body     int
}

func (p *plan) bytes() int64 { return batchBytes(p.records, p.body) }

func (p *plan) add(body int) { p.records, p.body = p.records+1, p.body+body }

// flushSoon calls flush at the end of this turn of the event loop, so that everything appended in
// one turn shares a batch.
func (j *Journal) flushSoon() {
	if j.busy() || j.writer.flushPosted {
		return // flush is already planned, or is called when the writer has finished its present work
	}
	j.writer.flushPosted = true
	j.env.Clock.Post(j.writer.onPosted)
}

// flush writes the next batch or begins the next file. It does nothing if the writer is busy.
func (j *Journal) flush() {
	for !j.busy() && j.failed == nil && !j.closed() {
		p := j.plan()
		if p.requests < j.queue.len() {
			j.queue.share()
			p = j.plan()
		}
		switch {
		case j.beginsFile(p.records > 0 && !j.fitsIntoFile(p)):
			j.roll()
			return
		case j.writer.waits:
			return
		case j.queue.len() == 0:
			j.idle()
			return
		case p.records > 0:
			j.write(p)
			return
		}
		j.writer.inFlight = batchInFlight{records: j.writer.inFlight.records[:0], done: j.writer.inFlight.done[:0]}
		j.takeCallbacks(p)
		j.runCallbacks()
	}
}

// idle is called when the queue is empty and nothing is in flight. It starts the timer for the next
// empty batch (a seal). If Close was called, it does not wait: it writes a last seal if one is
// needed, and then completes the call of Close.
func (j *Journal) idle() {
	switch {
	case j.phase.stage == stageClosing && (!j.sealing.sealed || j.deferredWaits() && j.secondSealFits()):
		j.enterStage(stageSealing)
		j.seal()
	case j.closing():
		j.finishClose()
	default:
		j.armSeal()
	}
}

// plan determines how much of the queue goes into the next batch.
func (j *Journal) plan() plan {
	j.writer.batchNumber++
	var p plan
	limit := j.batchLimit()
	for i := range j.queue.waiting() {
		r := &j.queue.waiting()[i]
		if r.empty() {
			p.requests++
			continue
		}
		n, body := r.fit(&p, limit)
		if n < len(r.entries)-r.taken || body == 0 {
			if n > 0 {
				p.partial = n
				p.add(body)
				r.group.lastBatch = j.writer.batchNumber
			}
			break
		}
		p.requests++
		p.add(body)
		r.group.lastBatch = j.writer.batchNumber
	}
	return p
}

// fit returns how many more entries of the request fit into the batch, and the length of their
// record. It returns 0, 0 if there is no room. The first record of a batch always has room for at
// least one entry.
func (r *request) fit(p *plan, limit int64) (n, body int) {
	body = r.baseBytes()
	if p.records > 0 && batchBytes(p.records+1, p.body+body) > limit {
		return 0, 0
	}
	for _, e := range r.entries[r.taken:] {
		size := entryBytes(e)
		if batchBytes(p.records+1, p.body+body+size) > limit && (p.records > 0 || n > 0) {
			break
		}
		body += size
		n++
	}
	if n == 0 && len(r.entries) > r.taken {
		return 0, 0
	}
	return n, body
}

// fitsIntoFile reports whether the current file has room for the planned batch, and for a seal after it. The first batch of a
// file fits in any case if the next file would not have more room.
func (j *Journal) fitsIntoFile(p plan) bool {
	f := j.current()
	return j.writer.offset+p.bytes()+sectorBytes <= j.capacity() || (j.writer.offset == f.begin && !f.resumes)
}

// write builds the planned batch and hands it to the disk.
func (j *Journal) write(p plan) {
	j.enterActivity(writing)
	j.planDeferred(&p, j.capacity())
	j.begin(batchData, p)
	for i := range j.queue.front(p.requests) {
		j.put(&j.queue.front(p.requests)[i], -1)
	}
	if p.partial > 0 {
		r := &j.queue.waiting()[p.requests]
		j.put(r, p.partial)
		r.taken += p.partial
	}
	j.takeCallbacks(plan{requests: p.requests})
	j.submit()
}

// batchLimit returns the maximum length of a batch. This is normally MaxBatchBytes. But the head
// and the moved entries at the beginning of the current file may leave less room. Beginning another
// file would not help, because that file would begin with the same entries. If at least a quarter
// of MaxBatchBytes is left, the limit is the room that is left. If less is left, the limit stays
// MaxBatchBytes, and the file may become longer than FileBytes.
func (j *Journal) batchLimit() int64 {
	most := int64(j.cfg.MaxBatchBytes)
	f := j.current()
	if rest := f.prepared - f.heldBack - f.begin - sectorBytes; rest >= most/4 {
		return min(most, rest)
	}
	return most
}

// capacity returns the offset up to which batches may be written to the current file. There is
// room for at least one batch, unless Open has filled the file. If the head is very long because of
// very many groups, the file may therefore become longer than FileBytes.
func (j *Journal) capacity() int64 {
	f := j.current()
	if f.resumes {
		return max(f.prepared-f.heldBack, f.begin)
	}
	return max(f.prepared-f.heldBack, f.begin+j.batchLimit()+sectorBytes)
}

// begin starts a batch. It adds the commit indexes and checkpoints that have waited for this batch.
func (j *Journal) begin(kind batchKind, p plan) {
	f := j.current()
	j.writer.inFlight = batchInFlight{records: j.writer.inFlight.records[:0], done: j.writer.inFlight.done[:0], seal: kind == batchSeal}
	if !j.writer.bufferMade {
		j.writer.bufferMade = true
		j.writer.batch.fast = j.env.Disk.MakeBuffer()
	}
	j.writer.batch.begin(j.headerAt(kind, f, j.writer.offset), p.records, p.body)
	j.putDeferred()
}

// headerAt returns the header of a batch before which the whole file is durable.
func (j *Journal) headerAt(kind batchKind, f *file, offset int64) batchHeader {
	return batchHeader{
		kind: kind, id: j.id, incarnation: f.incarnation, seq: f.seq, offset: offset,
		watermark: position{f.seq, offset}, process: uint32(f.process),
	}
}

// put adds a record to the batch. The record has the next n entries of the request that are not
// written yet, or all of them if n is -1.
func (j *Journal) put(r *request, n int) {
	if r.empty() {
		return
	}
	g := r.group
	if r.special != 0 {
		j.putSpecial(r)
		return
	}
	entries := r.entries[r.taken:]
	if n >= 0 {
		entries = entries[:n]
	}
	rec := record{kind: recordAppend, group: g.id, replica: g.replica}
	if r.sums != nil {
		rec.sums = r.sums[r.taken:]
	}
	written := writtenRecord{group: g, traceState: r.changed && r.taken == 0, truncations: r.truncations}
	if len(entries) > 0 {
		rec.index = entries[0].GetIndex()
		written.first, written.last = rec.index, rec.index+uint64(len(entries))-1
		g.log.cut(rec.index)
		for _, e := range entries {
			g.log.add(e.GetTerm())
		}
	}
	g.hs = g.stateFor(r.changed, r.hs)
	rec.hs, written.hs = g.hs, g.hs
	j.putRecord(&rec, entries, written)
}

func (j *Journal) putRecord(rec *record, entries []*raftpb.Entry, written writtenRecord) {
	w := &j.writer.batch
	start := len(w.buf)
	w.buf = appendRecord(w.buf, w.next(), rec, entries)
	w.added(rec.group, start)
	written.replica = rec.replica
	written.offset, written.length = j.writer.offset+int64(start), int64(len(w.buf)-start)
	if written.first > 0 {
		written.group.addExtent(extent{first: written.first, last: written.last, file: j.current(), offset: written.offset, length: int(written.length)})
	}
	j.writer.inFlight.records = append(j.writer.inFlight.records, written)
	j.stats.Records++
	j.stats.Entries += uint64(len(entries))
}

// takeCallbacks removes the first p.requests requests from the queue, and keeps their callbacks
// until the batch is durable.
func (j *Journal) takeCallbacks(p plan) {
	for _, r := range j.queue.front(p.requests) {
		if r.done != nil {
			j.writer.inFlight.done = append(j.writer.inFlight.done, r.done)
		}
	}
	j.queue.drop(p.requests)
}

// submit hands the complete batch to the disk.
func (j *Journal) submit() {
	f := j.current()
	j.writer.began = j.env.Clock.Monotonic()
	b := j.writer.batch.finish()
	batch := &j.writer.inFlight
	batch.end = j.writer.offset + int64(len(b))
	j.account.resize(f, max(f.size, batch.end))
	for i := range batch.records {
		j.traceRecord(env.EventWritten, f, &batch.records[i])
	}
	j.stats.Batches++
	j.stats.Bytes += uint64(len(b))
	if batch.seal {
		j.stats.Seals++
	}
	j.writer.encoded = b
	j.writeBatch()
}

func (j *Journal) writeBatch() {
	f := j.current()
	f.handle.WriteAt(j.writer.encoded, j.writer.offset, j.writer.onWritten)
	f.handle.Sync(j.writer.onSynced)
}

func (j *Journal) written(err error) {
	if errors.Is(err, env.ErrNoSpace) {
		j.writer.refusals++
		return
	}
	j.writer.refusals = 0
	if err != nil {
		j.stop(fmt.Errorf("journal: write %s at %d: %w", j.current().name, j.writer.offset, err))
	}
}

func (j *Journal) synced(err error) {
	if err != nil {
		j.stop(fmt.Errorf("journal: sync %s: %w", j.current().name, err))
	}
	if j.writer.refusals > 0 && j.failed == nil {
		j.writeAgain()
		return
	}
	j.writer.encoded = nil
	j.batchDurable()
}

// writeAgain repeats the batch in flight after a pause.
func (j *Journal) writeAgain() {
	j.MakeRoom(j.writer.refusals)
	j.tasks.Go("journal write", func(t *env.Task) {
		t.Sleep(j.env.Clock, RefusalPause)
		if j.failed == nil && !j.closed() {
			j.writeBatch()
		}
	})
}

// batchDurable is called after the sync of a batch. The batch is durable unless the journal has
// failed.
func (j *Journal) batchDurable() {
	if j.failed != nil {
		return
	}
	j.stats.Syncs++
	b := &j.writer.inFlight
	f := j.current()
	if !b.seal {
		j.position = positionOf(f.number(), j.writer.offset)
	}
	j.writer.offset, j.sealing.sealed = b.end, b.seal
	for i := range b.records {
		r := &b.records[i]
		j.traceRecord(env.EventPersisted, f, r)
		if r.first > 0 && r.truncations == r.group.view.truncations {
			r.group.view.persisted(r.last)
		}
	}
	j.sealing.idleSince = j.env.Clock.Monotonic()
	j.runCallbacks()
	j.flush()
}

// runCallbacks calls the callbacks of the batch. Entries that a callback appends are written in a
// later batch.
func (j *Journal) runCallbacks() {
	j.enterActivity(completing)
	for i, done := range j.writer.inFlight.done {
		j.writer.inFlight.done[i] = nil
		if j.failed != nil {
			return
		}
		done()
	}
	j.enterActivity(idle)
}

// traceRecord traces one event for the entries of a record and one for its hard state. The events
// are separate because Event.Term is the term of the hard state, while the entries may be of older
// terms.
func (j *Journal) traceRecord(kind env.EventKind, f *file, r *writtenRecord) {
	e := env.Event{
		Kind: kind, Group: r.group.id, Replica: r.replica,
		File: f.name, Offset: r.offset, Length: r.length, Index: r.hs.Commit,
	}
	if r.first > 0 {
		e.First, e.Last = r.first, r.last
		j.env.Tracer.Trace(e)
	}
	if r.traceState {
		e.First, e.Last, e.Term, e.Vote = 0, 0, r.hs.Term, r.hs.Vote
		j.env.Tracer.Trace(e)
	}
}

// WriteAge returns how long the current write has taken so far, or 0 if no write is in flight. This
// time includes the sync of the write, and the wait for a new file if one is needed. A leader
// uses WriteAge to notice that its disk has stalled.
func (j *Journal) WriteAge() time.Duration {
	if (!j.busy() && !j.writer.waits) || j.failed != nil {
		return 0
	}
	return j.env.Clock.Monotonic() - j.writer.began
}
