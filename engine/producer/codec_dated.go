package producer

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// previous has the values from which the numbers of the next producer are counted in datedVersion.
type previous struct{ id, timeMs, dateMs, base int64 }

// appendDated appends what follows the header in datedVersion. It sorts nothing, because a table can be large.
func (t *Table) appendDated(dst []byte) []byte {
	const usualBytes = 16
	dst = binary.AppendUvarint(slices.Grow(dst, usualBytes*len(t.places)), t.told)
	var was previous
	for at := t.order.oldest; at != nowhere; at = t.entries[at].newer {
		e := &t.entries[at]
		dst = binary.AppendVarint(dst, e.id-was.id)
		dst = binary.AppendVarint(dst, e.timeMs-was.timeMs)
		dst = binary.AppendVarint(dst, e.dateMs-was.dateMs)
		dst = binary.AppendUvarint(dst, uint64(e.window.epoch))
		dst = binary.AppendUvarint(append(dst, byte(e.window.count)), uint64(e.window.batches[0].first))
		was.id, was.timeMs, was.dateMs = e.id, e.timeMs, e.dateMs
		for _, s := range e.window.batches[:e.window.count] {
			dst = binary.AppendUvarint(binary.AppendVarint(dst, s.base-was.base), uint64(s.count()))
			was.base = s.base
		}
	}
	dst = t.transactions.appendTo(appendFlag(dst, t.transactions.used()))
	for _, o := range t.transactions.open {
		dst = binary.AppendUvarint(dst, uint64(o.dateMs))
	}
	return dst
}

// decodeDated reads what appendDated has written, into t.entries.
func (t *Table) decodeDated(p []byte) (err error) {
	r := varints.Reader{B: p}
	t.told = r.Uvarint()
	var was previous
	for at := range int32(len(t.entries)) {
		e := &t.entries[at]
		*e = was.read(&r)
		_, twice := t.places[e.id]
		if r.Bad || twice || e.id < 0 || e.timeMs < 0 || e.timeMs > t.timeMs || e.dateMs < 0 || !e.window.consistent() {
			return fmt.Errorf("%w: producer %d (%d)", ErrMalformed, at, e.id)
		}
		if at > 0 && !e.follows(&t.entries[at-1]) {
			return fmt.Errorf("%w: producers %d and %d do not agree on who was first", ErrMalformed, t.entries[at-1].id, e.id)
		}
		t.places[e.id] = at
		t.order.add(t.entries, at)
	}
	if r.Flag() {
		if r.B, err = t.decodeTransactions(r.B); err != nil {
			return err
		}
	}
	for _, o := range t.transactions.open {
		o.dateMs = int64(r.UpTo(math.MaxInt64))
	}
	if r.Bad || len(r.B) > 0 || t.told == 0 {
		return fmt.Errorf("%w: the bytes around the producers", ErrMalformed)
	}
	return nil
}

// read reads the next producer.
func (was *previous) read(r *varints.Reader) entry {
	was.id += r.Varint()
	was.timeMs += r.Varint()
	was.dateMs += r.Varint()
	w := window{epoch: int16(r.UpTo(math.MaxInt16)), count: int16(r.UpTo(Window))}
	if w.count == 0 {
		r.Fail()
	}
	first := int32(r.UpTo(math.MaxInt32))
	for i := range w.count {
		was.base += r.Varint()
		count := int32(r.UpTo(math.MaxInt32))
		w.batches[i] = sequences{first: first, last: NextSequence(first, count-1), base: was.base}
		first = NextSequence(first, count)
	}
	return entry{id: was.id, timeMs: was.timeMs, dateMs: was.dateMs, window: w}
}

// follows reports whether the producer can have appended its last batch after that of another one.
func (e *entry) follows(before *entry) bool {
	dated := e.dateMs == 0 || before.dateMs != 0 && before.dateMs <= e.dateMs
	return dated && e.timeMs >= before.timeMs && e.window.newest().base > before.window.newest().lastOffset()
}
