package osenv

import (
	"errors"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// shortagePause is how long a worker waits before it repeats an operation that failed because
// of a shortage.
const shortagePause = 50 * time.Millisecond

// shortageEvery is the minimum time between two calls of Disk.OnShortage.
const shortageEvery = 10 * time.Second

// shortageOf returns the kind of shortage that caused an error of the operating system, or
// env.NoShortage.
func shortageOf(err error) env.Shortage {
	for _, lacking := range []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM} {
		if errors.Is(err, lacking) {
			return env.ShortOfMeans
		}
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return env.ShortOfRoom
	}
	return env.NoShortage
}

// waits reports whether a failed operation should be repeated. A sync is never repeated, because
// the failed sync may have lost data, and the next one would not report the loss.
func (op *operation) waits() bool {
	_, unsynced := errors.AsType[syncError](op.err)
	return shortageOf(op.err) == env.ShortOfMeans && !unsynced && op.verb != verbSync && op.verb != verbClose
}

// retry executes an operation. As long as the operation fails and its method `waits` returns true,
// it is repeated after a pause.
func (d *Disk) retry(op *operation, name string, call func() error) {
	execute := func() error { return d.progress.during(op.verb.depth(), call) }
	for op.err = execute(); op.err != nil && op.waits() && d.pause(); op.err = execute() {
		d.noteShortage(mapError(op.verb, name, op.err))
	}
}

// pause waits before an operation is repeated. It returns false if the disk is being closed. The
// operation is then not repeated, because nobody waits for it any more. Nor are the operations
// behind it executed, because they would overtake it.
func (d *Disk) pause() bool {
	select {
	case <-time.After(shortagePause):
		return true
	case <-d.closing:
		d.abandoned.Store(true)
		return false
	}
}

// shortage holds what the status reports about operations that wait for memory or file descriptors.
type shortage struct {
	waits    uint64    // number of times that an operation was repeated
	last     error     // error that last caused an operation to be repeated
	at       time.Time // time of the error `last`
	reported time.Time // time of the last call of OnShortage
}

func (d *Disk) noteShortage(err error) {
	d.tally.mu.Lock()
	s := &d.tally.short
	s.waits++
	s.last, s.at = err, time.Now()
	report := d.OnShortage != nil && s.at.Sub(s.reported) > shortageEvery
	if report {
		s.reported = s.at
	}
	d.tally.mu.Unlock()
	if report {
		d.OnShortage(err)
	}
}

// Shortage returns how often the disk has repeated an operation because the system lacked
// memory or file descriptors. If an operation is waiting at the moment, Shortage also
// returns the error of this operation. Shortage may be called from any goroutine.
func (d *Disk) Shortage() (waits uint64, now error) {
	d.tally.mu.Lock()
	defer d.tally.mu.Unlock()
	s := &d.tally.short
	if time.Since(s.at) < 10*shortagePause {
		now = s.last
	}
	return s.waits, now
}
