//go:build linux && amd64

package ptrace

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
)

// Virtual times. Computing takes none.
const (
	callCost    = 2 * time.Microsecond   // on average
	yieldCost   = 50 * time.Microsecond  // so that a loop around sched_yield soon gets what it waits for
	longestTurn = 100 * time.Microsecond // of a thread that watches the clock
)

// Run implements linux.Task.
func (p *process) Run(of *linux.Thread, at linux.Clocks) linux.Turn {
	t, s := p.of[of], p.shared
	s.now, s.wall = int64(max(at.Now, p.now)), at.Wall-int64(at.Now)
	s.turnEnd = s.now + int64(longestTurn)
	s.slowFactor, s.slowBelow = p.slow.filter()
	t.trace = [2]uint64{uint64(of.ID)}
	var turn linux.Turn
	var pause time.Duration
	switch {
	case p.failed || p.overflows(of.Process.Machine):
		turn.Exit = &linux.Exit{Status: syscall.WaitStatus(unix.SIGKILL), Overflows: true}
	case t.doomed:
		turn.Exit = &linux.Exit{Status: syscall.WaitStatus(unix.SIGSEGV), Stack: p.Stacks()}
	case t.call == nil && t.owed > 0:
		pause, t.owed = t.owed, 0
	case t.call == nil: // otherwise it was woken while it waits
		s.readings = max(t.readings, p.leastReadings())
		s.mostDoublings = p.mostDoublings()
		pause, turn.Exit = t.run()
		t.readings = s.readings
	}
	// The cost varies, so that the order of threads depends on the seed.
	p.now = time.Duration(s.now) + callCost/2 + time.Duration(p.random.Int64N(int64(callCost)))
	turn.Now, turn.Trace = p.now, linux.BytesOf(&t.trace)
	if t.call == nil && t.fault == nil {
		turn.Next = p.now + pause
	}
	return turn
}

// run executes the thread until it needs the kernel, or should let others run for a while.
func (t *thread) run() (pause time.Duration, exit *linux.Exit) {
	spins := t.spins
	t.spins = 0
	var watch watchdog
	for t.start(runRequest(), &t.regs); ; {
		s := t.await(t.awaited())
		if s == atTimer {
			if s = watch.look(t); watch.hangs() {
				t.getRegs(&t.regs)
				return 0, &linux.Exit{Status: syscall.WaitStatus(unix.SIGKILL), Hang: hangs + t.p.Stacks()}
			}
		}
		if s == atEnd {
			return 0, &linux.Exit{Status: syscall.WaitStatus(unix.SIGKILL), Lost: true}
		}
		isCall := s == atCall || s == beforeCall || s == atPark
		if !isCall && s != inSpin && !s.isFault() { // a signal from the real machine means nothing, and is dropped
			t.request(runRequest(), 0, nil)
			continue
		}
		t.takeRegs(s)
		number := t.regs.Orig_rax
		t.regs.Orig_rax = noCall
		switch {
		case s == atCall && t.passes(number):
			t.request(runRequest(), 0, nil)
			continue
		case isCall && s != atCall && t.passBeforeCall(number):
			t.start(runRequest(), &t.regs)
			continue
		case isCall:
			if s == atCall {
				t.countStop(number)
			}
			if pause, ends := t.answer(number); ends {
				return pause, nil
			}
		case s == inSpin:
			t.spins = spins + 1
			return spinPause(t.spins), nil
		case s == atTrap && t.isInStub():
			if pause := t.atLock(); pause > 0 {
				return pause, nil
			}
		case !t.emulate(s):
			t.noteFault()
			return 0, nil
		}
		if t.p.shared.now >= t.p.shared.turnEnd {
			return 0, nil
		}
		t.start(runRequest(), &t.regs)
	}
}

func (s stop) isFault() bool {
	switch unix.Signal(s) {
	case unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGFPE, unix.SIGTRAP:
		return true
	default:
		return false
	}
}

func (t *thread) isInStub() bool { return t.regs.Rip-stubAddress < pageBytes }

func (t *thread) args() [6]uint64 {
	r := &t.regs
	return [6]uint64{r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9}
}

// passes reports whether Linux may carry out the call at which the thread has stopped.
func (t *thread) passes(number uint64) bool {
	args := t.args()
	if number != unix.SYS_MUNMAP || !t.isUnknownToKernel(args[0], args[1]) || args[0]%pageBytes != 0 {
		return false
	}
	t.p.space.remove(args[0], wholePages(args[1]))
	return true
}

// answer carries out the calls that concern only the thread and its private memory, and keeps the others for the kernel.
// It reports whether the turn ends.
func (t *thread) answer(number uint64) (pause time.Duration, ends bool) {
	args := t.args()
	var result int64
	switch {
	case number == unix.SYS_MMAP && isPrivateMapping(args):
		result = t.mapAnonymous(args)
	case number == unix.SYS_MUNMAP && isPrivate(args[0], args[1]):
		result = t.unmap(args[0], args[1])
	case number == unix.SYS_MREMAP && t.isUnknownToKernel(args[0], args[1]):
		result = t.remap(args)
	case number == unix.SYS_BRK:
		result = t.brk(args[0])
	case number == unix.SYS_ARCH_PRCTL:
		result = t.archPrctl(args)
	case number == unix.SYS_SIGALTSTACK:
		result = t.sigaltstack(args)
	case number == unix.SYS_RT_SIGRETURN:
		t.sigreturn()
		return 0, true // another signal may be due
	case number == unix.SYS_SCHED_YIELD:
		t.regs.Rax = 0
		return yieldCost, true
	default:
		t.call, t.delivered = &linux.Call{Number: uintptr(number), Args: args}, false
		t.trace[1] = number | sim.Mix(t.regs.Rip, t.regs.Rsp, args[0])<<16 // further arguments may be leftovers in registers
		t.p.countCall(t.call)
		return 0, true
	}
	t.regs.Rax = uint64(result)
	t.p.shared.now += int64(callCost)
	return 0, t.displaced != nil
}

func (t *thread) archPrctl(args [6]uint64) int64 {
	const setGS, setFS, getFS, getGS = 0x1001, 0x1002, 0x1003, 0x1004
	t.halt() // a parked thread keeps these registers to itself
	switch args[0] {
	case setFS:
		t.regs.Fs_base = args[1]
	case setGS:
		t.regs.Gs_base = args[1]
	case getFS:
		t.p.Write(args[1], linux.BytesOf(&t.regs.Fs_base))
	case getGS:
		t.p.Write(args[1], linux.BytesOf(&t.regs.Gs_base))
	default:
		t.of.Process.Declined("other options of arch_prctl than those for FS and GS")
		return -int64(unix.EINVAL)
	}
	return 0
}

// Deliver implements linux.Task.
func (p *process) Deliver(of *linux.Thread) {
	t := p.of[of]
	if gone := t.displaced; gone != nil {
		t.displaced = nil
		of.Process.ForgetMappings(gone.from, gone.to-gone.from)
	}
	if info := t.fault; info != nil {
		t.fault = nil
		of.Fault(*info)
	} else if t.call != nil && !t.delivered {
		t.delivered, t.calledAt = true, of.Process.Uptime()
		t.call.Tag[0] = uint64(t.call.Number) // the kernel may turn it into another one
		of.ReadAndHandle(t.call)
	}
}

// Finish implements linux.Task.
func (p *process) Finish(c *linux.Call, result int64) {
	t := p.of[c.Thread()]
	t.call = nil
	t.owed = p.polling.after(c.Tag[0], result, t.of.Process.Uptime()-t.calledAt)
	t.regs.Rax = uint64(result)
	if result == linux.Restart {
		t.regs.Rax, t.regs.Rip = c.Tag[0], t.regs.Rip-syscallBytes
	}
}
