package osenv

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// Rename implements env.Disk.
func (d *Disk) Rename(from, to string, done func(error)) {
	act := func() error {
		if !fs.ValidPath(from) || !fs.ValidPath(to) {
			return errName
		}
		return d.root.Rename(from, to)
	}
	d.push(&d.dirs, operation{verb: verbRename, name: from, to: to, act: act, done: func(err error) {
		if err == nil {
			d.names.rename(from, to)
		}
		done(err)
	}})
}

// Remove implements env.Disk. A directory must be empty.
func (d *Disk) Remove(name string, done func(error)) {
	d.directory(verbRemove, name, func() error { return d.root.Remove(name) }, func(err error) {
		if err == nil {
			d.names.take(name)
		}
		done(err)
	})
}

// rooted returns dir, or "." if dir is empty. os.Root knows the data directory itself only by the
// name ".".
func rooted(dir string) string {
	if dir == "" {
		return "."
	}
	return dir
}

// Mkdir implements env.Disk.
func (d *Disk) Mkdir(dir string, done func(error)) {
	dir = rooted(dir)
	d.directory(verbMkdir, dir, func() error { return d.root.MkdirAll(dir, 0o700) }, done)
}

// List implements env.Disk.
func (d *Disk) List(dir string, done func([]string, error)) {
	dir = rooted(dir)
	var names []string
	act := func() error {
		return d.withDir(dir, func(f *os.File) (err error) {
			names, err = f.Readdirnames(-1)
			slices.Sort(names)
			return err
		})
	}
	d.directory(verbList, dir, act, func(err error) { done(names, err) })
}

// SyncDir implements env.Disk.
func (d *Disk) SyncDir(dir string, done func(error)) {
	dir = rooted(dir)
	act := func() error {
		return d.withDir(dir, func(f *os.File) error {
			if err := cmp.Or(f.Sync(), d.dirSyncs.failed()); err != nil {
				return syncError{err}
			}
			return nil
		})
	}
	d.directory(verbSyncDir, dir, act, done)
}

// syncError is an error from syncing a directory, as opposed to opening it.
type syncError struct{ error }

// Unwrap returns the system's error.
func (e syncError) Unwrap() error { return e.error }

// withDir opens a directory and calls f with it. If dir is a file, withDir returns an error,
// because a sync of the file would succeed without making any names durable.
func (d *Disk) withDir(dir string, f func(*os.File) error) error {
	opened, err := d.root.Open(dir)
	if err != nil {
		return err
	}
	info, err := opened.Stat()
	switch {
	case err != nil:
	case !info.IsDir():
		err = syscall.ENOTDIR
	default:
		err = f(opened)
	}
	return errors.Join(err, opened.Close())
}
