//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"cmp"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// A program changes a file of the Root as with overlayfs: the disk first gets a copy. Before the copy is removed or
// renamed, the disk also gets a whiteout, which hides the original for good. Both are durable at once, and change nothing
// that the program sees. So the operation itself is an ordinary one, and a power loss that undoes it brings back the copy.

// whiteouts is the folder of the disk that has an empty file for each hidden name of the Root. Programs do not see it.
const whiteouts = ".lockstep-removed"

func whiteout(name string) string {
	return whiteouts + "/" + strconv.FormatUint(sim.Sum([]byte(name)), 16)
}

// original returns the file of the Root with a name, or nil if there is none or it is hidden.
func (p *Process) original(name string) *special {
	s := p.program.Root.lookup(name)
	if s == nil {
		return nil
	}
	if _, some := p.Disk.Lookup(whiteouts); some {
		if _, hidden := p.Disk.Lookup(whiteout(name)); hidden {
			return nil
		}
	}
	return s
}

// hasOriginals reports whether the Root still has files in a directory.
func (p *Process) hasOriginals(dir string) bool {
	return slices.ContainsFunc(p.program.Root.names(dir), func(base string) bool { return p.original(childName(dir, base)) != nil })
}

// isOfHost reports whether the entry is a real file that the disk does not hide.
func (e entry) isOfHost() bool { return e.special != nil && e.special.host != nil }

// current returns the copy of a real directory, if one has been made since the entry was found.
func (p *Process) current(e entry) entry {
	if e.isOfHost() && e.isDirectory() && p.original(e.name) != nil {
		return p.find(e.name)
	}
	return e
}

// copyOf describes the copy of a file of the Root, without its content.
func copyOf(name string, s *special) File {
	f := File{Path: name, Perm: permissions(s.mode), Owner: s.host.owner, Time: s.host.time.Truncate(time.Second)}
	if s.isDirectory() {
		f.Perm |= fs.ModeDir
	} else if s.text != nil {
		f.Link = s.text()
	}
	return f
}

// copyUp puts a copy of a real file or directory on the disk, so that a program can change it.
func (p *Process) copyUp(e entry) (entry, unix.Errno) {
	if e.isGenerated() {
		return copyGenerated(p, e)
	}
	if !e.isOfHost() {
		return e, 0
	}
	if p.original(e.name) == nil { // it was removed while it was open
		return e, unix.EROFS
	}
	if now := p.find(e.name); now.onDisk {
		return now, 0
	}
	if parent, err := p.copyUp(p.find(parentName(e.name))); err != 0 || !parent.onDisk || parent.ram != nil {
		return e, unix.EROFS
	}
	f := copyOf(e.name, e.special)
	if e.kind() == unix.S_IFREG {
		var err error
		if f.Data, err = os.ReadFile(e.special.host.path); err != nil {
			return e, unix.EACCES
		}
	}
	return placeCopy(p, p.Disk, f), 0
}

// placeCopy puts a copy on a disk, where it takes over the watches of its original.
func placeCopy(p *Process, d *diskmodel.Disk, f File) entry {
	place(d, f)
	e := p.find(f.Path)
	p.files.watches.passToCopy(e)
	return e
}

// inheritFrom gives a directory of the disk what it keeps of its original, which may be nil.
func (e *entry) inheritFrom(original *special) {
	if !original.isDirectory() {
		return
	}
	e.number = rootNumber(e.name)
	if e.inode.Info().Stamp.Perm == permissions(original.mode) {
		e.granted = original.host.granted
	}
}

// statOpen describes an open entry. A real one shows the attributes of the copy that it may have got since.
func statOpen(m *Machine, e entry) unix.Stat_t {
	s := e.stat()
	if !e.isOfHost() {
		return s
	}
	copied := m.lookup(e.name)
	if !copied.onDisk || m.lookup(whiteout(e.name)).onDisk {
		return s
	}
	now := copied.stat()
	now.Ino = s.Ino
	now.Size = s.Size // the descriptor still reads the original
	return now
}

// IsCopied reports whether a file of a disk has the content of the Root's file with the same name. The Root may be nil.
func (r *Root) IsCopied(d *diskmodel.Disk, name string) bool {
	s := r.lookup(name)
	if s == nil || s.host.content == nil {
		return false
	}
	now, _ := d.ReadRaw(name)
	if int64(len(now)) != s.host.size {
		return false
	}
	original, err := os.ReadFile(s.host.path)
	return err == nil && bytes.Equal(now, original)
}

// detach leaves a name to the disk alone, so that the disk can remove or replace it.
func (p *Process) detach(e entry) unix.Errno {
	if p.original(e.name) == nil {
		return 0
	}
	if p.hasOriginals(e.name) {
		return unix.ENOTEMPTY
	}
	if e, err := p.copyUp(e); err != 0 || !e.onDisk {
		return cmp.Or(err, unix.EROFS)
	}
	place(p.Disk, File{Path: whiteout(e.name)})
	return 0
}
