//go:build linux && amd64

package ptrace

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/arch/x86/x86asm"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Most programs have no frame pointers. So a stack is searched for addresses that follow a call instruction, and some
// of these may be left over from functions that have returned.

// placeBytes is how much of a stack is searched for the site of a call.
const placeBytes = 512

// caller is a return address.
type caller struct {
	name string // empty if the address is none
	inC  bool   // it is in the C library
}

// callerAt describes an address.
func (s *space) callerAt(address uint64) caller {
	c, isCode := s.codeAt(address)
	if !isCode {
		return caller{}
	}
	offset := address - c.address + c.offset
	if known, is := c.file.callers.Load(offset); is {
		return known.(caller)
	}
	var found caller
	before := make([]byte, 7)
	if _, err := c.file.content.ReadAt(before, int64(offset)-int64(len(before))); err == nil && endsWithCall(before) {
		found = caller{name: c.describe(address, address-1), inC: c.file.isC()}
	}
	c.file.callers.Store(offset, found)
	return found
}

func endsWithCall(text []byte) bool {
	for ; len(text) > 1; text = text[1:] {
		if inst, err := x86asm.Decode(text, 64); err == nil && inst.Op == x86asm.CALL && inst.Len == len(text) {
			return true
		}
	}
	return false
}

// callers returns the names of the first return addresses in the top of the thread's stack, which it reads into a buffer.
func (t *thread) callers(most int, stack []byte, withC bool) (names []string) {
	stack = stack[:t.p.readSome(t.regs.Rsp, stack)&^7]
	for word := range slices.Chunk(stack, 8) {
		if c := t.p.space.callerAt(binary.LittleEndian.Uint64(word)); c.name != "" && (withC || !c.inC) {
			names = append(names, c.name)
		}
		if len(names) == most {
			break
		}
	}
	return names
}

// Place implements linux.Debugger.
func (p *process) Place(c *linux.Call) string {
	return strings.Join(p.of[c.Thread()].callers(2, make([]byte, placeBytes), false), " from ")
}

// Caller implements linux.Debugger.
func (p *process) Caller(c *linux.Call) string {
	name := c.Thread().Process.Name()
	if callers := p.of[c.Thread()].callers(1, make([]byte, 1024), false); len(callers) > 0 {
		return name + " at " + callers[0]
	}
	return name
}

// Stacks implements linux.Debugger.
func (p *process) Stacks() string {
	var text strings.Builder
	for _, t := range p.threads {
		fmt.Fprintf(&text, "thread %d of %s", t.of.ID, t.of.Process.Name())
		if t.call != nil {
			fmt.Fprintf(&text, ", in %s", linux.CallName(t.call.Number))
		}
		text.WriteString(":\n")
		if c, is := p.space.codeAt(t.regs.Rip); is {
			fmt.Fprintf(&text, "\t%s\n", c.describe(t.regs.Rip, t.regs.Rip))
		}
		for _, name := range t.callers(8, make([]byte, 8<<10), true) {
			fmt.Fprintf(&text, "\t%s\n", name)
		}
	}
	return text.String()
}
