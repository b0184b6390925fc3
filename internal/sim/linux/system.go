//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/native"
)

// init defines the calls about the process, its machine and the time.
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
	define(unix.SYS_PRLIMIT64, func(_ *Process, c *native.Call) { answer(c, 3, limit(c.Int(1))) })
	define(unix.SYS_GETRLIMIT, func(_ *Process, c *native.Call) { answer(c, 1, limit(c.Int(0))) })
	define(unix.SYS_GETRUSAGE, func(_ *Process, c *native.Call) { answer(c, 1, unix.Rusage{}) })
	define(unix.SYS_UNAME, (*Process).uname)
	define(unix.SYS_SYSINFO, func(p *Process, c *native.Call) {
		answer(c, 0, unix.Sysinfo_t{
			Uptime: int64(p.Clock.Monotonic() / time.Second), Totalram: native.MemoryBytes, Freeram: native.MemoryBytes / 2, Procs: 1, Unit: 1,
		})
	})
	define(unix.SYS_SCHED_GETAFFINITY, func(_ *Process, c *native.Call) {
		c.Put(c.Args[2], []byte{1, 0, 0, 0, 0, 0, 0, 0}[:min(c.Args[1], 8)])
		c.Return(8)
	})
	define(unix.SYS_GETTIMEOFDAY, func(p *Process, c *native.Call) { answer(c, 0, unix.NsecToTimeval(p.Clock.Wall())) })
	define(unix.SYS_CLOCK_GETTIME, func(p *Process, c *native.Call) {
		now := int64(p.Clock.Monotonic())
		if id := c.Int(0); id == unix.CLOCK_REALTIME || id == unix.CLOCK_REALTIME_COARSE || id == unix.CLOCK_TAI {
			now = p.Clock.Wall()
		}
		answer(c, 1, unix.NsecToTimespec(now))
	})
	define(unix.SYS_NANOSLEEP, func(p *Process, c *native.Call) {
		lasts := native.ValueOf[unix.Timespec](c.In[0])
		p.Clock.AfterFunc(time.Duration(lasts.Nano()), func() { c.Return(0) })
	}, native.Fixed(16))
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
