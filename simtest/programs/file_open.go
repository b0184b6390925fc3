package programs

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// handle is what open files and folders have in common.
type handle struct {
	disk
	name   string
	closed atomic.Bool
}

func (h *handle) Name() string { return h.name }

// refuse returns the error of an operation that does not reach the disk. Without a reason, there is one only if the
// file is closed.
func (h *handle) refuse(op string, reason error) error {
	if h.closed.Load() {
		reason = fs.ErrClosed
	}
	if reason == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: h.name, Err: reason}
}

func (h *handle) close() error {
	if h.closed.Swap(true) {
		return h.refuse("close", nil)
	}
	return nil
}

// These errors have the texts of package os, which does not export them.
var (
	errNegativeOffset = errors.New("negative offset")
	errAppends        = errors.New("os: invalid use of WriteAt on file opened with O_APPEND")
)

// file implements files.File.
type file struct {
	handle
	flag int
	f    diskmodel.ProgramFile

	mu sync.Mutex // held by operations that use at
	at int64
}

// only reports whether the file was opened with os.O_RDONLY or os.O_WRONLY.
func (f *file) only(access int) bool { return f.flag&(os.O_RDONLY|os.O_WRONLY|os.O_RDWR) == access }

func (f *file) ReadAt(b []byte, off int64) (n int, err error) {
	switch {
	case off < 0:
		return 0, &fs.PathError{Op: "readat", Path: f.name, Err: errNegativeOffset}
	case len(b) == 0:
		return 0, nil
	case f.only(os.O_WRONLY):
		return 0, f.refuse("read", syscall.EBADF)
	}
	err = f.do("read", f.name, func(done func(error)) {
		f.f.ReadAt(b, off, func(read int, err error) {
			n = read
			done(err)
		})
	})
	return n, err
}

// write writes at off, or at the end of the file if off is negative. It returns where it has written, and how much.
func (f *file) write(b []byte, off int64) (at int64, n int, err error) {
	switch {
	case f.only(os.O_RDONLY):
		return off, 0, f.refuse("write", syscall.EBADF)
	case len(b) == 0:
		return off, 0, f.refuse("write", nil)
	}
	err = f.do("write", f.name, func(done func(error)) {
		f.f.Write(b, off, func(begin int64, written int, err error) {
			at, n = begin, written
			done(err)
		})
	})
	if n > 0 && f.flag&syncFlags != 0 {
		if err := f.sync("write", at, at+int64(n)); err != nil {
			return at, 0, err
		}
	}
	return at, n, err
}

func (f *file) WriteAt(b []byte, off int64) (int, error) {
	switch {
	case f.flag&os.O_APPEND != 0:
		return 0, errAppends
	case off < 0:
		return 0, &fs.PathError{Op: "writeat", Path: f.name, Err: errNegativeOffset}
	case len(b) == 0:
		return 0, nil
	}
	_, n, err := f.write(b, off)
	return n, err
}

func (f *file) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, f.refuse("read", nil)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.ReadAt(b, f.at)
	f.at += int64(n)
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

func (f *file) Write(b []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	off := f.at
	if f.flag&os.O_APPEND != 0 {
		off = -1
	}
	at, n, err := f.write(b, off)
	if n > 0 {
		f.at = at + int64(n)
	}
	return n, err
}

func (f *file) Seek(offset int64, whence int) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.refuse("seek", nil); err != nil {
		return 0, err
	}
	switch whence {
	case io.SeekStart:
	case io.SeekCurrent:
		offset += f.at
	case io.SeekEnd:
		i, err := f.stat("seek")
		if err != nil {
			return 0, err
		}
		offset += i.Bytes
	default:
		offset = -1
	}
	if offset < 0 {
		return 0, f.refuse("seek", syscall.EINVAL)
	}
	f.at = offset
	return f.at, nil
}

func (f *file) stat(op string) (i diskmodel.Info, err error) {
	err = f.do(op, f.name, func(done func(error)) {
		diskmodel.StatFile(f.f, func(found diskmodel.Info, err error) {
			i = found
			done(err)
		})
	})
	return i, err
}

func (f *file) Stat() (fs.FileInfo, error) {
	i, err := f.stat("stat")
	if err != nil {
		return nil, err
	}
	i.Name = path.Base(f.name)
	return info{i}, nil
}

func (f *file) Sync() error { return f.sync("sync", 0, math.MaxInt64) }

// sync makes the bytes [off, end) durable.
func (f *file) sync(op string, off, end int64) error {
	err := f.do(op, f.name, func(done func(error)) { diskmodel.SyncRange(f.f, nil, off, end, done) })
	if err == nil {
		f.m.w.mu.Lock()
		f.m.w.counts.OK++
		f.m.w.mu.Unlock()
	}
	return err
}

func (f *file) Truncate(size int64) error {
	if size < 0 || f.only(os.O_RDONLY) {
		return f.refuse("truncate", syscall.EINVAL)
	}
	return f.do("truncate", f.name, func(done func(error)) { f.f.Truncate(size, done) })
}

func (f *file) Close() error {
	f.m.w.mu.Lock()
	defer f.m.w.mu.Unlock()
	f.f.Close()
	return f.close()
}

// folder implements files.File for a folder.
type folder struct{ handle }

func (f *folder) Close() error                       { return f.close() }
func (f *folder) Read([]byte) (int, error)           { return 0, f.refuse("read", syscall.EISDIR) }
func (f *folder) ReadAt([]byte, int64) (int, error)  { return 0, f.refuse("read", syscall.EISDIR) }
func (f *folder) Write([]byte) (int, error)          { return 0, f.refuse("write", syscall.EBADF) }
func (f *folder) WriteAt([]byte, int64) (int, error) { return 0, f.refuse("write", syscall.EBADF) }
func (f *folder) Seek(int64, int) (int64, error)     { return 0, f.refuse("seek", nil) }
func (f *folder) Truncate(int64) error               { return f.refuse("truncate", syscall.EINVAL) }

func (f *folder) Stat() (fs.FileInfo, error) {
	if err := f.refuse("stat", nil); err != nil {
		return nil, err
	}
	return f.disk.Stat(f.name)
}

func (f *folder) Sync() error {
	if err := f.refuse("sync", nil); err != nil {
		return err
	}
	return f.do("sync", f.name, func(done func(error)) { f.m.disk.SyncDir(f.name, done) })
}
