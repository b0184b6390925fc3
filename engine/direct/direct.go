package direct

import (
	"cmp"
	"errors"
	"math"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Errors of Produce and Trim, to be matched with errors.Is. These methods can also return
// env.ErrNoSpace, the errors of packages producer and wal, and for an invalid batch the errors of
// package record.
var (
	// ErrOverloaded means that too many batches or bytes wait for the disk. The batch was not written.
	ErrOverloaded = errors.New("too many bytes wait to be written")
	// ErrTimeout means that the deadline has passed. The batch may still be written.
	ErrTimeout = errors.New("not durable before the deadline")
	// ErrClosed means that the log is not open.
	ErrClosed = errors.New("log is closed")
	// ErrAlone means that no other copy of the log exists from which it could be repaired.
	ErrAlone = errors.New("an unreplicated log has no other copy")
)

// Config configures a log. The field Log has the directory, the settings with which Format creates
// the log, and the pool of open files. New sets Log.Alone to true.
type Config struct {
	Log wal.Config
	// OnDurable is called when more records have become durable. It may be nil.
	OnDurable func()
	// Trace is called with the events of the log. The events do not say which log they are from, so
	// the function must add this. Trace may be nil.
	Trace func(env.Event)

	MaxWaiters      int           // largest number of batches that wait for a sync; default 10,000
	MaxUnsynced     int64         // largest total size of the waiting batches; default 64 MiB
	CheckpointBytes int64         // bytes appended between two checkpoints; default 64 MiB
	NoteBytes       int64         // bytes after which the durable end offset is saved; default 64 MiB
	NoteAfter       time.Duration // idle time after which the durable end offset is saved; default 5 ms
}

// Log is a log that is not replicated. All methods must be called on the event loop.
type Log struct {
	env   env.Env
	tasks *env.Tasks
	cfg   Config
	fail  func(error)
	wal   *wal.Log

	opened, closed bool
	end            int64 // offset after the last durable record
	appended       int64 // bytes appended since Open

	commit     commit
	note       note
	checkpoint checkpoint
	first      firstTime
	salvaged   wal.Salvaged
}

// New returns a log. The next call must be Format or Open. If a write or a sync fails, the log
// calls the function `fail`, at most once. The node must then stop, and no operation of the log
// completes any more.
func New(e env.Env, tasks *env.Tasks, cfg Config, fail func(error)) *Log {
	cfg.MaxWaiters = cmp.Or(cfg.MaxWaiters, 10_000)
	cfg.MaxUnsynced = cmp.Or(cfg.MaxUnsynced, 64<<20)
	cfg.CheckpointBytes = cmp.Or(cfg.CheckpointBytes, 64<<20)
	cfg.NoteBytes = cmp.Or(cfg.NoteBytes, 64<<20)
	cfg.NoteAfter = cmp.Or(cfg.NoteAfter, 5*time.Millisecond)
	cfg.Log.Alone = true
	if cfg.Trace == nil {
		cfg.Trace = func(env.Event) {}
	}
	l := &Log{env: e, tasks: tasks, cfg: cfg, fail: fail}
	l.commit.begin = l.sync
	l.wal = wal.New(e, tasks, cfg.Log, l.failed)
	return l
}

// failed stops the log and passes the error to the function `fail` that New was called with.
func (l *Log) failed(err error) {
	if !l.closed {
		l.Kill()
		l.fail(err)
	}
}

// serves reports whether the log accepts requests.
func (l *Log) serves() bool { return l.opened && !l.closed }

// EndOffset returns the offset after the last durable record.
func (l *Log) EndOffset() int64 { return l.end }

// NewestMs returns the largest timestamp of all batches that were ever appended, or 0 if there is none.
func (l *Log) NewestMs() int64 { return l.wal.NewestMs() }

// Producers returns the idempotent producers that the log remembers.
func (l *Log) Producers() []producer.State { return l.wal.Producers() }

// StartOffset returns the durable log start offset.
func (l *Log) StartOffset() int64 { return l.wal.StartOffset() }

// Salvaged returns what Open found in the segments after the checkpoint.
func (l *Log) Salvaged() wal.Salvaged { return l.salvaged }

// Segments returns all segments.
func (l *Log) Segments() []wal.SegmentInfo { return l.wal.Segments() }

// Bad returns the damaged segments.
func (l *Log) Bad() []wal.BadFile { return l.wal.Bad() }

// Repair returns ErrAlone, because there is no other copy from which the log could be repaired.
func (l *Log) Repair(*env.Task, int64, machine.Giver) error { return ErrAlone }

// Reformat returns ErrAlone, because it would delete the only copy of the records.
func (l *Log) Reformat(*env.Task, []byte, uint64) error { return ErrAlone }

// Scrub verifies the log's files (wal.Log.Scrub).
func (l *Log) Scrub(t *env.Task, pace func(t *env.Task, bytes int64)) error {
	return l.wal.Scrub(t, pace)
}

// TrimPoint returns the result of wal.Log.TrimPoint, but never an offset above the end of the
// durable records.
func (l *Log) TrimPoint(nowMs int64) (offset int64, why string) {
	offset, why = l.wal.TrimPoint(nowMs)
	if offset = min(offset, l.end); offset <= l.StartOffset() {
		return l.StartOffset(), ""
	}
	return offset, why
}

// EndOldSegment lets the next batch begin a new segment if the active one is older than segmentMs.
func (l *Log) EndOldSegment(nowMs, segmentMs int64) {
	if l.serves() {
		l.wal.EndOldSegment(nowMs, segmentMs)
	}
}

// NoSpace reports whether the disk has no space for this log.
func (l *Log) NoSpace() bool { return l.wal.NoSpace() }

// Backlog returns how many appended bytes are not written to the disk yet.
func (l *Log) Backlog() int64 { return l.wal.Backlog() }

// Kill closes the log as a crash does: no waiting request is answered.
func (l *Log) Kill() {
	l.closed = true
	l.commit.drop()
	l.first.take(forever)
	l.wal.Close()
}

// Settings returns the current settings.
func (l *Log) Settings() wal.Settings { return l.wal.Settings() }

// Configure changes the settings. They become durable with the next checkpoint.
func (l *Log) Configure(s wal.Settings) { l.wal.Configure(s) }

// TakeUpTo raises the limit for the size of a batch to batchBytes. It does nothing if the limit is
// higher already, or if the disk is full. It must be called before the first produce request. It
// stores the new limit in a checkpoint, because after a crash, Open drops batches that exceed the
// limit in the last checkpoint.
func (l *Log) TakeUpTo(t *env.Task, batchBytes int64) {
	was := l.Settings()
	if was.MaxBatchBytes >= batchBytes {
		return
	}
	is := was
	is.MaxBatchBytes = batchBytes
	l.Configure(is)
	if err := t.AwaitError(func(done func(error)) { l.checkpoint.then(l, done) }); err != nil {
		l.Configure(was)
	}
}

// Retire closes a log that is not needed any more. It answers the waiting produce requests with
// ErrClosed, and returns when no operation on the log's files is in progress. The files may then be
// removed.
func (l *Log) Retire(t *env.Task) {
	l.opened = false
	l.answer(math.MaxInt64, ErrClosed)
	l.first.refuse(forever, ErrClosed)
	for l.checkpoint.running || l.note.running || l.commit.running || l.wal.Backlog() > 0 && !l.wal.NoSpace() {
		t.Sleep(l.env.Clock, time.Millisecond)
	}
	l.Kill()
}

// Close closes the log cleanly: it makes all batches durable, answers the waiting produce requests,
// and makes a checkpoint.
func (l *Log) Close(t *env.Task) error {
	if !l.serves() {
		l.Kill()
		return nil
	}
	l.opened = false
	l.first.refuse(forever, ErrClosed)
	err := t.AwaitError(l.wal.Sync)
	if err == nil {
		l.synced(l.wal.EndOffset())
		err = t.AwaitError(func(done func(error)) { l.checkpoint.then(l, done) })
	}
	// A write of the file "durable" may still be in progress, because the checkpoint does not wait
	// for it.
	for l.note.running {
		t.Sleep(l.env.Clock, time.Millisecond)
	}
	l.Kill()
	return err
}
