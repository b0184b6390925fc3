package direct

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// ReadInto reads batches as wal.Log.ReadInto does, but returns only durable records. During a trim,
// ReadInto still returns the records that the trim deletes. Once the new log start offset is durable,
// a read of these records fails with wal.ErrOffsetOutOfRange.
func (l *Log) ReadInto(memory wal.Memory, offset, limit int64, maxBytes int, done func(batches []byte, err error)) {
	l.wal.ReadInto(memory, offset, min(limit, l.end), maxBytes, done)
}

// Read is like ReadInto, but allocates the memory itself.
func (l *Log) Read(offset, limit int64, maxBytes int, done func(batches []byte, err error)) {
	l.ReadInto(func(n int) []byte { return make([]byte, n) }, offset, limit, maxBytes, done)
}

// DiskBytes estimates the size of a read as wal.Log.DiskBytes does.
func (l *Log) DiskBytes(offset int64, maxBytes int) int64 { return l.wal.DiskBytes(offset, maxBytes) }

// FirstSince searches as wal.Log.FirstSince does, but finds only durable records.
func (l *Log) FirstSince(t *env.Task, sinceMs, limit int64, deadline time.Duration) (record.Timed, error) {
	return l.wal.FirstSince(t, sinceMs, min(limit, l.end), deadline)
}

// Newest searches as wal.Log.Newest does, but finds only durable records.
func (l *Log) Newest(t *env.Task, limit int64, deadline time.Duration) (record.Timed, error) {
	return l.wal.Newest(t, min(limit, l.end), deadline)
}

// TermEnd returns epoch 0, which all records have, and the offset after the last durable record.
func (l *Log) TermEnd(uint64) (found uint64, end int64) { return 0, l.end }

// EpochAt returns the epoch of all records, which is 0.
func (l *Log) EpochAt(int64) uint64 { return 0 }
