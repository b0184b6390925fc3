//go:build linux && amd64

package ptrace

import (
	"bytes"
	"encoding/binary"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Reaching into another process costs a system call. So a thread that parks brings copies of what the kernel will probably
// read, and carries out small writes itself before it goes on. Both apply only to private memory, which nobody can see or
// change until a thread of that space runs. Each stays within a page, so it succeeds or fails as a whole.

const (
	copiesPerCall = 2
	callNumbers   = linux.Numbers
	wordBytes     = 8
)

// exchange is the part of the shared memory for these copies.
type exchange struct {
	copies     [copiesPerCall]memoryCopy
	writeBytes uint64
	writes     [pageBytes]byte // in the format of space.writes
	wishes     [callNumbers][copiesPerCall]copyWish
}

type memoryCopy struct {
	address, bytes uint64
	data           [placeBytes]byte
}

// copyWish asks for the bytes to which a register points. A wrong one only costs time.
type copyWish struct {
	register uint16 // its offset in a unix.PtraceRegs
	bytes    uint16
}

func (e *exchange) setWishes() {
	var r unix.PtraceRegs
	args := [...]uintptr{
		unsafe.Offsetof(r.Rdi), unsafe.Offsetof(r.Rsi), unsafe.Offsetof(r.Rdx), unsafe.Offsetof(r.R10), unsafe.Offsetof(r.R8), unsafe.Offsetof(r.R9),
	}
	add := func(number, register uintptr, bytes uint16) {
		for i, old := range e.wishes[number] {
			if old.bytes == 0 {
				e.wishes[number][i] = copyWish{register: uint16(register), bytes: min(bytes, placeBytes)}
				return
			}
		}
	}
	for number := range uintptr(callNumbers) {
		for i, input := range linux.Inputs(number) {
			add(number, args[i], uint16(input)) // those of varying length have large values
		}
	}
	add(unix.SYS_FUTEX, args[0], wordBytes)
	add(unix.SYS_FUTEX, args[3], uint16(unsafe.Sizeof(unix.Timespec{})))
	add(unix.SYS_POLL, args[0], 8*wordBytes)
	add(unix.SYS_RT_SIGPROCMASK, args[1], wordBytes)
	for _, number := range []uintptr{unix.SYS_WRITE, unix.SYS_PWRITE64, unix.SYS_FSYNC, unix.SYS_FDATASYNC} {
		add(number, unsafe.Offsetof(r.Rsp), placeBytes)
	}
}

// keepCopies takes what a thread has brought to a redirected call.
func (t *thread) keepCopies() {
	for i := range copiesPerCall {
		brought := &t.p.shared.exchange.copies[i]
		if brought.bytes > 0 && brought.bytes <= placeBytes && t.isUnknownToKernel(brought.address, brought.bytes) {
			kept := &t.p.space.copies[i]
			kept.address = brought.address
			kept.bytes = uint64(copy(kept.data[:], brought.data[:brought.bytes]))
		}
	}
}

// dropCopies must be called before the memory changes.
func (s *space) dropCopies() {
	for i := range s.copies {
		s.copies[i].bytes = 0
	}
}

// skipCopy reports whether a fault comes from a copy in the stub, and then lets the thread go on without that copy.
func (t *thread) skipCopy() bool {
	var r unix.PtraceRegs
	t.getRegs(&r)
	if !mayPark(r.Rip) || !bytes.HasPrefix(t.instruction(&r), []byte{0xf3, 0xa4}) { // rep movsb
		return false
	}
	r.Rcx = 0
	r.Rdx = 0 // becomes memoryCopy.bytes
	t.setRegs(&r)
	t.request(unix.PTRACE_CONT, 0, nil)
	return true
}

// WriteLater implements linux.LateWriter.
func (p *process) WriteLater(address uint64, data []byte) {
	s := p.space
	size := uint64(len(data))
	fits := address%pageBytes+size <= pageBytes && len(s.writes)+2*wordBytes+len(data) <= len(p.shared.exchange.writes)
	if p.id == 0 || s.redirected == 0 || !fits || !p.first.isUnknownToKernel(address, size) {
		p.Write(address, data)
		return
	}
	s.dropCopies()
	s.writes = binary.LittleEndian.AppendUint64(s.writes, address)
	s.writes = binary.LittleEndian.AppendUint64(s.writes, size)
	s.writes = append(s.writes, data...)
}

// handOverWrites leaves the waiting writes to the thread that is about to be unparked.
func (p *process) handOverWrites() {
	e := &p.shared.exchange
	e.writeBytes = uint64(copy(e.writes[:], p.space.writes))
	p.space.writes = p.space.writes[:0]
}

// flushWrites carries out the waiting writes.
func (p *process) flushWrites() {
	rest := p.space.writes
	p.space.writes = rest[:0]
	for len(rest) > 0 {
		end := 2*wordBytes + binary.LittleEndian.Uint64(rest[wordBytes:])
		p.transfer(unix.SYS_PROCESS_VM_WRITEV, binary.LittleEndian.Uint64(rest), rest[2*wordBytes:end])
		rest = rest[end:]
	}
}

// Read implements linux.Task.
func (p *process) Read(address uint64, into []byte) bool {
	return p.readSome(address, into) == len(into)
}

// readSome returns the number of bytes up to the first page that is missing.
func (p *process) readSome(address uint64, into []byte) int {
	for i := range p.space.copies {
		c := &p.space.copies[i]
		if at := address - c.address; p.id != 0 && at < c.bytes && uint64(len(into)) <= c.bytes-at {
			return copy(into, c.data[at:])
		}
	}
	return p.transfer(unix.SYS_PROCESS_VM_READV, address, into)
}

// Write implements linux.Task.
func (p *process) Write(address uint64, data []byte) bool {
	p.space.dropCopies()
	return p.transfer(unix.SYS_PROCESS_VM_WRITEV, address, data) == len(data)
}

// transfer returns the number of bytes up to the first page that is missing.
func (p *process) transfer(call uintptr, address uint64, data []byte) int {
	if len(data) == 0 || p.id == 0 {
		return 0
	}
	p.flushWrites()
	local := unix.Iovec{Base: &data[0], Len: uint64(len(data))}
	remote := unix.RemoteIovec{Base: uintptr(address), Len: len(data)}
	n, _, errno := unix.RawSyscall6(call, uintptr(p.id), uintptr(unsafe.Pointer(&local)), 1, uintptr(unsafe.Pointer(&remote)), 1, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}
