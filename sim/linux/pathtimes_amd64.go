//go:build linux

package linux

import "golang.org/x/sys/unix"

// setOldTimes carries out a predecessor of utimensat. The times are in the argument after the path.
func setOldTimes(p *Process, c *Call, dir, pathArg int, times [2]unix.Timeval) {
	var exact [2]unix.Timespec
	for i, t := range times {
		if t.Usec < 0 || t.Usec >= 1e6 {
			c.Fail(unix.EINVAL)
			return
		}
		exact[i] = unix.Timespec{Sec: t.Sec, Nsec: t.Usec * 1000}
	}
	c.Number = unix.SYS_UTIMENSAT
	c.Args = [6]uint64{uint64(dir), c.Args[pathArg], c.Args[pathArg+1]}
	c.In = [6][]byte{1: c.In[pathArg], 2: BytesOf(&exact)}
	p.handle(c)
}

func init() {
	define(unix.SYS_UTIME, func(p *Process, c *Call) {
		t := ValueOf[unix.Utimbuf](c.In[1])
		setOldTimes(p, c, unix.AT_FDCWD, 0, [2]unix.Timeval{{Sec: t.Actime}, {Sec: t.Modtime}})
	}, String, Fixed(16))
	define(unix.SYS_UTIMES, func(p *Process, c *Call) {
		setOldTimes(p, c, unix.AT_FDCWD, 0, ValueOf[[2]unix.Timeval](c.In[1]))
	}, String, Fixed(32))
	define(unix.SYS_FUTIMESAT, func(p *Process, c *Call) {
		setOldTimes(p, c, c.Int(0), 1, ValueOf[[2]unix.Timeval](c.In[2]))
	}, None, String, Fixed(32))
}
