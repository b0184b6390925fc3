//go:build linux && (amd64 || arm64)

package linux

import (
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
		unix.SYS_SCHED_YIELD, unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK,
		unix.SYS_SETUID, unix.SYS_SETGID, unix.SYS_SETGROUPS, unix.SYS_SETREUID, unix.SYS_SETREGID, unix.SYS_SETRESUID, unix.SYS_SETRESGID,
	} {
		constants[number] = 0
	}
	constants[unix.SYS_GETPPID] = 0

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
	define(unix.SYS_MEMBARRIER, func(_ *Process, c *Call) { c.Return(0) }) // one processor needs no barriers
	// Libraries try these, and do without them.
	for _, number := range []uintptr{
		unix.SYS_RSEQ, unix.SYS_CLONE3, unix.SYS_IO_URING_SETUP, unix.SYS_GET_MEMPOLICY, unix.SYS_PIDFD_OPEN,
		unix.SYS_PKEY_ALLOC,
	} {
		define(number, declined(unix.ENOSYS))
	}
	for _, number := range []uintptr{
		unix.SYS_GETXATTR, unix.SYS_LGETXATTR, unix.SYS_FGETXATTR, unix.SYS_LISTXATTR, unix.SYS_LLISTXATTR, unix.SYS_FLISTXATTR,
		unix.SYS_SETXATTR, unix.SYS_LSETXATTR, unix.SYS_FSETXATTR, unix.SYS_REMOVEXATTR, unix.SYS_LREMOVEXATTR, unix.SYS_FREMOVEXATTR,
	} {
		define(number, declined(unix.EOPNOTSUPP)) // as on a file system without extended attributes
	}
	define(unix.SYS_UNAME, sysUname)
	define(unix.SYS_SYSINFO, func(p *Process, c *Call) {
		answer(c, 0, unix.Sysinfo_t{
			Uptime: int64(p.Uptime() / time.Second), Totalram: MemoryBytes, Freeram: MemoryBytes / 2, Procs: 1, Unit: 1,
		})
	})
}

const kernelRelease = "6.1.0-lockstep"

func sysUname(p *Process, c *Call) {
	var u unix.Utsname
	copy(u.Sysname[:], "Linux")
	copy(u.Nodename[:len(u.Nodename)-1], p.Host.Name)
	copy(u.Release[:], kernelRelease)
	copy(u.Version[:], "#1")
	copy(u.Machine[:], map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH])
	answer(c, 0, u)
}
