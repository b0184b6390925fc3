package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

// After a heavy load, the journal keeps additional spare files. They give way to other files that
// need room: logs, checkpoints, compactions, snapshots, repairs, new replicas and the files of a user's
// state machine. All of these write through a watchedDisk, and try again after a failure.
//
// For a rename or a removal, the journal also gives up its other spares (see retryingDisk).

// yieldFor is how long the journal keeps no additional spares after the disk has refused something.
const yieldFor = time.Second

// lackedRoom is called when the disk has had no room for a file outside the journal. The next tick
// makes the journal remove its additional spares.
func (n *Node) lackedRoom() { n.space.yieldUntil = n.env.Clock.Monotonic() + yieldFor }

// makeRoom waits until the journal has removed its additional spares. It returns false at once if
// there are none.
func (n *Node) makeRoom(t *env.Task) (made bool) {
	for n.Ready() && n.journal.HasAdditionalSpares() {
		made = true
		n.lackedRoom()
		t.Sleep(n.env.Clock, n.cfg.Tick)
	}
	if made {
		t.Sleep(n.env.Clock, n.cfg.Tick) // a file is closed in the background, and keeps its room until then
	}
	return made
}

// retryingDisk is the disk of all parts of a node but the journal. Their renames and removals come when a change can
// no longer be undone, or are the way to more room. So one that lacks room is repeated, and the journal makes room if
// that is not enough. Other operations overtake it meanwhile, as if it had been requested later.
type retryingDisk struct {
	*watchedDisk
	n *Node
}

func (d retryingDisk) Rename(from, to string, done func(error)) {
	d.retry(func(result func(error)) { d.watchedDisk.Rename(from, to, result) }, done)
}

func (d retryingDisk) Remove(name string, done func(error)) {
	d.retry(func(result func(error)) { d.watchedDisk.Remove(name, result) }, done)
}

// RemoveSlowly implements env.Disk.
func (d retryingDisk) RemoveSlowly(name string, done func(error)) {
	d.retry(func(result func(error)) { d.watchedDisk.RemoveSlowly(name, result) }, done)
}

func (d retryingDisk) retry(operation func(result func(error)), done func(error)) {
	d.attempt(1, operation, done)
}

// attempt makes the attempt with the given number, which counts from 1.
func (d retryingDisk) attempt(number int, operation func(result func(error)), done func(error)) {
	operation(func(err error) {
		n := d.n
		refused := errors.Is(err, env.ErrNoSpace)
		if refused && n.readiness.State() == readiness.Ended && number > journal.ShortRefusals {
			n.fail(err) // the last checkpoints free no room, and the next start can do without them
		}
		if !refused || n.stopped {
			done(err)
			return
		}
		if n.journal != nil {
			n.journal.MakeRoom(number)
		}
		n.env.Clock.AfterFunc(journal.RefusalPause, func() {
			if n.stopped { // the directory may belong to another node by now
				done(err)
				return
			}
			d.attempt(number+1, operation, done)
		})
	})
}
