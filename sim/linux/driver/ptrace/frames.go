//go:build linux && amd64

package ptrace

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// signalStack is a stack_t: the stack for handlers that sigaltstack has set.
type signalStack struct {
	address uint64
	flags   uint64
	bytes   uint64 // 0 if there is none
}

const (
	onSignalStack   = 1 // SS_ONSTACK
	noSignalStack   = 2 // SS_DISABLE
	usesSignalStack = 0x08000000
)

// seenFrom returns the stack with the flags that a thread with this stack pointer is told.
func (s signalStack) seenFrom(pointer uint64) signalStack {
	switch {
	case s.bytes == 0:
		s.flags = noSignalStack
	case pointer > s.address && pointer-s.address <= s.bytes:
		s.flags = onSignalStack
	default:
		s.flags = 0
	}
	return s
}

func (t *thread) sigaltstack(args [6]uint64) int64 {
	old := t.stack.seenFrom(t.regs.Rsp)
	if args[0] != 0 {
		var wanted signalStack
		switch {
		case !t.p.Read(args[0], linux.BytesOf(&wanted)):
			return -int64(unix.EFAULT)
		case old.flags == onSignalStack:
			return -int64(unix.EPERM)
		case wanted.flags&noSignalStack != 0:
			wanted = signalStack{}
		}
		t.stack = wanted
	}
	if args[1] != 0 {
		t.p.Write(args[1], linux.BytesOf(&old))
	}
	return 0
}

// frame is what a handler finds on its stack. It has the layout of Linux's rt_sigframe, followed by the floating-point
// registers. The larger vector registers stay with the driver, so that the frame is the same on all processors.
type frame struct {
	returnAddress uint64

	// This is the ucontext_t.
	flags, _  uint64
	stack     signalStack
	registers [18]uint64
	segments  uint64
	_         [3]uint64
	address   uint64 // of a fault
	floatsAt  uint64
	_         [8]uint64
	mask      linux.SignalSet

	info   linux.SignalInfo
	floats [floatBytes]byte
}

// floatBytes is the part of the processor's extended state that has the registers of x87 and SSE.
const (
	floatBytes     = 512
	usedFloatBytes = 416
)

// inFrameOrder returns the registers in the order of a sigcontext.
func inFrameOrder(r *unix.PtraceRegs) [18]*uint64 {
	return [...]*uint64{
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
		&r.Rdi, &r.Rsi, &r.Rbp, &r.Rbx, &r.Rdx, &r.Rax, &r.Rcx, &r.Rsp, &r.Rip, &r.Eflags,
	}
}

// extendedState returns the floating-point and vector registers.
func (t *thread) extendedState() []byte {
	state := make([]byte, 16<<10)
	vector := unix.Iovec{Base: &state[0], Len: uint64(len(state))}
	t.request(unix.PTRACE_GETREGSET, unix.NT_X86_XSTATE, unsafe.Pointer(&vector))
	return state[:vector.Len]
}

func (t *thread) setExtendedState(state []byte) {
	t.request(unix.PTRACE_SETREGSET, unix.NT_X86_XSTATE, unsafe.Pointer(&unix.Iovec{Base: &state[0], Len: uint64(len(state))}))
}

// faultAddress returns si_addr, which lies where other signals have their sender.
func faultAddress(info *linux.SignalInfo) uint64 {
	return uint64(uint32(info.PID)) | uint64(uint32(info.UID))<<32
}

// noteFault keeps the fault at which the thread has stopped for the kernel.
func (t *thread) noteFault() {
	t.fault = new(linux.SignalInfo)
	t.request(unix.PTRACE_GETSIGINFO, 0, unsafe.Pointer(t.fault))
	t.trace[1] = t.regs.Rip << 16
}

// Signal implements linux.Task.
func (p *process) Signal(of *linux.Thread, d linux.Delivery) {
	const redZone, directionFlag = 128, 1 << 10
	t := p.of[of]
	r := &t.regs
	f := frame{returnAddress: d.Action.Restorer, stack: t.stack.seenFrom(r.Rsp), segments: r.Cs | r.Ss<<48, mask: d.Mask, info: d.Info}
	top := r.Rsp - redZone
	if d.Action.Flags&usesSignalStack != 0 && f.stack.flags == 0 {
		top = f.stack.address + f.stack.bytes
	}
	at := (top-uint64(unsafe.Sizeof(f)))&^15 - 8 // as after a call
	for i, register := range inFrameOrder(r) {
		f.registers[i] = *register
	}
	state := t.extendedState()
	copy(f.floats[:], state[:usedFloatBytes])
	f.floatsAt, f.address = at+uint64(unsafe.Offsetof(f.floats)), faultAddress(&d.Info)
	if !p.Write(at, linux.BytesOf(&f)) { // the stack has overflowed
		t.doomed = true
		return
	}
	p.space.saved[at] = state
	r.Rip, r.Rsp, r.Rax = d.Action.Handler, at, 0
	r.Rdi, r.Rsi, r.Rdx = uint64(d.Info.Signal), at+uint64(unsafe.Offsetof(f.info)), at+uint64(unsafe.Offsetof(f.flags))
	r.Eflags &^= directionFlag
}

// sigreturn goes on where a handler has interrupted the thread, or where the handler has changed its frame to.
func (t *thread) sigreturn() {
	const presentAt, x87AndSSE = floatBytes, 3 // in the header of the extended state
	var f frame
	at := t.regs.Rsp - 8
	if !t.p.Read(at, linux.BytesOf(&f)) {
		t.doomed = true
		return
	}
	for i, register := range inFrameOrder(&t.regs) {
		*register = f.registers[i]
	}
	state := t.p.space.saved[at]
	delete(t.p.space.saved, at)
	if state == nil { // the program has moved the frame
		state = t.extendedState()
	}
	if [usedFloatBytes]byte(state) != [usedFloatBytes]byte(f.floats[:]) {
		state = append(f.floats[:usedFloatBytes:usedFloatBytes], state[usedFloatBytes:]...)
		state[presentAt] |= x87AndSSE
	}
	t.setExtendedState(state)
	t.of.SetMask(f.mask)
}
