package direct

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// firstTime holds new batches back until a checkpoint says that the log has been told the time. Without that
// checkpoint, a recovery would make their producers expire by the timestamps of the records.
type firstTime struct {
	unsaved bool // the log has been told the time, and no checkpoint says so
	saving  bool // such a checkpoint is under way
	held    []held
	bytes   int64 // total size of the held batches
}

// held is a produce request that waits for the checkpoint.
type held struct {
	batch    []byte
	header   record.Header
	deadline time.Duration
	done     func(base int64, unknown bool, err error)
}

// ProducerStats describes the producer table.
func (l *Log) ProducerStats() wal.ProducerStats { return l.wal.ProducerStats() }

// TimeDue reports whether Tell should be called now.
func (l *Log) TimeDue(now producer.Time) bool { return l.serves() && l.wal.TimeDue(now) }

// Tell gives the log the time of day, by which its producers expire. A crash may undo the call, so that they
// are remembered for longer.
func (l *Log) Tell(now producer.Time) {
	if !l.serves() {
		return
	}
	l.wal.Tell(now)
	l.cfg.Trace(env.Event{Kind: env.EventTimeTold, Data: wal.AppendTimeCommand(nil, now)})
	if l.ProducerStats().Told == 1 {
		l.first.unsaved = true
	}
}

// hold makes a produce request wait for the checkpoint, and begins that.
func (l *Log) hold(batch []byte, h *record.Header, deadline time.Duration, done func(base int64, unknown bool, err error)) {
	f := &l.first
	if len(f.held) >= l.cfg.MaxWaiters || f.bytes > 0 && f.bytes+int64(len(batch)) > l.cfg.MaxUnsynced {
		done(-1, false, fmt.Errorf("%w: %d bytes", ErrOverloaded, f.bytes))
		return
	}
	f.held, f.bytes = append(f.held, held{bytes.Clone(batch), *h, deadline, done}), f.bytes+int64(len(batch))
	if f.saving {
		return
	}
	f.saving = true
	l.checkpoint.then(l, func(err error) {
		f.saving, f.unsaved = false, err != nil
		if err != nil {
			f.refuse(forever, err)
		}
		for _, one := range f.take(forever) {
			if !l.closed {
				l.ProduceValid(one.batch, &one.header, one.deadline, one.done)
			}
		}
	})
}

const forever = time.Duration(1<<63 - 1)

// refuse answers the held requests whose deadline is not after the given time.
func (f *firstTime) refuse(until time.Duration, err error) {
	for _, one := range f.take(until) {
		one.done(-1, false, err)
	}
}

// take removes the held requests whose deadline is not after the given time, and returns them.
func (f *firstTime) take(until time.Duration) (taken []held) {
	f.held = slices.DeleteFunc(f.held, func(one held) bool {
		if one.deadline <= until {
			taken, f.bytes = append(taken, one), f.bytes-int64(len(one.batch))
		}
		return one.deadline <= until
	})
	return taken
}
