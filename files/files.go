// Package files is how a program reaches its files if it is to be simulated with faulty disks (see package simtest/programs).
// The interface has what storage programs need of package os, with the same names and the same meaning.
//
//	func Open(fsys files.FS) (*Log, error) { ... }
//
//	log, err := Open(files.Dir("/var/lib/app"))  // in production
//	log, err := Open(m.FS())                     // in a simulation
//
// If your program uses Pebble or afero, it need not change: the modules files/pebblefs and files/aferofs translate.
package files

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// FS is a folder. Names are relative to it and have slashes between their parts.
type FS interface {
	// OpenFile opens a file or a folder, with the flags of package os. To make created, renamed and removed names
	// durable, open their folder for reading, and call Sync.
	OpenFile(name string, flag int, perm fs.FileMode) (File, error)
	Rename(from, to string) error
	Remove(name string) error
	MkdirAll(name string, perm fs.FileMode) error
	// ReadDir returns the entries of a folder, sorted by name.
	ReadDir(name string) ([]fs.DirEntry, error)
	Stat(name string) (fs.FileInfo, error)
}

// File is an open file.
type File interface {
	io.ReadWriteSeeker
	io.ReaderAt
	io.WriterAt
	io.Closer
	Name() string
	Stat() (fs.FileInfo, error)
	Sync() error
	Truncate(size int64) error
}

// Dir returns a folder of the operating system. Names cannot lead out of it.
func Dir(path string) FS { return dir(path) }

type dir string

func (d dir) path(op, name string) (string, error) {
	if !fs.ValidPath(name) {
		return "", &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}
	return filepath.Join(string(d), filepath.FromSlash(name)), nil
}

func (d dir) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	path, err := d.path("open", name)
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (d dir) Rename(from, to string) error {
	old, err := d.path("rename", from)
	if err != nil {
		return err
	}
	path, err := d.path("rename", to)
	if err != nil {
		return err
	}
	return os.Rename(old, path)
}

func (d dir) Remove(name string) error {
	path, err := d.path("remove", name)
	if err != nil {
		return err
	}
	return os.Remove(path)
}

func (d dir) MkdirAll(name string, perm fs.FileMode) error {
	path, err := d.path("mkdir", name)
	if err != nil {
		return err
	}
	return os.MkdirAll(path, perm)
}

func (d dir) ReadDir(name string) ([]fs.DirEntry, error) {
	path, err := d.path("open", name)
	if err != nil {
		return nil, err
	}
	return os.ReadDir(path)
}

func (d dir) Stat(name string) (fs.FileInfo, error) {
	path, err := d.path("stat", name)
	if err != nil {
		return nil, err
	}
	return os.Stat(path)
}

// ReadFile returns the content of a file.
func ReadFile(fsys FS, name string) ([]byte, error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(f)
	_ = f.Close() // it was only read
	return b, err
}

// WriteFile replaces the content of a file. Like os.WriteFile, it makes nothing durable.
func WriteFile(fsys FS, name string, b []byte, perm fs.FileMode) error {
	f, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if closed := f.Close(); err == nil {
		err = closed
	}
	return err
}

// SyncDir makes the names in a folder durable.
func SyncDir(fsys FS, name string) error {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	err = f.Sync()
	_ = f.Close() // nothing was written
	return err
}
