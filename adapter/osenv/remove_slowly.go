package osenv

import (
	"io/fs"
	"os"
	"path"
	"sync"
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

// RemoveSlowly implements env.Disk.
func (d *Disk) RemoveSlowly(name string, done func(error)) {
	paced := false
	act := func() error {
		f := d.holdLarge(name)
		err := d.root.Remove(name)
		switch {
		case f == nil:
		case err != nil:
			f.release()
		default:
			paced = true
			f.done = done
			d.pacer.add(laneFree, f)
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

	dir     string // the directory in which it had its name
	dirInfo fs.FileInfo
	synced  bool // that directory was synced after the removal
}

// holdLarge opens a file that is about to be removed. It returns nil if the file should be freed at once.
func (d *Disk) holdLarge(name string) *unlinkedFile {
	info, err := d.root.Lstat(name)
	if err != nil || !info.Mode().IsRegular() || info.Size() <= freeStepBytes || d.nearlyFull() {
		return nil
	}
	dir := path.Dir(name)
	dirInfo, err := d.root.Stat(dir)
	if err != nil {
		return nil
	}
	if d.unlinked.Add(1) <= mostUnlinked {
		if f, err := d.root.OpenFile(name, os.O_RDWR, 0); err == nil {
			return &unlinkedFile{disk: d, file: f, size: info.Size(), dir: dir, dirInfo: dirInfo}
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

// backgroundSyncs guards the syncs of directories that the pacer makes. The system reports a failed sync only once,
// although it may have lost names for which others wait. So every later SyncDir has to report it.
type backgroundSyncs struct {
	mu   sync.Mutex // held during a sync
	lost error
}

func (s *backgroundSyncs) run(call func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lost == nil {
		s.lost = call()
	}
	return s.lost
}

// failed waits for a running sync, and returns the error of the first one that has failed.
func (s *backgroundSyncs) failed() error { return s.run(func() error { return nil }) }

// nameIsGone makes the removal of the name durable, and reports whether it is. Otherwise a power loss could bring
// the name back with only a part of the file.
func (f *unlinkedFile) nameIsGone() bool {
	if f.synced {
		return true
	}
	d := f.disk
	err := d.withDir(f.dir, func(dir *os.File) error {
		if now, err := dir.Stat(); err != nil || !os.SameFile(now, f.dirInfo) {
			return os.ErrNotExist // the directory was renamed
		}
		return d.dirSyncs.run(func() error { return d.progress.during(depthSync, dir.Sync) })
	})
	f.synced = err == nil
	return f.synced
}

func (f *unlinkedFile) step(closing bool) (more bool) {
	// A hard link or a reader, such as a backup, must keep the whole file.
	if f.size > freeStepBytes && !closing && !f.urgent() && f.nameIsGone() && lastReference(f.file) {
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
