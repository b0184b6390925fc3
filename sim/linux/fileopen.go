//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
)

// openFile is a regular file that a process has open or mapped. All of its descriptions and mappings share it.
type openFile struct {
	entry

	m      *Machine
	handle fileContent
	users  int
	jobs   jobs
	mirror *mirror // for a file of the disk, nil until it is mapped
}

// fileContent is a diskmodel.ProgramFile or a ramContent.
type fileContent interface {
	ReadAt(into []byte, off int64, done func(n int, err error))
	Write(data []byte, off int64, done func(at int64, n int, err error))
	Truncate(size int64, done func(error))
	Close()
}

// openEntry opens a file, or makes it with the stamp if the name is free. The caller must be in its naming turn, and
// must drop the file.
func openEntry(m *Machine, e entry, stamp diskmodel.Stamp, done func(*openFile, error)) {
	if f := m.opened(e.inode); f != nil && e.inode.Links() == 0 { // see namelessTarget
		f.users++
		done(f, nil)
		return
	}
	mode := env.OpenExisting
	if !e.exists() {
		mode = env.OpenNew
	}
	setStamp(m, stamp)
	diskOf(m, e).Open(e.name, mode, func(opened env.File, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		if !e.exists() {
			noteCreated(m, e.name)
		}
		handle := opened.(diskmodel.ProgramFile)
		if e.ram == nil {
			done(m.adopt(handle), nil)
			return
		}
		handle.Close()
		done(openInRAM(m, diskmodel.InodeOf(handle)))
	})
}

// opened returns the openFile of an inode, or nil.
func (m *Machine) opened(inode diskmodel.Inode) *openFile {
	return cmp.Or(m.files.open[inode], m.files.ram.files[inode])
}

// adopt returns the openFile for a handle that the disk has just opened. The caller must drop it.
func (m *Machine) adopt(handle diskmodel.ProgramFile) *openFile {
	inode := diskmodel.InodeOf(handle)
	f := m.files.open[inode]
	if f == nil {
		f = &openFile{entry: entry{onDisk: true, inode: inode}, m: m, handle: handle}
		m.files.open[inode] = f
	} else {
		handle.Close()
	}
	f.users++
	return f
}

func (f *openFile) drop() {
	if f.users--; f.users > 0 {
		return
	}
	if f.mirror != nil && f.ram == nil {
		f.collect(0, FileBytes)
		f.mirror.free()
	}
	f.handle.Close()
	delete(f.m.files.open, f.inode)
	deleteIfUnused(f.m, f.entry)
}

// inTurn runs a job after the earlier ones of the file, and keeps the file open until the job has called next.
func (f *openFile) inTurn(job func(next func())) {
	f.users++
	origin := diskmodel.OriginOf(f.m.Disk)
	f.jobs.add(func(next func()) {
		defer diskmodel.SetOrigin(f.m.Disk, diskmodel.OriginOf(f.m.Disk))
		diskmodel.SetOrigin(f.m.Disk, origin)
		f.m.stamp()
		job(func() {
			next()
			f.drop()
		})
	})
}

// collect passes what the program has stored in mappings of the bytes [from, to) on to the page cache.
func (f *openFile) collect(from, to int64) {
	if f.mirror != nil {
		f.mirror.changes(from, min(to, f.size()), func(page []byte, off int64) { f.inode.Store(page, off, f.m.fileTime()) })
	}
}

// writeAt must be called in the file's turn.
func (f *openFile) writeAt(data []byte, off int64, done func(int, error)) {
	if off > FileBytes-int64(len(data)) {
		done(0, unix.EFBIG)
		return
	}
	if f.ram == nil && f.m.diskAtLimit() {
		name, _ := f.present()
		f.m.Refused(fmt.Sprintf("more than %d MiB on a disk", DiskBytes>>20), func() string { return "a write to /" + name })
		done(0, unix.ENOSPC)
		return
	}
	f.collect(off, off+int64(len(data))) // earlier stores to these pages cannot reach the medium later than the write
	f.handle.Write(data, off, func(_ int64, n int, err error) {
		if f.mirror != nil {
			f.mirror.write(data[:n], off)
		}
		done(n, err)
	})
}

// resize sets the length of the file. It cuts the file only if it may.
func (f *openFile) resize(size int64, mayCut bool, done func(error)) {
	if size > FileBytes {
		done(unix.EFBIG)
		return
	}
	f.inTurn(func(next func()) {
		old := f.size()
		if !mayCut && size <= old {
			done(nil)
			next()
			return
		}
		f.handle.Truncate(size, func(err error) {
			if err == nil && f.mirror != nil {
				f.mirror.erase(min(old, size), slotBytes)
			}
			done(err)
			next()
		})
	})
}

// sync makes the bytes [from, to) durable, with what was stored in their mappings, for the descriptor that has the watch.
// Later calls do not wait for it.
func (f *openFile) sync(watch *diskmodel.SyncWatch, from, to int64, done func(error)) {
	handle, hasMedium := f.handle.(diskmodel.ProgramFile)
	if !hasMedium {
		done(nil)
		return
	}
	f.inTurn(func(next func()) {
		f.collect(from, to)
		f.users++
		diskmodel.SyncRange(handle, watch, from, to, func(err error) {
			done(err)
			f.drop()
		})
		next()
	})
}
