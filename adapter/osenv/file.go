package osenv

import (
	"os"
	"sync"

	"github.com/lockstep-log/lockstep/engine/env"
)

var _ env.File = (*File)(nil)

// File is an open file of a Disk. It implements env.File.
type File struct {
	disk   *Disk
	os     *os.File
	inode  inode
	opened string // name under which the file was opened, for error messages
	queue  *queue // shared by all handles of the file; guarded by Disk.mu

	closing  sync.Once
	closeErr error

	// These fields must only be used on the event loop.
	name    string
	pending int  // operations whose callbacks have not been called
	written bool // closing the file may have to wait for the device

	// Only workers, the goroutines for disk operations, may use these fields.
	closed bool
	failed error  // error of the first Sync that failed
	read   extent // what the last reads have covered without a gap
	direct direct
}

// Name implements env.File.
func (f *File) Name() string { return f.name }

// WriteAt implements env.File.
func (f *File) WriteAt(p []byte, off int64, done func(error)) {
	f.push(operation{verb: verbWrite, p: p, off: off, done: done})
}

// ReadAt implements env.File.
func (f *File) ReadAt(p []byte, off int64, done func(n int, err error)) {
	f.push(operation{verb: verbRead, p: p, off: off, read: done})
}

// Truncate implements env.File.
func (f *File) Truncate(size int64, done func(error)) {
	f.push(operation{verb: verbTruncate, off: size, done: done})
}

// Size implements env.File.
func (f *File) Size(done func(size int64, err error)) {
	f.push(operation{verb: verbSize, sized: done})
}

// Sync implements env.File.
func (f *File) Sync(done func(error)) {
	f.push(operation{verb: verbSync, done: done})
}

// keptBytes is the most that DropCache leaves in the cache.
const keptBytes = 1 << 20

// DropCache implements env.File. It keeps the last bytes, because an append to a page that is not in the
// cache has to read it first.
func (f *File) DropCache(n int64) {
	if n -= n % keptBytes; n > 0 {
		f.push(operation{verb: verbDrop, off: n})
	}
}

// Close implements env.File.
func (f *File) Close() {
	if f.pending == 0 && !f.written {
		f.disk.spent = append(f.disk.spent, f)
	}
	f.push(operation{verb: verbClose, done: func(error) { f.disk.forget(f) }})
}

// closeDescriptor returns once the descriptor is closed, by this worker or by another one.
func (f *File) closeDescriptor() {
	f.closing.Do(func() { f.closeErr = f.os.Close() })
}

func (f *File) push(op operation) {
	f.pending++
	f.written = f.written || op.verb == verbWrite
	op.file = f
	f.disk.push(f.queue, op)
}

// execute runs an operation. It runs on a worker.
func (f *File) execute(op *operation) (err error) {
	if f.closed {
		return env.ErrClosed
	}
	switch op.verb {
	case verbWrite:
		f.queue.dirty = true
		if _, err = f.os.WriteAt(op.p, op.off); err == nil {
			f.queue.early.wrote(f, op.off, op.off+int64(len(op.p)))
		}
	case verbRead:
		var n int
		n, err = f.os.ReadAt(op.p, op.off)
		op.n = int64(n)
		f.readAhead(op.off, op.off+op.n)
	case verbTruncate:
		f.queue.dirty = true
		err = f.os.Truncate(op.off)
	case verbSize:
		var info os.FileInfo
		if info, err = f.os.Stat(); err == nil {
			op.n = info.Size()
		}
	case verbSync:
		err = f.sync()
	case verbDrop:
		adviseDrop(f.os, op.off)
	case verbClose:
		f.closed = true
		f.queue.early.closes(f)
		f.direct.close()
		f.closeDescriptor()
		err = f.closeErr
	default:
		panic("osenv: " + string(op.verb) + " is not an operation on a file")
	}
	return err
}

// sync makes the file durable. After a failure it returns the same error forever: the data of
// the failed sync is lost, and the kernel does not report this again.
func (f *File) sync() error {
	if f.failed != nil {
		return f.failed
	}
	if f.failed = f.queue.early.beforeSync(); f.failed == nil {
		f.failed = SyncData(f.os)
	}
	if f.failed == nil {
		f.queue.dirty = false
	}
	return f.failed
}

// readAheadBytes is the most that the system reads ahead when a file is read sequentially. The
// disk can then work while the event loop processes the data.
const readAheadBytes = 8 << 20

// readAhead is called after a read of the bytes in [from, to). If the file is read sequentially, it
// asks the system to read the next bytes ahead. It asks for no more than has been read so far, or a
// consumer that begins with many partitions would fill the device's queue in front of the journal.
func (f *File) readAhead(from, to int64) {
	sequential := from == f.read.to
	f.read.add(from, to)
	if sequential && to-from >= readAheadBytes/64 {
		adviseRead(f.os, to, min(f.read.to-f.read.from, readAheadBytes))
	}
}
