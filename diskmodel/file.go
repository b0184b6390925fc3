package diskmodel

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
)

// file implements env.File: a file that a process has open.
type file struct {
	process *mount
	node    *node
	opening int // see node.opening
	closed  bool
	watch   SyncWatch
	reads   pageReads
}

func (f *file) Name() string { return f.node.path() }

func (f *file) operation(kind opKind, p []byte, off int64) *operation {
	if off < 0 {
		panic("diskmodel: a negative offset in " + f.node.path())
	}
	op := f.process.operation(kind, &f.node.queue)
	op.node, op.p, op.off, op.opening = f.node, p, off, f.opening
	if f.closed {
		op.err = fmt.Errorf("%s %s: %w", kind, f.node.path(), env.ErrClosed)
	}
	return op
}

func (f *file) WriteAt(p []byte, off int64, done func(error)) {
	op := f.operation(opWrite, p, off)
	op.doneError = done
	f.process.ask(op)
}

func (f *file) ReadAt(p []byte, off int64, done func(n int, err error)) {
	op := f.operation(opRead, p, off)
	op.doneRead = done
	op.cached = f.process.program && f.reads.hitsCache(off, len(p))
	f.process.ask(op)
}

func (f *file) Truncate(size int64, done func(error)) {
	op := f.operation(opTruncate, nil, size)
	op.doneError = done
	f.process.ask(op)
}

func (f *file) Size(done func(size int64, err error)) {
	op := f.operation(opSize, nil, 0)
	op.doneSize = done
	f.process.ask(op)
}

func (f *file) Sync(done func(error)) { f.process.ask(f.syncOperation(done)) }

func (f *file) syncOperation(done func(error)) *operation {
	op := f.operation(opSync, nil, 0)
	op.doneError = done
	if f.process.program {
		op.watch = &f.watch
	}
	return op
}

func (f *file) Close() {
	if !f.closed && !f.process.dead {
		f.node.handles--
	}
	f.closed = true
}

// Identity implements env.File. The model does not tell a file from its copy.
func (f *file) Identity() uint64 { return 0 }

// DropCache implements env.File. The model takes no advice.
func (f *file) DropCache(int64) {}
