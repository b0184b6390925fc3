package direct

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// checkpoint makes the checkpoints of the log, one at a time.
type checkpoint struct {
	running bool
	at      int64         // value of Log.appended when the last checkpoint began
	from    int64         // log start offset for the next checkpoint; 0 for no change
	waiting []func(error) // functions to call at the end of the next checkpoint
}

// begin starts a checkpoint, unless one is running. If a function is added to the field `waiting`
// while a checkpoint runs, a second checkpoint starts after the first.
func (c *checkpoint) begin(l *Log) {
	if c.running || l.closed {
		return
	}
	c.running = true
	c.at = l.appended
	waiting, from := c.waiting, c.from
	c.waiting, c.from = nil, 0
	end := l.wal.EndOffset()
	l.wal.CheckpointFrom(from, func(_ machine.Checkpoint, err error) {
		c.running = false
		if l.closed {
			return
		}
		if err == nil {
			l.note.covered(end)
			e := env.Event{Kind: env.EventCheckpoint}
			e.SetEndOffset(end)
			l.cfg.Trace(e)
		}
		for _, done := range waiting {
			done(err)
		}
		if len(c.waiting) > 0 {
			c.begin(l)
		}
	})
}

// then registers the function `done`, which is called at the end of a checkpoint that begins after
// this call. If no checkpoint is running, one begins at once.
func (c *checkpoint) then(l *Log, done func(error)) {
	c.waiting = append(c.waiting, done)
	c.begin(l)
}

// freedRetries is how often a trim is repeated on a full disk after it has removed some segments.
// One attempt may not be enough, because batches that wait in memory use some of the space that the
// removed files have freed. The constant fullRetry is the pause before each repetition.
const freedRetries = 8

// Trim deletes the records below the given offset, if they are durable. It calls `done` when the
// new log start offset is durable. If the error is env.ErrNoSpace, Trim may already have removed
// some whole segments, and the caller can try again.
func (l *Log) Trim(offset int64, done func(start int64, err error)) { l.trim(offset, 0, done) }

func (l *Log) trim(offset int64, retries int, done func(start int64, err error)) {
	if !l.serves() {
		done(-1, ErrClosed)
		return
	}
	if offset = min(offset, l.end); offset <= l.StartOffset() {
		done(l.StartOffset(), nil)
		return
	}
	start := l.StartOffset()
	l.checkpoint.from = max(l.checkpoint.from, offset)
	l.checkpoint.then(l, func(err error) {
		if l.StartOffset() > start {
			retries = freedRetries
		}
		switch {
		case err == nil:
			done(l.StartOffset(), nil)
		case errors.Is(err, env.ErrNoSpace) && retries > 0:
			l.env.Clock.AfterFunc(fullRetry, func() { l.trim(offset, retries-1, done) })
		default:
			done(-1, err)
		}
	})
}
