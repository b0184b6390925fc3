package wal

import (
	"fmt"
	"hash/crc32"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// scanBytes is the number of bytes that a scan reads from a segment at once. A larger batch is read
// as a whole.
const scanBytes = 256 << 10

// scan reads the part of a segment that e describes, verifies it against e and the log's terms, and
// returns its index. If `pace` is not nil, it is called before each read with the number of bytes
// to read.
func (l *Log) scan(t *env.Task, s *segment, e extent, terms []termStart, pace func(*env.Task, int64)) (*index, error) {
	x := &index{}
	next, pos := e.Base, int64(0)
	err := l.walk(t, s, e, terms, pace, func(batch []byte, h *record.Header) error {
		if a, aborts := abortedBy(batch, h); aborts && !e.Compacted {
			x.aborted = append(x.aborted, a)
		}
		if e.Compacted {
			x.addCompacted(batch, next, pos, e.Interval)
		} else {
			x.add(next, pos, e.Interval)
		}
		next = h.NextOffset()
		pos += int64(h.Bytes)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return x, nil
}

// walk reads and verifies a segment, and calls the function `visit` for each batch. It ends if
// `visit` returns an error. The end offset and the checksum of the whole segment are verified after
// the last batch.
func (l *Log) walk(t *env.Task, s *segment, e extent, terms []termStart, pace func(*env.Task, int64), visit func([]byte, *record.Header) error) error {
	var (
		pos  int64    // position of the next batch
		next = e.Base // offset after the last batch
		sum  uint32
		want = scanBytes

		repairs = s.repairs
	)
	for pos < e.Bytes {
		n := min(e.Bytes-pos, int64(want))
		if pace != nil {
			pace(t, n)
		}
		window, err := l.readSegment(t, s, pos, int(n))
		if err != nil {
			return l.damaged(s, repairs, pos, err)
		}
		for whole := window; len(whole) > 0; {
			h, err := verified(whole, next, e.Bytes-pos, terms, e.Compacted)
			if err != nil {
				return l.damaged(s, repairs, pos, err)
			}
			if h.Bytes > len(whole) {
				want = max(scanBytes, h.Bytes)
				break
			}
			sum = crc32.Update(sum, castagnoli, whole[:h.Bytes])
			if err := visit(whole[:h.Bytes], &h); err != nil {
				return err
			}
			next = h.NextOffset()
			pos += int64(h.Bytes)
			whole = whole[h.Bytes:]
			want = scanBytes
		}
	}
	if next != e.End || sum != e.Sum {
		return l.damaged(s, repairs, pos, fmt.Errorf("ends at offset %d with sum %08x, want %d and %08x", next, sum, e.End, e.Sum))
	}
	return nil
}

// verified checks the batch at the beginning of p and returns its header. The batch must begin at
// the offset `next`, and must fit into the `left` bytes that remain of the segment. The checksum
// does not cover the term, so the function compares the term with `terms`. If p has only a part of
// the batch, the function does not check the checksum. The caller must then read as many bytes as
// the field Bytes of the returned header says, and call the function again.
//
// A compaction may still read batches that a trim has removed from the log. Their terms are no
// longer in `terms`. So the term of a batch below the first offset in `terms` is not checked. If
// `compacted` is true, the batch may begin after `next`, and may lack records.
func verified(p []byte, next, left int64, terms []termStart, compacted bool) (record.Header, error) {
	if left < record.HeaderBytes {
		return record.Header{}, fmt.Errorf("%w: %d bytes left", record.ErrTruncated, left)
	}
	if len(p) < record.HeaderBytes {
		return record.Header{Bytes: record.HeaderBytes}, nil
	}
	h, err := record.ParseHeader(p)
	if err != nil {
		return h, err
	}
	if h.BaseOffset < next || h.BaseOffset > next && !compacted || int64(h.Bytes) > left {
		return h, fmt.Errorf("batch with base offset %d of %d bytes, want offset %d within %d bytes", h.BaseOffset, h.Bytes, next, left)
	}
	known := len(terms) == 0 || h.BaseOffset >= terms[0].Start
	if want := termAt(terms, h.BaseOffset); known && uint64(h.LeaderEpoch) != want {
		return h, fmt.Errorf("batch with base offset %d has leader epoch %d, want %d", h.BaseOffset, h.LeaderEpoch, want)
	}
	if h.Bytes > len(p) {
		return h, nil
	}
	return validate(p[:h.Bytes], compacted)
}

// validate checks a whole batch. If `compacted` is true, records may be missing.
func validate(batch []byte, compacted bool) (record.Header, error) {
	if compacted {
		return record.ValidateCompacted(batch)
	}
	return record.ValidateStored(batch)
}
