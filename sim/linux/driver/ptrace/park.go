//go:build linux && amd64

package ptrace

import (
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// A stop under ptrace costs the simulator four system calls. So a thread that reaches the stub's function park saves its
// registers in shared memory and sleeps at a futex, which costs half as much. Such a thread is parked. Any request of ptrace
// turns that into a real stop first, and the program cannot tell the two apart.
//
// The simulator sleeps at a futex, too. If the thread makes a real stop instead of parking, SIGCHLD interrupts that sleep.

// parking is the part of the shared memory through which the simulator and a thread take turns.
type parking struct {
	regs   unix.PtraceRegs // only the general registers and the flags; the thread goes on at Rcx, as after a system call
	state  atomic.Uint32
	thread uint32 // the real id of the running thread, or 0 if it must stop instead of sleeping
}

const (
	futexCount     = 2048
	parkingAddress = sharedAddress + uint64(unsafe.Offsetof(shared{}.parking))

	futexWait, futexWake = 0, 1
)

// The values of parking.state.
const (
	stateRunning = iota
	stateAwaited // the thread must wake the simulator
	stateSaved   // parking.regs has the thread's registers
)

// longestSleep limits the delay if SIGCHLD comes just before the simulator sleeps.
const longestSleep = 5 * time.Millisecond

func futex(word *atomic.Uint32, operation, value uintptr, timeout *unix.Timespec) unix.Errno {
	_, _, errno := unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), operation, value, uintptr(unsafe.Pointer(timeout)), 0, 0)
	return errno
}

// start lets the thread run with some registers. The caller must then call await.
func (t *thread) start(request int, r *unix.PtraceRegs) {
	if r.Rip != r.Rcx {
		t.halt()
	}
	t.p.space.dropCopies()
	t.allowParking(t.p.space.redirected > 0)
	if t.parked {
		t.unpark(r)
		return
	}
	t.p.flushWrites()
	t.setRegs(r)
	t.request(request, 0, nil)
}

// allowParking must be called before the thread runs.
func (t *thread) allowParking(allowed bool) {
	signalStops(allowed)
	t.p.shared.parking.state.Store(stateRunning)
	t.p.shared.parking.thread = 0
	if allowed {
		t.p.shared.parking.thread = uint32(t.id)
	}
}

func (t *thread) unpark(r *unix.PtraceRegs) {
	const all = 1<<31 - 1
	t.p.shared.parking.regs = *r
	t.p.handOverWrites()
	t.parked = false
	word := &t.p.shared.futexes[t.id%futexCount]
	word.Store(uint32(t.id))
	_ = futex(word, futexWake, all, nil) // it only fails for a wrong address
}

// await waits until the thread parks or stops. The argument is that of waitFor.
func (t *thread) await(which int) stop {
	for {
		s := t.awaitAny(which)
		if !s.isFault() || t.p.space.redirected == 0 || !t.skipCopy() {
			return s
		}
	}
}

func (t *thread) awaitAny(which int) stop {
	p := &t.p.shared.parking
	if p.thread == 0 {
		s := t.waitFor(which, 0)
		if s == atTrap && p.state.Load() == stateSaved {
			return atPark
		}
		return s
	}
	timeout := unix.NsecToTimespec(int64(longestSleep))
	for polled := t.id; p.state.Load() != stateSaved; {
		if s := t.waitFor(polled, unix.WNOHANG); s != notStopped {
			return s
		}
		p.state.CompareAndSwap(stateRunning, stateAwaited)
		if futex(&p.state, futexWait, stateAwaited, &timeout) == unix.ETIMEDOUT {
			polled = which // looking at a whole group is slow
		}
	}
	t.parked = true
	return atPark
}

// halt turns a parked thread into one that is stopped under ptrace.
func (t *thread) halt() {
	if !t.parked {
		return
	}
	r := unix.PtraceRegs{Rcx: stubFunction(stubPark)}
	t.allowParking(false)
	t.unpark(&r)
	if t.awaitStub(t.awaited()) {
		t.getRegs(&r)
		t.regs.Fs_base = r.Fs_base // a program can change these two without a call
		t.regs.Gs_base = r.Gs_base
	}
}

// takeRegs reads the registers of a thread that has just stopped. At a redirected call, they are as at the original one.
func (t *thread) takeRegs(s stop) {
	if s != atPark {
		t.getRegs(&t.regs)
		return
	}
	t.keepCopies()
	r := &t.regs
	saved := &t.p.shared.parking.regs
	copy(linux.BytesOf(r), linux.BytesOf(saved)[:unsafe.Offsetof(r.Orig_rax)])
	r.Rsp = saved.Rsp
	r.Eflags = saved.Eflags
	r.R11 = saved.Eflags
	r.Rip = saved.Rcx
	r.Orig_rax = saved.Rax
	r.Rax = ^uint64(unix.ENOSYS - 1) // its negative, as Linux has it
}

// mayPark reports whether an instruction is on the way from a redirected call to the futex, or back.
func mayPark(address uint64) bool {
	return address >= stubFunction(stubPark) && address < stubFunction(stubOne)
}

// stopSignals knows whether Linux sends this process a SIGCHLD for each stop of a program.
var stopSignals struct {
	sync.Mutex

	off bool
}

// signalStops switches these signals on or off. They make a stop a quarter dearer. Children that exit always send one.
func signalStops(on bool) {
	const noSignalForStops = 1 // SA_NOCLDSTOP
	stopSignals.Lock()
	defer stopSignals.Unlock()
	if on != stopSignals.off {
		return
	}
	stopSignals.off = !on
	var action linux.Action
	if _, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGCHLD), 0, uintptr(unsafe.Pointer(&action)), 8, 0, 0); errno != 0 {
		return // the run is only slower
	}
	action.Flags &^= noSignalForStops
	if !on {
		action.Flags |= noSignalForStops
	}
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGCHLD), uintptr(unsafe.Pointer(&action)), 0, 8, 0, 0)
}
