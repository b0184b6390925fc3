//go:build linux && (amd64 || arm64)

package linux

import (
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/native"
)

// directory is the object of an open directory, and of anything that was opened with O_PATH.
type directory struct {
	entry

	p      *Process
	names  []string // as they were when the program began to read; nil before
	offset int64    // an index of names
}

func (dir *directory) read(c *native.Call, d *description, into buffers) {
	dir.readFrom(c, d, into, atOffset)
}

func (dir *directory) readFrom(c *native.Call, d *description, _ buffers, _ int64) {
	if d.readable() {
		c.Fail(unix.EISDIR)
	} else {
		c.Fail(unix.EBADF)
	}
}

func (*directory) write(c *native.Call, _ *description, _ []byte)            { c.Fail(unix.EBADF) }
func (*directory) writeTo(c *native.Call, _ *description, _ []byte, _ int64) { c.Fail(unix.EBADF) }
func (dir *directory) close(d *description)                                  { dir.p.unlock(dir.entry, d) }

func (dir *directory) seek(off int64, whence int) (int64, unix.Errno) {
	if off == 0 && whence == unix.SEEK_SET {
		dir.names = nil
	}
	return moveOffset(&dir.offset, int64(len(dir.names)), off, whence)
}

func (dir *directory) sync(c *native.Call, d *description) {
	if !d.readable() {
		c.Fail(unix.EBADF)
		return
	}
	dir.p.files.naming.add(func(next func()) {
		if name, named := dir.present(); named && dir.onDisk {
			dir.p.files.disk.SyncDir(name, func(err error) {
				dir.p.synced(dir.inode, err)
				ending(c)(err)
			})
		} else {
			c.Return(0)
		}
		next()
	})
}

func (p *Process) getdents(c *native.Call, d *description) {
	dir, is := d.object.(*directory)
	switch {
	case !d.readable():
		c.Fail(unix.EBADF)
	case !is:
		c.Fail(unix.ENOTDIR)
	case dir.names != nil:
		dir.putEntries(c)
	default:
		p.files.naming.add(func(next func()) {
			name, named := dir.present()
			listed := func(names []string, err error) {
				defer next()
				if err != nil {
					c.Fail(diskErrno(err))
					return
				}
				names = slices.Concat(names, p.specialNames(name))
				slices.Sort(names)
				dir.names = append([]string{".", ".."}, slices.Compact(names)...)
				dir.putEntries(c)
			}
			switch {
			case !named:
				listed(nil, unix.ENOENT)
			case dir.onDisk:
				p.files.disk.List(name, listed)
			default:
				listed(nil, nil)
			}
		})
	}
}

// putEntries ends getdents64 with the next names that still exist.
func (dir *directory) putEntries(c *native.Call) {
	const headerBytes = 19 // of linux_dirent64
	var out []byte
	name, _ := dir.present()
	for ; dir.offset < int64(len(dir.names)); dir.offset++ {
		base, e := dir.names[dir.offset], dir.entry
		if base == ".." {
			e = dir.p.find(parentName(name))
		} else if base != "." {
			e = dir.p.find(childName(name, base))
		}
		if !e.exists() {
			continue
		}
		length := (headerBytes + len(base) + 8) &^ 7
		if uint64(len(out)+length) > c.Args[2] {
			if out == nil {
				c.Fail(unix.EINVAL)
				return
			}
			break
		}
		out = binary.NativeEndian.AppendUint64(out, e.stat().Ino)
		out = binary.NativeEndian.AppendUint64(out, uint64(dir.offset+1))
		out = binary.NativeEndian.AppendUint16(out, uint16(length))
		out = append(append(out, byte(e.kind()>>12)), base...)
		out = append(out, make([]byte, length-headerBytes-len(base))...)
	}
	c.Put(c.Args[1], out)
	c.Return(int64(len(out)))
}

func init() { define(unix.SYS_GETDENTS64, onDescriptor((*Process).getdents)) }
