package record

import (
	"encoding/binary"
	"hash/crc32"
	"math"
)

// Filter removes records from stored batches, for log compaction. A Filter reuses its memory.
// The zero value is ready to use.
type Filter struct {
	// Pause is called now and then while a large batch is read, so that the caller can do other work.
	// It may be nil.
	Pause func()

	d   decompressor
	out []byte
}

// Keyed is what compaction needs to know about a record.
type Keyed struct {
	Offset    int64
	Key       []byte // nil for null; valid only until the callback returns
	Tombstone bool   // the value is null, which deletes the key
}

// Keep returns a copy of a stored batch without the records for which the function `keep` returns
// false. The other records have the same offsets and timestamps as before, and the batch ends at the
// same offset. The result `removed` is the number of records that were removed. If no record is left,
// the result is nil.
//
// If records are removed, the result is not compressed, because a codec's output may differ between
// versions of a library, and all replicas must have equal bytes. If the result would be longer than
// `batch`, Keep returns `batch` unchanged, and `removed` is 0. KeepPlain removes records in any case.
//
// The result is valid until the next call of Keep or KeepPlain. The errors are those of Records.
func (f *Filter) Keep(batch []byte, keep func(Keyed) bool) (kept []byte, removed int, err error) {
	kept, removed, err = f.KeepPlain(batch, math.MaxInt, keep)
	if len(kept) > len(batch) {
		return batch, 0, err
	}
	return kept, removed, err
}

// KeepPlain is like Keep, but also removes records if the others become longer than `batch`, because
// they are not compressed any more. If they need more than maxBytes, they are divided into several
// consecutive batches. Only a batch with a single record can then be longer than maxBytes.
func (f *Filter) KeepPlain(batch []byte, maxBytes int, keep func(Keyed) bool) (kept []byte, removed int, err error) {
	f.d.acceptS2, f.d.pause = true, f.Pause
	defer f.d.release()
	h, c, err := f.d.records(batch)
	if err != nil {
		return nil, 0, err
	}
	f.out = f.out[:0]
	p := f.begin(batch, &h, h.BaseOffset)
	for i := range h.Count {
		if f.Pause != nil && i%pauseRecords == pauseRecords-1 {
			f.Pause()
		}
		from := c.at
		r, delta, err := c.keyed(i, &h)
		switch {
		case err != nil:
			return nil, 0, err
		case !keep(r):
			removed++
			continue
		case p.count > 0 && len(f.out)-p.at+c.at-from > maxBytes:
			f.seal(&p, &h, r.Offset)
			p = f.begin(batch, &h, r.Offset)
		}
		p.count++
		p.times.add(delta)
		f.out = appendMoved(f.out, c.b[from:c.at], p.base-h.BaseOffset)
	}
	switch removed {
	case int(h.Count):
		return nil, removed, nil
	case 0:
		return batch, 0, nil
	}
	f.seal(&p, &h, h.NextOffset())
	return f.out, removed, nil
}

// Emptied returns a batch without records that covers the same offsets as the given one. From such a batch,
// consumers learn that they have reached the end of a log whose last records were removed.
func Emptied(batch []byte, timeMs int64) []byte {
	b := append([]byte(nil), batch[:HeaderBytes]...)
	b[attributesAt+1] &^= codecMask
	binary.BigEndian.PutUint32(b[lengthAt:], HeaderBytes-prefixBytes)
	binary.BigEndian.PutUint64(b[baseTimestampAt:], uint64(timeMs))
	binary.BigEndian.PutUint64(b[maxTimestampAt:], uint64(timeMs))
	binary.BigEndian.PutUint32(b[countAt:], 0)
	seal(b)
	return b
}

// part is one of the batches into which a batch is divided.
type part struct {
	at    int   // where the part begins in Filter.out
	base  int64 // its base offset
	count int32
	times times
}

// begin begins a part of a batch with the batch's header, which seal corrects.
func (f *Filter) begin(batch []byte, h *Header, base int64) part {
	p := part{at: len(f.out), base: base, times: newTimes(h.BaseTimestamp)}
	f.out = append(f.out, batch[:HeaderBytes]...)
	return p
}

// appendMoved appends a record whose offset delta becomes smaller by the given number.
func appendMoved(dst, record []byte, by int64) []byte {
	if by == 0 {
		return append(dst, record...)
	}
	c := cursor{b: record}
	c.varint()
	body := c.at
	c.at++ // attributes
	c.varint()
	head := record[body:c.at]
	var buf [binary.MaxVarintLen64]byte
	delta := binary.AppendVarint(buf[:0], c.varint()-by)
	rest := record[c.at:]
	dst = binary.AppendVarint(dst, int64(len(head)+len(delta)+len(rest)))
	return append(append(append(dst, head...), delta...), rest...)
}

// seal corrects the header of a part. h is the header of the original batch, and `next` is the offset
// at which the next part begins.
func (f *Filter) seal(p *part, h *Header, next int64) {
	b := f.out[p.at:]
	binary.BigEndian.PutUint64(b, uint64(p.base))
	binary.BigEndian.PutUint32(b[lengthAt:], uint32(len(b)-prefixBytes))
	binary.BigEndian.PutUint16(b[attributesAt:], uint16(h.Attributes&^codecMask))
	binary.BigEndian.PutUint32(b[lastOffsetDeltaAt:], uint32(next-p.base-1))
	binary.BigEndian.PutUint32(b[countAt:], uint32(p.count))
	if h.BaseSequence >= 0 { // after the largest sequence number comes 0
		binary.BigEndian.PutUint32(b[baseSequenceAt:], uint32((int64(h.BaseSequence)+p.base-h.BaseOffset)&math.MaxInt32))
	}
	// The header gets the largest timestamp of the records that are left, except in two cases. If
	// the batch uses log-append time, the old value stays, because it is the timestamp of all
	// records. If one of the records that are left has no timestamp, the old value stays, too. Such
	// a record counts as written when the batch arrived, and the old value is never earlier than
	// the arrival.
	if p.times.untimed == 0 && h.Attributes&logAppendTimeBit == 0 {
		binary.BigEndian.PutUint64(b[maxTimestampAt:], uint64(h.BaseTimestamp+p.times.most))
	}
	binary.BigEndian.PutUint32(b[checksumAt:], crc32.Checksum(b[attributesAt:], castagnoli))
}

// Each calls the function `visit` for each record of a stored batch. The errors are those of
// Records.
func (f *Filter) Each(batch []byte, visit func(Keyed)) error {
	_, _, err := f.KeepPlain(batch, math.MaxInt, func(r Keyed) bool {
		visit(r)
		return false // nothing needs to be copied
	})
	return err
}

// keyed reads record i. It also returns its timestamp delta.
func (c *cursor) keyed(i int32, h *Header) (r Keyed, timestampDelta int64, err error) {
	end := c.begin()
	timestampDelta = c.varint()
	r.Offset = h.BaseOffset + c.offsetDelta(i)
	r.Key = c.blob()
	r.Tombstone = c.blob() == nil
	for range c.headerCount() {
		c.headerKey()
		c.blob()
	}
	return r, timestampDelta, c.finish(i, end)
}
