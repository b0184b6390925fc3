package record

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
)

// Validate checks a batch before a log accepts it, and returns its header. b must be exactly one
// batch. If maxBytes is not 0, a larger batch is refused. The base offset need not be 0, but no
// record may have a negative or too large offset. Batches of transactions are refused.
func Validate(b []byte, maxBytes int) (Header, error) {
	h, err := validateHeader(b, maxBytes, plainOnly)
	return validateRecords(b, h, err)
}

// ValidateStored is like Validate without a size limit. It also accepts the batches and the markers of
// transactions.
func ValidateStored(b []byte) (Header, error) {
	h, err := validateHeader(b, 0, withMarkers)
	return validateRecords(b, h, err)
}

// leniency says which batches are valid. Each value also accepts what those before it accept.
type leniency uint8

const (
	plainOnly leniency = iota
	withTransactions
	withMarkers
	withGaps // compaction may have removed some or all of the records
)

// ValidateCompacted is like ValidateStored. It also accepts a batch from which compaction has removed
// records.
func ValidateCompacted(b []byte) (Header, error) {
	h, err := validateHeader(b, 0, withGaps)
	return validateRecords(b, h, err)
}

// validateRecords checks the records of a batch, unless they are compressed. h and err are the
// results of validateHeader. If err is not nil, it is returned unchanged.
func validateRecords(b []byte, h Header, err error) (Header, error) {
	if err != nil || h.Compressed() {
		return h, err
	}
	if _, err := checkRecords(b, HeaderBytes, &h); err != nil {
		return Header{}, err
	}
	return h, nil
}

// validateHeader checks everything in a batch except the records.
func validateHeader(b []byte, maxBytes int, accept leniency) (Header, error) {
	h, err := ParseHeader(b)
	if err != nil {
		return Header{}, err
	}
	// The size is checked first, because it also limits the time that the checksum takes.
	if maxBytes > 0 && h.Bytes > maxBytes {
		return Header{}, fmt.Errorf("%w: %d bytes, limit %d", ErrTooLarge, h.Bytes, maxBytes)
	}
	if len(b) < h.Bytes {
		return Header{}, fmt.Errorf("%w: %d of %d bytes", ErrTruncated, len(b), h.Bytes)
	}
	if len(b) > h.Bytes {
		return Header{}, fmt.Errorf("%w: %d after %d bytes", ErrTrailing, len(b)-h.Bytes, h.Bytes)
	}
	want := binary.BigEndian.Uint32(b[checksumAt:])
	if got := crc32.Checksum(b[attributesAt:], castagnoli); got != want {
		return Header{}, fmt.Errorf("%w: bytes give %08x, header says %08x", ErrChecksum, got, want)
	}
	if err := h.acceptable(accept); err != nil {
		return Header{}, err
	}
	return h, nil
}

// acceptable returns an error if a log must not accept a batch with this header.
func (h *Header) acceptable(accept leniency) error {
	switch {
	case h.Control() && accept < withMarkers:
		return ErrControl
	case h.Transactional() && accept < withTransactions:
		return ErrTransactional
	case h.Attributes&codecMask > highestKnownCodec:
		return fmt.Errorf("%w: %d", ErrCodec, h.Attributes&codecMask)
	case h.Count < 0, h.LastOffsetDelta < 0, h.removed() < 0, h.removed() > 0 && accept < withGaps:
		return fmt.Errorf("%w: %d records, last offset delta %d", ErrCount, h.Count, h.LastOffsetDelta)
	case h.BaseOffset < 0 || h.BaseOffset > math.MaxInt64-int64(h.LastOffsetDelta)-1:
		return fmt.Errorf("%w: base offset %d, %d records", ErrOffset, h.BaseOffset, h.Count)
	}
	return nil
}

// contents is what checkRecords finds out about the records of a batch.
type contents struct {
	times   times
	keyless int32 // number of the first record without a key, counted from 1; 0 if there is none
}

// checkRecords checks the uncompressed records of a batch. The first record begins at b[at].
func checkRecords(b []byte, at int, h *Header) (found contents, err error) {
	c := cursor{b: b, at: at, removed: h.removed()}
	t := newTimes(h.BaseTimestamp)
	for i := range h.Count {
		if c.at == len(b) {
			return found, fmt.Errorf("%w: header says %d, found %d", ErrCount, h.Count, i)
		}
		delta, err := c.skipRecord(i)
		if err != nil {
			return found, err
		}
		t.add(delta)
	}
	if c.at != len(b) {
		return found, fmt.Errorf("%w: %d bytes follow the last of %d", ErrCount, len(b)-c.at, h.Count)
	}
	return contents{t, c.keyless}, nil
}
