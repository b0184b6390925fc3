//go:build linux && amd64

package ptrace

import (
	"fmt"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// thread is a real thread. Between its turns it is stopped or parked.
type thread struct {
	p    *process
	of   *linux.Thread
	id   int             // on the real machine
	regs unix.PtraceRegs // with which it goes on

	parked    bool              // see park.go
	call      *linux.Call       // at which it has stopped; nil once that has ended
	delivered bool              // the kernel has got the call
	calledAt  time.Duration     // when the kernel got it
	owed      time.Duration     // how long it must pause before it goes on
	fault     *linux.SignalInfo // at which it has stopped
	displaced *span             // where the turn has removed mappings of the kernel; may be nil
	doomed    bool              // the frame of a handler cannot be written or read
	spins     int               // how many turns in a row have ended in a loop that waits
	readings  int64             // shared.readings between its turns
	stack     signalStack
	trace     [2]uint64 // for linux.Turn.Trace
}

// stop is why a thread has stopped: a signal, or one of these.
type stop int

const (
	atCall  stop = stop(unix.SIGTRAP) | unix.PTRACE_EVENT_SECCOMP<<8
	atTrap  stop = stop(unix.SIGTRAP)
	atTimer stop = stop(unix.SIGVTALRM)
	atEnd   stop = -1 // the real machine has killed the process
	inSpin  stop = -2 // see spin.go
	atPark  stop = -3 // see park.go

	notStopped stop = 0
)

// noCall in Orig_rax makes Linux skip the system call at which a thread has stopped.
const noCall = ^uint64(0)

// request makes a request of ptrace. It only fails if the process was killed, which the next stop tells.
func (t *thread) request(request int, address uintptr, data unsafe.Pointer) {
	t.halt()
	_, _, _ = unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.id), address, uintptr(data), 0, 0)
}

func (t *thread) getRegs(r *unix.PtraceRegs) { t.request(unix.PTRACE_GETREGS, 0, unsafe.Pointer(r)) }

func (t *thread) setRegs(r *unix.PtraceRegs) { t.request(unix.PTRACE_SETREGS, 0, unsafe.Pointer(r)) }

// awaited returns the id for waitFor while the thread runs its program.
func (t *thread) awaited() int {
	if t == t.p.first && len(t.p.threads) > 1 {
		// If the real machine kills the process, Linux reports its first thread only after the others.
		return -t.p.group
	}
	return t.id
}

func (t *thread) wait() stop { return t.waitFor(t.id, 0) }

// waitFor waits until the thread stops, and notes the ends of other threads that the id of wait4 includes. It does not tell
// Go's scheduler that it waits, because handing the work to another thread would cost more than most turns.
func (t *thread) waitFor(which int, options uintptr) stop {
	for t.id != 0 {
		var status unix.WaitStatus
		id, _, errno := unix.RawSyscall6(unix.SYS_WAIT4, uintptr(which), uintptr(unsafe.Pointer(&status)), unix.WALL|options, 0, 0, 0)
		switch {
		case errno == unix.EINTR:
		case errno != 0:
			t.p.forget(t.id)
		case id == 0:
			return notStopped
		case !status.Stopped():
			t.p.forget(int(id))
		case int(id) == t.id:
			return stop(status >> 8)
		default: // a real signal has reached a parked thread
			_ = unix.PtraceCont(int(id), 0) // it only fails if the process was killed
		}
	}
	return atEnd
}

// setID is called when the real thread exists.
func (t *thread) setID(id int) { t.id, t.p.byID[id] = id, t }

// forget is called when a real thread is gone.
func (d *driver) forget(id int) {
	if t := d.byID[id]; t != nil {
		t.id = 0
		delete(d.byID, id)
	}
}

// runStub lets the thread execute a function of the stub with some registers, and reports whether it has got to its end.
func (t *thread) runStub(function int, r *unix.PtraceRegs) bool {
	r.Rip, r.Orig_rax = stubFunction(function), noCall
	r.Rcx = r.Rip
	t.start(unix.PTRACE_CONT, r)
	return t.awaitStub(t.id)
}

func (t *thread) awaitStub(which int) bool {
	for {
		if s := t.await(which); s == atPark || s == atEnd || s.isFault() { // a fault means that the program has unmapped the stub
			return s == atPark
		}
		t.request(unix.PTRACE_CONT, 0, nil)
	}
}

// real makes a real system call in the thread.
func (t *thread) real(number uint64, args ...uint64) int64 {
	c, r := realCallOf(number, args...), t.regs
	r.Rax, r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9 = number, c.args[0], c.args[1], c.args[2], c.args[3], c.args[4], c.args[5]
	if !t.runStub(stubOne, &r) {
		return -int64(unix.ESRCH)
	}
	return int64(t.p.shared.parking.regs.Rax)
}

func realCallOf(number uint64, args ...uint64) realCall {
	c := realCall{number: number}
	copy(c.args[:], args)
	return c
}

// realCalls makes several real system calls with one stop. They find the data at dataAddress. It returns the error of
// the first one that has failed.
func (t *thread) realCalls(data []byte, calls ...realCall) error {
	s, r := t.p.shared, t.regs
	if len(calls) > len(s.calls) || len(data) > len(s.data) {
		return unix.E2BIG
	}
	copy(s.data[:], data)
	copy(s.calls[:], calls)
	r.Rbx, r.R12 = callsAddress, callsAddress+uint64(len(calls))*uint64(unsafe.Sizeof(realCall{}))
	if !t.runStub(stubBatch, &r) {
		return unix.ESRCH
	}
	for _, c := range s.calls[:len(calls)] {
		if c.result < 0 {
			return fmt.Errorf("system call %d: %w", c.number, unix.Errno(-c.result))
		}
	}
	return nil
}

// patch overwrites code, which the process itself may not write.
func (t *thread) patch(address uint64, code []byte) {
	t.halt()
	t.p.space.dropCopies()
	_, _ = unix.PtracePokeText(t.id, uintptr(address), code) // it only fails if the process was killed
}
