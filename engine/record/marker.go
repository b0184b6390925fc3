package record

import "encoding/binary"

// Marker is the content of a control batch, which ends a transaction in a partition.
type Marker struct {
	ProducerID int64
	Epoch      int16
	Commit     bool
	// FirstOffset is where the transaction begins in the partition. Only the marker of an aborted
	// transaction stores it.
	FirstOffset int64
	TimeMs      int64 // ms since the Unix epoch
}

// firstOffsetKey names the record header that has Marker.FirstOffset. Kafka's markers have no headers, and
// its clients get none (see PlainMarkers). With the header, a segment alone says which transactions its markers
// abort.
const firstOffsetKey = "first"

// Batch returns the control batch, with base offset 0.
func (m Marker) Batch() []byte {
	key, value := make([]byte, 4), make([]byte, 6) // version and type; version and epoch of the coordinator
	b := NewBuilder(m.TimeMs)
	if m.Commit {
		key[3] = 1
		b.Add(m.TimeMs, key, value)
	} else {
		b.Add(m.TimeMs, key, value, RecordHeader{firstOffsetKey, binary.BigEndian.AppendUint64(nil, uint64(m.FirstOffset))})
	}
	batch := b.Build()
	binary.BigEndian.PutUint16(batch[attributesAt:], transactionalBit|controlBit)
	SetProducer(batch, m.ProducerID, m.Epoch, -1)
	return batch
}

// ParseMarker reads what Marker.Batch has written. The result `ok` is false for any other batch.
func ParseMarker(batch []byte) (m Marker, ok bool) {
	h, err := ParseHeader(batch)
	if err != nil || !h.Control() || h.Count != 1 {
		return Marker{}, false
	}
	for r, err := range Records(batch) {
		if err != nil || len(r.Key) != 4 {
			break
		}
		m = Marker{ProducerID: h.ProducerID, Epoch: h.ProducerEpoch, Commit: r.Key[3] == 1, TimeMs: r.Timestamp}
		if m.Commit {
			return m, true
		}
		if len(r.Headers) == 1 && r.Headers[0].Key == firstOffsetKey && len(r.Headers[0].Value) == 8 {
			m.FirstOffset = int64(binary.BigEndian.Uint64(r.Headers[0].Value))
			return m, true
		}
	}
	return Marker{}, false
}

// PlainMarkers returns consecutive batches as Kafka's clients expect them: the markers have no headers. It does
// not change its argument, and copies it only if a marker has a header.
func PlainMarkers(batches []byte) []byte {
	var out []byte
	copied := 0
	for at := 0; at < len(batches); {
		h, err := ParseHeader(batches[at:])
		if err != nil || h.Bytes > len(batches)-at {
			break
		}
		if plain := plainMarker(batches[at:at+h.Bytes], &h); plain != nil {
			if out == nil {
				out = make([]byte, 0, len(batches))
			}
			out = append(append(out, batches[copied:at]...), plain...)
			copied = at + h.Bytes
		}
		at += h.Bytes
	}
	if out == nil {
		return batches
	}
	return append(out, batches[copied:]...)
}

// plainMarker returns a copy of a marker without its headers, or nil if the batch is no marker with headers.
func plainMarker(batch []byte, h *Header) []byte {
	if !h.Control() || h.Count != 1 {
		return nil
	}
	for r, err := range Records(batch) {
		if err == nil && len(r.Headers) > 0 {
			b := NewBuilder(h.BaseTimestamp)
			b.Add(r.Timestamp, r.Key, r.Value)
			plain := b.Build()
			copy(plain, batch[:lengthAt])
			copy(plain[epochAt:], batch[epochAt:HeaderBytes])
			seal(plain)
			return plain
		}
	}
	return nil
}

// SetTransactional marks a batch as a part of its producer's transaction, in place, and updates the
// checksum. Validate must have accepted the batch.
func SetTransactional(batch []byte) {
	if len(batch) < HeaderBytes {
		panic("record: SetTransactional got a batch that is shorter than a header")
	}
	batch[attributesAt+1] |= transactionalBit
	seal(batch)
}
