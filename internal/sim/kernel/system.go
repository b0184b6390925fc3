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
		unix.SYS_GETUID, unix.SYS_GETEUID, unix.SYS_GETGID, unix.SYS_GETEGID, unix.SYS_GETGROUPS, unix.SYS_SETRLIMIT, unix.SYS_SETPGID,
		unix.SYS_SCHED_YIELD, unix.SYS_SCHED_SETAFFINITY, unix.SYS_SETPRIORITY, unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK,
		unix.SYS_SETUID, unix.SYS_SETGID, unix.SYS_SETGROUPS, unix.SYS_SETREUID, unix.SYS_SETREGID, unix.SYS_SETRESUID, unix.SYS_SETRESGID,
	} {
		constants[number] = 0
	}
	constants[unix.SYS_GETPPID], constants[unix.SYS_GETPRIORITY] = 1, 20

	define(unix.SYS_IOCTL, onDescriptor(func(_ *Process, c *Call, _ *description) { c.Fail(unix.ENOTTY) }))
	define(unix.SYS_EXECVE, func(p *Process, c *Call) {
		c.refuse(fmt.Sprintf("starting the program %s (a simulated machine has one process)", c.In[0]), unix.ENOSYS)
	}, String)
	define(unix.SYS_PRLIMIT64, sysPrlimit, None, None, Fixed(16))
	define(unix.SYS_GETRLIMIT, func(_ *Process, c *Call) { answer(c, 1, limit(c.Int(0))) })
	define(unix.SYS_GETRUSAGE, func(_ *Process, c *Call) { answer(c, 1, unix.Rusage{}) })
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

func limit(resource int) unix.Rlimit {
	if resource == unix.RLIMIT_NOFILE {
		return unix.Rlimit{Cur: Descriptors, Max: Descriptors}
	}
	return unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
}

// sysPrlimit keeps the limits as they are.
func sysPrlimit(p *Process, c *Call) {
	old := limit(c.Int(1))
	if c.Args[2] != 0 && ValueOf[unix.Rlimit](c.In[2]).Cur < old.Cur && c.Int(1) != unix.RLIMIT_CORE {
		c.ignore(fmt.Sprint("a lower limit of the resource ", c.Int(1), " (setrlimit)"))
	}
	answer(c, 3, old)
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
