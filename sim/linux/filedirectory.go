//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim"
)

// directory is the object of an open directory, and of anything that was opened with O_PATH.
type directory struct {
	entry
	alwaysReady

	m      *Machine
	names  []string // as they were when the program began to read; nil before
	offset int64    // an index of names
}

func (dir *directory) read(c *Call, d *description, into buffers) {
	dir.readFrom(c, d, into, atOffset)
}

func (dir *directory) readFrom(c *Call, d *description, _ buffers, _ int64) {
	if d.readable() {
		c.Fail(unix.EISDIR)
	} else {
		c.Fail(unix.EBADF)
	}
}

func (*directory) write(c *Call, _ *description, _ []byte)            { c.Fail(unix.EBADF) }
func (*directory) writeTo(c *Call, _ *description, _ []byte, _ int64) { c.Fail(unix.EBADF) }
func (dir *directory) close(d *description)                           { dir.m.unlockDescription(dir.entry, d) }

func (dir *directory) stat() unix.Stat_t { return statOpen(dir.m, dir.entry) }

func (dir *directory) seek(off int64, whence int) (int64, unix.Errno) {
	if off == 0 && whence == unix.SEEK_SET {
		dir.names = nil
	}
	return moveOffset(&dir.offset, int64(len(dir.names)), off, whence)
}

func (dir *directory) sync(c *Call, d *description) {
	if !d.readable() {
		c.Fail(unix.EBADF)
		return
	}
	if dir.ram != nil {
		c.Return(0)
		return
	}
	dir.m.files.naming.add(func(next func()) {
		dir.entry = c.process().current(dir.entry)
		if name, named := dir.present(); named && dir.onDisk {
			dir.m.files.disk.SyncDir(name, ending(c))
		} else {
			c.Return(0)
		}
		next()
	})
}

func sysGetdents(p *Process, c *Call, d *description) {
	dir, is := d.object.(*directory)
	switch {
	case !d.readable():
		c.Fail(unix.EBADF)
	case !is:
		c.Fail(unix.ENOTDIR)
	case dir.names != nil:
		dir.putEntries(c)
	default:
		inNamingTurn(p, filePath{from: dir.entry, text: "."}, func(next func()) {
			dir.entry = p.current(dir.entry)
			name, named := dir.present()
			listed := func(names []string, err error) {
				defer next()
				if err != nil {
					c.Fail(diskErrno(err))
					return
				}
				dir.names = p.listed(slices.Concat([]string{".", ".."}, names, p.specialNames(name)))
				noteAccess(p.Machine, d)
				dir.putEntries(c)
			}
			switch {
			case !named:
				listed(nil, unix.ENOENT)
			case dir.onDisk:
				diskOf(p.Machine, dir.entry).List(name, listed)
			default:
				listed(nil, nil)
			}
		})
	}
}

// listed puts the names of a directory into the order in which a program gets them, and removes duplicates. As with
// ext4, that is the order of a hash which differs between machines. Here, it also depends on the seed.
func (m *Machine) listed(names []string) []string {
	type hashed struct {
		hash uint64
		name string
	}
	all := make([]hashed, len(names))
	for i, name := range names {
		all[i] = hashed{hash: sim.Mix(m.Scheduler.Seed(), uint64(m.Addr), sim.Sum([]byte(name))), name: name}
	}
	slices.SortFunc(all, func(a, b hashed) int { return cmp.Or(cmp.Compare(a.hash, b.hash), strings.Compare(a.name, b.name)) })
	for i := range all {
		names[i] = all[i].name
	}
	return slices.Compact(names)
}

// putEntries ends getdents64 with the next names that still exist.
func (dir *directory) putEntries(c *Call) {
	const headerBytes = 19 // of linux_dirent64
	var out []byte
	name, _ := dir.present()
	for ; dir.offset < int64(len(dir.names)); dir.offset++ {
		base, e := dir.names[dir.offset], dir.entry
		if base == ".." {
			e = c.process().find(parentName(name))
		} else if base != "." {
			e = c.process().find(childName(name, base))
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
		kind := e.kind()
		if e.special.socketLink() != nil {
			kind = unix.S_IFLNK
		}
		out = append(append(out, byte(kind>>12)), base...)
		out = append(out, make([]byte, length-headerBytes-len(base))...)
	}
	c.Put(c.Args[1], out)
	c.Return(int64(len(out)))
}

func init() { define(unix.SYS_GETDENTS64, onDescriptor(sysGetdents)) }
