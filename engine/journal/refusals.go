package journal

import (
	"errors"
	"math"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A full disk may refuse even a rename or an overwrite. Without these, the node may be unable to delete records,
// so waiting for room might never end. Therefore the journal gives up its spares for them, one at a time.

const (
	// RefusalPause is the time after which such an operation is tried again.
	RefusalPause = 50 * time.Millisecond
	// yieldEvery is how long an operation waits before a spare goes, and again before each further one.
	yieldEvery = time.Second
	// ShortRefusals is how often an operation may be refused before it costs a spare.
	ShortRefusals = int(yieldEvery / RefusalPause)
)

// refusals is what the journal knows about operations that cannot do without room.
type refusals struct {
	until     time.Duration // one counts as waiting until this time, and no new spare takes its room
	owedUntil time.Duration // a spare has to go if one is ready before this time
	yieldAt   time.Duration // no further one goes before this time
}

// MakeRoom is called when the disk has refused an operation without which no room can be freed. The caller must try
// again after RefusalPause, and call MakeRoom after each refusal, with the number of this operation's refusals so far.
//
// The journal begins no new spare meanwhile, because even an attempt that fails fills the disk for a moment. It gives
// up a spare only if the refusals go on. A full disk may never have room for that spare again.
func (j *Journal) MakeRoom(refusals int) {
	j.noteRefusal()
	if r := &j.spares.refusals; refusals > ShortRefusals && j.env.Clock.Monotonic() >= r.yieldAt {
		r.owedUntil = r.until
		j.prepareSpares()
	}
}

func (j *Journal) noteRefusal() { j.spares.refusals.until = j.env.Clock.Monotonic() + spaceRetry }

// starves reports whether such an operation waits.
func (j *Journal) starves() bool { return j.env.Clock.Monotonic() < j.spares.refusals.until }

// owesSpare reports whether yieldSpare has to be called.
func (j *Journal) owesSpare() bool {
	return j.env.Clock.Monotonic() < j.spares.refusals.owedUntil && len(j.spares.ready) > 0
}

func (j *Journal) yieldSpare(t *env.Task) error {
	s := &j.spares
	last := len(s.ready) - 1
	f := s.ready[last]
	s.ready = s.ready[:last]
	err := j.remove(t, f)
	s.refusals.owedUntil = 0
	s.refusals.yieldAt = j.env.Clock.Monotonic() + yieldEvery
	return err
}

// retryUntilRoom repeats an operation for as long as the disk has no room for it.
func (j *Journal) retryUntilRoom(t *env.Task, operation func() error) error {
	return j.repeatRefused(t, math.MaxInt, operation, j.MakeRoom)
}

// retry repeats a refused operation at most so many times, and gives up no spare for it.
func (j *Journal) retry(t *env.Task, times int, operation func() error) error {
	return j.repeatRefused(t, times, operation, func(int) { j.noteRefusal() })
}

func (j *Journal) repeatRefused(t *env.Task, times int, operation func() error, refused func(refusals int)) error {
	for refusals := 1; ; refusals++ {
		err := operation()
		if !errors.Is(err, env.ErrNoSpace) || refusals > times || j.failed != nil || j.closed() {
			return err
		}
		refused(refusals)
		t.Sleep(j.env.Clock, RefusalPause)
	}
}

func (j *Journal) overwrite(t *env.Task, f env.File, p []byte, off int64) error {
	return j.retryUntilRoom(t, func() error { return t.WriteAt(f, p, off) })
}

func (j *Journal) rename(t *env.Task, from, to string) error {
	return j.retryUntilRoom(t, func() error { return t.Rename(j.env.Disk, from, to) })
}
