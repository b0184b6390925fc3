package record

import (
	"fmt"
	"iter"
)

// Record is one record of a batch. It shares memory with the batch, unless the batch is compressed.
type Record struct {
	Offset    int64
	Timestamp int64  // ms since the Unix epoch
	Key       []byte // nil for null
	Value     []byte // nil for null
	Headers   []RecordHeader
}

// RecordHeader is a client's annotation of a record.
type RecordHeader struct {
	Key   string
	Value []byte // nil for null
}

// Records iterates over the records of one batch. It does not check the checksum. Compressed
// records are decompressed first, all at once. Records ends at the first error, which is
// ErrDecompress, ErrTooLarge, ErrCodec, ErrCount, ErrRecord or an error of Split.
func Records(batch []byte) iter.Seq2[Record, error] { return new(Reader).Records(batch) }

// Reader reads batches like the function Records, but reuses its buffers. The keys, values and
// headers of compressed records are therefore valid only until the Reader reads the next batch. The
// zero value is ready to use.
type Reader struct{ decompressor }

// Records iterates over the records of one batch, like the function Records.
func (r *Reader) Records(batch []byte) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		r.acceptS2 = true
		h, c, err := r.records(batch)
		if err != nil {
			yield(Record{}, err)
			return
		}
		for i := range h.Count {
			r, err := c.record(i, &h)
			if err != nil {
				yield(Record{}, err)
				return
			}
			if !yield(r, nil) {
				return
			}
		}
		if c.at != len(c.b) {
			yield(Record{}, fmt.Errorf("%w: %d bytes follow the last of %d", ErrCount, len(c.b)-c.at, h.Count))
		}
	}
}

// RecordsFrom iterates over the records in consecutive batches, such as the answer to a fetch
// request. It begins with the record at the given offset and skips earlier records of the first
// batch, and the markers of transactions. So the next request should begin at End(batches), and not after
// the last record. It ends with the first error of Batches or Records.
func RecordsFrom(offset int64, batches []byte) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		for batch, err := range Batches(batches) {
			if err != nil {
				yield(Record{}, err)
				return
			}
			if batch[attributesAt+1]&controlBit != 0 {
				continue
			}
			for r, err := range Records(batch) {
				if err == nil && r.Offset < offset {
					continue
				}
				if !yield(r, err) || err != nil {
					return
				}
			}
		}
	}
}

// records returns a cursor at the first record of a batch.
func (d *decompressor) records(batch []byte) (Header, cursor, error) {
	first, _, err := Split(batch)
	if err != nil {
		return Header{}, cursor{}, err
	}
	h, _ := ParseHeader(first) // Split has checked the header
	if !h.Compressed() {
		return h, cursor{b: first, at: HeaderBytes, removed: max(0, h.removed())}, nil
	}
	plain, err := d.decompress(first[HeaderBytes:], int(h.Attributes&codecMask))
	return h, cursor{b: plain, removed: max(0, h.removed())}, err
}

func (c *cursor) record(i int32, h *Header) (Record, error) {
	end := c.begin()
	r := Record{Timestamp: h.BaseTimestamp + c.varint()}
	if h.Attributes&logAppendTimeBit != 0 {
		r.Timestamp = h.MaxTimestamp
	}
	r.Offset = h.BaseOffset + c.offsetDelta(i)
	r.Key = c.blob()
	r.Value = c.blob()
	if n := c.headerCount(); n > 0 {
		r.Headers = make([]RecordHeader, 0, n)
		for range n {
			key := string(c.headerKey())
			r.Headers = append(r.Headers, RecordHeader{Key: key, Value: c.blob()})
		}
	}
	return r, c.finish(i, end)
}

// skipRecord checks record i and returns its timestamp delta. If it is the first record without a
// key, skipRecord stores its number, counted from 1, in c.keyless.
func (c *cursor) skipRecord(i int32) (timestampDelta int64, err error) {
	end := c.begin()
	timestampDelta = c.varint()
	c.offsetDelta(i)
	if c.blob() == nil && c.keyless == 0 {
		c.keyless = i + 1
	}
	c.blob()
	for range c.headerCount() {
		c.headerKey()
		c.blob()
	}
	return timestampDelta, c.finish(i, end)
}
