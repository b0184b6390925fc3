package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// After a heavy load, the journal keeps additional spare files. They give way to other files that
// need room: logs, checkpoints, compactions, snapshots, repairs, new replicas and the files of a user's
// state machine. All of these write through a watchedDisk, and try again after a failure.
//
// The spares do not give way to a rename or an overwrite that lacks room. The disk repeats such an
// operation by itself (see env.Shortage), so the node never sees it fail.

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
