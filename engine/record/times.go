package record

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

// NoTimestamp is the timestamp of a record whose client did not set one (Kafka's NO_TIMESTAMP).
// It stands for the time at which the record arrives.
const NoTimestamp int64 = -1

// times summarizes the timestamps of a batch's records. It stores them as differences (deltas) from
// the batch's base timestamp.
type times struct {
	none        int64 // delta of a record with NoTimestamp
	untimed     int32 // number of records with NoTimestamp
	least, most int64 // smallest and largest delta of the records with a timestamp
}

func newTimes(baseMs int64) times {
	return times{none: NoTimestamp - baseMs, least: math.MaxInt64, most: math.MinInt64}
}

func (t *times) add(delta int64) {
	if delta == t.none {
		t.untimed++
		return
	}
	t.least, t.most = min(t.least, delta), max(t.most, delta)
}

// inRange reports whether every timestamp fits into 64 bits.
func (t *times) inRange(baseMs int64) bool {
	return t.most < t.least || fits(baseMs, t.least) && fits(baseMs, t.most)
}

// fits reports whether a+b does not overflow.
func fits(a, b int64) bool { return (a+b > a) == (b > 0) }

// of returns the base timestamp and the largest timestamp for a batch that arrives at nowMs. If no
// record has a timestamp, the base timestamp is chosen so that every record gets the time nowMs. If
// only some records have a timestamp, the others keep NoTimestamp, and the returned largest
// timestamp is at least nowMs.
func (t *times) of(h *Header, nowMs int64) (baseMs, maxMs int64) {
	switch t.untimed {
	case 0:
		return h.BaseTimestamp, h.BaseTimestamp + t.most
	case h.Count:
		return nowMs - t.none, nowMs
	default:
		return h.BaseTimestamp, max(h.BaseTimestamp+t.most, nowMs)
	}
}

// SetTimestamps writes the base timestamp and the largest timestamp into a batch, in place, and
// corrects the checksum. Validate must have accepted the batch.
func SetTimestamps(batch []byte, baseMs, maxMs int64) {
	changeHeader(batch, func() {
		binary.BigEndian.PutUint64(batch[baseTimestampAt:], uint64(baseMs))
		binary.BigEndian.PutUint64(batch[maxTimestampAt:], uint64(maxMs))
	})
}

// SetAppendTime gives all records of a batch the time nowMs, in place, and corrects the checksum. This is
// Kafka's LogAppendTime. The timestamps of the producer stay in the records, but readers ignore them.
// Validate must have accepted the batch.
func SetAppendTime(batch []byte, nowMs int64) {
	changeHeader(batch, func() {
		batch[attributesAt+1] |= logAppendTimeBit
		binary.BigEndian.PutUint64(batch[maxTimestampAt:], uint64(nowMs))
	})
}

// changeHeader calls the function `change`, which changes the header of the batch in place, and corrects
// the checksum.
func changeHeader(batch []byte, change func()) {
	if len(batch) < HeaderBytes {
		panic("record: the batch is shorter than a header")
	}
	// The checksum is linear, so its change can be computed from the change of the header's
	// checksum. The records need not be read.
	header := batch[attributesAt:HeaderBytes]
	before := crc32.Checksum(header, castagnoli)
	change()
	difference := crc.Join(before^crc32.Checksum(header, castagnoli), 0, int64(len(batch)-HeaderBytes))
	sum := binary.BigEndian.Uint32(batch[checksumAt:])
	binary.BigEndian.PutUint32(batch[checksumAt:], sum^difference)
}
