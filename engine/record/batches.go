package record

import (
	"fmt"
	"iter"
)

// Split returns the first batch of b and the bytes after it. It takes the length of the batch from
// the header and does not check the checksum. If b is empty, the error is ErrTruncated.
func Split(b []byte) (first, rest []byte, err error) {
	h, err := ParseHeader(b)
	if err != nil {
		return nil, b, err
	}
	if h.Bytes > len(b) {
		return nil, b, fmt.Errorf("%w: %d of %d bytes", ErrTruncated, len(b), h.Bytes)
	}
	return b[:h.Bytes:h.Bytes], b[h.Bytes:], nil
}

// Batches iterates over the consecutive batches in b. At the first error it yields the error and
// the remaining bytes, and ends.
func Batches(b []byte) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		for len(b) > 0 {
			first, rest, err := Split(b)
			if err != nil {
				yield(rest, err)
				return
			}
			if !yield(first, nil) {
				return
			}
			b = rest
		}
	}
}

// End returns the offset after the last of the consecutive batches in b, or 0 if there is none.
func End(b []byte) (offset int64) {
	for {
		h, err := ParseHeader(b)
		if err != nil || h.Bytes > len(b) {
			return offset
		}
		offset, b = h.NextOffset(), b[h.Bytes:]
	}
}
