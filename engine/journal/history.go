package journal

import (
	"encoding/binary"
	"math"
	"slices"
)

// A journal that was restored from a snapshot looks like one whose process crashed at the moment of the
// snapshot. Only somebody who has seen it further ahead can tell the difference. So a running journal says
// how far it is (Mark), and remembers how far its earlier processes had come when they ended (History).
// A mark that the history does not contain proves that durable writes are gone (Lacks).

// Mark says how far a process had written its journal durably.
type Mark struct {
	Incarnation uint64 // of the process
	Era         uint64 // the number of calls of Disown before the process began
	// Position grows with each batch of data and each further file of the process. It is 0 before the
	// first of them. Seals do not count, because nothing is lost with them.
	Position uint64
}

// history lists the processes that have written to the journal, from the file `since` on.
type history struct {
	era   uint32
	since uint32 // 0 if nothing is known
	runs  []run  // the oldest first
}

// run is a process in the history. Each position that it may have reported is below `end`.
type run struct{ incarnation, end uint64 }

const (
	historyFixedBytes = 8
	runBytes          = 16
	maxRuns           = (witnessSumAt - witnessHistoryAt - historyFixedBytes) / runBytes
	running           = math.MaxUint64 // the end of a process that no Open has followed yet
	// forgotten stands for the incarnations of all processes before history.since, in a history that has begun anew.
	// Such a run is the first one.
	forgotten = 1
)

// positionOf packs a file's sequence number and an offset into one number.
func positionOf(seq uint64, offset int64) uint64 {
	return seq<<32 | uint64(min(offset/sectorBytes, math.MaxUint32))
}

// firstFile returns the number of the file in which the process began (see file.number).
func (r run) firstFile() uint64 { return r.incarnation >> 32 }

// Mark returns how far this process has come. It covers every append whose callback was called.
func (j *Journal) Mark() Mark { return Mark{j.Incarnation(), j.era, j.position} }

// History returns the encoded history that this process began with, for Lacks. The caller must not change it.
func (j *Journal) History() []byte { return j.history }

// Lacks reports whether the journal with this history has lost what it had durably written at the mark. The
// mark must be one of the same disk. The result is false if the history does not reach back so far.
func Lacks(encodedHistory []byte, m Mark) bool {
	h := parseHistory(encodedHistory)
	if h.since == 0 || m.Era < uint64(h.era) {
		return false
	}
	if m.Position>>32 < uint64(h.since) {
		return len(h.runs) > 0 && h.runs[0].incarnation == forgotten && m.Position >= h.runs[0].end
	}
	return !slices.ContainsFunc(h.runs, func(r run) bool { return r.incarnation == m.Incarnation && m.Position < r.end })
}

// Inherited returns the furthest mark that a history has of the processes before the one that it belongs to. Its
// Position is 0 if there is none.
func Inherited(encodedHistory []byte) Mark {
	h := parseHistory(encodedHistory)
	if len(h.runs) < 2 || h.runs[len(h.runs)-2].incarnation == forgotten {
		return Mark{}
	}
	last := h.runs[len(h.runs)-2]
	return Mark{Incarnation: last.incarnation, Era: uint64(h.era), Position: last.end - 1}
}

// Disown gives up whatever the journal may have lost: from the next Open on, it lacks no mark that exists now.
// It is for a caller that has made sure that nobody relies on these writes. It calls `done` when the change is
// durable. If the journal has stopped, `done` is not called.
func (j *Journal) Disown(done func()) {
	if !j.stopped() {
		j.groups.changes = append(j.groups.changes, groupChange{disown: true, done: done})
		j.flushSoon()
	}
}

func (h *history) append(b []byte) []byte {
	le := binary.LittleEndian
	b = le.AppendUint32(le.AppendUint32(b, h.era), h.since)
	for _, r := range h.runs {
		b = le.AppendUint64(le.AppendUint64(b, r.incarnation), r.end)
	}
	return b
}

// parseHistory decodes a history, which zeros may follow.
func parseHistory(b []byte) (h history) {
	if len(b) < historyFixedBytes {
		return h
	}
	le := binary.LittleEndian
	h.era, h.since = le.Uint32(b), le.Uint32(b[4:])
	for b = b[historyFixedBytes:]; len(b) >= runBytes && le.Uint64(b) != 0; b = b[runBytes:] {
		h.runs = append(h.runs, run{le.Uint64(b), le.Uint64(b[8:])})
	}
	return h
}

// ending is what Open has found at the end of the journal.
type ending struct {
	seq      uint64 // the number of the newest file, even if it is lost (see file.number)
	offset   int64  // no batch that begins here or later was durable; MaxInt64 if damage hides the end
	appended bool   // something follows the first write of the file, or may follow it
}

// endLastRun notes in the history where the previous process has ended.
func (r *recovery) endLastRun() {
	slot := &r.journal.witness.slot
	h, end := &slot.history, r.ending
	anew := []run{{incarnation: forgotten, end: positionOf(end.seq, end.offset)}}
	if len(h.runs) == 0 {
		h.runs = anew
		return
	}
	last := &h.runs[len(h.runs)-1]
	switch {
	case end.seq > slot.number() && end.appended:
		// The witness has missed a write, so it may have missed a whole process.
		h.since = 0
		h.runs = anew
	case end.seq < last.firstFile() || end.seq == last.firstFile() && !end.appended:
		// The process has reported no position. A node that restarts again and again keeps its history.
		h.runs = h.runs[:len(h.runs)-1]
	default:
		last.end = positionOf(end.seq, end.offset)
	}
}

// beginRun adds this process to the history. The random number completes its incarnation.
func (j *Journal) beginRun(random uint64) {
	j.randomHalf = uint32(random)
	h := &j.witness.slot.history
	if h.since == 0 {
		h.since = uint32(j.incarnation)
	}
	if h.runs = append(h.runs, run{j.Incarnation(), running}); len(h.runs) > maxRuns {
		h.runs = h.runs[1:]
		h.since = uint32(h.runs[0].firstFile())
	}
	j.era, j.history = uint64(h.era), h.append(nil)
}
