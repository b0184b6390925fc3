//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// Call is a system call. It ends with Return or Fail, which may come at any later time.
type Call struct {
	Number uintptr
	Args   [6]uint64
	// In has what the arguments point to, as Inputs describes it. The bytes are only valid until the thread's next turn.
	In [6][]byte

	// Posted marks a write within the room of a Stream. The program has been told that it succeeded.
	Posted bool
	// Tag is for the driver, such as the goroutine that waits.
	Tag [2]uint64

	thread *Thread
	wait   *wait // nil unless a timeout or a signal can end the call
	done   int   // the bytes that a waiting write has transferred
	ended  bool

	// These are only set for a step of another call.
	then     func(result int64) // gets the result instead of the program
	received *[]byte            // gets what would be written to the program's memory; may be nil
}

// step returns a call that does a part of the work of c.
func (c *Call) step(then func(result int64)) *Call {
	return &Call{Number: c.Number, Tag: c.Tag, thread: c.thread, then: then}
}

// Restart is the result of a call that a signal has interrupted, and that is to be made again after the handler.
const Restart = -512

// Thread returns the thread that has made the call.
func (c *Call) Thread() *Thread { return c.thread }

func (c *Call) process() *Process { return c.thread.Process }

// Int returns an argument that is an int in C.
func (c *Call) Int(i int) int { return int(int32(c.Args[i])) }

// Return ends the call with a result, unless it has ended.
func (c *Call) Return(result int64) {
	if c.ended {
		return
	}
	c.ended = true
	c.stopWaiting()
	t := c.thread
	switch {
	case c.Posted || t.ended:
	case c.then != nil:
		c.then(result)
	default:
		t.Process.task.Finish(c, result)
		t.Wake()
		if result == -int64(unix.EPIPE) {
			c.brokenPipe()
		}
	}
}

// Fail ends the call with an error. With 0, it succeeds.
func (c *Call) Fail(err unix.Errno) { c.Return(-int64(err)) }

// Put writes to the memory of the program, unless the address is 0. The call must not have ended.
func (c *Call) Put(address uint64, data []byte) {
	if c.received != nil {
		*c.received = append(*c.received, data...)
		return
	}
	if address == 0 || len(data) == 0 || c.thread.ended {
		return
	}
	if late, can := c.process().task.(LateWriter); can {
		late.WriteLater(address, data)
	} else {
		c.process().task.Write(address, data)
	}
}

// load reads a value from the memory of the program. If that is not possible, the call fails.
func load[T any](c *Call, address uint64) (value T, ok bool) {
	if ok = c.process().task.Read(address, BytesOf(&value)); !ok {
		c.Fail(unix.EFAULT)
	}
	return value, ok
}

// answer ends a call whose result is a structure to which an argument points.
func answer[T any](c *Call, arg int, value T) {
	c.Put(c.Args[arg], BytesOf(&value))
	c.Return(0)
}

// BytesOf returns the memory of a value that has no pointers.
func BytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// ValueOf returns the value that an element of Call.In has. Missing bytes count as zeros.
func ValueOf[T any](data []byte) (value T) {
	copy(BytesOf(&value), data)
	return value
}

// Input says what an argument of a system call points to, so that a driver can send it along in Call.In.
type Input uint16

// None is the Input for a number, or for memory that the call only writes.
const None Input = 0

// The inputs whose length varies. Fixed makes the others.
const (
	String  Input = 0xff00 + iota // without its zero; cut after 4096 bytes
	Bytes                         // as many as the next argument says, but at most 16 MiB
	Vectors                       // as many iovecs as the next argument says
	Content                       // the bytes in these iovecs
	Header                        // a msghdr. The next two elements of Call.In have its name and its iovecs
	Message                       // like Header, and the third has the bytes in the iovecs
)

// Fixed is the Input for a structure of this size. A null pointer gives no bytes.
func Fixed(bytes uintptr) Input { return Input(bytes) }

// Numbers is above the number of each system call.
const Numbers = 512

// handler carries out a system call. It must see to it that the call ends, now or later.
type handler func(*Process, *Call)

var (
	handlers  [Numbers]handler
	inputs    [Numbers][]Input
	constants = map[uintptr]int32{}
)

// Inputs returns what the arguments of a system call point to.
func Inputs(number uintptr) []Input {
	if number >= Numbers {
		return nil
	}
	return inputs[number]
}

// Constant returns the result of a call that a driver may answer by itself, if its process is the first of its machine,
// has one thread and keeps its own signal handlers. No such result is negative.
func Constant(number uintptr) (result int32, is bool) {
	result, is = constants[number]
	return result, is
}

// IgnoredIfConstant reports whether a call loses its effect if a driver answers it with its Constant.
func IgnoredIfConstant(number uintptr) bool {
	switch number {
	case unix.SYS_SETUID, unix.SYS_SETGID, unix.SYS_SETGROUPS, unix.SYS_SETREUID, unix.SYS_SETREGID, unix.SYS_SETRESUID,
		unix.SYS_SETRESGID, unix.SYS_UMASK, unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK:
		return true
	}
	return false
}

// define adds a system call, and says what its arguments point to.
func define(number uintptr, h handler, in ...Input) {
	if handlers[number] != nil {
		panic(fmt.Sprint("linux: system call ", number, " is defined twice"))
	}
	handlers[number], inputs[number] = h, in
}

// handle carries out a system call.
func (p *Process) handle(c *Call) {
	if lacksDescriptor(p, c) {
		return
	}
	origin := diskmodel.Origin{Process: p.ID}
	if changesDisk(p, c) {
		origin.Site = p.place(c)
		p.Changing(origin.Site)
	}
	diskmodel.SetOrigin(p.Disk, origin)
	if c.Number < Numbers && handlers[c.Number] != nil {
		c.thread.unknown = 0
		handlers[c.Number](p, c)
		return
	}
	if result, is := constants[c.Number]; is {
		c.Return(int64(result))
		return
	}
	c.unknown()
}

// unknown refuses a call that the simulator does not have, or not for this driver.
func (c *Call) unknown() {
	const mostInARow = 10_000
	what := DescribeCall(c.Number)
	c.thread.unknown++
	if c.thread.unknown > mostInARow && c.process().program.Root != nil {
		hang := fmt.Sprintf("it repeats %s without end, which the simulator does not have", what)
		c.process().exit(Exit{Status: syscall.WaitStatus(unix.SIGKILL), Hang: hang})
		return
	}
	c.refuse(what, unix.ENOSYS)
}

// refuse fails a call that Linux would carry out, and reports it.
func (c *Call) refuse(what string, err unix.Errno) {
	c.process().Refused(what, c.caller)
	c.Fail(err)
}

// decline is refuse for what libraries try as a matter of routine, and do without.
func (c *Call) decline(what string, err unix.Errno) {
	c.process().Declined(what)
	c.Fail(err)
}

// declined returns the handler of a call that is always declined.
func declined(err unix.Errno) handler {
	return func(_ *Process, c *Call) { c.decline(DescribeCall(c.Number), err) }
}

// ignore reports an option that Linux would obey. The call must not have ended.
func (c *Call) ignore(what string) { c.process().Ignored(what, c.caller) }

func (c *Call) caller() string {
	if d, can := c.process().task.(Debugger); can {
		return d.Caller(c)
	}
	return c.process().Name()
}

func (p *Process) place(c *Call) string {
	if d, can := p.task.(Debugger); can {
		return d.Place(c)
	}
	return ""
}

// bitOf returns a truth value as C has it.
func bitOf(is bool) int32 {
	if is {
		return 1
	}
	return 0
}
