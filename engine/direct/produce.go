package direct

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// waiter is a produce request that waits for a sync.
type waiter struct {
	base, end int64
	bytes     int64
	repeated  bool // the batch is a retry, and the log already had it
	deadline  time.Duration
	done      func(base int64, unknown bool, err error)
}

// commit implements group commit: produce requests that arrive during a sync wait for the next
// sync, which covers all of them.
type commit struct {
	begin   func()        // the method Log.sync, stored to save an allocation for each sync
	waiting []waiter      // ordered by their end offsets
	bytes   int64         // total size of the waiting batches
	soonest time.Duration // earliest deadline of the waiting requests
	posted  bool          // the method `sync` is scheduled for the end of this turn of the event loop
	running bool          // a sync is running
}

// drop removes all waiting requests and does not answer them.
func (c *commit) drop() { c.waiting, c.bytes = nil, 0 }

// fullRetry is how long a log on a full disk waits before it tries again to sync.
const fullRetry = 250 * time.Millisecond

// Produce appends a batch. It calls the function `done` exactly once, or never if the log is
// killed. If the batch is refused, it calls `done` before it returns. Otherwise it calls `done`
// when the batch is durable, when the deadline (in monotonic time) has passed, when the disk turns
// out to be full, or when Retire closes the log. If `unknown` is true, the batch may be in the log
// or get there later.
//
// If an idempotent producer sends a batch again, `done` gets the base offset of the first copy. An
// error of package producer means that the batch does not continue its producer's sequence.
func (l *Log) Produce(batch []byte, deadline time.Duration, done func(base int64, unknown bool, err error)) {
	h, err := record.Validate(batch, 0) // 0 means no limit; AppendValid checks the size
	if err != nil && l.serves() {
		done(-1, false, err)
		return
	}
	l.ProduceValid(batch, &h, deadline, done)
}

// ProduceValid does the same as Produce, for a batch that record.Validate has already accepted. The
// parameter `h` is the header that Validate returned.
func (l *Log) ProduceValid(batch []byte, h *record.Header, deadline time.Duration, done func(base int64, unknown bool, err error)) {
	if !l.serves() {
		done(-1, false, ErrClosed)
		return
	}
	if err := l.hasRoom(int64(len(batch))); err != nil && !l.wal.Repeats(h) {
		done(-1, false, err)
		return
	}
	if l.first.unsaved && !l.wal.Repeats(h) {
		l.hold(batch, h, deadline, done)
		return
	}
	before := l.wal.EndOffset()
	base, err := l.wal.AppendValid(batch, h)
	if err != nil {
		done(-1, false, err)
		return
	}
	w := waiter{base: base, end: base + int64(h.Count), deadline: deadline, done: done}
	if l.wal.EndOffset() == before {
		l.repeated(w)
		return
	}
	w.bytes = int64(len(batch))
	l.wait(w)
	l.appended += w.bytes
	l.traceWritten(base, batch)
	l.schedule()
}

// hasRoom returns the reason why the log cannot take a new batch of this size now, or nil.
func (l *Log) hasRoom(bytes int64) error {
	c := &l.commit
	switch {
	case l.wal.NoSpace():
		return env.ErrNoSpace
	case len(c.waiting) >= l.cfg.MaxWaiters, c.bytes > 0 && c.bytes+bytes > l.cfg.MaxUnsynced:
		return fmt.Errorf("%w: %d bytes", ErrOverloaded, c.bytes)
	default:
		return nil
	}
}

// Repeats reports whether the log already has the batch with the header h, because its idempotent
// producer has sent it before. Produce accepts such a batch even if the disk is full. The log must
// be open.
func (l *Log) Repeats(h *record.Header) bool { return l.wal.Repeats(h) }

// repeated answers the retry of a batch that the log already had. If the first copy is not durable
// yet, the answer waits until it is. But if too many requests wait already, the answer is
// ErrOverloaded with an unknown outcome, because the first copy may still become durable.
func (l *Log) repeated(w waiter) {
	w.repeated = true
	switch {
	case w.end <= l.end:
		l.traceAcked(&w)
		w.done(w.base, false, nil)
	case len(l.commit.waiting) >= l.cfg.MaxWaiters:
		w.done(-1, true, fmt.Errorf("%w: %d requests", ErrOverloaded, len(l.commit.waiting)))
	default:
		l.wait(w)
	}
}

// wait adds a request to the list of requests that wait for a sync.
func (l *Log) wait(w waiter) {
	c := &l.commit
	if len(c.waiting) == 0 || w.deadline < c.soonest {
		c.soonest = w.deadline
	}
	at := len(c.waiting)
	for at > 0 && c.waiting[at-1].end > w.end {
		at-- // w is a retry, and newer batches than its first copy are waiting
	}
	c.waiting = slices.Insert(c.waiting, at, w)
	c.bytes += w.bytes
}

// schedule starts a sync at the end of this turn of the event loop, unless one is running.
func (l *Log) schedule() {
	c := &l.commit
	if c.running || c.posted {
		return
	}
	c.posted = true
	l.env.Clock.Post(c.begin)
}

// sync makes all batches durable that were appended before this call.
func (l *Log) sync() {
	c := &l.commit
	c.posted = false
	if l.closed || c.running {
		return
	}
	c.running = true
	end := l.wal.EndOffset()
	l.wal.Sync(func(err error) {
		c.running = false
		if l.closed {
			return
		}
		if err != nil {
			l.full(end, err)
			return
		}
		l.synced(end)
		if l.wal.EndOffset() > end {
			l.schedule()
		}
	})
}

// synced is called when all records below the offset `end` are durable. It acknowledges the
// produce requests for these records.
func (l *Log) synced(end int64) {
	if end <= l.end {
		return
	}
	e := env.Event{Kind: env.EventPersisted}
	e.SetOffsets(l.end, end)
	l.cfg.Trace(e)
	l.end = end
	l.answer(end, nil)
	if l.closed {
		return
	}
	if l.cfg.OnDurable != nil && l.serves() {
		l.cfg.OnDurable()
	}
	l.noteLater()
	if l.appended-l.checkpoint.at >= l.cfg.CheckpointBytes {
		l.checkpoint.begin(l)
	}
}

// full is called when the disk has no space for the records below the offset `end`. It answers the
// produce requests for these records with the error. The batches stay in memory, and the log tries
// to write them again later.
func (l *Log) full(end int64, err error) {
	l.answer(end, err)
	l.env.Clock.AfterFunc(fullRetry, func() {
		if !l.closed {
			l.schedule()
		}
	})
}

// answer answers the waiting requests whose records are below the offset `end`.
func (l *Log) answer(end int64, err error) {
	c := &l.commit
	n := 0
	for n < len(c.waiting) && c.waiting[n].end <= end {
		c.bytes -= c.waiting[n].bytes
		n++
	}
	group := slices.Clone(c.waiting[:n])
	c.waiting = slices.Delete(c.waiting, 0, n)
	for _, w := range group {
		if l.closed {
			return
		}
		if err != nil {
			w.done(-1, true, err)
		} else {
			l.traceAcked(&w)
			w.done(w.base, false, nil)
		}
	}
}

// Expire answers all requests whose deadline has passed. The answer is ErrTimeout. The log has no timer
// for the deadlines, so the caller must call Expire at regular times.
func (l *Log) Expire(now time.Duration) {
	l.first.refuse(now, ErrTimeout)
	c := &l.commit
	if len(c.waiting) == 0 || now < c.soonest {
		return
	}
	var late []waiter
	kept := c.waiting[:0]
	for _, w := range c.waiting {
		switch {
		case now >= w.deadline:
			late = append(late, w)
			c.bytes -= w.bytes
			continue
		case len(kept) == 0 || w.deadline < c.soonest:
			c.soonest = w.deadline
		}
		kept = append(kept, w)
	}
	clear(c.waiting[len(kept):])
	c.waiting = kept
	for _, w := range late {
		w.done(-1, true, ErrTimeout)
	}
}
