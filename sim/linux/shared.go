//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"

	"golang.org/x/sys/unix"
)

// sharedMemory has the shared memory of System V.
type sharedMemory struct {
	segments []*segment // the index is the id; nil if it was removed
}

// segment is shared memory of System V. Its id is one of the users of its mirror.
type segment struct {
	mirror  *mirror
	size    int64
	owner   User
	key     int
	mode    uint32
	creator int
}

func sysShmget(p *Process, c *Call) {
	key, flags, s := c.Int(0), c.Int(2), &p.shared
	id := slices.IndexFunc(s.segments, func(one *segment) bool { return one != nil && one.key == key && key != unix.IPC_PRIVATE })
	switch {
	case id >= 0 && flags&unix.IPC_CREAT != 0 && flags&unix.IPC_EXCL != 0:
		c.Fail(unix.EEXIST)
	case id >= 0:
		c.Return(int64(id))
	case flags&unix.IPC_CREAT == 0 && key != unix.IPC_PRIVATE:
		c.Fail(unix.ENOENT)
	case c.Args[1] == 0 || c.Args[1] > MemoryBytes:
		c.Fail(unix.EINVAL)
	default:
		made := &segment{mirror: p.memory.newMirror(), size: int64(c.Args[1]), owner: p.owner(), key: key, mode: uint32(flags & 0o777), creator: p.ID}
		if made.mirror == nil {
			c.Fail(unix.ENOMEM)
			return
		}
		made.mirror.users++
		s.segments = append(s.segments, made)
		c.Return(int64(len(s.segments) - 1))
	}
}

func onSegment(h func(*Process, *Call, *segment)) handler {
	return func(p *Process, c *Call) {
		if id := c.Int(0); id < 0 || id >= len(p.shared.segments) || p.shared.segments[id] == nil {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c, p.shared.segments[c.Int(0)])
	}
}

func sysShmat(p *Process, c *Call, s *segment) {
	m := mapping{bytes: wholePages(uint64(s.size)), protection: unix.PROT_READ | unix.PROT_WRITE, mirror: s.mirror, shared: true}
	if c.Int(2)&unix.SHM_RDONLY != 0 {
		m.protection = unix.PROT_READ
	}
	const round, remap = 0o20000, 0o40000 // SHM_RND and SHM_REMAP
	m.address = c.Args[1]
	if c.Int(2)&round != 0 {
		m.address &^= pageBytes - 1
	}
	replaces := c.Int(2)&remap != 0 && canMapAt(p, m.address, m.bytes)
	if m.address%pageBytes != 0 || (m.address != 0 && !replaces && !isVacant(p, m.address, m.bytes)) {
		c.Fail(unix.EINVAL)
		return
	}
	c.Return(p.addMapping(m))
}

func sysShmdt(p *Process, c *Call) {
	i := slices.IndexFunc(p.mappings, func(m mapping) bool { return m.address == c.Args[0] && m.shared })
	if i < 0 {
		c.Fail(unix.EINVAL)
		return
	}
	p.removeMappings(p.mappings[i].address, p.mappings[i].bytes)
	c.Return(0)
}

func sysShmctl(p *Process, c *Call, s *segment) {
	switch c.Int(1) {
	case unix.IPC_RMID:
		p.shared.segments[c.Int(0)] = nil
		s.mirror.release()
		c.Return(0)
	case unix.IPC_STAT:
		perm := unix.SysvIpcPerm{Key: int32(s.key), Uid: s.owner.UID, Gid: s.owner.GID, Cuid: s.owner.UID, Cgid: s.owner.GID, Mode: s.mode}
		answer(c, 2, unix.SysvShmDesc{Perm: perm, Segsz: uint64(s.size), Cpid: int32(s.creator), Nattch: uint64(s.mirror.users - 1)})
	default:
		c.refuse("the command "+shmctlNames.of(c.Int(1))+" of shmctl", unix.EINVAL)
	}
}

func init() {
	define(unix.SYS_SHMGET, sysShmget)
	define(unix.SYS_SHMAT, onSegment(sysShmat))
	define(unix.SYS_SHMDT, sysShmdt)
	define(unix.SYS_SHMCTL, onSegment(sysShmctl))
}
