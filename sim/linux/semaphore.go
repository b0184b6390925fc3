//go:build linux && (amd64 || arm64)

package linux

import (
	"encoding/binary"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"
)

// The limits of Linux for semaphores.
const (
	mostSemaphores     = 32000 // in a set
	mostSemaphoreValue = 32767
	mostSemaphoreOps   = 500 // in one call
)

// The commands of semctl that only semaphores have, and the flag SEM_UNDO.
const (
	semGetPID       = 11
	semGetValue     = 12
	semGetAll       = 13
	semCountWaiting = 14
	semCountZero    = 15
	semSetValue     = 16
	semSetAll       = 17

	semUndo = 0x1000
)

// semaphoreSet is a set of System V semaphores. It lasts until it is removed, or as long as the Machine.
type semaphoreSet struct {
	perm              unix.SysvIpcPerm
	all               []semaphore
	operated, changed int64 // the times of the last semop and the last semctl, in seconds

	undo    map[*Process][]int // what is added to each semaphore when a process ends
	waiting []*semaphoreCall
}

type semaphore struct{ value, lastPID int }

// semaphoreOp is a sembuf.
type semaphoreOp struct {
	number       uint16
	delta, flags int16
}

// semaphoreCall is a call of semop.
type semaphoreCall struct {
	*Call

	ops     []semaphoreOp
	blocker semaphoreOp // the one for which it waits
}

// may checks an access, which has the bits R_OK and W_OK.
func (s *semaphoreSet) may(p *Process, access uint32) unix.Errno {
	if p.isRoot() {
		return 0
	}
	return p.allows(s.perm.Mode, s.perm.Uid, s.perm.Gid, access)
}

func sysSemget(p *Process, c *Call) {
	key, count, flags := int32(c.Args[0]), c.Int(1), c.Int(2)
	id := slices.IndexFunc(p.semaphores, func(s *semaphoreSet) bool { return s != nil && s.perm.Key == key && key != unix.IPC_PRIVATE })
	switch {
	case count < 0 || count > mostSemaphores:
		c.Fail(unix.EINVAL)
	case id >= 0 && flags&unix.IPC_CREAT != 0 && flags&unix.IPC_EXCL != 0:
		c.Fail(unix.EEXIST)
	case id >= 0 && count > len(p.semaphores[id].all):
		c.Fail(unix.EINVAL)
	case id >= 0 && p.semaphores[id].may(p, uint32(flags>>6|flags>>3|flags)&(unix.R_OK|unix.W_OK)) != 0:
		c.Fail(unix.EACCES)
	case id >= 0:
		c.Return(int64(id))
	case flags&unix.IPC_CREAT == 0 && key != unix.IPC_PRIVATE:
		c.Fail(unix.ENOENT)
	case count == 0:
		c.Fail(unix.EINVAL)
	default:
		u := p.owner()
		p.semaphores = append(p.semaphores, &semaphoreSet{
			perm: unix.SysvIpcPerm{Key: key, Uid: u.UID, Gid: u.GID, Cuid: u.UID, Cgid: u.GID, Mode: uint32(flags & 0o777)},
			all:  make([]semaphore, count), changed: p.fileTime().Unix(), undo: map[*Process][]int{},
		})
		c.Return(int64(len(p.semaphores) - 1))
	}
}

func onSemaphores(h func(*Process, *Call, *semaphoreSet)) handler {
	return func(p *Process, c *Call) {
		if id := c.Int(0); id < 0 || id >= len(p.semaphores) || p.semaphores[id] == nil {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c, p.semaphores[c.Int(0)])
	}
}

// loadOps returns the operations of a call of semop, if the process may carry them out.
func (s *semaphoreSet) loadOps(c *Call) ([]semaphoreOp, unix.Errno) {
	const opBytes = 6
	count := uint32(c.Args[2])
	if count == 0 {
		return nil, unix.EINVAL
	}
	if count > mostSemaphoreOps {
		return nil, unix.E2BIG
	}
	data := make([]byte, count*opBytes)
	if !c.process().task.Read(c.Args[1], data) {
		return nil, unix.EFAULT
	}
	var ops []semaphoreOp
	access := uint32(unix.R_OK)
	for one := range slices.Chunk(data, opBytes) {
		op := ValueOf[semaphoreOp](one)
		if int(op.number) >= len(s.all) {
			return nil, unix.EFBIG
		}
		if op.delta != 0 {
			access = unix.W_OK
		}
		ops = append(ops, op)
	}
	return ops, s.may(c.process(), access)
}

func sysSemtimedop(_ *Process, c *Call, s *semaphoreSet) {
	timeout, ok := c.timeoutAt(3)
	if !ok {
		return
	}
	ops, err := s.loadOps(c)
	if err != 0 {
		c.Fail(err)
		return
	}
	call := &semaphoreCall{Call: c, ops: ops}
	if s.try(call) {
		s.retry()
		return
	}
	s.waiting = append(s.waiting, call)
	c.await(wait{interrupted: c.failInterrupted, leave: func() {
		s.waiting = slices.DeleteFunc(s.waiting, func(other *semaphoreCall) bool { return other == call })
	}})
	if timeout != forever {
		c.limit(timeout, func() { c.Fail(unix.EAGAIN) })
	}
}

// try carries out all operations of a call or none, and reports whether the call has ended.
func (s *semaphoreSet) try(c *semaphoreCall) bool {
	for i, op := range c.ops {
		value := s.all[op.number].value
		for _, earlier := range c.ops[:i+1] {
			if earlier.number == op.number {
				value += int(earlier.delta)
			}
		}
		switch blocks := value < 0 || op.delta == 0 && value != 0; {
		case blocks && op.flags&unix.IPC_NOWAIT == 0:
			c.blocker = op
			return false
		case blocks:
			c.Fail(unix.EAGAIN)
			return true
		case value > mostSemaphoreValue:
			c.Fail(unix.ERANGE)
			return true
		}
	}
	p := c.process()
	for _, op := range c.ops {
		s.all[op.number].value += int(op.delta)
		s.all[op.number].lastPID = p.ID
		if op.flags&semUndo != 0 {
			if s.undo[p] == nil {
				s.undo[p] = make([]int, len(s.all))
			}
			s.undo[p][op.number] -= int(op.delta)
		}
	}
	s.operated = p.fileTime().Unix()
	c.Return(0)
	return true
}

// retry ends the calls that need not wait any longer. As on Linux, those that wait for zero come first, so that they do
// not miss it.
func (s *semaphoreSet) retry() {
	for s.endOne(true) || s.endOne(false) {
	}
}

func (s *semaphoreSet) endOne(waitsForZero bool) (ended bool) {
	for _, c := range s.waiting {
		if (c.blocker.delta == 0) == waitsForZero && s.try(c) {
			return true
		}
	}
	return false
}

// undoSemaphores takes back the operations with SEM_UNDO of a process that ends.
func undoSemaphores(p *Process) {
	for _, s := range p.semaphores {
		if s == nil || s.undo[p] == nil {
			continue
		}
		for i, delta := range s.undo[p] {
			if delta != 0 {
				s.all[i] = semaphore{value: min(max(s.all[i].value+delta, 0), mostSemaphoreValue), lastPID: p.ID}
			}
		}
		delete(s.undo, p)
		s.retry()
	}
}

func sysSemctl(p *Process, c *Call, s *semaphoreSet) {
	command, access := c.Int(2), uint32(unix.R_OK)
	if command == semSetValue || command == semSetAll {
		access = unix.W_OK
	}
	switch number := c.Int(1); {
	case command == unix.IPC_RMID || command == unix.IPC_SET:
		s.administer(p, c)
	case s.may(p, access) != 0:
		c.Fail(unix.EACCES)
	case command == unix.IPC_STAT:
		c.Put(c.Args[3], s.describe())
		c.Return(0)
	case command == semGetAll:
		var values []byte
		for _, one := range s.all {
			values = binary.NativeEndian.AppendUint16(values, uint16(one.value))
		}
		c.Put(c.Args[3], values)
		c.Return(0)
	case command == semSetAll:
		s.setAll(p, c)
	case command < semGetPID || command > semSetValue:
		c.refuse("the command "+semctlNames.of(c.Int(2))+" of semctl", unix.EINVAL)
	case number < 0 || number >= len(s.all):
		c.Fail(unix.EINVAL)
	case command == semSetValue:
		c.Fail(s.set(p, number, []int{c.Int(3)}))
	case command == semGetValue:
		c.Return(int64(s.all[number].value))
	case command == semGetPID:
		c.Return(int64(s.all[number].lastPID))
	default:
		c.Return(s.countWaiting(number, command == semCountZero))
	}
}

// administer carries out the commands that only the owner of the set may give.
func (s *semaphoreSet) administer(p *Process, c *Call) {
	if user := p.user.effective(); user != 0 && user != s.perm.Uid && user != s.perm.Cuid {
		c.Fail(unix.EPERM)
		return
	}
	if c.Int(2) == unix.IPC_RMID {
		p.semaphores[c.Int(0)] = nil
		for _, waiting := range slices.Clone(s.waiting) {
			waiting.Fail(unix.EIDRM)
		}
	} else if perm, ok := load[unix.SysvIpcPerm](c, c.Args[3]); ok {
		s.perm.Uid, s.perm.Gid, s.perm.Mode, s.changed = perm.Uid, perm.Gid, perm.Mode&0o777, p.fileTime().Unix()
	}
	c.Return(0)
}

// describe returns a semid_ds.
func (s *semaphoreSet) describe() []byte {
	count := int64(len(s.all))
	if runtime.GOARCH == "arm64" {
		return slices.Concat(BytesOf(&s.perm), BytesOf(&[5]int64{s.operated, s.changed, count}))
	}
	return slices.Concat(BytesOf(&s.perm), BytesOf(&[7]int64{s.operated, 0, s.changed, 0, count}))
}

func (s *semaphoreSet) countWaiting(number int, forZero bool) (count int64) {
	for _, c := range s.waiting {
		if int(c.blocker.number) == number && (c.blocker.delta == 0) == forZero {
			count++
		}
	}
	return count
}

func (s *semaphoreSet) setAll(p *Process, c *Call) {
	data := make([]byte, 2*len(s.all))
	if !p.task.Read(c.Args[3], data) {
		c.Fail(unix.EFAULT)
		return
	}
	var values []int
	for one := range slices.Chunk(data, 2) {
		values = append(values, int(ValueOf[uint16](one)))
	}
	c.Fail(s.set(p, 0, values))
}

// set gives values to the semaphores from a number on, and forgets what was to be undone for them.
func (s *semaphoreSet) set(p *Process, first int, values []int) unix.Errno {
	if slices.Min(values) < 0 || slices.Max(values) > mostSemaphoreValue {
		return unix.ERANGE
	}
	for i, value := range values {
		s.all[first+i] = semaphore{value: value, lastPID: p.ID}
	}
	for _, undo := range s.undo { //lockstep:unordered each process by itself
		clear(undo[first:][:len(values)])
	}
	s.changed = p.fileTime().Unix()
	s.retry()
	return 0
}

func init() {
	define(unix.SYS_SEMGET, sysSemget)
	define(unix.SYS_SEMCTL, onSemaphores(sysSemctl))
	define(unix.SYS_SEMTIMEDOP, onSemaphores(sysSemtimedop))
	define(unix.SYS_SEMOP, onSemaphores(func(p *Process, c *Call, s *semaphoreSet) {
		c.Args[3] = 0 // it has no timeout
		sysSemtimedop(p, c, s)
	}))
}
