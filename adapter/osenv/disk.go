package osenv

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lockstep-log/lockstep/engine/env"
)

// DefaultWorkers is the maximum number of files on which operations run at the same time.
const DefaultWorkers = 32

// Disk is a locked data directory. It implements env.Disk. Its methods and those of its files
// must only be called on the event loop, unless noted otherwise.
type Disk struct {
	loop        *Loop
	root        *os.Root
	lock        *os.File
	drainEvent  func() // the method `drain`, stored as a func value so that it is allocated only once
	tally       tally
	progress    progress
	dirSyncs    backgroundSyncs
	pacer       pacer
	unlinked    atomic.Int32          // number of files that RemoveSlowly keeps open
	free        atomic.Pointer[int64] // see FreeBytes
	closing     chan struct{}         // closed by Close to end the pauses of waiting operations
	abandoned   atomic.Bool           // Close has ended such a pause, so no further operation may run
	copyOnWrite bool                  // the data directory is on Btrfs: overwriting needs new space unless an attribute of the file prevents it

	// Only tests change these fields.
	writerOut  func(*os.File) func(off, n int64) error
	ampleBytes uint64

	// OnShortage is called with the reason when an operation has to wait because the system
	// lacks a resource. It is called at most every 10 seconds, on any goroutine. It must be set
	// before the first operation.
	OnShortage func(error)

	// These fields must only be used on the event loop.
	open   map[*File]struct{} // open files, until their Close has been executed
	queues map[inode]*queue   // the queues of these files
	names  names
	// spent has files that were only read, and wait for a worker to close them. The next Open closes them first, so
	// that a caller who closes one file for each that it opens needs no further descriptors.
	spent []*File
	// draining holds the operations whose callbacks are being called. It is swapped with
	// `finished`, to reuse the memory of both.
	draining []operation

	mu       sync.Mutex
	ended    sync.Cond // signalled when a worker ends
	closed   bool
	workers  int         // number of running workers
	limit    int         // maximum number of workers
	dirs     queue       // queue of the operations on directories
	waiting  []*queue    // queues that have operations and wait for a worker
	finished []operation // completed operations whose callbacks have not been called
}

var _ env.Disk = (*Disk)(nil)

// OpenDisk locks and opens a data directory. If the directory does not exist, the error matches
// env.ErrNotExist. If another process or another Disk has locked it, the error matches
// ErrLocked.
func OpenDisk(loop *Loop, dir string) (*Disk, error) {
	lock, err := lockDir(dir)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		_ = unlockDir(lock)
		return nil, fmt.Errorf("open data directory: %w", err)
	}
	d := &Disk{
		loop: loop, root: root, lock: lock, limit: DefaultWorkers, open: map[*File]struct{}{}, names: newNames(),
		queues: map[inode]*queue{}, closing: make(chan struct{}), copyOnWrite: copiesOnWrite(lock),
		writerOut: writerOut, ampleBytes: ampleBytes,
	}
	d.ended.L = &d.mu
	d.drainEvent = d.drain
	return d, nil
}

// Close waits for the running operations, closes all files and releases the lock. Operations that
// are requested later are dropped. The caller must first stop the node, and then its event loop.
func (d *Disk) Close() error {
	d.mu.Lock()
	if !d.closed {
		d.closed = true
		close(d.closing)
	}
	for d.workers > 0 {
		d.ended.Wait()
	}
	d.mu.Unlock()
	d.pacer.close()
	for f := range d.open {
		// All data that must be durable was synced, so this error does not matter. Closing a file
		// twice is harmless.
		_ = f.os.Close()
		f.direct.close()
	}
	clear(d.open)
	clear(d.queues)
	return errors.Join(d.root.Close(), unlockDir(d.lock))
}

// Open implements env.Disk.
func (d *Disk) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	flags := os.O_RDWR
	switch mode {
	case env.OpenCreate:
		flags |= os.O_CREATE
	case env.OpenNew:
		flags |= os.O_CREATE | os.O_EXCL
	case env.OpenExisting:
	}
	var opened *os.File
	var info fs.FileInfo
	spent := d.spent
	d.spent = nil
	act := func() (err error) {
		for _, f := range spent {
			f.closeDescriptor()
		}
		if opened, info, err = openRegular(d.root, name, flags); err == nil && d.copyOnWrite && mode != env.OpenExisting && info.Size() == 0 {
			writeInPlace(opened)
		}
		return err
	}
	d.directory(verbOpen, name, act, func(err error) {
		if err != nil {
			done(nil, err)
			return
		}
		f := &File{disk: d, os: opened, inode: inodeOf(info), opened: name, name: name}
		if q := d.queues[f.inode]; q != nil && q.handles == 0 && info.Size() == 0 {
			delete(d.queues, f.inode) // the file whose early write failed is gone, and this one has its number
		}
		d.add(f)
		done(f, nil)
	})
}

// inode identifies a file, whatever its name is.
type inode struct{ device, number uint64 }

// add registers a new handle and gives it its queue. All handles of a file share one queue, so that
// operations on the file keep their order across handles.
func (d *Disk) add(f *File) {
	if f.queue = d.queues[f.inode]; f.queue == nil {
		f.queue = &queue{dirty: true} // the file may have unsynced data from before it was opened
		d.queues[f.inode] = f.queue
	}
	f.queue.handles++
	d.open[f] = struct{}{}
	d.names.add(f)
}

// forget undoes add when a handle has been closed. A second call does nothing.
func (d *Disk) forget(f *File) {
	if _, ok := d.open[f]; !ok {
		return
	}
	delete(d.open, f)
	d.spent = slices.DeleteFunc(d.spent, func(other *File) bool { return other == f })
	d.names.forget(f)
	f.queue.handles--
	// A queue stays if an early write has failed, so that a sync through a later handle reports it.
	if f.queue.handles == 0 && f.queue.early.failed() == nil {
		delete(d.queues, f.inode)
	}
}

// openRegular opens a file and returns an error if it is not a regular file. Without this, the
// error for a directory would depend on the operating system.
func openRegular(root *os.Root, name string, flags int) (*os.File, fs.FileInfo, error) {
	f, err := root.OpenFile(name, flags, 0o600)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errNotRegular
	}
	if err != nil {
		_ = f.Close()
		return nil, nil, err
	}
	return f, info, nil
}

// directory queues an operation on a directory.
func (d *Disk) directory(v verb, name string, act func() error, done func(error)) {
	if !fs.ValidPath(name) {
		act = func() error { return errName }
	}
	d.push(&d.dirs, operation{verb: v, name: name, act: act, done: done})
}
