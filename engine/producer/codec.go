package producer

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// HeaderBytes is the size of an encoded table without producers.
const HeaderBytes = 16

// The format of an encoded table. The package comment describes it.
const (
	version              = 1
	transactionalVersion = 2 // transactions follow the producers
	datedVersion         = 3 // the table has been told the time; see codec_dated.go

	windowBytes      = 4 // size of a window without its batches
	producerBytes    = 20
	batchBytes       = 16
	minProducerBytes = producerBytes + batchBytes // size of a producer with one batch
	minDatedBytes    = 8                          // the same in datedVersion
)

// EncodedBytes returns the size of the encoded table.
func (t *Table) EncodedBytes() int {
	if t.told > 0 {
		return len(t.AppendTo(nil))
	}
	n := HeaderBytes + len(t.transactions.appendTo(nil))
	for at := t.order.oldest; at != nowhere; at = t.entries[at].newer {
		n += producerBytes + int(t.entries[at].window.count)*batchBytes
	}
	return n
}

// EncodedBytes returns the size of the producer in an encoded table that has never been told the
// time. The first producer in the table begins at offset HeaderBytes.
func (s State) EncodedBytes() int { return producerBytes + s.Batches*batchBytes }

// AppendTo appends the encoded table to dst. The encoding does not contain the settings.
func (t *Table) AppendTo(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, t.version())
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(t.places)))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(t.timeMs))
	if t.told > 0 {
		return t.appendDated(dst)
	}
	dst = slices.Grow(dst, t.EncodedBytes()-HeaderBytes)
	for _, at := range t.sorted() {
		e := &t.entries[at]
		dst = binary.LittleEndian.AppendUint64(dst, uint64(e.id))
		dst = binary.LittleEndian.AppendUint64(dst, uint64(e.timeMs))
		dst = e.window.appendTo(dst)
	}
	return t.transactions.appendTo(dst)
}

func (t *Table) version() uint32 {
	switch {
	case t.told > 0:
		return datedVersion
	case t.transactions.used():
		return transactionalVersion
	default:
		return version
	}
}

func (w *window) appendTo(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint16(dst, uint16(w.epoch))
	dst = binary.LittleEndian.AppendUint16(dst, uint16(w.count))
	for _, s := range w.batches[:w.count] {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(s.first))
		dst = binary.LittleEndian.AppendUint32(dst, uint32(s.last))
		dst = binary.LittleEndian.AppendUint64(dst, uint64(s.base))
	}
	return dst
}

// decode reads what appendTo has written, and returns the bytes that follow.
func (w *window) decode(p []byte) (rest []byte, err error) {
	if len(p) < windowBytes {
		return nil, errors.New("cut off")
	}
	epoch, count := binary.LittleEndian.Uint16(p), binary.LittleEndian.Uint16(p[2:])
	if p = p[windowBytes:]; int16(epoch) < 0 || count < 1 || count > Window || len(p) < int(count)*batchBytes {
		return nil, fmt.Errorf("epoch %d, %d batches in %d bytes", int16(epoch), count, len(p))
	}
	*w = window{epoch: int16(epoch), count: int16(count)}
	for i := range w.batches[:count] {
		w.batches[i] = sequences{
			first: int32(binary.LittleEndian.Uint32(p)),
			last:  int32(binary.LittleEndian.Uint32(p[4:])),
			base:  int64(binary.LittleEndian.Uint64(p[8:])),
		}
		p = p[batchBytes:]
	}
	if !w.consistent() {
		return nil, fmt.Errorf("batches %+v", w.batches[:count])
	}
	return p, nil
}

// Decode reads an encoded table. p must have no bytes after the table. s has the log's settings,
// which must be valid. The result shares no memory with p. The error is ErrVersion or ErrMalformed.
func Decode(p []byte, s Settings) (*Table, error) {
	t := New(s)
	if len(p) < HeaderBytes {
		return nil, fmt.Errorf("%w: %d bytes, a header has %d", ErrMalformed, len(p), HeaderBytes)
	}
	v := binary.LittleEndian.Uint32(p)
	if v < version || v > datedVersion {
		return nil, fmt.Errorf("%w: format %d, this program reads %d to %d", ErrVersion, v, version, datedVersion)
	}
	count := int64(binary.LittleEndian.Uint32(p[4:]))
	t.timeMs = int64(binary.LittleEndian.Uint64(p[8:]))
	rest := p[HeaderBytes:]
	least := minProducerBytes
	if v == datedVersion {
		least = minDatedBytes
	}
	if t.timeMs < 0 || count > s.MaxProducers || count > int64(len(rest)/least) {
		return nil, fmt.Errorf("%w: %d producers at time %d in %d bytes, at most %d", ErrMalformed, count, t.timeMs, len(p), s.MaxProducers)
	}
	t.entries = make([]entry, count)
	if count > 0 {
		t.places = make(map[int64]int32, count)
	}
	if v == datedVersion {
		if err := t.decodeDated(rest); err != nil {
			return nil, err
		}
		return t, nil
	}
	var err error
	for at := range t.entries {
		if rest, err = t.decodeProducer(int32(at), rest); err != nil {
			return nil, err
		}
	}
	if v == transactionalVersion {
		if rest, err = t.decodeTransactions(rest); err != nil {
			return nil, err
		}
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("%w: %d bytes too many", ErrMalformed, len(rest))
	}
	return t, t.arrange()
}

// decodeProducer reads the next producer and returns the bytes that follow.
func (t *Table) decodeProducer(at int32, p []byte) (rest []byte, err error) {
	e := &t.entries[at]
	bad := func(what string) ([]byte, error) {
		return nil, fmt.Errorf("%w: producer %d (%d): %s", ErrMalformed, at, e.id, what)
	}
	if len(p) < minProducerBytes {
		return bad("cut off")
	}
	e.id, e.timeMs = int64(binary.LittleEndian.Uint64(p)), int64(binary.LittleEndian.Uint64(p[8:]))
	switch {
	case e.id < 0 || at > 0 && e.id <= t.entries[at-1].id:
		return bad("ids do not rise")
	case e.timeMs < 0 || e.timeMs > t.timeMs || t.expired(e.timeMs):
		return bad(fmt.Sprintf("last seen at %d, log time is %d", e.timeMs, t.timeMs))
	}
	if p, err = e.window.decode(p[producerBytes-windowBytes:]); err != nil {
		return bad(err.Error())
	}
	t.places[e.id] = at
	return p, nil
}

// consistent reports whether the batches in the window could have been appended one after the
// other.
func (w *window) consistent() bool {
	for i, s := range w.batches[:w.count] {
		if s.first < 0 || s.last < 0 || s.base < 0 || s.count() < 1 || s.lastOffset() < s.base {
			return false
		}
		if i == 0 {
			continue
		}
		before := w.batches[i-1]
		if s.first != NextSequence(before.last, 1) || s.base <= before.lastOffset() {
			return false
		}
	}
	return true
}

// arrange orders the decoded producers by the offsets of their last batches. It returns an error if
// the times of these batches are in another order, or if two of the batches overlap.
func (t *Table) arrange() error {
	places := t.byOffset()
	for i, at := range places {
		if i > 0 {
			e, before := &t.entries[at], &t.entries[places[i-1]]
			if e.timeMs < before.timeMs || e.window.newest().base <= before.window.newest().lastOffset() {
				return fmt.Errorf("%w: producers %d and %d do not agree on who was first", ErrMalformed, before.id, e.id)
			}
		}
		t.order.add(t.entries, at)
	}
	return nil
}

// byOffset returns the index in t.entries of each producer, ordered by the offset of the producer's
// last batch.
func (t *Table) byOffset() []int32 {
	places := make([]int32, len(t.entries))
	for i := range places {
		places[i] = int32(i)
	}
	slices.SortFunc(places, func(a, b int32) int {
		return cmp.Compare(t.entries[a].window.newest().base, t.entries[b].window.newest().base)
	})
	return places
}
