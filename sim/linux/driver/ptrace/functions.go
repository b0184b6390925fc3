//go:build linux && amd64

package ptrace

import (
	"bytes"
	"debug/elf"
	"slices"
	"sort"

	"golang.org/x/arch/x86/x86asm"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// functions tells where the functions of an object begin and end. It uses the table for unwinding stacks, .eh_frame_hdr,
// which stripped programs have too. Go's programs and hand-written assembly often lack it.
type functions struct {
	object *object
	base   uint64 // the address of .eh_frame_hdr, to which the entries are relative
	table  []byte // sorted entries
}

type functionEntry struct{ start, description int32 }

const entryBytes = 8

func functionsOf(o *object) (f functions) {
	usual := [4]byte{1, 0x1b, 0x03, 0x3b} // the version and the encodings, which all linkers use
	var header struct {
		format        [4]byte
		frames, count uint32
	}
	const headerBytes = 12
	for _, s := range o.segments {
		if s.Type == uint32(elf.PT_GNU_EH_FRAME) && o.read(s.Off, linux.BytesOf(&header)) && header.format == usual &&
			uint64(header.count)*entryBytes <= min(s.Filesz, linux.MemoryBytes) {
			table := make([]byte, int(header.count)*entryBytes)
			if o.read(s.Off+headerBytes, table) {
				return functions{object: o, base: s.Vaddr, table: table}
			}
		}
	}
	return f
}

// startOf returns where the function begins that has an address of the file.
func (f functions) startOf(address uint64) (start uint64, known bool) {
	entry := func(i int) functionEntry { return linux.ValueOf[functionEntry](f.table[i*entryBytes:]) }
	i := sort.Search(len(f.table)/entryBytes, func(i int) bool { return f.base+uint64(entry(i).start) > address }) - 1
	if i < 0 {
		return 0, false
	}
	start, at := f.base+uint64(entry(i).start), f.base+uint64(entry(i).description)
	var description struct {
		length, common uint32
		start          int32 // relative to this field, in the usual encoding
		bytes          uint32
	}
	for _, s := range f.object.loaded() {
		if at-s.Vaddr < s.Filesz && f.object.read(at-s.Vaddr+s.Off, linux.BytesOf(&description)) {
			return start, at+8+uint64(description.start) == start && address-start < uint64(description.bytes)
		}
	}
	return 0, false
}

var endBranch = []byte{0xf3, 0x0f, 0x1e, 0xfa} // endbr64, which the decoder does not know

// leadsTo reports whether the instructions of a function certainly lead to an opcode with its prefixes.
func leadsTo(function []byte, opcode int) bool {
	at := 0
	for at < opcode && !arePrefixes(function[at:opcode]) {
		n := certainBytes(function[at:])
		if n == 0 {
			return false
		}
		at += n
	}
	return at <= opcode
}

// certainBytes returns the length of the first instruction, or 0. It gives up at vector instructions, of which the decoder
// does not know all lengths.
func certainBytes(text []byte) int {
	vectorPrefixes := []byte{0xc4, 0xc5, 0x62, 0x8f}
	inst, err := x86asm.Decode(text, 64)
	switch {
	case bytes.HasPrefix(text, endBranch):
		return len(endBranch)
	case isRandom(text): // the decoder does not know rdseed
		return bytes.Index(text, randomOpcode) + len(randomOpcode) + 1
	case err != nil || inst.Op == 0 || slices.Contains(vectorPrefixes, text[0]):
		return 0
	}
	return inst.Len
}
