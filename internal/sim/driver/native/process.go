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
)

// Calls is what a program has to know about system calls, by their numbers.
type Calls struct {
	Inputs    map[uintptr][]Input
	Constants map[uintptr]int32 // results that are always the same, and not negative
}

// Options describe a process.
type Options struct {
	Binary    string // made by Build
	Args, Env []string
	Seed      uint64
	Calls     Calls
	// Waiting is called when something begins to wait for the next turn.
	Waiting func()
}

// MemoryBytes limits the memory that Go's runtime has in a process, and also the pages that the program has touched in
// its own mappings. Beyond it, the program ends.
const MemoryBytes = simMemoryBytes

// HangLimit is for how much processor time a program may compute without doing anything that takes virtual time.
const HangLimit = simHangSeconds * time.Second

// Process is a real process that runs in turns.
type Process struct {
	memory *simMemory
	mapped []byte

	pid                  int // 0 once the process is gone
	wake, done, mappings int
	bell                 [1]byte
	waiting              func()
	status               syscall.WaitStatus
	places               map[uint64]place // by the hashes of the callers
}

// Start starts a process, which does nothing before its first turn.
func Start(o Options) (_ *Process, err error) {
	p := &Process{wake: -1, done: -1, mappings: -1, waiting: o.Waiting, places: map[uint64]place{}}
	var theirs []int
	defer func() {
		closeAll(theirs...)
		if err != nil {
			p.Close()
			err = fmt.Errorf("%s cannot be started: %w", o.Binary, err)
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
	p.describe(o)
	if p.mappings, err = memoryFile(MappingsBytes); err != nil {
		return nil, err
	}
	wake, done := [2]int{-1, -1}, [2]int{-1, -1}
	null, err := unix.Open("/dev/null", unix.O_RDWR|unix.O_CLOEXEC, 0)
	err = errors.Join(err, unix.Pipe2(wake[:], unix.O_CLOEXEC), unix.Pipe2(done[:], unix.O_CLOEXEC))
	if p.wake, p.done, theirs = wake[1], done[0], append(theirs, null, wake[0], done[1]); err != nil {
		return nil, err
	}
	files := []uintptr{
		uintptr(null), uintptr(null), uintptr(null),
		simMemoryFD: uintptr(memory), simMappingsFD: uintptr(p.mappings), simWakeFD: uintptr(wake[0]), simDoneFD: uintptr(done[1]),
	}
	onLastingThread(func() {
		p.pid, err = syscall.ForkExec(o.Binary, o.Args, &syscall.ProcAttr{
			Env: o.Env, Files: files, Sys: &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL},
		})
	})
	if err != nil {
		return nil, err
	}
	shareCores(p.pid)
	// These fail if the user has lower limits already.
	_ = unix.Prlimit(p.pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: MemoryBytes, Max: MemoryBytes}, nil)
	_ = unix.Prlimit(p.pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil)
	return p, nil
}

func (p *Process) describe(o Options) {
	m := p.memory
	m.seed, m.filterLength = o.Seed, uint64(copy(m.filter[:], filter()))
	for number, inputs := range o.Calls.Inputs {
		for i, input := range inputs {
			m.inputs[number][i] = uint16(input)
		}
	}
	for number, result := range o.Calls.Constants {
		m.constants[number] = result + 1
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
		// Programs inherit this from the thread. Without it, the addresses of their arguments differ between runs.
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

// ID returns the id of the process on the real machine, or 0 if it is gone.
func (p *Process) ID() int { return p.pid }

// Kill ends the process. Its streams and Mappings can still be used, without any effect on it.
func (p *Process) Kill() {
	if p.pid != 0 {
		_ = unix.Kill(p.pid, unix.SIGKILL) // it may have ended by itself
		p.reap()
	}
}

func (p *Process) reap() {
	for {
		if _, err := syscall.Wait4(p.pid, &p.status, 0, nil); !errors.Is(err, syscall.EINTR) {
			break
		}
	}
	p.pid = 0
}

// Release kills the process and frees its files and nearly all its memory. Streams and calls can still be used,
// without any effect, until Close.
func (p *Process) Release() {
	p.Kill()
	closeAll(p.wake, p.done, p.mappings)
	p.wake, p.done, p.mappings = -1, -1, -1
	if p.mapped != nil {
		_ = unix.Madvise(p.mapped, unix.MADV_REMOVE) // otherwise Close frees it
	}
}

// Close is Release, after which nothing of the process may be used.
func (p *Process) Close() {
	if p.Release(); p.mapped != nil {
		_ = unix.Munmap(p.mapped) // fails only for a wrong address
		p.mapped, p.memory = nil, nil
	}
}
