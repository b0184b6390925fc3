package env

import (
	"errors"
	"io/fs"
	"time"
)

// Errors of Disk and File, to be matched with errors.Is. Any other error must be treated as ErrIO.
var (
	ErrNotExist = fs.ErrNotExist
	ErrExist    = fs.ErrExist
	ErrNoSpace  = errors.New("no space left on device")
	ErrIO       = errors.New("input/output error")
	ErrClosed   = fs.ErrClosed
)

// OpenMode says whether the file that Open opens must exist.
type OpenMode uint8

// The modes of Open. In all modes the file is open for reading and writing.
const (
	OpenExisting OpenMode = iota // returns ErrNotExist if the file does not exist
	OpenCreate                   // creates an empty file if there is none
	OpenNew                      // returns ErrExist if the file exists
)

// Disk is one node's data directory. A name is a path relative to this directory, with slashes
// between its parts ("journal/0001"). It never contains "..". All operations are asynchronous. Each
// callback runs on the event loop, never inside the call itself. Operations on directories complete
// in the order in which they were requested.
//
// To make a created, renamed or removed entry durable, call SyncDir for its directory. If the power
// fails before this call has completed, the entry may survive, vanish, or (after a rename) have its
// old name.
//
// Any operation may fail with ErrNoSpace. A rename needs room if its directory has to grow, and an overwrite if the
// file has a hole there, or if the file system copies on write.
type Disk interface {
	Open(name string, mode OpenMode, done func(File, error))
	// Rename changes the name of a file or directory. It replaces the file that has the new
	// name, if there is one. Files that are open stay usable under the new name.
	Rename(from, to string, done func(error))
	Remove(name string, done func(error))
	// Mkdir creates the directory and its parents. It is no error if they exist.
	Mkdir(dir string, done func(error))
	// List returns the sorted names of the files and directories in dir, without the path of
	// dir.
	List(dir string, done func([]string, error))
	SyncDir(dir string, done func(error))
	// RemoveSlowly is Remove for a caller who is in no hurry, so that the disk need not delay other operations. The
	// name goes in the same order as with Remove. But done is called only when the space is free, and may come after
	// the callbacks of later operations. A nearly full disk does not delay it. After a power loss, the name is gone or
	// has the whole file.
	RemoveSlowly(name string, done func(error))

	// MakeBuffer returns an empty buffer with a capacity of a few MiB, from which the disk writes whole sectors faster,
	// or nil if it has none. The caller keeps the buffer and need not return it.
	MakeBuffer() []byte
	// Stalled returns for how long operations have been pending while none has completed, or 0 if that is not known. It
	// does not wait for the disk.
	Stalled() time.Duration
	// FreeBytes returns by how much files can still grow, and whether that is known. It does not wait for the disk, so
	// the figure may be a moment old.
	FreeBytes() (free int64, known bool)
}

// File is an open file. Operations on one file are carried out and completed in the order in
// which they were requested. Operations on different files are independent of each other.
//
// Written data is durable only once a later Sync has completed without an error. If the power fails
// before that, the file may have all of the data, a prefix, any part of it, or a torn sector. If
// only the process crashes, the operations that were carried out stay visible, but are still not
// durable.
//
// If a Sync fails, the data that it should have made durable is lost, even if it can still be read.
// The caller must not retry the Sync, and must not acknowledge the data.
type File interface {
	// Name returns the name under which the file was opened, or to which it was last renamed.
	Name() string

	// WriteAt writes all of p at offset off, and fills any gap before off with zeros. The disk
	// owns p until done is called; the caller must not change it.
	WriteAt(p []byte, off int64, done func(error))

	// ReadAt fills p from offset off. If it reads fewer bytes than len(p), the error is io.EOF.
	// The disk owns p until done is called.
	ReadAt(p []byte, off int64, done func(n int, err error))

	// Truncate cuts the file to size bytes, or extends it to that size with zeros.
	Truncate(size int64, done func(error))

	// Size passes the file's length in bytes to done.
	Size(done func(size int64, err error))

	// Sync makes all earlier operations on this file durable: data and length, as fdatasync
	// does. That includes operations through other handles, but not the file's name.
	Sync(done func(error))

	// Close releases the file after all earlier operations have completed. It does not sync. Later
	// operations fail with ErrClosed.
	Close()

	// Identity returns a number that stays the same as long as the file exists, and that a copy of the file does not
	// get, unless the whole file system is copied. It returns 0 if there is no such number.
	Identity() uint64
	// DropCache advises that the first n bytes, which are durable, will probably not be read soon. It changes the
	// result of no operation.
	DropCache(n int64)
}
