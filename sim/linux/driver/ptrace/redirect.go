//go:build linux && amd64

package ptrace

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"golang.org/x/sys/unix"
)

// A frequent system call of the C library is redirected to the stub, where its thread parks. The instruction syscall has
// only room for a short jump. That leads into a long nop nearby, as compilers write them for alignment, and from there to
// a trampoline:
//
//	syscall  becomes  jmp 1
//	nop      becomes  jmp 2;  1: jmp trampoline;  2:
//	trampoline:       rcx = the address after syscall;  jmp park
//
// No instruction moves, so all other jumps and all stopped threads find what they expect.

const (
	syscallBytes   = 2
	shortJump      = 0xeb
	shortJumpBytes = 2

	frequentCalls = 6 // a redirection costs about as much as it saves in so many calls

	trampolinesAddress = resumeAddress + 64
	trampolineBytes    = 16
	mostTrampolines    = (resumeAddress + pageBytes - trampolinesAddress) / trampolineBytes
)

// nop is an instruction without effect that has room for both jumps.
type nop struct {
	distance int // from the end of the instruction syscall
	text     []byte
}

func isLongNop(text []byte) bool {
	const prefixes = "\x66\x2e"
	plain := string(bytes.TrimLeft(text, prefixes))
	return plain == "\x0f\x1f\x80\x00\x00\x00\x00" || plain == "\x0f\x1f\x84\x00\x00\x00\x00\x00"
}

// countStop is called when the filter has stopped the thread, and redirects the call if it is frequent.
func (t *thread) countStop(number uint64) {
	s := t.p.space
	after := t.regs.Rip
	s.stops[after]++
	// Unwinders recognize the frame of a handler by the code of its sigreturn.
	if s.stops[after] != frequentCalls || s.redirected == mostTrampolines || number == unix.SYS_RT_SIGRETURN {
		return
	}
	c, isCode := s.codeAt(after)
	if !isCode || (!c.file.isC() && !c.file.isLoader()) {
		return
	}
	for _, n := range c.file.nopsNear(after - c.address + c.offset) {
		if t.redirect(after, n) {
			return
		}
	}
}

// redirect leads the call before an address through a nop, unless another call uses that, or the stub is too far away.
func (t *thread) redirect(after uint64, n nop) bool {
	address := after + uint64(n.distance)
	trampoline := trampolinesAddress + t.p.space.redirected*trampolineBytes
	there := jump(address+shortJumpBytes, trampoline)
	present := make([]byte, len(n.text))
	if there == nil || !t.p.Read(address, present) || !bytes.Equal(present, n.text) {
		return false
	}
	text := binary.LittleEndian.AppendUint64([]byte{0x48, 0xb9}, after) // mov to rcx
	text = append(text, jump(trampoline+uint64(len(text)), stubFunction(stubPark))...)
	if !t.p.Write(trampoline, text) {
		return false
	}
	t.p.space.redirected++
	t.patch(address, append([]byte{shortJump, byte(len(n.text) - shortJumpBytes)}, there...))
	t.patch(after-syscallBytes, []byte{shortJump, byte(n.distance + shortJumpBytes)})
	return true
}

// nopsNear returns the nops that a short jump reaches from the system call before an offset, the nearest first.
func (i *image) nopsNear(after uint64) []nop {
	if known, is := i.nops.Load(after); is {
		return known.([]nop)
	}
	start := i.boundaryBefore(after - syscallBytes)
	text := make([]byte, after-start+math.MaxInt8+longestInstruction)
	n, _ := i.content.ReadAt(text, int64(start)) // the file may end before
	found := findNops(text[:n], int(after-start))
	i.nops.Store(after, found)
	return found
}

// boundaryBefore returns where an instruction certainly begins, if possible a short jump or more before the one at an offset.
func (i *image) boundaryBefore(offset uint64) uint64 {
	const step = 16
	for _, s := range i.segments() {
		for back := uint64(-math.MinInt8); back > 0 && offset-s.Off < s.Filesz; back -= step {
			if start, is := i.functions().startOf(offset - s.Off + s.Vaddr - back); is && start >= s.Vaddr {
				return start - s.Vaddr + s.Off
			}
		}
	}
	return offset
}

// findNops decodes a text. It returns nothing unless that leads to a system call which ends at the index after.
func findNops(text []byte, after int) (found []nop) {
	hasCall := false
	for at := 0; at < len(text); {
		n := certainBytes(text[at:])
		if n == 0 {
			break
		}
		one := nop{distance: at - after, text: text[at : at+n]}
		if reach := one.distance + shortJumpBytes; reach == int(int8(reach)) && isLongNop(one.text) {
			found = append(found, one)
		}
		at += n
		hasCall = hasCall || (at == after && string(one.text) == "\x0f\x05")
	}
	if !hasCall {
		return nil
	}
	slices.SortStableFunc(found, func(a, b nop) int { return max(a.distance, -a.distance) - max(b.distance, -b.distance) })
	return found
}
