package osenv

import (
	"errors"
	"os"
	"path"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Removing a segment frees all its blocks at once. On a file system that discards free blocks, that keeps the device
// busy for tens of milliseconds. So RemoveSlowly only removes the name and keeps the file open, and the pacer
// then shortens it step by step. Pebble paces its deletions for the same reason.

const (
	// freeStepBytes is how much a step frees.
	freeStepBytes = 1 << 20
	// mostUnlinked limits the files that wait for the pacer, each with a descriptor. Further ones go at once.
	mostUnlinked = 64
	// ampleBytes is the free space below which a disk counts as nearly full. Its files are then freed at once.
	ampleBytes = 4 << 30
)

var _ env.SlowRemover = (*Disk)(nil)

// RemoveSlowly implements env.SlowRemover.
func (d *Disk) RemoveSlowly(name string, done func(error)) {
	paced := false
	act := func() (err error) {
		f := d.holdLarge(name)
		if f == nil {
			return d.root.Remove(name)
		}
		f.done = done
		paced, err = f.unlink(name)
		if paced {
			d.pacer.add(laneFree, f)
		} else {
			f.release()
		}
		return err
	}
	d.directory(verbRemove, name, act, func(err error) {
		if err == nil {
			d.names.take(name)
		}
		if !paced {
			done(err)
		}
	})
}

// unlinkedFile is the chore that frees the blocks of a file without a name.
type unlinkedFile struct {
	disk *Disk
	file *os.File
	size int64
	done func(error)
}

// holdLarge opens a file that is about to be removed. It returns nil if the file should be freed at once.
func (d *Disk) holdLarge(name string) *unlinkedFile {
	info, err := d.root.Lstat(name)
	if err != nil || !info.Mode().IsRegular() || info.Size() <= freeStepBytes || d.nearlyFull() {
		return nil
	}
	if d.unlinked.Add(1) <= mostUnlinked {
		if f, err := d.root.OpenFile(name, os.O_RDWR, 0); err == nil {
			return &unlinkedFile{disk: d, file: f, size: info.Size()}
		}
	}
	d.unlinked.Add(-1)
	return nil
}

// nearlyFull reports whether the disk may soon lack room. It asks the system, so it must not run on the event loop.
func (d *Disk) nearlyFull() bool {
	free, _, known := d.Room()
	return !known || free < d.ampleBytes || d.NoRoom() != nil
}

// unlink removes the name, and reports whether the file may now shrink. That needs a sync of the directory, or a
// power loss could bring the name back with only a part of the file.
func (f *unlinkedFile) unlink(name string) (mayShrink bool, err error) {
	if err := f.disk.root.Remove(name); err != nil {
		return false, err
	}
	err = f.disk.syncDir(path.Dir(name))
	if _, failed := errors.AsType[syncError](err); failed {
		// Whatever the cause, this must become env.ErrIO: other names may be lost, and no later sync says so.
		return false, errors.New("the sync of its directory has failed: " + err.Error())
	}
	return err == nil, nil
}

func (f *unlinkedFile) step(closing bool) (more bool) {
	// A hard link or a reader, such as a backup, must keep the whole file.
	if f.size > freeStepBytes && !closing && !f.urgent() && lastReference(f.file) {
		f.size -= freeStepBytes
		if f.disk.progress.during(depthWrite, func() error { return f.file.Truncate(f.size) }) == nil {
			return true
		}
	}
	_ = f.disk.progress.during(depthWrite, func() error { f.release(); return nil })
	// As an operation on directories, the callback comes after the one that has removed the name.
	f.disk.directory(verbRemove, ".", func() error { return nil }, f.done)
	return false
}

func (f *unlinkedFile) urgent() bool { return f.disk.nearlyFull() }

// release closes the file, which frees the rest of it.
func (f *unlinkedFile) release() {
	_ = f.file.Close() // nothing was written through this descriptor
	f.disk.unlinked.Add(-1)
}
