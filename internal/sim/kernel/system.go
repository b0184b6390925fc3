//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
)

// init defines the calls about the process and its machine.
func init() {
	for _, number := range []uintptr{unix.SYS_GETPID, unix.SYS_GETTID, unix.SYS_GETPGID, unix.SYS_GETSID, unix.SYS_SETSID} {
		calls.Constants[number] = ProcessID
	}
	for _, number := range []uintptr{
		unix.SYS_GETUID, unix.SYS_GETEUID, unix.SYS_GETGID, unix.SYS_GETEGID, unix.SYS_GETGROUPS, unix.SYS_SETRLIMIT, unix.SYS_SETPGID,
		unix.SYS_SCHED_YIELD, unix.SYS_SCHED_SETAFFINITY, unix.SYS_SETPRIORITY, unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK,
		unix.SYS_SETUID, unix.SYS_SETGID, unix.SYS_SETGROUPS, unix.SYS_SETREUID, unix.SYS_SETREGID, unix.SYS_SETRESUID, unix.SYS_SETRESGID,
	} {
		calls.Constants[number] = 0
	}
	calls.Constants[unix.SYS_GETPPID], calls.Constants[unix.SYS_GETPRIORITY] = 1, 20

	define(unix.SYS_IOCTL, onDescriptor(func(_ *Process, c *native.Call, _ *description) { c.Fail(unix.ENOTTY) }))
	define(unix.SYS_EXECVE, func(p *Process, c *native.Call) {
		p.refuse(c, fmt.Sprintf("starting the program %s (a simulated machine has one process)", c.In[0]), unix.ENOSYS)
	}, native.String)
	define(unix.SYS_KILL, func(p *Process, c *native.Call) { p.kill(c, c.Int(1)) })
	define(unix.SYS_TGKILL, func(p *Process, c *native.Call) { p.kill(c, c.Int(2)) })
	define(unix.SYS_PRLIMIT64, (*Process).prlimit, native.None, native.None, native.Fixed(16))
	define(unix.SYS_GETRLIMIT, func(_ *Process, c *native.Call) { answer(c, 1, limit(c.Int(0))) })
	define(unix.SYS_GETRUSAGE, func(_ *Process, c *native.Call) { answer(c, 1, unix.Rusage{}) })
	define(unix.SYS_UNAME, (*Process).uname)
	define(unix.SYS_SYSINFO, func(p *Process, c *native.Call) {
		answer(c, 0, unix.Sysinfo_t{
			Uptime: int64(p.Uptime() / time.Second), Totalram: native.MemoryBytes, Freeram: native.MemoryBytes / 2, Procs: 1, Unit: 1,
		})
	})
	define(unix.SYS_SCHED_GETAFFINITY, func(_ *Process, c *native.Call) {
		c.Put(c.Args[2], []byte{1, 0, 0, 0, 0, 0, 0, 0}[:min(c.Args[1], 8)])
		c.Return(8)
	})
}

// answer ends a call whose result is a structure to which an argument points.
func answer[T any](c *native.Call, arg int, value T) {
	c.Put(c.Args[arg], native.BytesOf(&value))
	c.Return(0)
}

func limit(resource int) unix.Rlimit {
	if resource == unix.RLIMIT_NOFILE {
		return unix.Rlimit{Cur: native.Descriptors, Max: native.Descriptors}
	}
	return unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
}

// prlimit keeps the limits as they are.
func (p *Process) prlimit(c *native.Call) {
	old := limit(c.Int(1))
	if c.Args[2] != 0 && native.ValueOf[unix.Rlimit](c.In[2]).Cur < old.Cur && c.Int(1) != unix.RLIMIT_CORE {
		p.ignore(c, fmt.Sprint("a lower limit of the resource ", c.Int(1), " (setrlimit)"))
	}
	answer(c, 3, old)
}

// kill can only reach the process itself.
func (p *Process) kill(c *native.Call, signal int) {
	switch pid := c.Int(0); {
	case signal < 0 || signal > 64:
		c.Fail(unix.EINVAL)
	case pid != ProcessID && pid != 0 && pid != -ProcessID:
		c.Fail(unix.ESRCH)
	default:
		if signal != 0 {
			p.program.Signal(unix.Signal(signal))
		}
		c.Return(0)
	}
}

func (p *Process) uname(c *native.Call) {
	var u unix.Utsname
	copy(u.Sysname[:], "Linux")
	copy(u.Nodename[:len(u.Nodename)-1], p.Name)
	copy(u.Release[:], "6.1.0-lockstep")
	copy(u.Version[:], "#1")
	copy(u.Machine[:], map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH])
	answer(c, 0, u)
}
