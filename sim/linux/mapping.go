//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// FirstAddress is where the addresses begin at which the kernel maps files and shared memory. They end at twice this value.
const FirstAddress = 1 << 45

// addressSpace has the mappings of a process, sorted and without overlaps. The memory of its runtime is not part of it.
type addressSpace []mapping

// mapping shows a part of a mirror at an address.
type mapping struct {
	address, bytes uint64
	offset         int64
	protection     int
	private        bool // whether it is a copy of a file, whose stores do not reach that file
	shared         bool // whether it is memory without a file that other processes may have, too
	readOnly       bool // whether the file was opened only for reading
	mirror         *mirror
	file           *openFile            // nil for anonymous memory
	syncs          *diskmodel.SyncWatch // of the descriptor that was mapped
}

func (m mapping) end() uint64      { return m.address + m.bytes }
func (m mapping) endOffset() int64 { return m.offset + int64(m.bytes) }

func (m mapping) retain() {
	if m.file != nil {
		m.file.users++
	} else {
		m.mirror.users++
	}
}

func (m mapping) release() {
	if f := m.file; f != nil {
		f.inTurn(func(next func()) {
			f.collect(m.offset, m.endOffset())
			next()
		})
		f.drop()
	} else {
		m.mirror.release()
	}
}

// forbids reports whether a protection allows more than the file's descriptor did.
func (m mapping) forbids(protection int) bool {
	return protection&unix.PROT_WRITE != 0 && m.readOnly && !m.private
}

// watch must be called before the program gets the mapping's protection.
func (m mapping) watch() {
	mayWrite := m.protection&unix.PROT_WRITE != 0 || (!m.readOnly && !isKernelRange(m.address, m.bytes))
	if mayWrite && m.file != nil && m.file.ram == nil && !m.private {
		m.mirror.watch()
	}
}

func wholePages(bytes uint64) uint64 { return (bytes + pageBytes - 1) &^ (pageBytes - 1) }

// vacancy returns the lowest address with room for a mapping and a free page after it, or 0. Addresses are multiples
// of 64 KiB, which is the largest size that real pages have.
func (s addressSpace) vacancy(bytes uint64) uint64 {
	const alignment = 64 << 10
	address := uint64(FirstAddress)
	for _, m := range s.from(address) {
		if address+bytes < m.address {
			break
		}
		address = (m.end() + alignment) &^ (alignment - 1)
	}
	if address+bytes > 2*FirstAddress {
		return 0
	}
	return address
}

// split sees to it that no mapping crosses an address, and returns the index of the first one after it.
func (s *addressSpace) split(address uint64) int {
	all := *s
	i, _ := slices.BinarySearchFunc(all, address, func(m mapping, a uint64) int { return cmp.Compare(m.address, a) })
	if i > 0 && all[i-1].end() > address {
		rest := all[i-1]
		kept := address - rest.address
		all[i-1].bytes = kept
		rest.address, rest.bytes, rest.offset = address, rest.bytes-kept, rest.offset+int64(kept)
		rest.retain()
		*s = slices.Insert(all, i, rest)
	}
	return i
}

// from returns the mappings that end after an address.
func (s addressSpace) from(address uint64) addressSpace {
	i, _ := slices.BinarySearchFunc(s, address+1, func(m mapping, a uint64) int { return cmp.Compare(m.end(), a) })
	return s[i:]
}

// cut takes a range out of the address space. The caller must release the mappings that were there.
func (s *addressSpace) cut(address, bytes uint64) []mapping {
	from := s.split(address)
	to := s.split(address + bytes)
	gone := slices.Clone((*s)[from:to])
	*s = slices.Delete(*s, from, to)
	return gone
}

// within returns copies of the mappings in a range, cut to it, and whether they cover it.
func (s addressSpace) within(address, bytes uint64) (parts []mapping, covered bool) {
	missing := bytes
	for _, m := range s.from(address) {
		if m.address >= address+bytes {
			break
		}
		if from, to := max(m.address, address), min(m.end(), address+bytes); from < to {
			m.address, m.bytes, m.offset = from, to-from, m.offset+int64(from-m.address)
			parts, missing = append(parts, m), missing-m.bytes
		}
	}
	return parts, missing == 0
}

// addMapping maps at the mapping's address, or at a free one if that is 0. The result is that of a call.
func (p *Process) addMapping(m mapping) int64 {
	if m.retain(); m.address != 0 {
		p.removeMappings(m.address, m.bytes)
	} else if m.address = p.mappings.vacancy(m.bytes); m.address == 0 {
		m.release()
		return -int64(unix.ENOMEM)
	}
	flags := unix.MAP_SHARED
	if m.private || (m.readOnly && !isKernelRange(m.address, m.bytes)) { // there, nobody would refuse an mprotect
		flags = unix.MAP_PRIVATE | unix.MAP_NORESERVE
	}
	m.watch()
	p.task.(Mapper).Map(m.address, m.bytes, m.protection, flags, m.mirror.base+m.offset)
	i := p.mappings.split(m.address)
	p.mappings = slices.Insert(p.mappings, i, m)
	return int64(m.address)
}

func (p *Process) removeMappings(address, bytes uint64) {
	for _, m := range p.mappings.cut(address, bytes) {
		p.task.(Mapper).Unmap(m.address, m.bytes)
		m.release()
	}
}

const fixedFlags = unix.MAP_FIXED | unix.MAP_FIXED_NOREPLACE

func sysMmap(p *Process, c *Call) {
	flags := c.Int(3)
	m := mapping{bytes: wholePages(c.Args[1]), protection: c.Int(2)}
	fixed := flags&fixedFlags != 0
	_, maps := p.task.(Mapper)
	switch {
	case !maps:
		c.unknown()
	case c.Args[1] == 0 || (fixed && c.Args[0]%pageBytes != 0) || c.Args[5]%pageBytes != 0 || flags&(unix.MAP_SHARED|unix.MAP_PRIVATE) == 0:
		c.Fail(unix.EINVAL)
	case c.Args[1] > slotBytes || c.Args[5] > slotBytes-m.bytes || flags&unix.MAP_HUGETLB != 0:
		c.Fail(unix.ENOMEM)
	case flags&unix.MAP_SYNC != 0 && flags&unix.MAP_ANONYMOUS == 0:
		c.Fail(unix.EOPNOTSUPP) // or the program would take the disk for persistent memory, and never sync
	case fixed && !canMapAt(p, c.Args[0], m.bytes):
		c.refuse("a mapping at an address that the simulator keeps for itself", unix.ENOMEM)
	case flags&unix.MAP_ANONYMOUS == 0:
		m.offset, m.private = int64(c.Args[5]), flags&unix.MAP_SHARED == 0
		mapFile(p, c, m)
	default:
		mapAnonymous(p, c, m)
	}
}

func mapAnonymous(p *Process, c *Call, m mapping) {
	_, forks := p.task.(Cloner)
	m.shared = c.Int(3)&unix.MAP_SHARED != 0
	m.private = forks && !m.shared
	m.readOnly = m.readOnly && m.shared
	if m.mirror = p.memory.newMirror(); m.mirror == nil {
		c.Fail(unix.ENOMEM)
		return
	}
	finishMmap(p, c, m)
}

func mapFile(p *Process, c *Call, m mapping) {
	d := described(p, c, 4)
	if d == nil {
		return
	}
	r, is := d.object.(*regular)
	host, isReal := d.object.(*openHost)
	isZero := !is && entryOf(d).name == "dev/zero"
	m.readOnly = !d.writable()
	switch {
	case !is && !isReal && !isZero:
		c.Fail(unix.ENODEV)
	case !d.readable() || m.forbids(m.protection):
		c.Fail(unix.EACCES)
	case isReal:
		mapReal(p, c, m, host)
	case isZero:
		mapAnonymous(p, c, m)
	default:
		r.inTurn(func(next func()) {
			if p.ended { // it was killed while the call waited
				c.Return(0)
			} else if err := r.load(); err != 0 {
				c.Fail(err)
			} else {
				m.file, m.mirror, m.syncs = r.openFile, r.mirror, r.watch
				noteRead(p.Machine, r.entry)
				finishMmap(p, c, m)
			}
			next()
		})
	}
}

func sysMremap(p *Process, c *Call, address, bytes uint64) {
	parts, covered := p.mappings.within(address, bytes)
	wanted := wholePages(c.Args[2])
	switch {
	case wanted == 0 || bytes == 0:
		c.Fail(unix.EINVAL)
	case !covered:
		c.Fail(unix.EFAULT)
	case c.Int(3)&^unix.MREMAP_MAYMOVE != 0 || wanted > bytes && (len(parts) > 1 || parts[0].private):
		c.refuse("this use of mremap", unix.EINVAL)
	case wanted <= bytes:
		p.removeMappings(address+wanted, bytes-wanted)
		c.Return(int64(address))
	case c.Int(3) == 0 || wanted > uint64(slotBytes-parts[0].offset):
		c.Fail(unix.ENOMEM)
	default:
		m := parts[0]
		if m.file == nil && !m.shared {
			m.mirror.erase(m.endOffset(), m.offset+int64(wanted))
		}
		m.address, m.bytes = 0, wanted
		result := p.addMapping(m)
		if result > 0 {
			p.removeMappings(address, bytes)
		}
		c.Return(result)
	}
}

func sysMprotect(p *Process, c *Call, address, bytes uint64) {
	protection := c.Int(2)
	switch parts, covered := p.mappings.within(address, bytes); {
	case protection&^(unix.PROT_READ|unix.PROT_WRITE|unix.PROT_EXEC) != 0: // the program would die of the real call
		c.Fail(unix.EINVAL)
	case !covered:
		c.refuse("mprotect of memory that does not come from mmap", unix.ENOMEM)
	case slices.ContainsFunc(parts, func(m mapping) bool { return m.forbids(protection) }):
		c.Fail(unix.EACCES)
	default:
		for i, to := p.mappings.split(address), p.mappings.split(address+bytes); i < to; i++ {
			p.mappings[i].protection = protection
			p.mappings[i].watch()
		}
		if bytes > 0 {
			p.task.(Mapper).Protect(address, bytes, protection)
		}
		c.Return(0)
	}
}

// sysMsync syncs the mapped ranges of files. Without MS_SYNC it does nothing, as on Linux.
func sysMsync(p *Process, c *Call, address, bytes uint64) {
	const both = unix.MS_SYNC | unix.MS_ASYNC
	if flags := c.Int(2); flags&^(both|unix.MS_INVALIDATE) != 0 || flags&both == both {
		c.Fail(unix.EINVAL)
		return
	}
	parts, covered := p.mappings.within(address, bytes)
	waiting, failure := 1, unix.Errno(0)
	if !covered && !isOfLoader(p, address, bytes) {
		failure = unix.ENOMEM
	}
	done := func(err error) {
		failure = cmp.Or(failure, diskErrno(err))
		if waiting--; waiting == 0 {
			c.Fail(failure)
		}
	}
	for _, m := range parts {
		if c.Int(2)&unix.MS_SYNC != 0 && m.file != nil && !m.private {
			waiting++
			m.file.sync(m.syncs, m.offset, m.endOffset(), done)
		}
	}
	done(nil)
}

// sysMadvise follows only the advice that changes what a program reads.
func sysMadvise(p *Process, c *Call, address, bytes uint64) {
	if c.Int(2) == unix.MADV_REMOVE {
		c.refuse("MADV_REMOVE", unix.EOPNOTSUPP)
		return
	}
	if c.Int(2) == unix.MADV_DONTNEED {
		parts, _ := p.mappings.within(address, bytes)
		for _, m := range parts {
			if m.private {
				p.addMapping(m)
			} else if m.file == nil && !m.shared {
				m.mirror.erase(m.offset, m.endOffset())
			}
		}
	}
	c.Return(0)
}

// onPages returns the handler of a call that begins with an address and a length.
func onPages(h func(p *Process, c *Call, address, bytes uint64)) handler {
	return func(p *Process, c *Call) {
		if c.Args[0]%pageBytes != 0 || max(c.Args[0], c.Args[1]) >= allAddresses {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c, c.Args[0], wholePages(c.Args[1]))
	}
}

func init() {
	define(unix.SYS_MMAP, sysMmap)
	define(unix.SYS_MREMAP, onPages(sysMremap))
	define(unix.SYS_MPROTECT, onPages(sysMprotect))
	define(unix.SYS_MSYNC, onPages(sysMsync))
	define(unix.SYS_MADVISE, onPages(sysMadvise))
	define(unix.SYS_MUNMAP, onPages(func(p *Process, c *Call, address, bytes uint64) {
		p.removeMappings(address, bytes)
		c.Return(0)
	}))
	// A simulated machine has no swap space.
	for _, number := range []uintptr{unix.SYS_MLOCK, unix.SYS_MLOCK2, unix.SYS_MUNLOCK, unix.SYS_MLOCKALL, unix.SYS_MUNLOCKALL} {
		define(number, func(_ *Process, c *Call) { c.Return(0) })
	}
}
