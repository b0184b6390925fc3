//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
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
	name    string
	driver  Driver
	task    Task
	threads []*Thread // that have not called exit; never empty
	parent  *Process  // nil if there is none
	origin  *Process  // see Origin
	job     int       // the id of its process group
	session int
	vforked *Call // the call of the parent that waits until this process exits or executes a program

	worked, childrenWorked time.Duration // the processor time of its threads, and of the children that have ended

	credentials
	limits       limits
	adopts       bool // it is a subreaper
	descriptors  descriptors
	usedBelow    int // no lower descriptor is free
	cwd, root    entry
	specials     map[string]*special // nil until they are needed
	mappings     addressSpace
	signals      processSignals
	orphanSignal int32          // which it gets when its parent ends; may be 0
	timers       []*signalTimer // the index is the id; nil if it was deleted
	alarm        intervalTimer

	ended    bool
	status   unix.WaitStatus
	children waiters // the calls that wait for a child to end
}

func (m *Machine) newProcess(program Program) *Process {
	id := m.newID()
	p := &Process{Machine: m, ID: id, job: id, session: id, program: program, name: "program"}
	if len(program.Args) > 0 {
		p.name = path.Base(program.Args[0])
	}
	m.processes = append(m.processes, p)
	return p
}

// Name returns the name of the program, without its folder.
func (p *Process) Name() string { return p.name }

// Origin returns the process that Machine.Start has started, and from which this one descends.
func (p *Process) Origin() *Process { return cmp.Or(p.origin, p) }

// User returns whom the process runs as now.
func (p *Process) User() User { return p.owner() }

func (p *Process) owner() User { return User{UID: p.user.effective(), GID: p.group.effective()} }

func (p *Process) parentID() int {
	switch {
	case p.parent != nil:
		return p.parent.ID
	case p.origin != nil:
		return FirstID
	}
	return 0 // it was started from outside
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
	p.abandonMutexes()
	undoSemaphores(p)
	for fd := range p.descriptors {
		if p.descriptors[fd] != nil {
			p.release(fd)
		}
	}
	p.stop()
	p.removeMappings(0, allAddresses)
	p.alarm.stop()
	deleteTimers(p)
	p.releaseParent()
	p.status = unix.WaitStatus(how.Status)
	p.Exited(p, how)
	leaveChildren(p)
	p.tellParent()
}

// reaperOf returns who adopts the children of the process. It may be nil for the descendants of a command that the
// simulator has started beside the first process, which that must not notice.
func reaperOf(p *Process) *Process {
	ancestor := p.parent
	for ancestor != nil && ancestor.ID != FirstID && !ancestor.adopts {
		ancestor = ancestor.parent
	}
	return ancestor
}

func leaveChildren(p *Process) {
	for _, child := range slices.Clone(p.processes) {
		if child.parent != p {
			continue
		}
		child.parent = reaperOf(p)
		if child.ended {
			child.tellParent()
		}
		child.signal(SignalInfo{Signal: child.orphanSignal, PID: int32(p.ID)}, nil)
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
	if action := parent.signals.actions[unix.SIGCHLD]; action.Handler == ignoreSignal || action.Flags&noChildWait != 0 {
		p.reap()
	}
	parent.children.retry()
	parent.signal(p.endInfo(), nil)
}

// endInfo describes how the process has ended.
func (p *Process) endInfo() SignalInfo {
	info := SignalInfo{Signal: int32(unix.SIGCHLD), Code: childExited, PID: int32(p.ID), UID: int32(p.user[0]), Status: int32(p.status.ExitStatus())}
	if p.status.Signaled() {
		info.Code, info.Status = childKilled, int32(p.status.Signal())
	}
	return info
}

// reap forgets a process that has ended.
func (p *Process) reap() {
	if p.parent != nil {
		p.parent.childrenWorked += p.worked + p.childrenWorked
	}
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
		return p.job == caller.job
	case id == -1:
		return p != caller && p.ID != FirstID
	}
	return p.job == -id
}

// awaitChild calls found with a child that has ended, or with nil if none has and the options say not to wait. The id is as
// for kill.
func awaitChild(p *Process, c *Call, id, options int, found func(child *Process)) {
	p.children.attempt(c, func() bool {
		exists := false
		for _, child := range p.processes {
			if child.parent != p || !child.chosenBy(p, id) {
				continue
			}
			exists = true
			if child.ended {
				found(child)
				return true
			}
		}
		if !exists {
			c.Fail(unix.ECHILD)
		} else if options&unix.WNOHANG != 0 {
			found(nil)
		}
		return c.ended
	})
}

func sysWait4(p *Process, c *Call) {
	awaitChild(p, c, c.Int(0), c.Int(2), func(child *Process) {
		if child == nil {
			c.Return(0)
			return
		}
		child.reap()
		c.Put(c.Args[1], BytesOf(&child.status))
		c.Put(c.Args[3], BytesOf(new(usageOf(child.worked+child.childrenWorked))))
		c.Return(int64(child.ID))
	})
}

func sysWaitid(p *Process, c *Call) {
	id := c.Int(1)
	switch c.Int(0) {
	case unix.P_PID:
	case unix.P_PGID:
		id = -id
	case unix.P_ALL:
		id = -1
	default:
		c.Fail(unix.EINVAL)
		return
	}
	awaitChild(p, c, id, c.Int(3), func(child *Process) {
		var info SignalInfo
		if child != nil {
			info = child.endInfo()
		}
		if child != nil && c.Int(3)&unix.WNOWAIT == 0 {
			child.reap()
		}
		answer(c, 2, info)
	})
}

// exitWith returns the end of a process that has called exit.
func exitWith(code int) Exit { return Exit{Status: 0xff00 & (syscall.WaitStatus(code) << 8)} }

// processOf returns the process in the first argument of a call, where 0 means the caller. If there is none, the call fails.
func processOf(p *Process, c *Call) *Process {
	if c.Int(0) == 0 {
		return p
	}
	if i := slices.IndexFunc(p.processes, func(other *Process) bool { return other.ID == c.Int(0) }); i >= 0 {
		return p.processes[i]
	}
	c.Fail(unix.ESRCH)
	return nil
}

func sysSetsid(p *Process, c *Call) {
	if p.job == p.ID && p.parent != nil {
		c.Fail(unix.EPERM)
		return
	}
	p.job, p.session = p.ID, p.ID
	c.Return(int64(p.ID))
}

func init() {
	define(unix.SYS_SETSID, sysSetsid)
	define(unix.SYS_SETPGID, func(p *Process, c *Call) {
		if other := processOf(p, c); other != nil {
			other.job = cmp.Or(c.Int(1), other.ID)
			c.Return(0)
		}
	})
	define(unix.SYS_GETPGID, func(p *Process, c *Call) {
		if other := processOf(p, c); other != nil {
			c.Return(int64(other.job))
		}
	})
	define(unix.SYS_GETSID, func(p *Process, c *Call) {
		if other := processOf(p, c); other != nil {
			c.Return(int64(other.session))
		}
	})
	define(unix.SYS_WAITID, sysWaitid)
	define(unix.SYS_WAIT4, sysWait4)
	define(unix.SYS_EXIT_GROUP, func(p *Process, c *Call) { p.exit(exitWith(c.Int(0))) })
	define(unix.SYS_GETPID, func(p *Process, c *Call) { c.Return(int64(p.ID)) })
	define(unix.SYS_GETTID, func(_ *Process, c *Call) { c.Return(int64(c.thread.ID)) })
	define(unix.SYS_GETPPID, func(p *Process, c *Call) { c.Return(int64(p.parentID())) })
}
