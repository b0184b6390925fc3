//go:build linux && amd64

package ptrace

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// process is a real process. All are children of the simulator. It implements linux.Task.
type process struct {
	*driver

	id      int // on the real machine; 0 once it is killed
	group   int // the real process group, which its children share
	first   *thread
	threads []*thread // those that have not ended, in the order of their creation
	of      map[*linux.Thread]*thread
	space   *space
	polling polling
	failed  bool // the real machine has not given it the memory that the kernel has asked for

	vainLooks      int           // how often in a row the watchdog has found no loop that waits
	readingsPaidAt time.Duration // when the process will have earned the long readings of the clock that it has had
}

var _ interface {
	linux.Cloner
	linux.Mapper
	linux.Loader
	linux.Limiter
	linux.Debugger
	linux.Delayer
	linux.LateWriter
} = (*process)(nil)

// Start implements linux.Driver.
func (d *driver) Start(t *linux.Thread, program linux.Program) (linux.Task, error) {
	plan, err := planLoading(t.Process, program)
	if err != nil {
		return nil, err
	}
	p := &process{driver: d, of: map[*linux.Thread]*thread{}, space: plan.space}
	p.first = p.newThread(t)
	if err = p.spawn(t.Process.Memory()); err == nil {
		err = plan.load(p.first, t.Process.User(), program)
	}
	if err != nil {
		p.Kill()
		if errors.Is(err, unix.ENOMEM) { // the program is larger than the limit
			return nil, unix.ENOMEM
		}
		return nil, err
	}
	p.ApplyLimits()
	return p, nil
}

func (p *process) newThread(of *linux.Thread) *thread {
	t := &thread{p: p, of: of}
	p.threads, p.of[of] = append(p.threads, t), t
	return t
}

// errNoTracing says why programs cannot run on some machines.
var errNoTracing = errors.New("this machine does not let a process trace its children. That happens below strace or a debugger, " +
	"under an emulator such as Rosetta or QEMU's user mode, and with kernel.yama.ptrace_scope above 1; use a machine or a container without these")

// spawn starts the real process with nothing but the stub and the shared page, and confines it.
func (p *process) spawn(memory int) (err error) {
	files := []uintptr{memoryFD: uintptr(memory), sharedFD: uintptr(p.fd), fileFD: uintptr(p.stub)}
	p.id, err = syscall.ForkExec(fmt.Sprint("/proc/self/fd/", fileFD), []string{"lockstep-program"}, &syscall.ProcAttr{
		Dir: "/", Files: files, Sys: &syscall.SysProcAttr{Ptrace: true, Setpgid: true, Pdeathsig: syscall.SIGKILL},
	})
	if errors.Is(err, unix.EPERM) || errors.Is(err, unix.ENOSYS) {
		return errNoTracing
	} else if err != nil {
		return fmt.Errorf("a real process cannot be started: %w", err)
	}
	t := p.first
	p.group = p.id
	t.setID(p.id)
	const options = unix.PTRACE_O_EXITKILL | unix.PTRACE_O_TRACESECCOMP | unix.PTRACE_O_TRACECLONE | unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACESYSGOOD
	if t.wait() != atTrap || unix.PtraceSetOptions(t.id, options) != nil {
		return errNoTracing
	}
	p.limitMemory()
	_ = unix.Prlimit(p.id, unix.RLIMIT_CORE, &unix.Rlimit{}, nil) // lowering a limit cannot fail
	var mask linux.SignalSet
	t.request(unix.PTRACE_SETSIGMASK, unsafe.Sizeof(mask), unsafe.Pointer(&mask))
	t.getRegs(&t.regs)
	t.regs = unix.PtraceRegs{Cs: t.regs.Cs, Ss: t.regs.Ss, Eflags: t.regs.Eflags, Orig_rax: noCall}
	if result := t.real(unix.SYS_MMAP, sharedAddress, sharedBytes, readWrite, unix.MAP_SHARED|unix.MAP_FIXED, sharedFD, 0); result < 0 {
		return fmt.Errorf("a real process cannot map memory: %w", unix.Errno(-result))
	}
	return t.confine()
}

// overflows reports whether the machine has more than linux.MemoryBytes of shared memory and mapped files, to which no
// real limit applies. It only looks now and then.
func (d *driver) overflows(m *linux.Machine) bool {
	const every, blockBytes = 256, 512
	d.turns++
	var stat unix.Stat_t
	return d.turns%every == 0 && unix.Fstat(m.Memory(), &stat) == nil && stat.Blocks*blockBytes > linux.MemoryBytes
}

func (t *thread) confine() error {
	program := filter()
	header := [2]uint64{uint64(len(program)), dataAddress + 16} // a sock_fprog
	data := slices.Clone(linux.BytesOf(&header))
	for i := range program {
		data = append(data, linux.BytesOf(&program[i])...)
	}
	err := t.realCalls(data,
		realCallOf(unix.SYS_CLOSE, fileFD),
		realCallOf(unix.SYS_MMAP, resumeAddress, pageBytes, readWrite|unix.PROT_EXEC, anonymous),
		realCallOf(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1),
		realCallOf(unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_SIGSEGV),
		realCallOf(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, dataAddress),
	)
	if err != nil {
		return fmt.Errorf("this machine cannot confine a process with seccomp, which needs Linux 4.17 or newer and no emulator: %w", err)
	}
	return t.startTimer()
}

// Clone implements linux.Cloner. Linux knows nothing of ids, of waiting, or of the child's stack.
func (p *process) Clone(c *linux.Call, child *linux.Thread, how linux.Clone) (linux.Task, error) {
	parent, home := p.of[c.Thread()], p
	flags := how.Flags & (unix.CLONE_VM | unix.CLONE_FS | unix.CLONE_FILES | unix.CLONE_SIGHAND | unix.CLONE_THREAD)
	if flags&unix.CLONE_THREAD == 0 {
		flags |= unix.CLONE_PARENT | uint64(unix.SIGCHLD)
		home = &process{driver: p.driver, group: p.group, of: map[*linux.Thread]*thread{}, space: p.space}
	}
	if flags&unix.CLONE_VM == 0 {
		home.space = p.space.clone()
	}
	parent.halt() // the child needs all of its registers
	id := parent.real(unix.SYS_CLONE, flags)
	if id < 0 {
		return nil, unix.Errno(-id)
	}
	t := home.newThread(child)
	t.setID(int(id))
	t.regs = parent.regs
	t.regs.Rax = 0
	if how.Stack != 0 {
		t.regs.Rsp = how.Stack
	}
	if how.Flags&unix.CLONE_SETTLS != 0 {
		t.regs.Fs_base = how.TLS
	}
	t.wait() // it begins stopped
	if home == p {
		return p, nil
	}
	home.id, home.first, t.stack = t.id, t, parent.stack
	return home, t.startTimer()
}

// EndThread implements linux.Cloner. The first thread only stays stopped, because the process has its id.
func (p *process) EndThread(of *linux.Thread) {
	t := p.of[of]
	delete(p.of, of)
	p.threads = slices.DeleteFunc(p.threads, func(other *thread) bool { return other == t })
	if t != p.first {
		t.real(unix.SYS_EXIT)
	}
}

// RealID implements linux.Task.
func (p *process) RealID() int { return p.id }

// Kill implements linux.Task.
func (p *process) Kill() {
	if p.id == 0 {
		return
	}
	if p.first.id != 0 { // otherwise the id may be that of another process by now
		_ = unix.Kill(p.id, unix.SIGKILL)
	}
	for _, t := range p.threads {
		for t != p.first && t.wait() != atEnd {
		}
	}
	for p.first.wait() != atEnd { // Linux reports it after all others
	}
	p.id = 0
}

// Close implements linux.Task.
func (*process) Close() {}
