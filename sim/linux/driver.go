//go:build linux && (amd64 || arm64)

package linux

import (
	"syscall"
	"time"
)

// Driver executes programs. It does not know what their system calls mean.
type Driver interface {
	// Start starts a program in the process of a thread. The program does nothing before the thread's first turn.
	// For execve, the process still has its old Task, and an error that is an unwrapped Errno goes to the program.
	Start(t *Thread, program Program) (Task, error)
}

// Program is what a process executes.
type Program struct {
	Path      string
	Args, Env []string // Args begins with the program's name
	// Root has the files that the process sees besides those of its disk. Path is then a path on the machine, and the
	// process can execute others. Without a Root, only the driver knows what Path means.
	Root *Root
	// These are for the first process.
	User   User
	Groups []uint32 // the supplementary ones
	Dir    string   // the working directory; empty for the root
}

// Task is a driver's side of one process. It may also implement the other interfaces in this file, and Streamer.
type Task interface {
	// Run gives a thread a turn, and returns when that is over. The turn must have no effect outside the memory of the
	// machine's processes.
	Run(t *Thread, at Clocks) Turn
	// Deliver is called when the virtual time of the turn has passed. It passes the calls of the turn to Thread.Handle.
	Deliver(t *Thread)
	// Finish makes the result of a call known to the program in its next turn. The result may be Restart.
	Finish(c *Call, result int64)

	// Read and Write reach the memory of the process. They report whether all of the range exists.
	Read(address uint64, into []byte) bool
	Write(address uint64, data []byte) bool

	// Signal makes a thread begin its next turn in a signal handler.
	Signal(t *Thread, d Delivery)

	// RealID returns the id of the process on the real machine, or 0 if there is none.
	RealID() int
	// Kill ends the process, unless it has ended. The other methods may still be called, and have no effect.
	Kill()
	// Close frees all that is left of a killed process. No method is called afterwards.
	Close()
}

// Clocks is the time at which a turn begins.
type Clocks struct {
	Now     time.Duration // the monotonic clock, which is above 0
	Wall    int64         // nanoseconds since 1970
	Horizon time.Duration // until then, the program may pass over times at which it only waits
}

// Turn is how a turn has ended.
type Turn struct {
	Now  time.Duration // the program's monotonic clock
	Next time.Duration // when the thread wants to run again; 0 if it only waits for the kernel
	Exit *Exit         // nil unless the process has ended
	// Trace is hashed into the trace of the run, so that two runs which differ are told apart at once. It may be nil.
	Trace []byte
}

// Exit is how a process has ended.
type Exit struct {
	Status    syscall.WaitStatus
	Hang      string // where it was, if it was ended because it would never have got anywhere
	Stack     string // of the thread that has got a fatal signal
	Lost      bool   // the real machine has killed it
	Overflows bool   // the driver has ended it because it used more than MemoryBytes
}

// Cloner is a Task that can have several threads, and children.
type Cloner interface {
	// Clone makes child a copy of the thread that makes the call, and returns the Task of the child's process. The child
	// begins with the result 0.
	Clone(c *Call, child *Thread, how Clone) (Task, error)
	// EndThread ends a thread that is not the last one of its process.
	EndThread(t *Thread)
}

// Clone has the arguments of the system call clone that concern a driver.
type Clone struct {
	Flags      uint64
	Stack, TLS uint64
}

// Mapper is a Task whose program can map files and shared memory. All addresses are from FirstAddress up to twice that,
// or belong to the Task as a Loader.
type Mapper interface {
	// Map maps the machine's Memory, from an offset on. The protection and the flags are those of mmap.
	Map(address, bytes uint64, protection, flags int, offset int64)
	Unmap(address, bytes uint64)
	Protect(address, bytes uint64, protection int)
}

// Loader is a Task that loads its program from the files of the machine, and has the rest of the address space.
type Loader interface {
	// MapReal carries out a call of mmap for a real file, which the program cannot change, and returns its result.
	MapReal(c *Call, file Executable) int64
	// Owns reports whether a range is among the addresses that the program may use outside of the kernel's.
	Owns(address, bytes uint64) bool
	// IsFree reports whether the Loader owns a range, and nothing is mapped there.
	IsFree(address, bytes uint64) bool
	// Maps returns the text of /proc/self/maps.
	Maps() string
}

// LateWriter is a Task for which a write is cheaper if nobody needs its result.
type LateWriter interface {
	// WriteLater is like Write, and has its effect before anybody can see the memory. It does not keep data.
	WriteLater(address uint64, data []byte)
}

// Limiter is a Task that obeys the limits of memory and of the stack.
type Limiter interface {
	// ApplyLimits is called when Process.Limit may have changed.
	ApplyLimits()
}

// Debugger is a Task that knows where its program is.
type Debugger interface {
	// Stacks returns the stacks of all threads or goroutines.
	Stacks() string
	// Caller names the function that wanted a call, with its file and line.
	Caller(c *Call) string
	// Place identifies the call site, as "a.go:1 from b.go:2". It is empty if that is not known.
	Place(c *Call) string
}

// Coverer is a Task that counts which statements its program has executed.
type Coverer interface {
	// Counters returns the counters as they are in the program's memory.
	Counters() []byte
}

// Delayer is a Task that can delay its threads or goroutines at locks.
type Delayer interface {
	SetSlow(Slow)
}

// Slow says at which locks, channels and atomic operations a program is sometimes delayed.
type Slow struct {
	Longest time.Duration // 0 means nowhere
	Salt    uint64        // chooses the share
	PPM     uint64        // the share of all places
	Places  []string      // further ones, as "file:line" or "file:line from file:line"
}
