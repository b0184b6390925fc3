//go:build linux && (amd64 || arm64)

package native

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Driver implements linux.Driver for the programs that Build makes.
type Driver struct {
	Seed uint64
	// Printed gets what Go's runtime prints, such as a panic.
	Printed func([]byte)
	// Delayed gets a slow place that has delayed a goroutine for the first time.
	Delayed func(place string)
	// Cover must be set for a program that was built with -cover, and is nil otherwise.
	Cover *Cover
}

// These fail to compile if the shared memory and the kernel disagree.
var (
	_ = [1]struct{}{}[simDescriptors-linux.Descriptors]
	_ = [1]struct{}{}[simNumbers-linux.Numbers]
	_ = [1]struct{}{}[simMemoryBytes-linux.MemoryBytes]
	_ = [1]struct{}{}[simString-linux.String]
	_ = [1]struct{}{}[simMessage-linux.Message]
)

// HangLimit is for how much processor time a program may compute without doing anything that takes virtual time.
const HangLimit = simHangSeconds * time.Second

// process is a real process that runs in turns. It implements linux.Task, and all its optional interfaces but Cloner.
type process struct {
	Driver

	thread *linux.Thread // the only one
	memory *simMemory
	mapped []byte

	pid        int // 0 once the process is gone
	wake, done int
	bell       [1]byte
	status     syscall.WaitStatus
	places     map[uint64]place // by the hashes of the callers
	cover      covering
}

var _ interface {
	linux.Mapper
	linux.Streamer
	linux.Debugger
	linux.Coverer
	linux.Delayer
} = (*process)(nil)

// Start implements linux.Driver.
func (d Driver) Start(t *linux.Thread, program linux.Program) (_ linux.Task, err error) {
	p := &process{Driver: d, thread: t, wake: -1, done: -1, places: map[uint64]place{}}
	t.Process.PassSignals()
	var theirs []int
	defer func() {
		closeAll(theirs...)
		if err != nil {
			p.Kill()
			p.Close()
			err = fmt.Errorf("%s cannot be started: %w", program.Path, err)
		}
	}()
	memory, err := memoryFile(int64(unsafe.Sizeof(*p.memory)))
	if theirs = append(theirs, memory); err != nil {
		return nil, err
	}
	if p.mapped, err = unix.Mmap(memory, 0, int(unsafe.Sizeof(*p.memory)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		return nil, err
	}
	p.memory = (*simMemory)(unsafe.Pointer(&p.mapped[0]))
	p.describe()
	wake, done := [2]int{-1, -1}, [2]int{-1, -1}
	null, err := unix.Open("/dev/null", unix.O_RDWR|unix.O_CLOEXEC, 0)
	err = errors.Join(err, unix.Pipe2(wake[:], unix.O_CLOEXEC), unix.Pipe2(done[:], unix.O_CLOEXEC))
	if p.wake, p.done, theirs = wake[1], done[0], append(theirs, null, wake[0], done[1]); err != nil {
		return nil, err
	}
	files := []uintptr{
		uintptr(null), uintptr(null), uintptr(null),
		simMemoryFD: uintptr(memory), simMappingsFD: uintptr(t.Process.Memory()), simWakeFD: uintptr(wake[0]), simDoneFD: uintptr(done[1]),
	}
	onLastingThread(func() {
		p.pid, err = syscall.ForkExec(program.Path, program.Args, &syscall.ProcAttr{
			Env: program.Env, Files: files, Sys: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL},
		})
	})
	if err != nil {
		return nil, err
	}
	shareCores(p.pid)
	// These fail if the user has lower limits already.
	_ = unix.Prlimit(p.pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: simMemoryBytes, Max: simMemoryBytes}, nil)
	_ = unix.Prlimit(p.pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil)
	return p, nil
}

// describe tells the program what it has to know about system calls.
func (p *process) describe() {
	m := p.memory
	m.seed, m.filterLength = p.Seed, uint64(copy(m.filter[:], filter()))
	for number := range uintptr(simNumbers) {
		for i, input := range linux.Inputs(number) {
			m.inputs[number][i] = uint16(input)
		}
		if result, is := linux.Constant(number); is {
			m.constants[number] = result + 1
			m.ignored[number] = linux.IgnoredIfConstant(number)
		}
	}
}

func memoryFile(bytes int64) (int, error) {
	fd, err := unix.MemfdCreate("lockstep", unix.MFD_CLOEXEC)
	if err != nil {
		return -1, err
	}
	return fd, unix.Ftruncate(fd, bytes)
}

func closeAll(fds ...int) {
	for _, fd := range fds {
		if fd >= 0 {
			_ = unix.Close(fd) // no data can be lost
		}
	}
}

// lastingThread runs functions on a thread that ends only with the simulator, because Linux kills a program when the
// thread that has started it ends.
var lastingThread = sync.OnceValue(func() chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		// Programs inherit this from the thread. Without it, the addresses of their first stacks differ between runs.
		const noRandomAddresses = 0x40000
		_, _, _ = syscall.RawSyscall(unix.SYS_PERSONALITY, noRandomAddresses, 0, 0) // a container may forbid it
		for f := range work {
			f()
		}
	}()
	return work
})

func onLastingThread(f func()) {
	done := make(chan struct{})
	lastingThread() <- func() {
		defer close(done)
		f()
	}
	<-done
}

// RealID implements linux.Task.
func (p *process) RealID() int { return p.pid }

func (p *process) reap() {
	for {
		if _, err := syscall.Wait4(p.pid, &p.status, 0, nil); !errors.Is(err, syscall.EINTR) {
			break
		}
	}
	p.pid = 0
}

// Kill implements linux.Task. It also frees the files of the process and nearly all its memory.
func (p *process) Kill() {
	p.killNow()
	closeAll(p.wake, p.done)
	p.wake, p.done = -1, -1
	if p.mapped != nil {
		_ = unix.Madvise(p.mapped, unix.MADV_REMOVE) // otherwise Close frees it
	}
}

func (p *process) killNow() {
	if p.pid != 0 {
		_ = unix.Kill(p.pid, unix.SIGKILL) // it may have ended by itself
		p.reap()
	}
}

// Close implements linux.Task.
func (p *process) Close() {
	if p.mapped != nil {
		_ = unix.Munmap(p.mapped) // fails only for a wrong address
		p.mapped, p.memory = nil, nil
	}
}
