//go:build linux && amd64

package ptrace

import (
	"bytes"
	"math/bits"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/arch/x86/x86asm"
	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// A thread that waits for another one in a loop without a system call would never end its turn. A real timer interrupts
// it, at a moment that differs between runs. So the interruption may only have an effect if the moment does not matter:
// if the loop has come back to the same registers and the same memory, and would therefore go round for ever. The thread
// is then left at a fixed point of the loop.

const (
	timerInterval = 4 * time.Millisecond // of processor time
	hangLimit     = 10 * time.Second
)

// How many instructions a loop may have. Stepping through a long one takes a tenth of a second, so that is tried seldom.
const (
	shortLoop = 48
	longLoop  = 2048
)

// hangs begins linux.Exit.Hang.
const hangs = "it has computed for 10s without a system call or a look at the clock\n"

// startTimer starts the timer of the thread's process.
func (t *thread) startTimer() error {
	interval := unix.NsecToTimeval(int64(timerInterval))
	return t.realCalls(linux.BytesOf(&unix.Itimerval{Interval: interval, Value: interval}), realCallOf(unix.SYS_SETITIMER, unix.ITIMER_VIRTUAL, dataAddress))
}

// spinPause returns how long a thread pauses that has been found waiting so many times in a row. Finding that takes
// real time, so the pauses grow.
func spinPause(times int) time.Duration { return 100 * time.Microsecond << min(2*(times-1), 10) }

// watchdog counts how often the timer has interrupted one turn.
type watchdog struct{ ticks uint }

func (w *watchdog) hangs() bool { return time.Duration(w.ticks)*timerInterval > hangLimit }

// look is called when the timer has stopped the thread. It returns atTimer if the thread is to go on, inSpin, or a stop that
// has come in between. Long computations are looked at less and less often, and later in a process that has had many.
func (w *watchdog) look(t *thread) stop {
	w.ticks++
	firstLook := uint(2) << min(t.p.vainLooks/4, 3)
	if w.ticks < firstLook || (bits.OnesCount(w.ticks) > 1 && w.ticks%64 != 0) {
		return atTimer
	}
	t.p.vainLooks++
	longest := shortLoop
	if w.ticks == 64 || w.ticks%512 == 0 {
		longest = longLoop
	}
	first, s := t.goRound(longest)
	if s != inSpin {
		return s
	}
	second, s := t.goRound(longest)
	if s != inSpin {
		return s
	}
	if !slices.EqualFunc(first, second, state.equal) {
		return atTimer
	}
	least := slices.MinFunc(first, func(a, b state) int { return bytes.Compare(linux.BytesOf(&a.regs), linux.BytesOf(&b.regs)) })
	for range slices.IndexFunc(first, func(one state) bool { return one.regs == least.regs }) {
		if s := t.step(); s != atTrap {
			return s
		}
	}
	t.p.vainLooks = 0
	return inSpin
}

// state is all that the next instruction of a thread may depend on.
type state struct {
	regs   unix.PtraceRegs
	floats [floatBytes]byte
	memory []byte
}

func (s state) equal(other state) bool {
	return s.regs == other.regs && s.floats == other.floats && bytes.Equal(s.memory, other.memory)
}

func (t *thread) step() stop {
	for {
		t.request(unix.PTRACE_SINGLESTEP, 0, nil)
		if s := t.waitFor(t.awaited(), 0); s != atTimer {
			return s
		}
	}
}

// goRound steps through the thread until its registers are as they were, and then returns inSpin and the states on the way.
func (t *thread) goRound(longest int) (round []state, _ stop) {
	const resumeFlag = 1 << 16
	for len(round) <= longest {
		var s state
		t.getRegs(&s.regs)
		s.regs.Orig_rax, s.regs.Eflags = noCall, s.regs.Eflags&^resumeFlag
		if len(round) > 0 && s.regs == round[0].regs {
			return round, inSpin
		}
		var known bool
		if s.memory, known = t.operands(&s.regs); !known {
			break
		}
		t.request(unix.PTRACE_GETFPREGS, 0, unsafe.Pointer(&s.floats))
		round = append(round, s)
		if stopped := t.step(); stopped != atTrap {
			return nil, stopped
		}
	}
	return nil, atTimer
}

// operands returns the memory that the next instruction may use. It returns false for instructions that it does not know,
// and for those that would notice or disturb the stepping.
func (t *thread) operands(r *unix.PtraceRegs) (memory []byte, known bool) {
	if mayPark(r.Rip) {
		return nil, false
	}
	text := t.instruction(r)
	if bytes.HasPrefix(text, endBranch) { // it does nothing
		return nil, true
	}
	inst, err := x86asm.Decode(text, 64)
	if err != nil || slices.Contains([]x86asm.Op{0, x86asm.SYSCALL, x86asm.INT, x86asm.PUSHF, x86asm.PUSHFQ, x86asm.POPF, x86asm.POPFQ}, inst.Op) {
		return nil, false
	}
	addresses := []uint64{r.Rsp - 8}
	for _, arg := range inst.Args {
		m, is := arg.(x86asm.Mem)
		if !is {
			continue
		}
		base, baseKnown := valueOf(r, m.Base, inst.Len)
		index, indexKnown := valueOf(r, m.Index, inst.Len)
		if !baseKnown || !indexKnown || m.Segment == x86asm.GS {
			return nil, false
		}
		if m.Segment == x86asm.FS {
			base += r.Fs_base
		}
		displacement := int64(int32(m.Disp))
		addresses = append(addresses, base+index*uint64(m.Scale)+uint64(displacement))
	}
	for _, address := range addresses {
		part := make([]byte, 16)
		t.p.transfer(unix.SYS_PROCESS_VM_READV, address, part)
		memory = append(memory, part...)
	}
	return memory, true
}

// valueOf returns the value of a register in an address.
func valueOf(r *unix.PtraceRegs, register x86asm.Reg, instructionBytes int) (value uint64, known bool) {
	switch {
	case register == 0:
		return 0, true
	case register == x86asm.RIP:
		return r.Rip + uint64(instructionBytes), true
	case register >= x86asm.RAX && register <= x86asm.R15:
		return *numbered(r)[register-x86asm.RAX], true
	}
	return 0, false
}
