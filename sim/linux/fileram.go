//go:build linux && (amd64 || arm64)

package linux

import (
	"io"
	"io/fs"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// sharedFolder is where the RAM disk is mounted.
const sharedFolder = "dev/shm"

// The device of the RAM disk, and what is added to the numbers of its inodes to tell them from those of the disk.
const (
	ramDevice  = 3
	ramNumbers = 1 << 32
)

// ramDisk is a machine's tmpfs. It has sharedFolder, the files of memfd_create and the changed networkFiles. It lasts
// as long as the Machine, has no faults and takes no time.
//
// Names and attributes are on a disk of their own, under their full paths, so that the same code serves both file
// systems. The content of a file is only in its mirror.
type ramDisk struct {
	events  *sim.Scheduler // not those of the run, so that finish can carry out the operations at once
	tree    *diskmodel.Disk
	mounted diskmodel.ProgramDisk
	files   map[diskmodel.Inode]*openFile // those that have been opened, as long as they have a name or a user
	hidden  bool                          // whether the machine was given files in sharedFolder, which then is on its disk
}

func newRAMDisk(m *Machine) *ramDisk {
	r := &ramDisk{events: sim.New(0), files: map[diskmodel.Inode]*openFile{}}
	r.tree = diskmodel.New(r.events, 0, diskmodel.Config{})
	r.mounted = r.tree.MountProgram(func(f func()) { f() })
	_, r.hidden = m.Disk.Lookup(sharedFolder)
	place(r.tree, File{Path: sharedFolder, Perm: fs.ModeDir | fs.ModeSticky | 0o777, Time: m.fileTime()})
	return r
}

// covers reports whether a name is the mount point or lies below it.
func (r *ramDisk) covers(name string) bool {
	return !r.hidden && (name == sharedFolder || strings.HasPrefix(name, sharedFolder+"/"))
}

// finish carries out the operations that have been asked for.
func (r *ramDisk) finish() {
	const reclaimEvery = 256 // operations, because it looks at all files
	for r.events.Step() {
		if r.events.Events()%reclaimEvery == 0 {
			r.tree.Reclaim()
		}
	}
}

// content returns the figures of a file. One that has never been opened is empty.
func (r *ramDisk) content(inode diskmodel.Inode) *ramContent {
	if f := r.files[inode]; f != nil {
		return f.handle.(*ramContent)
	}
	return &ramContent{}
}

// freeBytes returns the room that is left if no file has holes.
func (r *ramDisk) freeBytes() int64 {
	free := int64(MemoryBytes)
	for inode := range r.files { //lockstep:unordered a sum
		free -= int64(wholePages(uint64(r.content(inode).size)))
	}
	return max(free, 0)
}

// freeIfUnused frees the content of a file that has neither a name nor a user.
func (r *ramDisk) freeIfUnused(inode diskmodel.Inode) {
	if f := r.files[inode]; f != nil && f.users == 0 && inode.Links() == 0 {
		f.mirror.free()
		delete(r.files, inode)
	}
}

// openInRAM opens a regular file of the RAM disk. The caller must drop it.
func openInRAM(m *Machine, inode diskmodel.Inode) (*openFile, error) {
	r := m.files.ram
	f := r.files[inode]
	if f == nil {
		mirror := m.memory.newMirror()
		if mirror == nil {
			return nil, unix.ENOSPC
		}
		f = &openFile{entry: entry{onDisk: true, inode: inode, ram: r}, m: m, mirror: mirror}
		f.handle = &ramContent{file: f}
		r.files[inode] = f
	}
	f.users++
	return f, nil
}

// ramContent is the content of a file of the RAM disk. It only keeps the size and the times, because an openFile
// passes each change on to its mirror.
type ramContent struct {
	file     *openFile
	size     int64
	reserved int64 // by fallocate, beyond the size
}

func (r *ramContent) ReadAt(into []byte, off int64, done func(int, error)) {
	n, err := io.NewSectionReader(r.file.mirror, 0, r.size).ReadAt(into, off)
	if n < pieceBytes {
		done(n, err)
		return
	}
	r.file.m.Clock.AfterFunc(time.Millisecond, func() { done(n, err) }) // a program gets one whole piece in a turn
}

func (r *ramContent) Write(data []byte, off int64, done func(int64, int, error)) {
	r.size = max(r.size, off+int64(len(data)))
	noteWrite(r.file.m, r.file.inode)
	done(off, len(data), nil)
}

func (r *ramContent) Truncate(size int64, done func(error)) {
	if size <= r.size {
		r.reserved = 0
	}
	r.size = size
	noteWrite(r.file.m, r.file.inode)
	done(nil)
}

func (r *ramContent) Close() { r.file.ram.freeIfUnused(r.file.inode) }

// sysMemfdCreate makes a file outside of sharedFolder, and removes its name.
func sysMemfdCreate(p *Process, c *Call) {
	flags := unix.O_RDWR
	if c.Int(1)&unix.MFD_CLOEXEC != 0 {
		flags |= unix.O_CLOEXEC
	}
	r := p.files.ram
	name := "memfd:" + strings.ReplaceAll(string(c.In[0]), "/", "")
	inode, _ := r.tree.Make(name, p.newStamp(0o777, "")) // no such name is ever kept
	p.stamp()
	r.mounted.Remove(name, func(error) {})
	r.finish()
	f, err := openInRAM(p.Machine, inode)
	if err != nil {
		c.Fail(unix.ENOMEM)
		return
	}
	c.Return(p.install(&regular{openFile: f}, flags))
}

func init() { define(unix.SYS_MEMFD_CREATE, sysMemfdCreate, String) }
