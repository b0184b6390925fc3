//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// Host is a machine as the network knows it.
type Host struct {
	Name string
	IP   netip.Addr
	Addr netmodel.Addr
}

// Machine is what a process runs on.
type Machine struct {
	Host
	Hosts []Host // all machines, including this one

	Kernel *sim.Kernel
	Net    *netmodel.Net
	Disk   *diskmodel.Disk
	Clock  env.Clock
	// Started is how long the machine had been up when Clock.Monotonic showed 0.
	Started time.Duration
	// Do runs a function as part of the process: later if that is paused, and never if it has ended. It must only be
	// called from an event of the kernel, and not from a system call.
	Do func(func())

	// Devices has special files by their paths. The function is called when one is opened. What the program writes
	// comes to write, and reply makes bytes readable.
	Devices map[string]func(reply func([]byte)) (write func([]byte))

	// Output gets what the program writes to standard output and standard error.
	Output func([]byte)
	// Connection is told what happens to connections, as the rest of a sentence that begins with the machine.
	Connection func(text string)
	// Heard is told from whom the program has accepted a connection or read a datagram.
	Heard func(from netmodel.Addr)
	// Changing is told the place of each call that may change the disk, before it is carried out.
	Changing func(place string)
	// Refused is told about something that the simulator does not offer. The function returns who has asked for it.
	Refused func(what string, caller func() string)
	// Ignored is like Refused, for an option that is accepted and has no effect.
	Ignored func(what string, caller func() string)
}

// Process answers the system calls of one program.
type Process struct {
	Machine

	program     *native.Process
	args, env   []string
	born        time.Duration // what Clock.Monotonic showed when the process began
	descriptors descriptors
	files       fileSystem
	network     network
}

// ProcessID is the id of each process.
const ProcessID = 100

// New returns the process for a program that has not had a turn yet. It mounts the disk.
func New(m Machine, program *native.Process, args, environment []string) *Process {
	p := &Process{Machine: m, program: program, args: args, env: environment, born: m.Clock.Monotonic()}
	p.openStandard()
	p.mount()
	p.connect()
	return p
}

// End must be called when the program has ended or was killed, before the disk crashes and the network closes its
// connections.
func (p *Process) End() {
	for _, d := range p.descriptors {
		if d == nil {
			continue
		}
		if s, is := d.object.(*tcpSocket); is && s.conn != nil { // the network asks when the streams are gone
			resets := s.unread() || s.resets()
			s.conn.SetUnread(func() bool { return resets })
		}
	}
	p.collectAll() // the page cache outlives the process
}

// handler carries out a system call. It must see to it that the call ends, now or later.
type handler func(*Process, *native.Call)

var (
	handlers = map[uintptr]handler{}
	calls    = native.Calls{Inputs: map[uintptr][]native.Input{}, Constants: map[uintptr]int32{}}
)

// Calls returns what a program has to know about the system calls.
func Calls() native.Calls { return calls }

// define adds a system call, and says what its arguments point to.
func define(number uintptr, h handler, inputs ...native.Input) {
	if handlers[number] != nil {
		panic(fmt.Sprint("kernel: system call ", number, " is defined twice"))
	}
	handlers[number], calls.Inputs[number] = h, inputs
}

// Handle carries out a system call.
func (p *Process) Handle(c *native.Call) {
	if p.changes(c) {
		p.Changing(c.Place())
	}
	if h := handlers[c.Number]; h != nil {
		h(p, c)
		return
	}
	p.refuse(c, fmt.Sprint("system call ", c.Number), unix.ENOSYS)
}

// refuse fails a call that Linux would carry out, and reports it.
func (p *Process) refuse(c *native.Call, what string, err unix.Errno) {
	p.Refused(what, func() string { return caller(c.Stack()) })
	c.Fail(err)
}

// ignore reports an option that Linux would obey. The call must not have ended.
func (p *Process) ignore(c *native.Call, what string) {
	p.Ignored(what, func() string { return caller(c.Stack()) })
}

// Escaped carries out a call that the program has made in assembly and cannot wait for. It returns false if that is
// not possible.
func (p *Process) Escaped(number uintptr) bool {
	if number != unix.SYS_SYNC { // this is how golang.org/x/sys makes it
		return false
	}
	p.collectAll()
	diskmodel.SyncAllNow(p.files.disk)
	return true
}

// caller returns the first function of a stack that does more than to pass a system call on, with its file and line.
func caller(stack string) string {
	lines := strings.Split(stack, "\n")
	for i := 0; i+1 < len(lines); i += 2 {
		function := lines[i][:max(strings.LastIndexByte(lines[i], '('), 0)]
		passesOn := false
		for _, prefix := range []string{"runtime.", "syscall.", "internal/", "os.", "os/exec.", "net.", "golang.org/x/sys/"} {
			passesOn = passesOn || strings.HasPrefix(function, prefix)
		}
		if place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " "); !passesOn && function != "" {
			return function + " at " + place
		}
	}
	return "the standard library"
}
