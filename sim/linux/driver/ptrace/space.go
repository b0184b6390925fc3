//go:build linux && amd64

package ptrace

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// space has the addresses of a process that are not the kernel's. A child of vfork shares it.
type space struct {
	used    []span // sorted; neighbours are joined
	heap    uint64 // the end of the memory of brk
	stack   uint64 // the lowest address of the first thread's stack
	stacks  uint64 // the bytes that were mapped for the stacks of threads
	code    []code
	codeEnd uint64            // no code is above it
	saved   map[uint64][]byte // the vector registers that handlers have interrupted, by the addresses of their frames

	stops      map[uint64]int // how often the filter has stopped a thread, by the address after the call
	redirected uint64         // how many calls have a trampoline

	writes []byte // those that wait for a thread, each as its address, its length and its bytes
	copies [copiesPerCall]memoryCopy
}

type span struct{ from, to uint64 }

const (
	readWrite = unix.PROT_READ | unix.PROT_WRITE
	anonymous = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_FIXED

	lowestAddress = 1 << 16
	stackAddress  = stackEnd - linux.StackBytes
)

func newSpace() *space {
	return &space{
		heap: heapAddress, stack: stackAddress, saved: map[uint64][]byte{}, stops: map[uint64]int{},
		used: []span{{linux.FirstAddress, freeAddress}, {heapAddress, stackEnd}},
	}
}

func (s *space) clone() *space {
	return &space{
		used: slices.Clone(s.used), heap: s.heap, stack: s.stack, stacks: s.stacks, code: slices.Clone(s.code), saved: maps.Clone(s.saved),
		stops: maps.Clone(s.stops), redirected: s.redirected, codeEnd: s.codeEnd,
	}
}

func wholePages(bytes uint64) uint64 { return (bytes + pageBytes - 1) &^ (pageBytes - 1) }

// isPrivate reports whether a range is the program's own: it has no address of the kernel and none of the stub.
func isPrivate(address, bytes uint64) bool {
	return bytes < lastAddress && (address < linux.FirstAddress && address+bytes <= linux.FirstAddress || address >= freeAddress)
}

// isPrivateMapping reports whether a call of mmap asks for private memory without a file.
func isPrivateMapping(args [6]uint64) bool {
	flags := args[3]
	return flags&(unix.MAP_TYPE|unix.MAP_ANONYMOUS|unix.MAP_HUGETLB) == unix.MAP_PRIVATE|unix.MAP_ANONYMOUS &&
		(flags&unix.MAP_FIXED == 0 || isPrivate(args[0], args[1]))
}

// after returns the index of the first span that ends after an address.
func (s *space) after(address uint64) int {
	i, _ := slices.BinarySearchFunc(s.used, address+1, func(one span, a uint64) int { return cmp.Compare(one.to, a) })
	return i
}

func (s *space) isFree(address, bytes uint64) bool {
	i := s.after(address)
	return address >= lowestAddress && address < lastAddress && bytes <= lastAddress-address && (i == len(s.used) || s.used[i].from >= address+bytes)
}

func (s *space) remove(address, bytes uint64) {
	if bytes == 0 {
		return
	}
	first, end := s.after(address), address+bytes
	last := first
	var rest []span
	for ; last < len(s.used) && s.used[last].from < end; last++ {
		if one := s.used[last]; one.from < address {
			rest = append(rest, span{one.from, address})
		}
		if one := s.used[last]; one.to > end {
			rest = append(rest, span{end, one.to})
		}
	}
	s.used = slices.Replace(s.used, first, last, rest...)
}

func (s *space) add(address, bytes uint64) {
	s.remove(address, bytes)
	joined := span{address, address + bytes}
	first := s.after(address)
	last := first
	if first > 0 && s.used[first-1].to == joined.from {
		first--
		joined.from = s.used[first].from
	}
	if last < len(s.used) && s.used[last].from == joined.to {
		joined.to = s.used[last].to
		last++
	}
	s.used = slices.Replace(s.used, first, last, joined)
}

// vacancy returns the lowest address from one on at which so many bytes are free, or 0.
func (s *space) vacancy(from, bytes uint64) uint64 {
	for _, one := range s.used[s.after(from):] {
		if one.from >= from && one.from-from >= bytes {
			break
		}
		from = one.to
	}
	if !s.isFree(from, bytes) {
		return 0
	}
	return from
}

// choose returns the address for a call of mmap.
func (s *space) choose(args [6]uint64) (uint64, unix.Errno) {
	wish, bytes, flags := args[0], wholePages(args[1]), args[3]
	switch {
	case bytes == 0 || flags&(unix.MAP_FIXED|unix.MAP_FIXED_NOREPLACE) != 0 && wish%pageBytes != 0:
		return 0, unix.EINVAL
	case flags&unix.MAP_FIXED != 0 && isPrivate(wish, bytes), s.isFree(wholePages(wish), bytes):
		return wholePages(wish), 0
	case flags&(unix.MAP_FIXED|unix.MAP_FIXED_NOREPLACE) != 0:
		return 0, unix.EEXIST
	}
	from := uint64(freeAddress)
	if flags&unix.MAP_32BIT != 0 {
		from = 1 << 30
	}
	if address := s.vacancy(from, bytes); address != 0 {
		return address, 0
	}
	return 0, unix.ENOMEM
}

// realFlags returns the flags of mmap for Linux. The others only concern addresses and speed.
func realFlags(flags uint64) uint64 {
	return flags&(unix.MAP_TYPE|unix.MAP_ANONYMOUS) | unix.MAP_FIXED | unix.MAP_NORESERVE
}

func (t *thread) mapAnonymous(args [6]uint64) int64 {
	address, err := t.p.space.choose(args)
	if err != 0 {
		return -int64(err)
	}
	if args[3]&unix.MAP_STACK != 0 {
		t.p.space.stacks += min(args[1], linux.MemoryBytes)
		t.p.limitMemory()
	}
	result := t.real(unix.SYS_MMAP, address, args[1], args[2], realFlags(args[3]))
	if result > 0 {
		t.p.space.add(address, wholePages(args[1]))
		t.displace(address, args[1])
	}
	return result
}

// unmap carries out munmap for a range in which the kernel has mappings.
func (t *thread) unmap(address, bytes uint64) int64 {
	result := t.real(unix.SYS_MUNMAP, address, bytes)
	if result == 0 {
		t.p.space.remove(address, wholePages(bytes))
		t.displace(address, bytes)
	}
	return result
}

// isUnknownToKernel reports whether a range is the program's own, and has no file that the kernel has mapped.
func (t *thread) isUnknownToKernel(address, bytes uint64) bool {
	return isPrivate(address, bytes) && !t.of.Process.HasMappings(address, bytes)
}

// displace notes that a range has lost what was mapped there. If that concerns the kernel, the turn ends.
func (t *thread) displace(address, bytes uint64) {
	if t.of.Process.HasMappings(address, bytes) {
		t.displaced = &span{from: address, to: address + wholePages(bytes)}
	}
}

// Owns implements linux.Loader, like IsFree.
func (*process) Owns(address, bytes uint64) bool {
	return isPrivate(address, bytes) && address >= lowestAddress && address <= lastAddress-bytes
}

func (p *process) IsFree(address, bytes uint64) bool { return p.space.isFree(address, bytes) }

// MapReal implements linux.Loader.
func (p *process) MapReal(c *linux.Call, file linux.Executable) int64 {
	t, args := p.of[c.Thread()], c.Args
	address, errno := p.space.choose(args)
	if errno != 0 {
		return -int64(errno)
	}
	err := t.withFile(file, realCallOf(unix.SYS_MMAP, address, args[1], args[2], realFlags(args[3]), fileFD, args[5]))
	if errno, is := errors.AsType[unix.Errno](err); is {
		return -int64(errno)
	}
	p.space.add(address, wholePages(args[1]))
	if args[2]&unix.PROT_EXEC != 0 {
		t.addCode(code{address: address, bytes: args[1], offset: args[5], file: imageOf(file)})
	}
	return int64(address)
}

// withFile makes real calls while a real file is open as fileFD.
func (t *thread) withFile(file linux.Executable, calls ...realCall) error {
	open := realCallOf(unix.SYS_OPEN, dataAddress, unix.O_RDONLY)
	return t.realCalls([]byte(file.Real+"\x00"), slices.Concat([]realCall{open}, calls, []realCall{realCallOf(unix.SYS_CLOSE, fileFD)})...)
}

func (t *thread) remap(args [6]uint64) int64 {
	s := t.p.space
	from, old, wanted, flags := args[0], wholePages(args[1]), wholePages(args[2]), args[3]
	to := from
	switch {
	case old == 0 || flags&^(unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED) != 0 || flags&unix.MREMAP_FIXED != 0 && !isPrivate(args[4], wanted):
		return -int64(unix.EINVAL)
	case s.isFree(from, pageBytes) || (from >= wholePages(s.heap) && from < s.stack): // musl finds the end of the stack so
		return -int64(unix.EFAULT)
	case flags&unix.MREMAP_FIXED != 0:
		to = args[4]
	case wanted <= old || s.isFree(from+old, wanted-old):
		flags = 0
	case flags&unix.MREMAP_MAYMOVE == 0:
		return -int64(unix.ENOMEM)
	default:
		to, flags = s.vacancy(freeAddress, wanted), unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED
		if to == 0 {
			return -int64(unix.ENOMEM)
		}
	}
	result := t.real(unix.SYS_MREMAP, from, old, wanted, flags, to)
	if result > 0 {
		s.remove(from, old)
		s.add(to, wanted)
		t.displace(to, wanted)
	}
	return result
}

// brk returns the end of the heap, which stays as it was if the call fails.
func (t *thread) brk(wanted uint64) int64 {
	s := t.p.space
	if wanted < heapAddress || wanted > heapAddress+linux.MemoryBytes {
		return int64(s.heap)
	}
	var result int64
	if old, end := wholePages(s.heap), wholePages(wanted); end > old {
		result = t.real(unix.SYS_MMAP, old, end-old, readWrite, anonymous)
	} else if end < old {
		result = t.real(unix.SYS_MUNMAP, end, old-end)
	}
	if result >= 0 {
		s.heap = wanted
	}
	return int64(s.heap)
}

// Maps implements linux.Loader. Programs read it to find their stack, so it tells no more than which addresses are used.
func (p *process) Maps() string {
	var text strings.Builder
	for _, one := range p.space.used {
		if one.to == stackEnd {
			fmt.Fprintf(&text, "%x-%x rw-p 00000000 00:00 0 [stack]\n", p.space.stack, one.to)
		} else {
			fmt.Fprintf(&text, "%x-%x rw-p 00000000 00:00 0\n", one.from, one.to)
		}
	}
	return text.String()
}

// Map implements linux.Mapper, like Unmap and Protect.
func (p *process) Map(address, bytes uint64, protection, flags int, offset int64) {
	p.space.add(address, bytes)
	p.changeMemory(unix.SYS_MMAP, address, bytes, uint64(protection), uint64(flags|unix.MAP_FIXED), memoryFD, uint64(offset))
}

func (p *process) Unmap(address, bytes uint64) {
	if p.id != 0 && isPrivate(address, bytes) { // a killed child of vfork leaves the space to its parent
		p.space.remove(address, bytes)
	}
	p.changeMemory(unix.SYS_MUNMAP, address, bytes)
}

func (p *process) Protect(address, bytes uint64, protection int) {
	p.changeMemory(unix.SYS_MPROTECT, address, bytes, uint64(protection))
}

func (p *process) changeMemory(number uint64, args ...uint64) {
	if p.id != 0 && p.first.real(number, args...) < 0 {
		p.failed = true
	}
}
