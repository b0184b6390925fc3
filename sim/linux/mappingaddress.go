//go:build linux && (amd64 || arm64)

package linux

import (
	"io"

	"golang.org/x/sys/unix"
)

// A program may map a file among the addresses of its Loader, mostly into memory that it has reserved there. The Loader
// then says when the program unmaps or replaces it. But nobody learns of mprotect and madvise, which Linux carries out.

// allAddresses is above the end of each mapping.
const allAddresses = 1 << 62

// isKernelRange reports whether a range lies among the addresses that the kernel gives out.
func isKernelRange(address, bytes uint64) bool {
	return address >= FirstAddress && address < 2*FirstAddress && bytes <= 2*FirstAddress-address
}

// canMapAt reports whether a mapping can replace whatever is in a range.
func canMapAt(p *Process, address, bytes uint64) bool {
	loader, loads := p.task.(Loader)
	return isKernelRange(address, bytes) || (loads && loader.Owns(address, bytes))
}

// isVacant reports whether a mapping fits into a range without replacing anything.
func isVacant(p *Process, address, bytes uint64) bool {
	if isKernelRange(address, bytes) {
		return !p.HasMappings(address, bytes)
	}
	loader, loads := p.task.(Loader)
	return loads && loader.IsFree(address, bytes)
}

// isOfLoader reports whether a range belongs to the process's Loader, which has mapped something there.
func isOfLoader(p *Process, address, bytes uint64) bool {
	loader, loads := p.task.(Loader)
	return loads && loader.Owns(address, bytes) && !loader.IsFree(address, bytes)
}

// HasMappings reports whether the kernel has mapped something in a range. A driver may ask during a turn.
func (p *Process) HasMappings(address, bytes uint64) bool {
	parts, _ := p.mappings.within(address, bytes)
	return len(parts) > 0
}

// ForgetMappings tells the kernel that a Loader has unmapped or replaced a range of whole pages.
func (p *Process) ForgetMappings(address, bytes uint64) {
	for _, m := range p.mappings.cut(address, bytes) {
		m.release()
	}
}

// finishMmap adds the mapping where a call of mmap wants it, and ends the call.
func finishMmap(p *Process, c *Call, m mapping) {
	wish := c.Args[0] &^ (pageBytes - 1)
	flags := c.Int(3)
	switch {
	case isVacant(p, wish, m.bytes):
		m.address = wish
	case flags&unix.MAP_FIXED_NOREPLACE != 0:
		m.retain()
		m.release() // this frees a new mirror
		c.Fail(unix.EEXIST)
		return
	case flags&unix.MAP_FIXED != 0:
		m.address = wish
	}
	c.Return(p.addMapping(m))
}

// mapReal carries out mmap for a file of the Root. The kernel need not know of that mapping, unless the program wants it
// among the kernel's addresses. There, it gets a copy.
func mapReal(p *Process, c *Call, m mapping, o *openHost) {
	if c.Int(3)&fixedFlags == 0 || !isKernelRange(c.Args[0], m.bytes) {
		result := p.task.(Loader).MapReal(c, Executable{ReaderAt: o.content, Name: "/" + o.name, Real: o.special.host.path})
		if result > 0 {
			p.ForgetMappings(uint64(result), m.bytes)
		}
		c.Return(result)
		return
	}
	content, err := io.ReadAll(io.NewSectionReader(o.content, m.offset, int64(m.bytes)))
	if err != nil {
		c.Fail(unix.EIO)
		return
	}
	if m.mirror = p.memory.newMirror(); m.mirror == nil {
		c.Fail(unix.ENOMEM)
		return
	}
	m.shared = !m.private
	m.mirror.write(content, m.offset)
	finishMmap(p, c, m)
}
