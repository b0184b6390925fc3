//go:build linux

package kernel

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
	define(unix.SYS_POLL, func(p *Process, c *Call) {
		pollDescriptors(p, c, max(time.Duration(c.Int(2))*time.Millisecond, forever))
	})
	defineOld(unix.SYS_OPEN, 1, unix.SYS_OPENAT, cwd, a, b, c)
	defineOld(unix.SYS_CREAT, 1, unix.SYS_OPENAT, cwd, a, unix.O_CREAT|unix.O_WRONLY|unix.O_TRUNC, b)
	defineOld(unix.SYS_STAT, 1, unix.SYS_NEWFSTATAT, cwd, a, b, 0)
	defineOld(unix.SYS_LSTAT, 1, unix.SYS_NEWFSTATAT, cwd, a, b, unix.AT_SYMLINK_NOFOLLOW)
	defineOld(unix.SYS_ACCESS, 1, unix.SYS_FACCESSAT, cwd, a, b)
	defineOld(unix.SYS_MKDIR, 1, unix.SYS_MKDIRAT, cwd, a, b)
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
