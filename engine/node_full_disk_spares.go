package engine

import (
	"errors"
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

// watchedDisk is a disk that calls `full` whenever an operation fails for lack of room.
type watchedDisk struct {
	env.Disk
	full func()
}

func (d *watchedDisk) note(err error) {
	if errors.Is(err, env.ErrNoSpace) {
		d.full()
	}
}

func (d *watchedDisk) watch(done func(error)) func(error) {
	return func(err error) {
		d.note(err)
		done(err)
	}
}

func (d *watchedDisk) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	d.Disk.Open(name, mode, func(f env.File, err error) {
		if d.note(err); err == nil {
			f = &watchedFile{File: f, disk: d}
		}
		done(f, err)
	})
}

func (d *watchedDisk) Rename(from, to string, done func(error)) {
	d.Disk.Rename(from, to, d.watch(done))
}

func (d *watchedDisk) Mkdir(dir string, done func(error)) { d.Disk.Mkdir(dir, d.watch(done)) }

func (d *watchedDisk) SyncDir(dir string, done func(error)) { d.Disk.SyncDir(dir, d.watch(done)) }

// MakeBuffer implements env.BufferMaker.
func (d *watchedDisk) MakeBuffer() []byte {
	if m, ok := d.Disk.(env.BufferMaker); ok {
		return m.MakeBuffer()
	}
	return nil
}

// watchedFile is a file of a watchedDisk. Its syncs are not watched, because a failed one stops the node.
type watchedFile struct {
	env.File
	disk *watchedDisk
}

func (f *watchedFile) WriteAt(p []byte, off int64, done func(error)) {
	f.File.WriteAt(p, off, f.disk.watch(done))
}

func (f *watchedFile) Truncate(size int64, done func(error)) {
	f.File.Truncate(size, f.disk.watch(done))
}

// DropCache implements env.CacheDropper.
func (f *watchedFile) DropCache(n int64) {
	if d, ok := f.File.(env.CacheDropper); ok {
		d.DropCache(n)
	}
}
