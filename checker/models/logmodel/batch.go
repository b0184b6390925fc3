package logmodel

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Batch is a record batch as a consumer reads it.
type Batch struct {
	Base, Next    int64 // offset of the first record, and the offset after the batch
	Epoch         int32 // leader epoch
	LargestMs     int64 // largest timestamp according to the header
	Producer      int64 // -1 if the producer is not idempotent
	ProducerEpoch int16
	Sequence      int32 // of the first record
	Bytes         int
	Sum           uint32 // checksum in the header
	Transactional bool
	Control       bool // the batch is the marker of a transaction
	Records       []Record
}

// Record is one record of the log.
type Record struct {
	Offset    int64
	TimeMs    int64 // timestamp, -1 if the record has none
	Key       string
	Keyed     bool // the key is not null
	Tombstone bool // the value is null
	Content   uint32

	epoch    int32
	producer int64
	fate     Fate
	removed  uint64 // index of the command that ended the compaction which removed the record; 0 if none did
}

// The attributes of a batch, as in Kafka's documentation of the record batch.
const (
	codecs        = 0x07
	logAppendTime = 0x08
	transactional = 0x10
	control       = 0x20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const (
	headerBytes = 61
	prefixBytes = 12 // bytes that the length of a batch does not count
	sumFrom     = 21 // the checksum covers the bytes from here on
)

var errBatch = errors.New("not a valid record batch")

// Reader reads batches. The zero value is not ready, use NewReader.
type Reader struct{ codec kgo.Decompressor }

// NewReader returns a Reader.
func NewReader() *Reader { return &Reader{kgo.DefaultDecompressor()} }

// Next reads the first batch of b, without its records, and returns the bytes after it.
func (r *Reader) Next(b []byte) (batch Batch, raw kmsg.RecordBatch, rest []byte, err error) {
	if len(b) < headerBytes {
		return batch, raw, nil, fmt.Errorf("%w: %d bytes", errBatch, len(b))
	}
	size := prefixBytes + int64(int32(binary.BigEndian.Uint32(b[8:])))
	if size < headerBytes || size > int64(len(b)) {
		return batch, raw, nil, fmt.Errorf("%w: %d bytes of %d", errBatch, len(b), size)
	}
	if err := raw.UnsafeReadFrom(b[:size]); err != nil {
		return batch, raw, nil, fmt.Errorf("%w: %w", errBatch, err)
	}
	return Batch{
		Base: raw.FirstOffset, Next: raw.FirstOffset + int64(raw.LastOffsetDelta) + 1,
		Epoch: raw.PartitionLeaderEpoch, LargestMs: raw.MaxTimestamp,
		Producer: raw.ProducerID, ProducerEpoch: raw.ProducerEpoch, Sequence: raw.FirstSequence,
		Bytes: int(size), Sum: uint32(raw.CRC), Transactional: raw.Attributes&transactional != 0, Control: raw.Attributes&control != 0,
	}, raw, b[size:], nil
}

// Read reads all batches of b with their records. Compaction may have removed some of the records.
func (r *Reader) Read(b []byte) (all []Batch, err error) {
	for len(b) > 0 {
		whole := b
		batch, raw, rest, err := r.Next(b)
		if err != nil {
			return all, err
		}
		if sum := crc32.Checksum(whole[sumFrom:batch.Bytes], castagnoli); sum != batch.Sum || raw.Magic != 2 || batch.Control && !batch.Transactional {
			return all, fmt.Errorf("%w: checksum %08x instead of %08x, version %d, attributes %#x", errBatch, batch.Sum, sum, raw.Magic, raw.Attributes)
		}
		if batch.Records, err = r.records(&raw); err != nil {
			return all, err
		}
		all, b = append(all, batch), rest
	}
	return all, nil
}

func (r *Reader) records(raw *kmsg.RecordBatch) ([]Record, error) {
	b, err := r.codec.Decompress(raw.Records, kgo.CompressionCodecType(raw.Attributes&codecs))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errBatch, err)
	}
	all, last := make([]Record, 0, max(0, min(int(raw.NumRecords), len(b)))), int32(-1)
	for range raw.NumRecords {
		length, n := binary.Varint(b)
		if n <= 0 || length < 0 || length > int64(len(b)-n) {
			return nil, fmt.Errorf("%w: record %d ends too early", errBatch, len(all))
		}
		var one kmsg.Record
		if err := one.UnsafeReadFrom(b[:n+int(length)]); err != nil {
			return nil, fmt.Errorf("%w: record %d: %w", errBatch, len(all), err)
		}
		if one.OffsetDelta <= last || one.OffsetDelta > raw.LastOffsetDelta {
			return nil, fmt.Errorf("%w: offset delta %d after %d of %d", errBatch, one.OffsetDelta, last, raw.LastOffsetDelta)
		}
		b, last = b[n+int(length):], one.OffsetDelta
		at := raw.FirstTimestamp + one.TimestampDelta64
		if raw.Attributes&logAppendTime != 0 {
			at = raw.MaxTimestamp
		}
		if raw.Attributes&control != 0 {
			one.Value, one.Headers = []byte{}, nil // clients read only the key of a marker
		}
		all = append(all, Record{
			Offset: raw.FirstOffset + int64(one.OffsetDelta), TimeMs: at, epoch: raw.PartitionLeaderEpoch,
			Key: string(one.Key), Keyed: one.Key != nil, Tombstone: one.Value == nil, Content: content(&one),
		})
	}
	if len(b) > 0 || raw.NumRecords < 0 || raw.LastOffsetDelta < 0 {
		return nil, fmt.Errorf("%w: %d bytes after %d records", errBatch, len(b), len(all))
	}
	return all, nil
}

// content returns a checksum of the value and the headers of a record.
func content(r *kmsg.Record) uint32 {
	sum := crc32.Update(uint32(len(r.Headers)), castagnoli, r.Value)
	for _, h := range r.Headers {
		sum = crc32.Update(crc32.Update(sum, castagnoli, []byte(h.Key)), castagnoli, h.Value)
	}
	return sum
}
