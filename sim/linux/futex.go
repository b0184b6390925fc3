//go:build linux && (amd64 || arm64)

package linux

import (
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// futexKey identifies a word of memory. In shared memory, it is the same in all processes.
type futexKey struct {
	process *Process // nil in shared memory
	offset  uint64   // the address, or the offset in the machine's Memory
}

// futexWaiter is a call that waits at a futex.
type futexWaiter struct {
	call *Call
	key  futexKey
	bits uint32
}

// futexes has the calls that wait at each futex, the oldest first.
type futexes map[futexKey][]*futexWaiter

// The operations of futex, and their flags.
const (
	futexWait           = 0
	futexWake           = 1
	futexRequeue        = 3
	futexCompareRequeue = 4
	futexWaitBits       = 9
	futexWakeBits       = 10

	futexPrivate  = 128
	futexRealTime = 256
)

// futexNames has the operations that are refused.
var futexNames = names{
	5: "FUTEX_WAKE_OP", 6: "FUTEX_LOCK_PI", 7: "FUTEX_UNLOCK_PI", 8: "FUTEX_TRYLOCK_PI",
	11: "FUTEX_WAIT_REQUEUE_PI", 12: "FUTEX_CMP_REQUEUE_PI", 13: "FUTEX_LOCK_PI2",
}

func (p *Process) futexAt(address uint64) futexKey {
	if parts, covered := p.mappings.within(address, 4); covered && !parts[0].private {
		return futexKey{offset: uint64(parts[0].mirror.base + parts[0].offset)}
	}
	return futexKey{process: p, offset: address}
}

func (all futexes) remove(w *futexWaiter) {
	rest := slices.DeleteFunc(all[w.key], func(other *futexWaiter) bool { return other == w })
	if len(rest) == 0 {
		delete(all, w.key)
		return
	}
	all[w.key] = rest
}

// wake ends up to so many calls, and returns their number.
func (all futexes) wake(key futexKey, most int, bits uint32) (woken int) {
	for _, w := range slices.Clone(all[key]) {
		if woken < most && w.bits&bits != 0 {
			w.call.Return(0)
			woken++
		}
	}
	return woken
}

// move lets up to so many calls wait at another futex, and returns their number.
func (all futexes) move(from, to futexKey, most int) int {
	moved := slices.Clone(all[from][:min(max(most, 0), len(all[from]))])
	for _, w := range moved {
		all.remove(w)
		w.key = to
		all[to] = append(all[to], w)
	}
	return len(moved)
}

func sysFutex(p *Process, c *Call) {
	key := p.futexAt(c.Args[0])
	switch operation := c.Int(1) &^ (futexPrivate | futexRealTime); operation {
	case futexWait, futexWaitBits:
		waitAtFutex(p, c, key, operation == futexWaitBits)
	case futexWake:
		c.Return(int64(p.futexes.wake(key, max(c.Int(2), 1), math.MaxUint32)))
	case futexWakeBits:
		c.Return(int64(p.futexes.wake(key, max(c.Int(2), 1), uint32(c.Args[5]))))
	case futexRequeue, futexCompareRequeue:
		if operation == futexRequeue || futexHas(c, uint32(c.Args[5])) {
			woken := p.futexes.wake(key, c.Int(2), math.MaxUint32)
			c.Return(int64(woken + p.futexes.move(key, p.futexAt(c.Args[4]), c.Int(3))))
		}
	default:
		c.refuse("the operation "+futexNames.of(operation)+" of futex", unix.ENOSYS)
	}
}

// futexHas reports whether the futex of a call has a value. If not, the call fails.
func futexHas(c *Call, expected uint32) bool {
	value, ok := load[uint32](c, c.Args[0])
	if ok && value != expected {
		c.Fail(unix.EAGAIN)
	}
	return !c.ended
}

func waitAtFutex(p *Process, c *Call, key futexKey, withBits bool) {
	timeout, ok := c.timeoutAt(3)
	if !ok || !futexHas(c, uint32(c.Args[2])) {
		return
	}
	w := &futexWaiter{call: c, key: key, bits: math.MaxUint32}
	if withBits {
		w.bits = uint32(c.Args[5])
	}
	if withBits && timeout != forever { // it is a time, and no duration
		now := p.Uptime()
		if c.Int(1)&futexRealTime != 0 {
			now = time.Duration(p.Clock.Wall())
		}
		timeout = max(timeout-now, 0)
	}
	p.futexes[key] = append(p.futexes[key], w)
	c.await(wait{leave: func() { p.futexes.remove(w) }})
	if timeout != forever {
		c.limit(timeout, func() { c.Fail(unix.ETIMEDOUT) })
	}
}

func init() { define(unix.SYS_FUTEX, sysFutex) }
