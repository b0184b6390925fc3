//go:build linux && (amd64 || arm64)

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
)

// fileLock is the lock of flock. It belongs to descriptions, so a process can stand in its own way.
type fileLock struct {
	holders   []*description
	exclusive bool
	waiting   []func()
}

func (p *Process) flock(c *native.Call, d *description) {
	e, how := entryOf(d), c.Int(1)&^unix.LOCK_NB
	if how != unix.LOCK_SH && how != unix.LOCK_EX && how != unix.LOCK_UN {
		c.Fail(unix.EINVAL)
		return
	}
	if p.unlock(e, d); how == unix.LOCK_UN || !e.onDisk || len(d.fds) == 0 {
		c.Return(0)
		return
	}
	switch l := p.files.locks[e.inode.Number()]; {
	case l == nil:
		p.files.locks[e.inode.Number()] = &fileLock{holders: []*description{d}, exclusive: how == unix.LOCK_EX}
		c.Return(0)
	case how == unix.LOCK_SH && !l.exclusive:
		l.holders = append(l.holders, d)
		c.Return(0)
	case c.Int(1)&unix.LOCK_NB != 0:
		c.Fail(unix.EWOULDBLOCK)
	default:
		l.waiting = append(l.waiting, func() { p.flock(c, d) })
	}
}

// unlock gives up the lock of a description, if it has one.
func (p *Process) unlock(e entry, d *description) {
	if !e.onDisk || p.files.locks[e.inode.Number()] == nil {
		return
	}
	l := p.files.locks[e.inode.Number()]
	if l.holders = slices.DeleteFunc(l.holders, func(other *description) bool { return other == d }); len(l.holders) == 0 {
		delete(p.files.locks, e.inode.Number())
		for _, again := range l.waiting {
			again()
		}
	}
}

// control has the locks of fcntl. Those that belong to a process never conflict, because a machine has one process.
// Those that belong to a description are missing, as in old kernels. Programs ask for them with F_OFD_GETLK, and then
// use flock.
func (r *regular) control(c *native.Call, _ *description) {
	switch c.Int(1) {
	case unix.F_SETLK, unix.F_SETLKW:
		c.Return(0)
	case unix.F_GETLK:
		kind := int16(unix.F_UNLCK)
		c.Put(c.Args[2], native.BytesOf(&kind))
		c.Return(0)
	case unix.F_OFD_SETLK, unix.F_OFD_SETLKW:
		r.p.refuse(c, "a lock with F_OFD_SETLK", unix.EINVAL)
	default:
		c.Fail(unix.EINVAL)
	}
}

func init() { define(unix.SYS_FLOCK, onFile((*Process).flock)) }
