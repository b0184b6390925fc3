//go:build linux && amd64

package ptrace

import (
	"bytes"
	"iter"
	"slices"
	"sync"

	"golang.org/x/arch/x86/x86asm"
	"golang.org/x/sys/unix"
)

// This file takes away the instructions whose results differ between runs.

const longestInstruction = 15

var (
	randomOpcode = []byte{0x0f, 0xc7} // rdrand and rdseed, if the next byte is at least firstRandomOperand
	// replacedOpcode takes its place. It is invalid, and no compiler writes it.
	replacedOpcode = []byte{0x0f, 0x04}
)

const firstRandomOperand = 0xf0

// replacement is an opcode that is overwritten when its file is mapped.
type replacement struct {
	offset uint64
	with   []byte
}

var textBuffers = sync.Pool{New: func() any { return new([]byte) }}

// findReplacements finds rdrand, rdseed and cpuid. Their bytes also occur by chance, within other instructions and in
// tables. So decoding from the start of their function must lead to them. Where that cannot be done, decoding from the
// bytes before must lead to rdrand or rdseed, and the code after it must look at the carry flag, which says whether it has
// succeeded.
//
// The C library and its loader keep their cpuid, because each start of a program executes it many times, and they make no
// use of the core's number.
func (i *image) findReplacements() (all []replacement) {
	buffer := textBuffers.Get().(*[]byte)
	defer textBuffers.Put(buffer)
	for _, s := range i.segments() {
		*buffer = slices.Grow(*buffer, int(s.Filesz))
		text := (*buffer)[:s.Filesz]
		n, _ := i.content.ReadAt(text, int64(s.Off)) // the missing bytes cannot be executed either
		text = text[:n]
		isCertain := func(at int) bool {
			start, is := i.functions().startOf(s.Vaddr + uint64(at))
			return is && start >= s.Vaddr && leadsTo(text[start-s.Vaddr:], at-int(start-s.Vaddr))
		}
		for at := range occurrences(text, randomOpcode) {
			if isRandom(text[at:]) && (beginsInstruction(text, at) && usesCarry(text[at+3:]) || isCertain(at)) {
				all = append(all, replacement{s.Off + uint64(at), replacedOpcode})
			}
		}
		if i.isC() || i.isLoader() {
			continue
		}
		for at := range occurrences(text, cpuidOpcode) {
			if beginsInstruction(text, at) && isCertain(at) {
				all = append(all, replacement{s.Off + uint64(at), replacedCPUID})
			}
		}
	}
	return all
}

// occurrences yields the offsets of an opcode of two bytes. It searches for the second, which is much rarer.
func occurrences(text, opcode []byte) iter.Seq[int] {
	return func(yield func(int) bool) {
		for at := 1; at < len(text); at++ {
			next := bytes.IndexByte(text[at:], opcode[1])
			if next < 0 {
				return
			}
			if at += next; text[at-1] == opcode[0] && !yield(at-1) {
				return
			}
		}
	}
}

// isRandom reports whether a text begins with rdrand or rdseed.
func isRandom(text []byte) bool {
	at := bytes.Index(text[:min(len(text), 4)], randomOpcode)
	return at >= 0 && at+2 < len(text) && arePrefixes(text[:at]) && text[at+2] >= firstRandomOperand
}

// instructionBytes returns the length of the first instruction, or 1 if it is not known.
func instructionBytes(text []byte) int {
	if inst, err := x86asm.Decode(text, 64); err == nil {
		return inst.Len
	}
	return 1
}

// beginsInstruction reports whether an opcode, with its prefixes, begins an instruction. Wherever decoding begins, it
// soon finds the true boundaries, so most beginnings agree.
func beginsInstruction(text []byte, opcode int) bool {
	const distance, tries = 64, 8
	agree := 0
	for try := range tries {
		at := max(opcode-distance-try, 0)
		for at < opcode && !arePrefixes(text[at:opcode]) {
			at += instructionBytes(text[at:])
		}
		if at <= opcode {
			agree++
		}
	}
	return agree > tries/2
}

const operandSizePrefix = 0x66

func isREX(b byte) bool { return b&0xf0 == 0x40 }

func arePrefixes(text []byte) bool {
	return len(text) <= 2 && !slices.ContainsFunc(text, func(b byte) bool { return b != operandSizePrefix && !isREX(b) })
}

// usesCarry reports whether one of the first few instructions depends on the carry flag.
func usesCarry(text []byte) bool {
	for range 4 {
		inst, err := x86asm.Decode(text, 64)
		if err != nil {
			return false
		}
		users := []x86asm.Op{x86asm.JB, x86asm.JAE, x86asm.SETB, x86asm.SETAE, x86asm.CMOVB, x86asm.CMOVAE, x86asm.ADC, x86asm.SBB}
		if slices.Contains(users, inst.Op) {
			return true
		}
		text = text[inst.Len:]
	}
	return false
}

func (t *thread) replaceInstructions(c code) {
	for _, one := range c.file.replacements() {
		if address, mapped := c.addressOf(one.offset); mapped {
			t.patch(address, one.with)
		}
	}
}

// numbered returns the registers in the order in which instructions number them.
func numbered(r *unix.PtraceRegs) [16]*uint64 {
	return [...]*uint64{
		&r.Rax, &r.Rcx, &r.Rdx, &r.Rbx, &r.Rsp, &r.Rbp, &r.Rsi, &r.Rdi,
		&r.R8, &r.R9, &r.R10, &r.R11, &r.R12, &r.R13, &r.R14, &r.R15,
	}
}

// instruction returns the bytes at the instruction pointer.
func (t *thread) instruction(r *unix.PtraceRegs) []byte {
	text := make([]byte, longestInstruction)
	return text[:t.p.transfer(unix.SYS_PROCESS_VM_READV, r.Rip, text)]
}

// emulate carries out the instruction at which the thread has got a signal, if it is one that was taken away.
func (t *thread) emulate(s stop) bool {
	text := t.instruction(&t.regs)
	switch {
	case s == stop(unix.SIGILL):
		return t.emulateCPUID(text) || t.emulateRandom(text)
	case s != stop(unix.SIGSEGV):
		return false
	case bytes.HasPrefix(text, []byte{0x0f, 0x31}): // rdtsc
		t.regs.Rip += 2
	case bytes.HasPrefix(text, []byte{0x0f, 0x01, 0xf9}): // rdtscp
		t.regs.Rip += 3
		t.regs.Rcx = 0
	default:
		return false
	}
	t.p.chargeReading()
	t.p.shared.now += int64(callCost) // a loop that waits for the counter must not need too many stops
	ticks := uint64(t.p.shared.now)   // at 1 GHz
	t.regs.Rax, t.regs.Rdx = ticks&0xffffffff, ticks>>32
	return true
}

func (t *thread) emulateRandom(text []byte) bool {
	const wide, upperRegisters = 8, 1   // bits of a REX prefix
	const carry, resultFlags = 1, 0x8d5 // bits of Eflags
	at := bytes.Index(text, replacedOpcode)
	if at < 0 || at+2 >= len(text) || !arePrefixes(text[:at]) {
		return false
	}
	var rex byte
	if at > 0 && isREX(text[at-1]) {
		rex = text[at-1]
	}
	register, value := numbered(&t.regs)[text[at+2]&7|rex&upperRegisters<<3], t.p.random.Uint64()
	switch {
	case rex&wide != 0:
		*register = value
	case text[0] == operandSizePrefix:
		*register = *register&^0xffff | value&0xffff
	default:
		*register = value & 0xffffffff
	}
	t.regs.Eflags = t.regs.Eflags&^resultFlags | carry
	t.regs.Rip += uint64(at + 3)
	return true
}
