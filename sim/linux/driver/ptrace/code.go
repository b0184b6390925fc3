//go:build linux && amd64

package ptrace

import (
	"cmp"
	"debug/elf"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/ianlancetaylor/demangle"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// code is an executable mapping of a file.
type code struct {
	address, bytes uint64
	offset         uint64 // in the file
	file           *image
}

// image is what is known about a program or a library. Each part is worked out when it is first needed.
type image struct {
	content io.ReaderAt
	name    string // without its folder

	segments     func() []elf.Prog64 // those with code
	symbols      func() []symbol     // sorted
	functions    func() functions
	replacements func() []replacement
	callers      sync.Map // what is known about offsets that were found on stacks
	nops         sync.Map // the results of nopsNear
}

// symbol is a function.
type symbol struct {
	name          string
	offset, bytes uint64 // in the file
}

// images has the real files by their content, which a linux.Root opens only once.
var images sync.Map

func imageOf(file linux.Executable) *image {
	if known, is := images.Load(file.ReaderAt); is {
		return known.(*image)
	}
	i := &image{content: file.ReaderAt, name: path.Base(file.Name)}
	headers := sync.OnceValue(func() *object {
		o := &object{file: file}
		o.readHeaders() // another file has no segments
		return o
	})
	i.segments = sync.OnceValue(func() []elf.Prog64 {
		return slices.DeleteFunc(headers().loaded(), func(s elf.Prog64) bool { return elf.ProgFlag(s.Flags)&elf.PF_X == 0 })
	})
	i.symbols = sync.OnceValue(i.readSymbols)
	i.replacements = sync.OnceValue(i.findReplacements)
	i.functions = sync.OnceValue(func() functions { return functionsOf(headers()) })
	if file.Real != "" {
		images.Store(file.ReaderAt, i)
	}
	return i
}

func (i *image) readSymbols() (all []symbol) {
	file, err := elf.NewFile(i.content)
	if err != nil {
		return nil
	}
	static, _ := file.Symbols() // most programs lack them
	dynamic, _ := file.DynamicSymbols()
	for _, one := range slices.Concat(dynamic, static) {
		for _, s := range i.segments() {
			if elf.ST_TYPE(one.Info) == elf.STT_FUNC && one.Section != elf.SHN_UNDEF && one.Value-s.Vaddr < s.Filesz {
				all = append(all, symbol{name: one.Name, offset: one.Value - s.Vaddr + s.Off, bytes: one.Size})
			}
		}
	}
	// Of several names for one function, the shortest is mostly the public one.
	slices.SortStableFunc(all, func(a, b symbol) int { return cmp.Or(cmp.Compare(a.offset, b.offset), len(b.name)-len(a.name)) })
	return all
}

// isC reports whether the image is a C library, or a part of one.
func (i *image) isC() bool {
	return slices.ContainsFunc([]string{"libc.so", "libc-", "libpthread", "ld-musl"}, func(start string) bool { return strings.HasPrefix(i.name, start) })
}

func (i *image) isLoader() bool { return strings.HasPrefix(i.name, "ld-") }

// addressOf returns where an offset of the file is mapped.
func (c code) addressOf(offset uint64) (address uint64, mapped bool) {
	return c.address + offset - c.offset, offset-c.offset < c.bytes
}

// addCode prepares code that has just been mapped.
func (t *thread) addCode(c code) {
	t.p.space.code = append(t.p.space.code, c)
	t.p.space.codeEnd = max(t.p.space.codeEnd, c.address+c.bytes)
	t.replaceInstructions(c)
	if c.file.isC() {
		t.watchLocks(c)
	}
}

// codeAt returns the newest mapping of code that has an address.
func (s *space) codeAt(address uint64) (_ code, exists bool) {
	if address < lowestAddress || address >= s.codeEnd { // as most words on a stack are
		return code{}, false
	}
	for _, c := range slices.Backward(s.code) {
		if address-c.address < c.bytes {
			return c, true
		}
	}
	return code{}, false
}

// describe names an address as "function+0x1f in file", or as "file+0x1f" without a symbol. A return address may lie
// just behind its function, so the caller also gives one that is inside.
func (c code) describe(address, inside uint64) string {
	offset, symbols := address-c.address+c.offset, c.file.symbols()
	i, _ := slices.BinarySearchFunc(symbols, inside-c.address+c.offset+1, func(s symbol, offset uint64) int { return cmp.Compare(s.offset, offset) })
	if i > 0 && offset-symbols[i-1].offset <= symbols[i-1].bytes {
		name := demangle.Filter(symbols[i-1].name, demangle.NoParams, demangle.NoTemplateParams) // of C++ and Rust
		return fmt.Sprintf("%s+%#x in %s", name, offset-symbols[i-1].offset, c.file.name)
	}
	return fmt.Sprintf("%s+%#x", c.file.name, offset)
}
