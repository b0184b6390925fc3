package engine

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
)

// watchedDisk is the disk that all parts of a node use. It calls `full` whenever an operation fails for lack of room.
//
// It also stops the node after a failed sync, before the caller of the sync learns of it. A later sync would succeed without
// writing what the failed one has lost, so no part may go on, whatever it is doing.
type watchedDisk struct {
	env.Disk
	full func()
	fail func(error)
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

func (d *watchedDisk) SyncDir(dir string, done func(error)) {
	d.Disk.SyncDir(dir, func(err error) {
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			d.syncFailed(err)
		}
		done(err)
	})
}

func (d *watchedDisk) syncFailed(err error) {
	if !errors.Is(err, env.ErrClosed) { // otherwise the sync has not been tried
		d.fail(fmt.Errorf("engine: a sync has failed: %w", err))
	}
}

// watchedFile is a file of a watchedDisk.
type watchedFile struct {
	env.File
	disk *watchedDisk
}

func (f *watchedFile) WriteAt(p []byte, off int64, done func(error)) {
	f.File.WriteAt(p, off, f.disk.watch(done))
}

func (f *watchedFile) Sync(done func(error)) {
	f.File.Sync(func(err error) {
		if err != nil {
			f.disk.syncFailed(err)
		}
		done(err)
	})
}

func (f *watchedFile) Truncate(size int64, done func(error)) {
	f.File.Truncate(size, f.disk.watch(done))
}
