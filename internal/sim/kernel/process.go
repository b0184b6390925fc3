//go:build linux && (amd64 || arm64)

package kernel

import (
	"path"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Process has what the threads of a process share.
type Process struct {
	*Machine

	ID int

	program Program
	task    Task
	threads []*Thread // that have not called exit; never empty
	parent  *Process  // nil if there is none, or if it has ended
	group   int
	born    time.Duration // what Clock.Monotonic showed when the process began

	descriptors descriptors
	cwd         entry
	specials    map[string]*special // nil until they are needed
	mappings    addressSpace
	signals     processSignals

	ended    bool
	status   unix.WaitStatus
	children waiters // the calls that wait for a child to end
}

func (m *Machine) newProcess(program Program) *Process {
	id := m.newID()
	p := &Process{Machine: m, ID: id, group: id, program: program, born: m.Clock.Monotonic()}
	m.processes = append(m.processes, p)
	return p
}

// Name returns the name of the program, without its folder.
func (p *Process) Name() string {
	if len(p.program.Args) == 0 {
		return "program"
	}
	return path.Base(p.program.Args[0])
}

// Task returns the driver's side of the process.
func (p *Process) Task() Task { return p.task }

// stop ends the execution of the process, and leaves all else as it is.
func (p *Process) stop() {
	p.ended = true
	for _, t := range p.threads {
		t.ended = true
	}
	p.task.Kill()
}

// exit ends the process while its machine goes on, unless it is the first one.
func (p *Process) exit(how Exit) {
	if p.threads[0].ended {
		return
	}
	for _, t := range p.threads {
		t.stop()
	}
	if p.ID == FirstID {
		p.Exited(p, how)
		return
	}
	for fd := range p.descriptors {
		if p.descriptors[fd] != nil {
			p.release(fd)
		}
	}
	p.stop()
	p.removeMappings(FirstAddress, FirstAddress)
	p.status = unix.WaitStatus(how.Status)
	p.Exited(p, how)
	p.leaveChildren()
	p.tellParent()
}

// leaveChildren makes the children orphans, for which nobody waits.
func (p *Process) leaveChildren() {
	for _, child := range slices.Clone(p.processes) {
		if child.parent != p {
			continue
		}
		child.parent = nil
		if child.ended {
			child.reap()
		}
	}
}

// The codes of SIGCHLD.
const (
	childExited = 1
	childKilled = 2
)

// tellParent is called when the process has ended.
func (p *Process) tellParent() {
	parent := p.parent
	if parent == nil {
		p.reap()
		return
	}
	info := SignalInfo{Signal: int32(unix.SIGCHLD), Code: childExited, PID: int32(p.ID), Status: int32(p.status.ExitStatus())}
	if p.status.Signaled() {
		info.Code, info.Status = childKilled, int32(p.status.Signal())
	}
	if parent.signals.actions[unix.SIGCHLD].Handler == ignoreSignal {
		p.reap()
	}
	parent.children.retry()
	parent.signal(info, nil)
}

// reap forgets a process that has ended.
func (p *Process) reap() {
	p.processes = slices.DeleteFunc(p.processes, func(other *Process) bool { return other == p })
	p.tasks = slices.DeleteFunc(p.tasks, func(task Task) bool { return task == p.task })
	p.task.Close()
}

// chosenBy reports whether the first argument of kill or wait4 means this process.
func (p *Process) chosenBy(caller *Process, id int) bool {
	switch {
	case id > 0:
		return p.ID == id
	case id == 0:
		return p.group == caller.group
	case id == -1:
		return p != caller
	}
	return p.group == -id
}

func sysWait4(p *Process, c *Call) {
	p.children.attempt(c, func() bool {
		exists := false
		for _, child := range p.processes {
			if child.parent != p || !child.chosenBy(p, c.Int(0)) {
				continue
			}
			exists = true
			if child.ended {
				child.reap()
				c.Put(c.Args[1], BytesOf(&child.status))
				c.Put(c.Args[3], BytesOf(&unix.Rusage{}))
				c.Return(int64(child.ID))
				return true
			}
		}
		if !exists {
			c.Fail(unix.ECHILD)
		} else if c.Int(2)&unix.WNOHANG != 0 {
			c.Return(0)
		}
		return c.ended
	})
}

// exitWith returns the end of a process that has called exit.
func exitWith(code int) Exit { return Exit{Status: 0xff00 & (syscall.WaitStatus(code) << 8)} }

func init() {
	define(unix.SYS_WAIT4, sysWait4)
	define(unix.SYS_EXIT_GROUP, func(p *Process, c *Call) { p.exit(exitWith(c.Int(0))) })
	define(unix.SYS_GETPID, func(p *Process, c *Call) { c.Return(int64(p.ID)) })
	define(unix.SYS_GETTID, func(_ *Process, c *Call) { c.Return(int64(c.thread.ID)) })
	define(unix.SYS_GETPPID, func(p *Process, c *Call) {
		if p.parent == nil {
			c.Return(1)
			return
		}
		c.Return(int64(p.parent.ID))
	})
}
