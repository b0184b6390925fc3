package wal

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Settings determine the segments and the producer table. They are replicated state: Format writes
// the first settings. After that only a command in the log changes them, and the change applies
// from the next entry on. So replicas have equal segments.
type Settings struct {
	// SegmentBytes is the largest length of a segment. Only a segment with a single large batch may
	// be longer. The value must be from 1 to 1 GiB.
	SegmentBytes int64
	// IndexIntervalBytes is the smallest distance between two entries in a segment's index. A
	// change takes effect with the next segment. The value must be from 1 to 1 GiB.
	IndexIntervalBytes int64
	// MaxBatchBytes is the size of the largest batch that is accepted. The value must be from 61
	// bytes (the size of a batch's header) to 1 GiB.
	MaxBatchBytes int64
	// RetentionBytes is the number of bytes that retention by size keeps. Retention removes the
	// oldest sealed segment if the newer segments together have at least this many bytes. 0 turns
	// retention by size off. The value must not be above 2^53.
	RetentionBytes int64
	// RetentionMs is how long retention by time keeps a record, in milliseconds after the record's
	// timestamp. 0 turns retention by time off. The value must not be above 2^53. See TrimPoint.
	RetentionMs int64
	// MaxProducers is the largest number of idempotent producers that are remembered. If there are
	// more, the producer that has not appended for the longest time is forgotten. The value must
	// not be above 262,144. 0 becomes this value when the log first gets the leader's time, and means
	// DefaultMaxProducers until then.
	MaxProducers int64
	// ProducerExpiryMs is how long a producer is remembered after its last batch, in milliseconds,
	// measured by the leader's time. 0 means that there is no limit. The value must not be
	// above 2^53.
	ProducerExpiryMs int64
}

// DefaultMaxProducers is how many producers a log remembers if Settings.MaxProducers is 0, until it gets
// the leader's time. It is part of the format and must not change.
const DefaultMaxProducers = 8192

func (s *Settings) producers() producer.Settings {
	return producer.Settings{MaxProducers: cmp.Or(s.MaxProducers, DefaultMaxProducers), ExpiryMs: s.ProducerExpiryMs}
}

// maxSettingBytes is the largest value of SegmentBytes, IndexIntervalBytes and MaxBatchBytes. It
// ensures that positions in a segment fit into 32 bits.
const maxSettingBytes = 1 << 30

// maxRetention is the largest value of the settings for retention and expiry. Larger numbers may be
// rounded in JSON.
const maxRetention = 1 << 53

// Validate returns ErrSettings if a value is out of range.
func (s Settings) Validate() error {
	for _, v := range [...]struct {
		name         string
		value, least int64
		most         int64
	}{
		{"segment bytes", s.SegmentBytes, 1, maxSettingBytes},
		{"index interval bytes", s.IndexIntervalBytes, 1, maxSettingBytes},
		{"max batch bytes", s.MaxBatchBytes, record.HeaderBytes, maxSettingBytes},
		{"retention bytes", s.RetentionBytes, 0, maxRetention},
		{"retention ms", s.RetentionMs, 0, maxRetention},
		{"producers", s.MaxProducers, 0, producer.MostProducers},
		{"producer expiry ms", s.ProducerExpiryMs, 0, maxRetention},
	} {
		if v.value < v.least || v.value > v.most {
			return fmt.Errorf("%w: %s %d, must be %d to %d", ErrSettings, v.name, v.value, v.least, v.most)
		}
	}
	return nil
}

const settingsBytes = 7 * 8

func appendSettings(dst []byte, s Settings) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, uint64(s.SegmentBytes))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(s.IndexIntervalBytes))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(s.MaxBatchBytes))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(s.RetentionBytes))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(s.RetentionMs))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(s.MaxProducers))
	return binary.LittleEndian.AppendUint64(dst, uint64(s.ProducerExpiryMs))
}

// parseSettings reads settings and checks their ranges. The length of p must be settingsBytes.
func parseSettings(p []byte) (Settings, error) {
	s := Settings{
		SegmentBytes:       int64(binary.LittleEndian.Uint64(p)),
		IndexIntervalBytes: int64(binary.LittleEndian.Uint64(p[8:])),
		MaxBatchBytes:      int64(binary.LittleEndian.Uint64(p[16:])),
		RetentionBytes:     int64(binary.LittleEndian.Uint64(p[24:])),
		RetentionMs:        int64(binary.LittleEndian.Uint64(p[32:])),
		MaxProducers:       int64(binary.LittleEndian.Uint64(p[40:])),
		ProducerExpiryMs:   int64(binary.LittleEndian.Uint64(p[48:])),
	}
	return s, s.Validate()
}
