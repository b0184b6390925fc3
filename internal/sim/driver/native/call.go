//go:build linux && (amd64 || arm64)

package native

import (
	"syscall"
	"unsafe"
)

// Input says what an argument of a system call points to, so that the program sends it along.
type Input uint16

// The inputs. Fixed makes further ones.
const (
	None    Input = 0          // a number, or memory that the call only writes
	String  Input = simString  // without its zero; cut after 4096 bytes
	Bytes   Input = simBytes   // as many as the next argument says, but at most 16 MiB
	Vectors Input = simVectors // as many iovecs as the next argument says
	Content Input = simContent // the bytes in these iovecs
	Header  Input = simHeader  // a msghdr. The next two elements of Call.In have its name and its iovecs
	Message Input = simMessage // like Header, and the third has the bytes in the iovecs
)

// Fixed is the Input for a structure of this size. A null pointer gives no bytes.
func Fixed(bytes uintptr) Input { return Input(bytes) }

// Descriptors is the number of descriptors that a program can have.
const Descriptors = simDescriptors

// Call is a system call. Its goroutine waits for Return or Fail, which may come at any later time, and all others go on.
type Call struct {
	Number uintptr
	Args   [6]uint64
	// In has what the arguments point to. The bytes are only valid until the next turn of the program.
	In [6][]byte

	process   *Process
	goroutine uint64
	callers   uint64
}

// Int returns an argument that is an int in C.
func (c *Call) Int(i int) int { return int(int32(c.Args[i])) }

// Posted reports whether this is a write within the room of a Stream. The program has been told that it succeeded, so
// Return and Fail do nothing.
func (c *Call) Posted() bool { return c.goroutine == 0 }

// Return ends the call with a result.
func (c *Call) Return(result int64) {
	if !c.Posted() {
		c.process.send(simRecord{kind: simReturns, goroutine: c.goroutine, args: [6]uint64{uint64(result)}}, nil)
	}
}

// Fail ends the call with an error.
func (c *Call) Fail(err syscall.Errno) { c.Return(-int64(err)) }

// Put writes to the memory of the program, unless the address is 0. The call must not have ended.
func (c *Call) Put(address uint64, data []byte) {
	if address != 0 && len(data) > 0 {
		c.process.send(simRecord{kind: simPuts, args: [6]uint64{address}}, data)
	}
}

// Stack returns the stack of the goroutine that waits for the call.
func (c *Call) Stack() string {
	if c.Posted() {
		return ""
	}
	return c.process.show(simShowStack, c.goroutine)
}

// BytesOf returns the memory of a value that has no pointers, for Put.
func BytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// ValueOf returns the value that an element of Call.In has. Missing bytes count as zeros.
func ValueOf[T any](data []byte) (value T) {
	copy(BytesOf(&value), data)
	return value
}

// Stream saves the program most of its waiting for a descriptor: it reads from a buffer and writes within its room
// without a turn of the simulator. Only read, write and writev do so, and only if nothing else can happen. Otherwise
// they arrive as calls.
type Stream struct {
	*simStream

	process *Process
	fd      int
}

// Stream returns the stream of a descriptor.
func (p *Process) Stream(fd int) Stream { return Stream{&p.memory.streams[fd], p, fd} }

// Reset empties the stream, and says whether Go's poller accepts the descriptor.
func (s Stream) Reset(pollable bool) { *s.simStream = simStream{pollable: pollable} }

// Buffered returns the bytes that the program has not read yet.
func (s Stream) Buffered() []byte { return s.process.memory.buffers[s.fd][s.from:s.to] }

// Discard removes bytes from the beginning of the buffer.
func (s Stream) Discard(n int) { s.from += uint32(n) }

// Space returns the free end of the buffer. Filled adds its first bytes to the buffer.
func (s Stream) Space() []byte {
	if s.from == s.to {
		s.from, s.to = 0, 0
	}
	return s.process.memory.buffers[s.fd][s.to:]
}

// Filled must be called after n bytes were copied to Space.
func (s Stream) Filled(n int) { s.to += uint32(n) }

// SetAgain says whether reading an empty buffer fails with EAGAIN, instead of arriving as a call.
func (s Stream) SetAgain(again bool) { s.again = again }

// SetRoom says how many bytes the program may write. These writes arrive as posted calls.
func (s Stream) SetRoom(bytes int) { s.room = uint32(bytes) }

// Readable wakes the goroutines that wait in Go's poller to read. It costs a turn.
func (s Stream) Readable() { s.ready('r') }

// Writable wakes those that wait to write.
func (s Stream) Writable() { s.ready('w') }

func (s Stream) ready(mode uint64) {
	s.process.send(simRecord{kind: simReadies, number: uint32(s.fd), args: [6]uint64{mode}}, nil)
}

// Signal sends a signal. Unless the program handles or ignores it, one like SIGTERM makes it exit with 128 plus the
// number, and one like SIGABRT is a fatal error.
func (p *Process) Signal(s syscall.Signal) {
	p.send(simRecord{kind: simSignals, number: uint32(s)}, nil)
}

// Mappings returns the descriptor of a file in memory that only this process has. It is sparse and has MappingsBytes.
// Its content outlasts the program until Close.
func (p *Process) Mappings() int { return p.mappings }

// MappingsBytes is the size of the file of Mappings.
const MappingsBytes = 1 << 56

// FirstAddress is where the addresses begin that are free for Map. They end at twice this value.
const FirstAddress = 1 << 45

// Map makes the program map memory at an address. The flags are those of mmap. Without MAP_ANONYMOUS, the memory is
// that of Mappings at the offset.
func (p *Process) Map(address, bytes uint64, protection, flags int, offset int64) {
	p.maps(syscall.SYS_MMAP, address, bytes, uint64(protection), uint64(flags|syscall.MAP_FIXED), simMappingsFD, uint64(offset))
}

// Unmap undoes Map.
func (p *Process) Unmap(address, bytes uint64) { p.maps(syscall.SYS_MUNMAP, address, bytes) }

// Protect changes the protection of what Map has mapped.
func (p *Process) Protect(address, bytes uint64, protection int) {
	p.maps(syscall.SYS_MPROTECT, address, bytes, uint64(protection))
}

func (p *Process) maps(number uint32, args ...uint64) {
	r := simRecord{kind: simMaps, number: number}
	copy(r.args[:], args)
	p.send(r, nil)
}
