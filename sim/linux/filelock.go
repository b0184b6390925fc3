//go:build linux && (amd64 || arm64)

package linux

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"
)

// fileLock is a lock of flock or of fcntl. The two kinds do not see each other.
type fileLock struct {
	inode uint64
	// Exactly one of these owns the lock. One of flock belongs to a description, so a process can stand in its own way.
	description *description
	process     *Process

	from, to  int64
	exclusive bool
}

// fileLocks has the locks of a machine.
type fileLocks struct {
	held    []fileLock
	waiting waiters
}

func (l fileLock) sameOwner(other fileLock) bool {
	return l.inode == other.inode && l.description == other.description && l.process == other.process
}

func (l fileLock) overlaps(other fileLock) bool { return l.from < other.to && other.from < l.to }

// conflict returns a lock that stands in the way of another.
func (all *fileLocks) conflict(wanted fileLock) (_ fileLock, exists bool) {
	for _, l := range all.held {
		sameKind := (l.process == nil) == (wanted.process == nil)
		if l.inode == wanted.inode && sameKind && !l.sameOwner(wanted) && l.overlaps(wanted) && (l.exclusive || wanted.exclusive) {
			return l, true
		}
	}
	return fileLock{}, false
}

// cut takes a range out of the locks of its owner, and reports whether it had any there.
func (all *fileLocks) cut(gone fileLock) (had bool) {
	cuts := func(l fileLock) bool { return l.sameOwner(gone) && l.overlaps(gone) }
	if !slices.ContainsFunc(all.held, cuts) {
		return false
	}
	var kept []fileLock
	for _, l := range all.held {
		if !cuts(l) {
			kept = append(kept, l)
			continue
		}
		before, after := l, l
		before.to, after.from = gone.from, gone.to
		if before.from < before.to {
			kept = append(kept, before)
		}
		if after.from < after.to {
			kept = append(kept, after)
		}
	}
	all.held = kept
	return true
}

func (all *fileLocks) unlock(gone fileLock) {
	if all.cut(gone) {
		all.waiting.retry()
	}
}

// lock ends a call when it has got the lock, or at once if it may not wait.
func (all *fileLocks) lock(c *Call, wanted fileLock, waits bool) {
	all.waiting.attempt(c, func() bool {
		if wanted.description != nil && len(wanted.description.fds) == 0 { // it was closed meanwhile
			c.Return(0)
			return true
		}
		if _, taken := all.conflict(wanted); taken {
			if !waits {
				c.Fail(unix.EAGAIN)
			}
			return !waits
		}
		replaces := all.cut(wanted)
		all.held = append(all.held, wanted)
		c.Return(0)
		if replaces { // the old lock may have been stronger
			all.waiting.retry()
		}
		return true
	})
}

// wholeFile returns a lock without an owner that covers a file. The numbers of real files and of those in memory are far
// above those of the disk.
func wholeFile(e entry) fileLock { return fileLock{inode: e.stat().Ino, to: math.MaxInt64} }

func (e entry) isLockable() bool { return e.onDisk || e.isOfHost() }

// unlockDescription gives up the lock of flock that a description has, if any.
func (m *Machine) unlockDescription(e entry, d *description) {
	if e.isLockable() && len(m.files.locks.held) > 0 {
		l := wholeFile(e)
		l.description = d
		m.files.locks.unlock(l)
	}
}

// unlockProcess gives up the locks of fcntl that the process has on a file. Closing any descriptor of the file does that.
func (p *Process) unlockProcess(e entry) {
	if e.onDisk && len(p.files.locks.held) > 0 {
		l := wholeFile(e)
		l.process = p
		p.files.locks.unlock(l)
	}
}

func sysFlock(p *Process, c *Call, d *description) {
	e, how := entryOf(d), c.Int(1)&^unix.LOCK_NB
	if how != unix.LOCK_SH && how != unix.LOCK_EX && how != unix.LOCK_UN {
		c.Fail(unix.EINVAL)
		return
	}
	p.unlockDescription(e, d)
	if how == unix.LOCK_UN || !e.isLockable() {
		c.Return(0)
		return
	}
	wanted := wholeFile(e)
	wanted.description, wanted.exclusive = d, how == unix.LOCK_EX
	p.files.locks.lock(c, wanted, c.Int(1)&unix.LOCK_NB == 0)
}

// control has the locks of fcntl. Those that belong to a description are missing, as in old kernels. Programs ask for
// them with F_OFD_GETLK, and then use flock.
func (r *regular) control(c *Call, _ *description) {
	switch c.Int(1) {
	case unix.F_SETLK, unix.F_SETLKW, unix.F_GETLK:
		r.lockRange(c)
	default:
		c.refuseCommand()
	}
}

// lockRange carries out the commands for locks that belong to a process. It does not detect deadlocks.
func (r *regular) lockRange(c *Call) {
	p := c.process()
	if _, forks := p.task.(Cloner); !forks { // it is the only server of its machine, and its memory may be out of reach
		if c.Int(1) == unix.F_GETLK {
			c.Put(c.Args[2], BytesOf(new(int16(unix.F_UNLCK))))
		}
		c.Return(0)
		return
	}
	asked, ok := load[unix.Flock_t](c, c.Args[2])
	if !ok {
		return
	}
	wanted, err := r.rangeOf(asked)
	wanted.process, wanted.exclusive = p, asked.Type == unix.F_WRLCK
	switch {
	case err != 0:
		c.Fail(err)
	case c.Int(1) == unix.F_GETLK:
		answer(c, 2, p.files.locks.describe(wanted, asked))
	case asked.Type == unix.F_UNLCK:
		p.files.locks.unlock(wanted)
		c.Return(0)
	default:
		p.files.locks.lock(c, wanted, c.Int(1) == unix.F_SETLKW)
	}
}

// rangeOf returns the part of the file that a program wants to lock.
func (r *regular) rangeOf(asked unix.Flock_t) (fileLock, unix.Errno) {
	l, offset := wholeFile(r.entry), r.offset
	from, err := moveOffset(&offset, r.size(), asked.Start, int(asked.Whence))
	l.from = from
	if asked.Len > 0 {
		l.to = from + min(asked.Len, math.MaxInt64-from)
	} else if asked.Len < 0 {
		l.from, l.to = from+asked.Len, from
	}
	if err != 0 || l.from < 0 || asked.Type < unix.F_RDLCK || asked.Type > unix.F_UNLCK {
		return l, unix.EINVAL
	}
	return l, 0
}

// describe returns the answer to F_GETLK.
func (all *fileLocks) describe(wanted fileLock, asked unix.Flock_t) unix.Flock_t {
	l, taken := all.conflict(wanted)
	if !taken {
		asked.Type = unix.F_UNLCK
		return asked
	}
	found := unix.Flock_t{Type: unix.F_RDLCK, Start: l.from, Pid: int32(l.process.ID)}
	if l.exclusive {
		found.Type = unix.F_WRLCK
	}
	if l.to != math.MaxInt64 {
		found.Len = l.to - l.from
	}
	return found
}

func init() { define(unix.SYS_FLOCK, onFile(sysFlock)) }
