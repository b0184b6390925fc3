package differential

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/record"
)

// batch describes the records that a produce sends to one partition.
type batch struct {
	Records  int
	Bytes    int   // size of each value
	Codec    int16 // compression codec, from 0 to 4
	Time     int64 // relative to epochMs, in milliseconds
	Producer int   // number of an idempotent producer, or -1
	Epoch    int   // relative to the present epoch of the producer
	Sequence int   // relative to the next sequence number
	Fault    fault
	// By is the transactional id of the producer, or empty. If it is set, Producer is ignored, and Epoch is a
	// placeholder such as presentInstance.
	By      string
	Outside bool // the producer has a transactional id, but the batch does not belong to a transaction
	Again   bool // the batch repeats the one that the producer has just sent
}

// fault is a way in which a batch is invalid.
type fault string

// The faults of batches.
const (
	noFault       fault = ""
	badChecksum   fault = "checksum"
	wrongCount    fault = "count"
	baseOffset    fault = "base offset"
	controlBatch  fault = "control"
	transactional fault = "transactional"
	appendTime    fault = "append time"
	oldMagic      fault = "magic"
	twoBatches    fault = "two batches"
	cutOff        fault = "cut off"
	unknownCodec  fault = "codec"
)

// epochMs is the time of the first record: an hour ago, so that no topic deletes it.
var epochMs = time.Now().Add(-time.Hour).UnixMilli()

// stream identifies the batches that an idempotent producer writes to a partition.
type stream struct {
	producer int
	at       place
	epoch    int16 // only of producers with a transactional id
}

// position is the epoch and the sequence number with which a stream continues.
type position struct {
	epoch int16
	next  int32
}

// sent is a batch of an idempotent producer that is not acknowledged yet.
type sent struct {
	stream
	position // position after the batch
	expected bool
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Offsets of fields in a batch, see the definition of record batches in Kafka's documentation.
const (
	epochAt      = 12
	magicAt      = 16
	checksumAt   = 17
	attributesAt = 21
	lastDeltaAt  = 23
	producerAt   = 43
	countAt      = 57
	headerBytes  = 61
)

// build returns the batch as a client would send it to a partition of the cluster.
func (s *batch) build(w *world, at place) []byte {
	w.untimed[at] = w.untimed[at] || epochMs+s.Time == record.NoTimestamp
	w.old[at] = w.old[at] || s.Time < -int64(7*24*time.Hour/time.Millisecond)
	builder := record.NewBuilder(epochMs + s.Time)
	for i := range s.Records {
		key, value := fmt.Appendf(nil, "key %d", i%3), bytes.Repeat([]byte{'a' + byte(i)}, s.Bytes)
		if i%4 == 3 {
			key = nil
		}
		builder.Add(epochMs+s.Time+int64(i*7%5), key, value, record.RecordHeader{Key: "header", Value: key})
	}
	b := builder.Build()
	if s.Codec > 0 {
		codec := []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()}[s.Codec-1]
		c, err := kgo.DefaultCompressor(codec)
		if err != nil {
			panic(err)
		}
		packed, _ := c.Compress(new(bytes.Buffer), b[headerBytes:])
		b = record.WithCompressed(b, s.Codec, packed)
	}
	be := binary.BigEndian
	if s.By != "" {
		s.sign(b, w, at)
	} else if s.Producer >= 0 && s.Producer < len(w.producers) {
		key := stream{producer: s.Producer, at: at}
		now := w.written[key]
		epoch, next := max(0, now.epoch+int16(s.Epoch)), now.next
		if s.Epoch > 0 {
			next = 0
		}
		sequence := next + int32(s.Sequence)
		be.PutUint64(b[producerAt:], uint64(w.producers[s.Producer]))
		be.PutUint16(b[producerAt+8:], uint16(epoch))
		be.PutUint32(b[producerAt+10:], uint32(sequence))
		w.sent = append(w.sent, sent{key, position{epoch, sequence + int32(s.Records)}, s.Sequence == 0 && s.Epoch >= 0})
	}
	return s.damage(b)
}

// damage changes the encoded batch so that it has the fault s.Fault.
func (s *batch) damage(b []byte) []byte {
	be := binary.BigEndian
	attributes := be.Uint16(b[attributesAt:])
	switch s.Fault {
	case wrongCount:
		be.PutUint32(b[countAt:], uint32(s.Records+1))
	case baseOffset:
		be.PutUint64(b, 5)
	case controlBatch:
		be.PutUint16(b[attributesAt:], attributes|1<<5)
	case transactional:
		be.PutUint16(b[attributesAt:], attributes|1<<4)
	case appendTime:
		be.PutUint16(b[attributesAt:], attributes|1<<3)
	case unknownCodec:
		be.PutUint16(b[attributesAt:], attributes|7)
	case oldMagic:
		b[magicAt] = 1
	default:
	}
	be.PutUint32(b[checksumAt:], crc32.Checksum(b[attributesAt:], castagnoli))
	switch s.Fault {
	case badChecksum:
		b[checksumAt]++
	case twoBatches:
		b = append(b, b...)
	case cutOff:
		b = b[:len(b)-1]
	default:
	}
	return b
}

// acknowledged updates the positions of the streams whose batches were acknowledged.
func (w *world) acknowledged(a *kmsg.ProduceResponse) {
	codes := map[place]int16{}
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			codes[place{strings.TrimPrefix(t.Topic, w.prefix), p.Partition}] = p.ErrorCode
		}
	}
	for _, s := range w.sent {
		if codes[s.at] == 0 && s.expected {
			w.written[s.stream] = s.position
		}
	}
}

// describe returns a text about the batches that a fetch has returned. It omits values that each
// cluster chooses itself. It also omits an incomplete batch at the end, because consumers ignore it.
func (w *world) describe(b []byte, at place) string {
	var out []string
	be := binary.BigEndian
	for len(b) >= headerBytes {
		size := int(be.Uint32(b[8:])) + 12
		if size > len(b) {
			break
		}
		one := b[:size]
		b = b[size:]
		producer := int64(be.Uint64(one[producerAt:]))
		if i := slices.Index(w.producers, producer); i >= 0 {
			producer = int64(i) // the number of the producer, because each cluster assigns its own ids
		}
		offset := int64(be.Uint64(one))
		if m, is := markerIn(one); is {
			if !slices.Contains(w.idle[at], offset) {
				out = append(out, fmt.Sprintf("offset %d %s producer %d", w.withoutIdle(at, offset), m.common, producer))
			}
			continue
		}
		sound := crc32.Checksum(one[attributesAt:], castagnoli) == be.Uint32(one[checksumAt:])
		out = append(out, fmt.Sprintf("offset %d epoch %s attributes %d times %s %s producer %d/%d/%d last %d records %d: %d bytes %08x, checksum %v",
			w.withoutIdle(at, offset), w.age(at, int32(be.Uint32(one[epochAt:]))), be.Uint16(one[attributesAt:]),
			timeShown(int64(be.Uint64(one[lastDeltaAt+4:]))), timeShown(int64(be.Uint64(one[lastDeltaAt+12:]))),
			producer, be.Uint16(one[producerAt+8:]), be.Uint32(one[producerAt+10:]), be.Uint32(one[lastDeltaAt:]), be.Uint32(one[countAt:]),
			size, crc32.ChecksumIEEE(one[headerBytes:]), sound))
	}
	return strings.Join(out, "; ")
}

// age says how old a leader epoch is, compared with the present one of the partition.
func (w *world) age(at place, epoch int32) string {
	current := w.partitions[at].epoch
	switch {
	case epoch < 0:
		return "none"
	case epoch == current:
		return "current"
	case epoch < current:
		return "older"
	default:
		return "newer"
	}
}
