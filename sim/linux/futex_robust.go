//go:build linux && (amd64 || arm64)

package linux

import (
	"math"
	"unsafe"

	"golang.org/x/sys/unix"
)

// robustHead is a robust_list_head. It begins the list of the robust mutexes that a thread holds, which the C library
// keeps in the program's memory. The last entry points back to the head.
type robustHead struct {
	first   uint64
	offset  uint64 // from an entry to its futex; may be negative
	pending uint64 // the entry that is being locked or unlocked, or 0
}

// The parts of a robust futex.
const (
	futexHasWaiters = 1 << 31
	futexOwnerDied  = 1 << 30
	futexOwner      = futexOwnerDied - 1
)

// abandonMutexes marks the robust mutexes of a thread that has ended, so that their next owners get EOWNERDEAD. The
// memory of the process must still exist.
func (t *Thread) abandonMutexes() {
	const mostEntries = 2048 // as on Linux, because the list may have a cycle
	const flag = 1           // marks the address of a mutex with priority inheritance
	list, task := t.robustList, t.Process.task
	t.robustList = 0
	var head robustHead
	if list == 0 || !task.Read(list, BytesOf(&head)) {
		return
	}
	at, pending := head.first&^flag, head.pending&^flag
	for i := 0; at != list && i < mostEntries; i++ {
		var next uint64
		if !task.Read(at, BytesOf(&next)) {
			break
		}
		if at != pending {
			t.abandonFutex(at+head.offset, false)
		}
		at = next &^ flag
	}
	if pending != 0 {
		t.abandonFutex(pending+head.offset, true)
	}
}

func (t *Thread) abandonFutex(address uint64, pending bool) {
	p := t.Process
	var word uint32
	if !p.task.Read(address, BytesOf(&word)) {
		return
	}
	wakes := pending && word&futexOwner == 0 // the thread may have ended between an unlock and its wake
	if word&futexOwner == uint32(t.ID) {
		word = word&futexHasWaiters | futexOwnerDied
		wakes = p.task.Write(address, BytesOf(&word)) && word&futexHasWaiters != 0
	}
	if wakes {
		p.futexes.wake(p.futexAt(address), 1, math.MaxUint32)
	}
}

// abandonMutexes must be called after the threads have stopped, so that none of them is the one that is woken.
func (p *Process) abandonMutexes() {
	for _, t := range p.threads {
		t.abandonMutexes()
	}
}

func init() {
	const headBytes = uint64(unsafe.Sizeof(robustHead{}))
	define(unix.SYS_SET_ROBUST_LIST, func(_ *Process, c *Call) {
		if c.Args[1] != headBytes {
			c.Fail(unix.EINVAL)
			return
		}
		c.thread.robustList = c.Args[0]
		c.Return(0)
	})
	define(unix.SYS_GET_ROBUST_LIST, func(p *Process, c *Call) { // musl asks it before it makes a robust mutex
		t := c.thread
		if c.Int(0) != 0 {
			t = p.threadWith(c.Int(0))
		}
		if t == nil {
			c.Fail(unix.ESRCH)
			return
		}
		c.Put(c.Args[1], BytesOf(&t.robustList))
		answer(c, 2, headBytes)
	})
}
