package clients

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim"
)

// This file is about topics that are compacted. Their records have keys, and some records are
// tombstones, which have no value.

// defaultKeys is the number of keys that are in use at a time, unless the schedule sets another number.
const defaultKeys = 10

// keyLife is how long a key is in use. After that time, the key gets no new records. Its last
// record must then stay in the log, unless that record is a tombstone. So the oracles notice if
// compaction has removed too much. A newer record of the same key would hide the mistake.
const keyLife = 4 * time.Second

// textHeader is the key of a header that each tombstone has. The header contains the unique text of
// the record. Other records have this text as their value.
const textHeader = "text"

// key draws one of the keys that are in use now, such as "k3.1". The first number identifies the
// key among those in use at the same time. The second number grows when a new key takes the place
// of the old one.
func (l *LogLoad) key(draw *sim.Rand) string {
	keys := int64(cmp.Or(l.spec.Keys, defaultKeys))
	number := draw.Between(0, keys-1)
	return fmt.Sprintf("k%d.%d", number, (l.cluster.Scheduler().Now()+int64(keyLife)*number/keys)/int64(keyLife))
}

// addRecord adds a record with a unique text to a batch, and to the operation that sends the batch.
func (c *logClient) addRecord(b *record.Builder, nowMs int64, size int, op *checker.Op) {
	l, text := c.load, c.value(size)
	nowMs = c.timeMs(nowMs)
	value := string(text)
	l.values[value] = value
	op.Values = append(op.Values, value)
	if !l.spec.Compacted() {
		b.Add(nowMs, nil, text)
		return
	}
	key := l.key(c.draw)
	l.keys[value] = key
	if c.draw.PPM(l.spec.TombstonePPM) {
		op.Tombstones = append(op.Tombstones, len(op.Keys))
		b.Add(nowMs, []byte(key), nil, record.RecordHeader{Key: textHeader, Value: text})
	} else {
		b.Add(nowMs, []byte(key), text)
	}
	op.Keys = append(op.Keys, key)
}

// compressKeyed compresses a batch with a random codec. Compaction must also remove records from a
// compressed batch that becomes larger without them, because the others are no longer compressed. The
// codec zstd tests this, because it makes batches of large values very small.
func (c *logClient) compressKeyed(batch []byte) []byte {
	records := batch[record.HeaderBytes:]
	codec := int16(c.draw.Pick(codecs))
	switch {
	case codec == 0, codec == zstdCodec && c.kafka != nil && c.kafka.produce < firstZstd:
		return batch
	case codec == zstdCodec:
		return record.WithCompressed(batch, codec, zstdRuns(records))
	default:
		return record.WithCompressed(batch, codec, packed(codec, records))
	}
}

// Text returns the unique text of a record. If the key of the record is not the one that the client
// gave it, the wrong key becomes part of the text. The oracles then report that no client has
// produced this record.
func (l *LogLoad) Text(r record.Record) string {
	if !l.spec.Compacted() {
		return l.intern(r.Value)
	}
	b := r.Value
	if b == nil && len(r.Headers) == 1 && r.Headers[0].Key == textHeader {
		b = r.Headers[0].Value
	}
	text := l.intern(b)
	if key, known := l.keys[text]; known && key != string(r.Key) {
		return fmt.Sprintf("%s with the key %q", text, r.Key)
	}
	return text
}

// validBatch checks a batch in the answer to a fetch.
func (l *LogLoad) validBatch(b []byte) (record.Header, error) {
	if l.spec.Compacted() {
		return record.ValidateCompacted(b)
	}
	return record.Validate(b, len(b))
}
