package diskmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Shortage is a resource that the machine lacks, such as file descriptors. SetShortage begins and
// ends a shortage. To simulate an ordinary full disk, use SetFull.
type Shortage uint8

// The kinds of Shortage.
const (
	NoShortage Shortage = iota
	// Descriptors is a lack of file descriptors: nothing can be opened.
	Descriptors
	// Inodes is a lack of inodes: no file and no directory can be made. Existing files can still
	// grow.
	Inodes
	// Copies is a full disk whose file system copies on write, so that even overwriting needs
	// space. Nothing can be written at all. With Mount, nothing can be renamed, cut or removed either.
	Copies
)

// shortagePause is how long an operation waits before it is tried again.
const shortagePause = 50 * time.Millisecond

// SetShortage begins a shortage, or ends it if s is NoShortage. Operations that lack a descriptor
// wait until the shortage is over. Those that lack room fail with env.ErrNoSpace. A process must not stop
// itself because of these failures, so Stats.Errors does not count them.
func (d *Disk) SetShortage(s Shortage) {
	if d.shortage != s {
		d.shortage = s
		d.recordFault(opShortage, 0, uint64(s), 0)
	}
}

// RefusesDescriptor reports whether a shortage keeps a program from opening something other than a file, such as a
// socket. Stats counts that like a file that could not be opened.
func (d *Disk) RefusesDescriptor() bool {
	if d.shortage != Descriptors {
		return false
	}
	d.stats.NoSpace++
	return true
}

// lacks returns the shortage that affects an operation.
func (op *operation) lacks() env.Shortage {
	d := op.disk
	switch d.shortage {
	case Descriptors:
		// A program opens a directory with a call of its own, and then needs no further descriptor to list or sync it.
		if op.kind == opOpen || (op.kind == opList || op.kind == opSyncDir) && !op.process.program {
			return env.ShortOfMeans
		}
	case Inodes:
		if (op.kind == opOpen && op.mode != env.OpenExisting || op.kind == opMkdir) && d.lookup(op.name) == nil {
			return env.ShortOfRoom
		}
	case Copies:
		if op.needsCopy() {
			return env.ShortOfRoom
		}
	case NoShortage:
	}
	return env.NoShortage
}

// needsCopy reports whether a file system that copies on write refuses the operation when it is full. Such file systems
// keep a reserve for changes that free room, so programs need not survive their failure. The engine does.
func (op *operation) needsCopy() bool {
	switch op.kind {
	case opWrite:
		return len(op.p) > 0
	case opTruncate:
		return op.off > op.node.cache.size || !op.process.program
	case opRename, opRemove:
		return !op.process.program
	default:
		return false
	}
}

// waits reports whether an operation must wait until the current shortage is over, and postpones it
// if so. If the operation must fail instead, the method makes it fail and returns false.
func (op *operation) waits() bool {
	d := op.disk
	if d.shortage == NoShortage || op.err != nil || d.lost {
		return false
	}
	short := op.lacks()
	if short == env.NoShortage {
		return false
	}
	if short == env.ShortOfMeans && !op.process.program {
		d.stats.Waits++
		op.queue.timer = d.scheduler.After(shortagePause, op.expire)
		return true
	}
	d.stats.NoSpace++
	if op.node != nil {
		op.name = op.node.path()
	}
	if short == env.ShortOfMeans {
		op.fail(ErrNoDescriptors)
	} else {
		op.fail(env.ErrNoSpace)
	}
	return false
}
