//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/engine/env"
)

// wait is the state of a call that waits for something that may never happen. Calls that wait for the disk have none,
// because nothing interrupts them on Linux either.
type wait struct {
	leave func()    // takes the call out of the queues that it is in; may be nil
	timer env.Timer // may be nil
	// interrupted ends the call because of a signal. If it is nil, the call fails with EINTR, or is made again if the
	// handler asks for that and the call has no timeout.
	interrupted func()
}

// await lets a call wait until somebody ends it, or until a signal interrupts it.
func (c *Call) await(w wait) {
	if c.Posted {
		return
	}
	c.wait = &w
	t := c.thread
	t.waiting = append(t.waiting, c)
	t.noticeSignals()
	passSignalsOn(t)
}

// limit calls expired if the call still waits after the time. That must end the call.
func (c *Call) limit(after time.Duration, expired func()) {
	if c.wait != nil {
		c.wait.timer = c.process().Clock.AfterFunc(after, func() {
			if c.wait != nil {
				c.wait.timer = nil
				expired()
			}
		})
	}
}

// stopWaiting is called when the call ends.
func (c *Call) stopWaiting() {
	w := c.wait
	if w == nil {
		return
	}
	c.wait = nil
	c.thread.waiting = slices.DeleteFunc(c.thread.waiting, func(other *Call) bool { return other == c })
	if w.timer != nil {
		w.timer.Stop()
	}
	if w.leave != nil {
		w.leave()
	}
}

// interrupt ends a waiting call because a signal handler is to run.
func (c *Call) interrupt(restart bool) {
	switch w := c.wait; {
	case w.interrupted != nil:
		w.interrupted()
	case restart && w.timer == nil && c.done == 0:
		c.Return(Restart)
	default:
		c.giveUp(unix.EINTR)
	}
}

// giveUp ends a call that has waited in vain. As on Linux, the error only counts if no byte was transferred.
func (c *Call) giveUp(err unix.Errno) {
	if c.done > 0 {
		c.Return(int64(c.done))
		return
	}
	c.Fail(err)
}

// failInterrupted is for wait.interrupted, if the call is never made again.
func (c *Call) failInterrupted() { c.Fail(unix.EINTR) }

// waiters is a queue of calls that wait until something has changed.
type waiters []*waiter

type waiter struct {
	call *Call
	try  func() (ended bool)
}

// attempt calls try, and lets the call wait unless that has ended it.
func (q *waiters) attempt(c *Call, try func() bool) {
	if !try() {
		q.add(c, try, nil)
	}
}

// add lets a call wait. The last argument is that of wait.
func (q *waiters) add(c *Call, try func() bool, interrupted func()) {
	w := &waiter{call: c, try: try}
	*q = append(*q, w)
	c.await(wait{leave: func() { q.remove(w) }, interrupted: interrupted})
}

func (q *waiters) remove(w *waiter) {
	if i := slices.Index(*q, w); i >= 0 {
		*q = slices.Delete(*q, i, i+1)
	}
}

// retry tries each call again.
func (q *waiters) retry() {
	for _, w := range slices.Clone(*q) {
		if w.call.ended || w.try() {
			q.remove(w)
		}
	}
}

// retryInOrder tries the calls again, up to the first one that still has to wait.
func (q *waiters) retryInOrder() {
	for len(*q) > 0 {
		first := (*q)[0]
		if !first.try() {
			return
		}
		q.remove(first)
	}
}

// fail ends all calls.
func (q *waiters) fail(err unix.Errno) {
	all := *q
	*q = nil
	for _, w := range all {
		w.call.Fail(err)
	}
}

// forever is the timeout of a call that has none.
const forever = time.Duration(-1)

// timeoutOf returns the time in a timespec, or forever if a Duration cannot hold it.
func timeoutOf(t unix.Timespec) (time.Duration, unix.Errno) {
	const longestSeconds = 200 * 365 * 24 * 3600
	switch {
	case t.Sec < 0 || t.Nsec < 0 || t.Nsec >= int64(time.Second):
		return 0, unix.EINVAL
	case t.Sec >= longestSeconds:
		return forever, 0
	}
	return time.Duration(t.Nano()), 0
}

// timeoutAt returns the timeout to which an argument points, or forever for a null pointer. If the timeout is not valid,
// the call fails.
func (c *Call) timeoutAt(arg int) (timeout time.Duration, ok bool) {
	if c.Args[arg] == 0 {
		return forever, true
	}
	t, ok := load[unix.Timespec](c, c.Args[arg])
	if !ok {
		return 0, false
	}
	timeout, err := timeoutOf(t)
	if err != 0 {
		c.Fail(err)
	}
	return timeout, err == 0
}
