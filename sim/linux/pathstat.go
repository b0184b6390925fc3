//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"io/fs"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

var modeBits = []struct {
	linux uint32
	mode  fs.FileMode
}{{unix.S_ISUID, fs.ModeSetuid}, {unix.S_ISGID, fs.ModeSetgid}, {unix.S_ISVTX, fs.ModeSticky}}

// permissions translates the lowest twelve bits of a mode of Linux.
func permissions(mode uint32) fs.FileMode {
	perm := fs.FileMode(mode).Perm()
	for _, bit := range modeBits {
		if mode&bit.linux != 0 {
			perm |= bit.mode
		}
	}
	return perm
}

// linuxMode is the reverse of permissions.
func linuxMode(perm fs.FileMode) uint32 {
	mode := uint32(perm.Perm())
	for _, bit := range modeBits {
		if perm&bit.mode != 0 {
			mode |= bit.linux
		}
	}
	return mode
}

// stat describes an entry that exists.
func (e entry) stat() unix.Stat_t {
	if e.isGenerated() {
		return e.generatedStat()
	}
	if e.special != nil {
		return e.special.stat()
	}
	info := e.inode.Info()
	s := unix.Stat_t{Dev: 1, Ino: cmp.Or(e.number, e.inode.Number()), Mode: e.kind() | linuxMode(info.Stamp.Perm), Blksize: pageBytes}
	s.Uid, s.Gid = info.Stamp.UID, info.Stamp.GID
	setCount(&s.Nlink, e.inode.Links())
	if s.Size = e.size() + int64(len(info.Stamp.Link)); info.Directory {
		s.Size = pageBytes
	}
	s.Blocks = (max(s.Size, e.inode.Allocated()) + pageBytes - 1) / pageBytes * (pageBytes / sectorBytes)
	accessed, changed := e.inode.Times()
	s.Atim = fileTimespec(accessed)
	s.Mtim = fileTimespec(info.Stamp.Time)
	s.Ctim = fileTimespec(changed)
	if e.ram != nil {
		s.Dev = ramDevice
		s.Ino += ramNumbers
		s.Blocks = max(s.Blocks, e.ram.content(e.inode).reserved/sectorBytes)
	}
	return s
}

// setCount sets a field whose type differs between architectures.
func setCount[T uint32 | uint64](field *T, count int) { *field = T(count) }

// entryCall is a call that looks at an entry, or changes its attributes. It takes no time.
type entryCall func(p *Process, c *Call, e entry) unix.Errno

// atPath returns the handler of a call that begins with a directory and a path. Its flags are in an argument, or it
// has none if that is 0.
func (call entryCall) atPath(flagsArg int) handler {
	return func(p *Process, c *Call) {
		flags := 0
		if flagsArg > 0 {
			flags = c.Int(flagsArg)
		}
		if c.Args[1] == 0 { // this is how utimensat is given a descriptor
			flags |= unix.AT_EMPTY_PATH
		}
		if d := p.descriptors.get(c.Int(0)); d != nil && c.Number == unix.SYS_NEWFSTATAT && len(c.In[1]) == 0 && flags&unix.AT_EMPTY_PATH != 0 {
			answer(c, 2, d.object.stat()) // this is glibc's fstat, also for sockets and pipes
			return
		}
		e, err := p.existing(pathAt(p, c, 1), flags)
		if err == 0 {
			err = call(p, c, e)
		}
		c.Fail(err)
	}
}

func fstatat(_ *Process, c *Call, e entry) unix.Errno {
	stat := e.stat()
	c.Put(c.Args[2], BytesOf(&stat))
	return 0
}

func faccessat(p *Process, c *Call, e entry) unix.Errno {
	if c.Int(2)&^(unix.R_OK|unix.W_OK|unix.X_OK) != 0 {
		return unix.EINVAL
	}
	return p.may(e, uint32(c.Args[2]))
}

// restamp changes the attributes of a file. Special files keep theirs.
func (p *Process) restamp(e entry, change func(*diskmodel.Stamp)) unix.Errno {
	if err := p.owns(p.current(e)); err != 0 {
		return err
	}
	e, err := p.copyUp(p.current(e))
	if err == 0 && e.onDisk {
		changeInode(p.Machine, e.inode, change)
		p.notify(e, unix.IN_ATTRIB)
	}
	return err
}

func (p *Process) chmod(e entry, mode uint64) unix.Errno {
	if !e.exists() { // a socket or a pipe
		return 0
	}
	return p.restamp(e, func(s *diskmodel.Stamp) { s.Perm = s.Perm.Type() | permissions(uint32(mode)) })
}

func (p *Process) chown(e entry, user, group uint32) unix.Errno {
	if !e.exists() { // a socket or a pipe
		return 0
	}
	if !p.isRoot() && (user != unchanged && user != p.user.effective() || group != unchanged && !p.isIn(group)) {
		return unix.EPERM
	}
	return p.restamp(e, func(s *diskmodel.Stamp) {
		if user != unchanged {
			s.UID = user
		}
		if group != unchanged {
			s.GID = group
		}
	})
}

func fchmodat(p *Process, c *Call, e entry) unix.Errno {
	if e.kind() == unix.S_IFLNK {
		return unix.EOPNOTSUPP
	}
	return p.chmod(e, c.Args[2])
}

func fchownat(p *Process, c *Call, e entry) unix.Errno {
	return p.chown(e, uint32(c.Args[2]), uint32(c.Args[3]))
}

// shownBytes is the size that a disk claims. It is more than DiskBytes, because servers plan for more than they write
// in a simulation, and do not start on a small disk.
const shownBytes = 64 << 30

func sysStatfs(p *Process, c *Call, e entry) {
	free := p.Disk.Room(shownBytes - p.Disk.Occupied())
	if p.diskAtLimit() {
		free = 0
	}
	s := unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: pageBytes, Frsize: pageBytes, Namelen: unix.NAME_MAX, Files: 1 << 22, Ffree: 1 << 22,
		Blocks: shownBytes / pageBytes, Bfree: uint64(free / pageBytes), Bavail: uint64(free / pageBytes),
	}
	if e.special != nil && !e.isOfHost() && !e.isGenerated() {
		s = unix.Statfs_t{Type: unix.PROC_SUPER_MAGIC, Bsize: pageBytes, Frsize: pageBytes, Namelen: unix.NAME_MAX}
	}
	if e.ram != nil {
		s.Type = unix.TMPFS_MAGIC
		s.Blocks = MemoryBytes / pageBytes
		s.Bfree = uint64(e.ram.freeBytes() / pageBytes)
		s.Bavail = s.Bfree
	}
	if _, inside := below(e.name, cgroupFolder); inside && e.special != nil {
		s.Type = unix.CGROUP2_SUPER_MAGIC
	}
	c.Put(c.Args[1], BytesOf(&s))
	c.Return(0)
}

func init() {
	none, text := None, String
	define(unix.SYS_NEWFSTATAT, entryCall(fstatat).atPath(3), none, text)
	define(unix.SYS_FACCESSAT, entryCall(faccessat).atPath(0), none, text)
	define(unix.SYS_FACCESSAT2, entryCall(faccessat).atPath(3), none, text)
	define(unix.SYS_FCHMODAT, entryCall(fchmodat).atPath(0), none, text)
	define(unix.SYS_FCHMODAT2, entryCall(fchmodat).atPath(3), none, text)
	define(unix.SYS_UTIMENSAT, entryCall(utimensat).atPath(3), none, text, Fixed(32))
	define(unix.SYS_FCHOWNAT, entryCall(fchownat).atPath(4), none, text)
	define(unix.SYS_FCHOWN, onFile(func(p *Process, c *Call, d *description) {
		c.Fail(p.chown(entryOf(d), uint32(c.Args[1]), uint32(c.Args[2])))
	}))
	define(unix.SYS_FCHMOD, onFile(func(p *Process, c *Call, d *description) { c.Fail(p.chmod(entryOf(d), c.Args[1])) }))
	define(unix.SYS_FSTATFS, onDescriptor(func(p *Process, c *Call, d *description) { sysStatfs(p, c, entryOf(d)) }))
	define(unix.SYS_STATFS, func(p *Process, c *Call) {
		if e, err := p.existing(p.pathOf(c.In[0]), 0); err != 0 {
			c.Fail(err)
		} else {
			sysStatfs(p, c, e)
		}
	}, text)
}
