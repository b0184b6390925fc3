package programs

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/files"
)

// FS returns the disk of the machine. It outlives the processes, but a power loss may destroy what was not synced.
func (m *Machine) FS() files.FS { return disk{m: m} }

type disk struct {
	m    *Machine
	perm fs.FileMode // of what an operation makes
}

// These values are usual on Linux.
const (
	umask     = 0o022
	nameBytes = 255 // of each part of a name
)

// checkName returns an error if no file can have the name.
func checkName(name string) error {
	switch {
	case !fs.ValidPath(name):
		return fs.ErrInvalid
	case strings.Contains(name, "\x00"):
		return syscall.EINVAL
	case len(name) > nameBytes && slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool { return len(part) > nameBytes }):
		return syscall.ENAMETOOLONG
	}
	return nil
}

// do starts an operation of the disk, and waits until it calls done.
func (d disk) do(op, name string, start func(done func(error))) error {
	err := checkName(name)
	if err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	d.m.w.mu.Lock()
	defer d.m.w.mu.Unlock()
	w, over := d.m.newWaiter(), false
	diskmodel.SetStamp(d.m.disk, diskmodel.Stamp{Time: time.Now().Round(0), Perm: d.perm.Perm() &^ umask})
	start(func(e error) {
		over, err = true, e
		w.wake()
	})
	for !over {
		w.cond.Wait()
	}
	return pathError(op, name, err)
}

// errnos has what the operating system calls the errors of the disk.
var errnos = []struct {
	is   error
	says error
}{
	{env.ErrNotExist, syscall.ENOENT},
	{env.ErrExist, syscall.EEXIST},
	{env.ErrNoSpace, syscall.ENOSPC},
	{env.ErrClosed, fs.ErrClosed},
	{diskmodel.ErrIsDirectory, syscall.EISDIR},
	{diskmodel.ErrNotDirectory, syscall.ENOTDIR},
	{diskmodel.ErrNotEmpty, syscall.ENOTEMPTY},
	{diskmodel.ErrIntoItself, syscall.EINVAL},
	{diskmodel.ErrNoDescriptors, syscall.EMFILE},
}

func pathError(op, name string, err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	for _, known := range errnos {
		if errors.Is(err, known.is) {
			return &fs.PathError{Op: op, Path: name, Err: known.says}
		}
	}
	return &fs.PathError{Op: op, Path: name, Err: syscall.EIO}
}

func (d disk) OpenFile(name string, flag int, perm fs.FileMode) (files.File, error) {
	d.perm = perm
	mode := env.OpenExisting
	switch {
	case flag&os.O_CREATE != 0 && flag&os.O_EXCL != 0:
		mode = env.OpenNew
	case flag&os.O_CREATE != 0:
		mode = env.OpenCreate
	}
	f := &file{handle: handle{disk: d, name: name}, flag: flag}
	err := d.do("open", name, func(done func(error)) {
		d.m.disk.Open(name, mode, func(opened env.File, err error) {
			if err == nil {
				f.f = opened.(diskmodel.ProgramFile)
			}
			done(err)
		})
	})
	if errors.Is(err, syscall.EISDIR) && flag&(os.O_WRONLY|os.O_RDWR|os.O_CREATE|os.O_TRUNC) == 0 {
		return &folder{handle{disk: d, name: name}}, nil
	}
	if err != nil {
		return nil, err
	}
	if flag&os.O_TRUNC != 0 {
		if err := d.do("open", name, func(done func(error)) { f.f.Truncate(0, done) }); err != nil {
			_ = f.Close()
			return nil, err
		}
	}
	return f, nil
}

func (d disk) Rename(from, to string) error {
	for _, name := range []string{from, to} {
		if !fs.ValidPath(name) {
			return &fs.PathError{Op: "rename", Path: name, Err: fs.ErrInvalid}
		}
	}
	err := checkName(to)
	if err == nil {
		err = errors.Unwrap(d.do("rename", from, func(done func(error)) { d.m.disk.Rename(from, to, done) }))
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

func (d disk) Remove(name string) error {
	return d.do("remove", name, func(done func(error)) { d.m.disk.Remove(name, done) })
}

func (d disk) MkdirAll(name string, perm fs.FileMode) error {
	d.perm = perm
	err := d.do("mkdir", name, func(done func(error)) { d.m.disk.Mkdir(name, done) })
	if errors.Is(err, fs.ErrExist) {
		for path.Dir(name) != "." { // package os names the file that is in the way
			if _, err := d.Stat(name); !errors.Is(err, syscall.ENOTDIR) {
				break
			}
			name = path.Dir(name)
		}
		return pathError("mkdir", name, diskmodel.ErrNotDirectory)
	}
	return err
}

func (d disk) ReadDir(name string) ([]fs.DirEntry, error) {
	var entries []fs.DirEntry
	err := d.do("open", name, func(done func(error)) {
		d.m.disk.ReadDir(name, func(infos []diskmodel.Info, err error) {
			for _, i := range infos {
				entries = append(entries, fs.FileInfoToDirEntry(info{i}))
			}
			done(err)
		})
	})
	return entries, err
}

func (d disk) Stat(name string) (fs.FileInfo, error) {
	var i info
	err := d.do("stat", name, func(done func(error)) {
		d.m.disk.Stat(name, func(found diskmodel.Info, err error) {
			i.Info = found
			done(err)
		})
	})
	if err != nil {
		return nil, err
	}
	i.Info.Name = path.Base(name)
	return i, nil
}

// info implements fs.FileInfo.
type info struct{ diskmodel.Info }

func (i info) Name() string       { return i.Info.Name }
func (i info) Size() int64        { return i.Bytes }
func (i info) ModTime() time.Time { return i.Stamp.Time }
func (i info) IsDir() bool        { return i.Directory }
func (i info) Sys() any           { return nil }

func (i info) Mode() fs.FileMode {
	if i.Directory {
		return fs.ModeDir | i.Stamp.Perm
	}
	return i.Stamp.Perm
}
