package machine

import "errors"

// Sharer is implemented by state machines that let other goroutines use their state between two commands.
// While they do, the replica holds committed commands back. It goes on with everything else: it stores and
// replicates entries, votes, and keeps its leadership.
type Sharer interface {
	// Free reports whether Apply may be called with a command now. If it returns false, the state machine
	// calls resume once, on the event loop, when Free would return true. Entries without data are applied
	// without asking, and so are the entries that a replica applies again before it serves.
	Free(resume func()) bool
}

// ErrBroken is wrapped by the error of a Checkpoint if the state machine's own code has failed in the
// background. The replica is then taken out of service, as after a panic on the event loop.
var ErrBroken = errors.New("the state cannot be saved")

// ErrCheckpointLost is wrapped by the error of Snapshot, or of a scrub, if the files of the newest checkpoint are
// damaged, and the state in memory is not. The engine then makes another checkpoint.
var ErrCheckpointLost = errors.New("the checkpoint is lost")
