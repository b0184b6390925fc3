//go:build linux

package linux

import (
	"time"

	"golang.org/x/sys/unix"
)

// oldArgument is an argument of the old call, counted from 0.
type oldArgument int

// defineOld adds a call that arm64 does not have, in terms of its successor. Each argument of that is an oldArgument
// or an int. Go's standard library does not use these calls, but C code that was translated to Go does.
func defineOld(number uintptr, paths int, successor uintptr, args ...any) {
	define(number, func(p *Process, c *Call) {
		oldArgs, oldIn := c.Args, c.In
		for i, arg := range args {
			if from, is := arg.(oldArgument); is {
				c.Args[i], c.In[i] = oldArgs[from], oldIn[from]
			} else {
				c.Args[i] = uint64(arg.(int))
			}
		}
		c.Number = successor
		p.handle(c)
	}, []Input{String, String}[:paths]...)
}

func sysSelect(p *Process, c *Call) {
	timeout := forever
	if c.Args[4] != 0 {
		t := ValueOf[unix.Timeval](c.In[4])
		var err unix.Errno
		if timeout, err = timeoutOf(unix.Timespec{Sec: t.Sec + t.Usec/1e6, Nsec: t.Usec % 1e6 * 1000}); err != 0 {
			c.Fail(err)
			return
		}
	}
	selectSets(p, c, timeout, func(left time.Duration) { c.Put(c.Args[4], BytesOf(new(unix.NsecToTimeval(int64(left))))) })
}

func init() {
	const (
		a, b, c oldArgument = 0, 1, 2
		cwd                 = unix.AT_FDCWD
	)
	define(unix.SYS_DUP2, onDescriptor(func(p *Process, c *Call, d *description) {
		if c.Int(0) == c.Int(1) {
			c.Return(int64(c.Int(1)))
			return
		}
		c.Args[2] = 0 // it has no flags
		sysDup3(p, c, d)
	}))
	define(unix.SYS_TIME, func(p *Process, c *Call) {
		now := p.fileTime().Unix()
		c.Put(c.Args[0], BytesOf(&now))
		c.Return(now)
	})
	define(unix.SYS_POLL, func(p *Process, c *Call) { pollDescriptors(p, c, c.milliseconds(2)) })
	define(unix.SYS_EPOLL_WAIT, func(p *Process, c *Call) { epollWait(p, c, c.milliseconds(3)) })
	defineOld(unix.SYS_EPOLL_CREATE, 0, unix.SYS_EPOLL_CREATE1, 0)
	define(unix.SYS_SELECT, sysSelect, None, None, None, None, Fixed(16))
	define(unix.SYS_GETPGRP, func(p *Process, c *Call) { c.Return(int64(p.job)) })
	define(unix.SYS_PAUSE, func(_ *Process, c *Call) { c.await(wait{interrupted: c.failInterrupted}) })
	define(unix.SYS_ALARM, func(p *Process, c *Call) {
		left := p.alarm.left(p.Clock)
		setAlarm(p, time.Duration(uint32(c.Args[0]))*time.Second, 0)
		c.Return(int64((left + time.Second - 1) / time.Second))
	})
	define(unix.SYS_ACCEPT, func(p *Process, c *Call) {
		c.Number, c.Args[3] = unix.SYS_ACCEPT4, 0
		p.handle(c)
	}, None, None, Fixed(4))
	defineOld(unix.SYS_PIPE, 0, unix.SYS_PIPE2, a, 0)
	defineOld(unix.SYS_EVENTFD, 0, unix.SYS_EVENTFD2, a, 0)
	defineOld(unix.SYS_INOTIFY_INIT, 0, unix.SYS_INOTIFY_INIT1, 0)
	defineOld(unix.SYS_FORK, 0, unix.SYS_CLONE, int(unix.SIGCHLD), 0)
	defineOld(unix.SYS_VFORK, 0, unix.SYS_CLONE, unix.CLONE_VM|unix.CLONE_VFORK|int(unix.SIGCHLD), 0)
	defineOld(unix.SYS_OPEN, 1, unix.SYS_OPENAT, cwd, a, b, c)
	defineOld(unix.SYS_CREAT, 1, unix.SYS_OPENAT, cwd, a, unix.O_CREAT|unix.O_WRONLY|unix.O_TRUNC, b)
	defineOld(unix.SYS_STAT, 1, unix.SYS_NEWFSTATAT, cwd, a, b, 0)
	defineOld(unix.SYS_LSTAT, 1, unix.SYS_NEWFSTATAT, cwd, a, b, unix.AT_SYMLINK_NOFOLLOW)
	defineOld(unix.SYS_ACCESS, 1, unix.SYS_FACCESSAT, cwd, a, b)
	defineOld(unix.SYS_MKDIR, 1, unix.SYS_MKDIRAT, cwd, a, b)
	defineOld(unix.SYS_MKNOD, 1, unix.SYS_MKNODAT, cwd, a, b, c)
	defineOld(unix.SYS_RMDIR, 1, unix.SYS_UNLINKAT, cwd, a, unix.AT_REMOVEDIR)
	defineOld(unix.SYS_UNLINK, 1, unix.SYS_UNLINKAT, cwd, a, 0)
	defineOld(unix.SYS_RENAME, 2, unix.SYS_RENAMEAT, cwd, a, cwd, b)
	defineOld(unix.SYS_LINK, 2, unix.SYS_LINKAT, cwd, a, cwd, b, 0)
	defineOld(unix.SYS_SYMLINK, 2, unix.SYS_SYMLINKAT, a, cwd, b)
	defineOld(unix.SYS_READLINK, 1, unix.SYS_READLINKAT, cwd, a, b, c)
	defineOld(unix.SYS_CHMOD, 1, unix.SYS_FCHMODAT, cwd, a, b)
	defineOld(unix.SYS_CHOWN, 1, unix.SYS_FCHOWNAT, cwd, a, b, c, 0)
	defineOld(unix.SYS_LCHOWN, 1, unix.SYS_FCHOWNAT, cwd, a, b, c, unix.AT_SYMLINK_NOFOLLOW)
}
