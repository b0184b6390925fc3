//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// init defines the calls about the process and its machine.
func init() {
	for _, number := range []uintptr{unix.SYS_GETPID, unix.SYS_GETTID, unix.SYS_GETPGID, unix.SYS_GETSID, unix.SYS_SETSID} {
		constants[number] = FirstID
	}
	for _, number := range []uintptr{
		unix.SYS_GETUID, unix.SYS_GETEUID, unix.SYS_GETGID, unix.SYS_GETEGID, unix.SYS_GETGROUPS, unix.SYS_SETPGID,
		unix.SYS_SCHED_YIELD, unix.SYS_SCHED_SETAFFINITY, unix.SYS_SETPRIORITY, unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK,
		unix.SYS_SETUID, unix.SYS_SETGID, unix.SYS_SETGROUPS, unix.SYS_SETREUID, unix.SYS_SETREGID, unix.SYS_SETRESUID, unix.SYS_SETRESGID,
	} {
		constants[number] = 0
	}
	constants[unix.SYS_GETPPID], constants[unix.SYS_GETPRIORITY] = 0, 20

	define(unix.SYS_GETCPU, func(_ *Process, c *Call) {
		c.Put(c.Args[0], make([]byte, 4))
		answer(c, 1, int32(0))
	})
	define(unix.SYS_GETRANDOM, func(p *Process, c *Call) {
		data := make([]byte, min(c.Args[1], pieceBytes))
		p.fillRandomly(data)
		c.Put(c.Args[0], data)
		c.Return(int64(len(data)))
	})
	define(unix.SYS_PRCTL, sysPrctl)
	define(unix.SYS_SCHED_GETPARAM, func(_ *Process, c *Call) { answer(c, 1, int32(0)) })
	// One processor needs no barriers, and threads have no priorities.
	for _, number := range []uintptr{
		unix.SYS_MEMBARRIER, unix.SYS_SCHED_GETSCHEDULER, unix.SYS_SCHED_SETSCHEDULER, unix.SYS_SCHED_SETPARAM,
		unix.SYS_SCHED_GET_PRIORITY_MAX, unix.SYS_SCHED_GET_PRIORITY_MIN,
	} {
		define(number, func(_ *Process, c *Call) { c.Return(0) })
	}
	// Libraries try these, and do without them.
	for _, number := range []uintptr{
		unix.SYS_RSEQ, unix.SYS_CLONE3, unix.SYS_IO_URING_SETUP, unix.SYS_GET_MEMPOLICY, unix.SYS_PIDFD_OPEN,
		unix.SYS_PKEY_ALLOC,
	} {
		define(number, func(_ *Process, c *Call) { c.Fail(unix.ENOSYS) })
	}
	for _, number := range []uintptr{
		unix.SYS_GETXATTR, unix.SYS_LGETXATTR, unix.SYS_FGETXATTR, unix.SYS_LISTXATTR, unix.SYS_LLISTXATTR, unix.SYS_FLISTXATTR,
		unix.SYS_SETXATTR, unix.SYS_LSETXATTR, unix.SYS_FSETXATTR,
	} {
		define(number, func(_ *Process, c *Call) { c.Fail(unix.EOPNOTSUPP) }) // as on a file system without extended attributes
	}
	define(unix.SYS_UNAME, sysUname)
	define(unix.SYS_SYSINFO, func(p *Process, c *Call) {
		answer(c, 0, unix.Sysinfo_t{
			Uptime: int64(p.Uptime() / time.Second), Totalram: MemoryBytes, Freeram: MemoryBytes / 2, Procs: 1, Unit: 1,
		})
	})
	define(unix.SYS_SCHED_GETAFFINITY, func(_ *Process, c *Call) {
		c.Put(c.Args[2], []byte{1, 0, 0, 0, 0, 0, 0, 0}[:min(c.Args[1], 8)])
		c.Return(8)
	})
}

// sysPrctl has the options that servers use. Most only describe a process.
func sysPrctl(p *Process, c *Call) {
	switch c.Int(0) {
	case unix.PR_SET_NAME, unix.PR_SET_DUMPABLE, unix.PR_SET_NO_NEW_PRIVS, unix.PR_SET_TIMERSLACK, unix.PR_SET_THP_DISABLE,
		unix.PR_GET_THP_DISABLE, unix.PR_SET_PTRACER, unix.PR_CAPBSET_DROP, unix.PR_GET_SECUREBITS, unix.PR_CAP_AMBIENT:
		c.Return(0)
	case unix.PR_SET_CHILD_SUBREAPER:
		p.adopts = c.Args[1] != 0
		c.Return(0)
	case unix.PR_GET_CHILD_SUBREAPER:
		answer(c, 1, bitOf(p.adopts))
	case unix.PR_SET_KEEPCAPS:
		p.keepsCapabilities = c.Args[1] != 0 && p.mayChangeIDs()
		c.Return(0)
	case unix.PR_CAPBSET_READ:
		if c.Args[1] > unix.CAP_LAST_CAP {
			c.Fail(unix.EINVAL) // this is how libraries find the last one
		} else {
			c.Return(1)
		}
	case unix.PR_GET_NAME:
		var name [16]byte
		copy(name[:len(name)-1], p.name)
		answer(c, 1, name)
	case unix.PR_GET_PDEATHSIG:
		answer(c, 1, p.orphanSignal)
	case unix.PR_SET_PDEATHSIG:
		if info, ok := c.sent(1, sentByKill); ok {
			p.orphanSignal = info.Signal
			c.Return(0)
		}
	case unix.PR_SET_VMA, unix.PR_GET_NO_NEW_PRIVS:
		c.Fail(unix.EINVAL) // libraries ask whether the kernel is new enough for these
	default:
		c.refuse(fmt.Sprint("the option ", c.Int(0), " of prctl"), unix.EINVAL)
	}
}

func sysUname(p *Process, c *Call) {
	var u unix.Utsname
	copy(u.Sysname[:], "Linux")
	copy(u.Nodename[:len(u.Nodename)-1], p.Host.Name)
	copy(u.Release[:], "6.1.0-lockstep")
	copy(u.Version[:], "#1")
	copy(u.Machine[:], map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH])
	answer(c, 0, u)
}
