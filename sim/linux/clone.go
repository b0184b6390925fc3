//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"math"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"
)

// The flags of clone for a thread, and those that a new process may have.
const (
	threadFlags  = unix.CLONE_VM | unix.CLONE_FS | unix.CLONE_FILES | unix.CLONE_SIGHAND | unix.CLONE_THREAD
	furtherFlags = unix.CSIGNAL | unix.CLONE_SYSVSEM | unix.CLONE_SETTLS | unix.CLONE_DETACHED |
		unix.CLONE_PARENT_SETTID | unix.CLONE_CHILD_SETTID | unix.CLONE_CHILD_CLEARTID | unix.CLONE_VFORK
)

// MostThreads limits the threads of a machine, each of which is a real one.
const MostThreads = 2048

func sysClone(p *Process, c *Call) {
	how := Clone{Flags: c.Args[0], Stack: c.Args[1], TLS: c.Args[4]}
	parentID, childID := c.Args[2], c.Args[3]
	if runtime.GOARCH == "arm64" {
		how.TLS, childID = childID, how.TLS
	}
	cloner, can := p.task.(Cloner)
	if !can {
		c.unknown()
		return
	}
	if countThreads(p.Machine) >= MostThreads {
		c.refuse(fmt.Sprintf("more than %d threads and processes on a machine", MostThreads), unix.EAGAIN)
		return
	}
	if hasMostThreads(p) {
		c.Fail(unix.EAGAIN)
		return
	}
	var child *Thread
	switch how.Flags &^ furtherFlags {
	case threadFlags:
		child = p.newThread(p.newID())
	case 0, unix.CLONE_VM:
		forked := p.newProcess(p.program)
		child = forked.newThread(forked.ID)
	default:
		c.refuse("clone with the flags "+cloneNames.ofBits(int(how.Flags&^furtherFlags)), unix.EINVAL)
		return
	}
	task, err := cloner.Clone(c, child, how)
	if err != nil {
		p.processes = slices.DeleteFunc(p.processes, func(other *Process) bool { return other.task == nil })
		p.threads = slices.DeleteFunc(p.threads, func(other *Thread) bool { return other == child })
		p.Failed(fmt.Errorf("the real machine cannot make a process or a thread: %w", err))
		return
	}
	if child.Process != p {
		child.Process.inherit(p, task)
	}
	child.attributes = c.thread.attributes
	child.signals.mask = c.thread.signals.mask
	id := BytesOf(new(int32(child.ID)))
	if how.Flags&unix.CLONE_PARENT_SETTID != 0 {
		c.Put(parentID, id)
	}
	if how.Flags&unix.CLONE_CHILD_SETTID != 0 {
		task.Write(childID, id)
	}
	if how.Flags&unix.CLONE_CHILD_CLEARTID != 0 {
		child.clearID = childID
	}
	if how.Flags&unix.CLONE_VFORK != 0 && child.Process != p {
		child.Process.vforked = c
	} else {
		c.Return(int64(child.ID))
	}
	child.planTurn(0)
}

func countThreads(m *Machine) (n int) {
	for _, p := range m.processes {
		if !p.ended {
			n += len(p.threads)
		}
	}
	return n
}

// releaseParent ends the call of vfork that has made the process, if it still waits.
func (p *Process) releaseParent() {
	if c := p.vforked; c != nil {
		p.vforked = nil
		c.Return(int64(p.ID))
	}
}

// inherit makes a new process the child of another.
func (p *Process) inherit(parent *Process, task Task) {
	p.task, p.tasks = task, append(p.tasks, task)
	p.parent, p.origin, p.job, p.session = parent, parent.Origin(), parent.job, parent.session
	p.name, p.driver, p.credentials, p.cwd = parent.name, parent.driver, parent.credentials, parent.cwd
	p.signals.actions = parent.signals.actions
	p.limits[unix.RLIMIT_NOFILE].Cur = mostDescriptors // the parent may have some above its limit
	for number, fd := range parent.descriptors {
		if fd != nil {
			p.duplicate(fd.description, number, fd.closeOnExec)
		}
	}
	p.root = parent.root
	p.limits = parent.limits
	p.mappings = slices.Clone(parent.mappings)
	for _, m := range p.mappings {
		m.retain()
	}
}

// sysExit carries out exit, which ends the process only with its last thread.
func sysExit(p *Process, c *Call) {
	t := c.thread
	if len(p.threads) == 1 {
		p.exit(exitWith(c.Int(0)))
		return
	}
	t.stop()
	t.abandonMutexes()
	p.threads = slices.DeleteFunc(p.threads, func(other *Thread) bool { return other == t })
	if t.clearID != 0 {
		p.task.Write(t.clearID, make([]byte, 4))
		p.futexes.wake(p.futexAt(t.clearID), 1, math.MaxUint32)
	}
	p.task.(Cloner).EndThread(t)
	passSignalsOn(t)
}

func init() {
	define(unix.SYS_CLONE, sysClone)
	define(unix.SYS_SET_TID_ADDRESS, func(_ *Process, c *Call) {
		c.thread.clearID = c.Args[0]
		c.Return(int64(c.thread.ID))
	})
	define(unix.SYS_EXIT, sysExit)
}
