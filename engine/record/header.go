package record

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// HeaderBytes is the size of a batch without its records.
const HeaderBytes = 61

// Positions of the fields in a batch.
const (
	lengthAt          = 8
	epochAt           = 12
	magicAt           = 16
	checksumAt        = 17
	attributesAt      = 21 // the checksum covers the bytes from this position on
	lastOffsetDeltaAt = 23
	baseTimestampAt   = 27
	maxTimestampAt    = 35
	producerIDAt      = 43
	producerEpochAt   = 51
	baseSequenceAt    = 53
	countAt           = 57

	prefixBytes = 12 // number of bytes that the batch length does not count
	magic       = 2
)

// Bits of Header.Attributes.
const (
	codecMask         = 0x07
	logAppendTimeBit  = 0x08
	transactionalBit  = 0x10
	controlBit        = 0x20
	highestKnownCodec = 4 // 0 none, 1 gzip, 2 snappy, 3 LZ4, 4 zstd
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Header is a batch's header, without magic and checksum.
type Header struct {
	BaseOffset      int64
	Bytes           int // size of the whole batch, which is 12 more than the batch length field
	LeaderEpoch     int32
	Attributes      int16
	LastOffsetDelta int32
	BaseTimestamp   int64 // ms since the Unix epoch
	MaxTimestamp    int64 // ms since the Unix epoch
	ProducerID      int64 // -1 if there is none
	ProducerEpoch   int16
	BaseSequence    int32
	Count           int32 // number of records
}

// NextOffset returns the offset after the batch's last record.
func (h *Header) NextOffset() int64 { return h.BaseOffset + int64(h.LastOffsetDelta) + 1 }

// removed returns how many records compaction has removed from the batch.
func (h *Header) removed() int64 { return int64(h.LastOffsetDelta) + 1 - int64(h.Count) }

// Compressed reports whether the records are compressed.
func (h *Header) Compressed() bool { return h.Attributes&codecMask != 0 }

// AppendTime reports whether all records of the batch have the time MaxTimestamp, at which the leader
// has appended them (Kafka's LogAppendTime).
func (h *Header) AppendTime() bool { return h.Attributes&logAppendTimeBit != 0 }

// Transactional reports whether the batch belongs to a transaction of its producer.
func (h *Header) Transactional() bool { return h.Attributes&transactionalBit != 0 }

// Control reports whether the batch is a marker that ends a transaction. It has no records of users.
func (h *Header) Control() bool { return h.Attributes&controlBit != 0 }

// Zstd reports whether the records are compressed with zstd, which old clients cannot read.
func (h *Header) Zstd() bool { return h.Attributes&codecMask == codecZstd }

// ParseHeader reads the header at the beginning of b. It checks only the structure (ErrTruncated,
// ErrMagic), not the checksum and the counts. b may be shorter than the batch: a reader can find
// out the batch's length from its first HeaderBytes bytes.
func ParseHeader(b []byte) (Header, error) {
	if len(b) < HeaderBytes {
		return Header{}, fmt.Errorf("%w: %d bytes, a header has %d", ErrTruncated, len(b), HeaderBytes)
	}
	if m := b[magicAt]; m != magic {
		return Header{}, fmt.Errorf("%w: magic %d", ErrMagic, m)
	}
	length := int32(binary.BigEndian.Uint32(b[lengthAt:]))
	if length < HeaderBytes-prefixBytes {
		return Header{}, fmt.Errorf("%w: batch length %d, least is %d", ErrTruncated, length, HeaderBytes-prefixBytes)
	}
	return Header{
		BaseOffset:      int64(binary.BigEndian.Uint64(b)),
		Bytes:           int(length) + prefixBytes,
		LeaderEpoch:     int32(binary.BigEndian.Uint32(b[epochAt:])),
		Attributes:      int16(binary.BigEndian.Uint16(b[attributesAt:])),
		LastOffsetDelta: int32(binary.BigEndian.Uint32(b[lastOffsetDeltaAt:])),
		BaseTimestamp:   int64(binary.BigEndian.Uint64(b[baseTimestampAt:])),
		MaxTimestamp:    int64(binary.BigEndian.Uint64(b[maxTimestampAt:])),
		ProducerID:      int64(binary.BigEndian.Uint64(b[producerIDAt:])),
		ProducerEpoch:   int16(binary.BigEndian.Uint16(b[producerEpochAt:])),
		BaseSequence:    int32(binary.BigEndian.Uint32(b[baseSequenceAt:])),
		Count:           int32(binary.BigEndian.Uint32(b[countAt:])),
	}, nil
}

// AppendStamped appends a copy of a batch with another base offset and leader epoch. The checksum in
// the batch stays right, because it does not cover these two fields. Validate must have accepted the
// batch.
func AppendStamped(dst, batch []byte, baseOffset int64, leaderEpoch int32) []byte {
	if len(batch) < HeaderBytes {
		panic("record: AppendStamped got a batch that is shorter than a header")
	}
	at := len(dst)
	dst = append(dst, batch...)
	binary.BigEndian.PutUint64(dst[at:], uint64(baseOffset))
	binary.BigEndian.PutUint32(dst[at+epochAt:], uint32(leaderEpoch))
	return dst
}

// WithCompressed returns a copy of an uncompressed batch, but with compressed records. The caller
// has compressed them, and passes them in the parameter `records`. The parameter `codec` is 1
// (gzip), 2 (snappy), 3 (LZ4) or 4 (zstd).
func WithCompressed(batch []byte, codec int16, records []byte) []byte {
	if len(batch) < HeaderBytes {
		panic("record: WithCompressed got a batch that is shorter than a header")
	}
	out := append(append(make([]byte, 0, HeaderBytes+len(records)), batch[:HeaderBytes]...), records...)
	binary.BigEndian.PutUint32(out[lengthAt:], uint32(len(out)-prefixBytes))
	attributes := int16(binary.BigEndian.Uint16(out[attributesAt:]))&^codecMask | codec
	binary.BigEndian.PutUint16(out[attributesAt:], uint16(attributes))
	binary.BigEndian.PutUint32(out[checksumAt:], crc32.Checksum(out[attributesAt:], castagnoli))
	return out
}
