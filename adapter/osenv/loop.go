package osenv

import (
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

// DefaultQueueEvents is the default limit of an event loop's queue.
const DefaultQueueEvents = 4096

// Loop is the event loop of a node: it runs callbacks one after the other. It implements env.Clock.
// Submit, Call and Ask may be called from any goroutine, but not from callbacks. Stop, Stopped and
// Done may be called from anywhere. The methods of env.Clock may only be called from callbacks, and
// before Start by the goroutine that prepares the event loop.
//
// Usually the event loop's own goroutine runs the callbacks. While this goroutine is idle, the goroutine
// that brings an event runs its callbacks instead (see RunInline). A goroutine must hold the mutex "turns"
// while it runs callbacks. When it has released the mutex, it has to look for events that arrived in the
// meantime, because others rely on this and do not wake the event loop.
type Loop struct {
	limit  int
	origin time.Time
	wake   chan struct{} // contains a token if there is work to do
	done   chan struct{} // closed when the event loop has ended and no callback will run

	mu      sync.Mutex
	room    sync.Cond // signalled when the queue has been emptied or the event loop has been stopped
	queue   []func()
	stopped atomic.Bool // only changed while mu is held

	returning atomic.Int32 // callers of Ask that have an answer and have not returned yet; see gather

	turns sync.Mutex // held by the goroutine that runs callbacks

	// These fields must only be used while the mutex "turns" is held.
	running []func()
	posted  []func()
	later   []func()
	timers  timerHeap
	seq     uint64
	alarm   time.Duration // time at which the event loop's goroutine wakes up if no event arrives

	diskEvents uint64 // how often the disk has reported completed operations
}

// NewLoop returns an event loop that has not been started. limit is the number of events that
// may wait before Submit blocks. Zero selects DefaultQueueEvents.
func NewLoop(limit int) *Loop {
	if limit <= 0 {
		limit = DefaultQueueEvents
	}
	l := &Loop{
		limit:  limit,
		origin: time.Now(),
		wake:   make(chan struct{}, 1),
		done:   make(chan struct{}),
	}
	l.room.L = &l.mu
	l.turns.Lock() // released by Start
	return l
}

// Start starts to run events in a new goroutine. It must be called once.
func (l *Loop) Start() {
	l.turns.Unlock()
	go l.run()
}

// Submit queues f to run on the event loop. It blocks while the queue is full. It returns false
// if the event loop has been stopped; f will not run in that case.
func (l *Loop) Submit(f func()) bool {
	first, ok := l.add(f)
	if first && l.turns.TryLock() { // otherwise, the goroutine that runs callbacks will find f
		l.turns.Unlock()
		l.signal()
	}
	return ok
}

// add adds an event to the queue. If it is the first one, the caller must make sure that the queue is run: by
// itself, by the event loop, or by the goroutine that holds the mutex "turns".
func (l *Loop) add(f func()) (first, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.queue) >= l.limit && !l.stopped.Load() {
		l.room.Wait()
	}
	if l.stopped.Load() {
		return false, false
	}
	l.queue = append(l.queue, f)
	return len(l.queue) == 1, true
}

// hasEvents reports whether events wait in the queue.
func (l *Loop) hasEvents() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queue) > 0
}

// Call runs f on the event loop and waits until f returns. Call returns false if the event loop was
// stopped before f ran.
func (l *Loop) Call(f func()) bool {
	ran := make(chan struct{})
	if !l.Submit(func() { f(); close(ran) }) {
		return false
	}
	select {
	case <-ran:
		return true
	case <-l.done:
		select {
		case <-ran: // the event loop has ended, but it ran f in its last turn
			return true
		default:
			return false
		}
	}
}

// Stop ends the event loop after the current callback, and drops the waiting callbacks. It returns
// at once, so a callback may call it, too. To wait for the end, use Done. Further calls of Stop do
// nothing.
func (l *Loop) Stop() {
	l.mu.Lock()
	l.stopped.Store(true)
	l.queue = nil
	l.mu.Unlock()
	l.room.Broadcast()
	l.signal()
}

// Stopped reports whether Stop was called. A callback that delivers several results calls Stopped before
// each result, and returns if the event loop was stopped.
func (l *Loop) Stopped() bool { return l.stopped.Load() }

// Done returns a channel that is closed when the event loop has ended. From then on, no callback
// runs. If the event loop was never started, the channel is never closed.
func (l *Loop) Done() <-chan struct{} { return l.done }

func (l *Loop) signal() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (l *Loop) run() {
	defer func() {
		// After a panic, done must stay open. Otherwise the program could exit before the panic is printed.
		if p := recover(); p != nil {
			panic(p)
		}
		close(l.done)
	}()
	alarm := time.NewTimer(time.Hour)
	defer alarm.Stop()
	for {
		rest, alive := l.runTurns()
		if !alive {
			return
		}
		if !l.hasEvents() {
			alarm.Reset(rest)
			select {
			case <-l.wake:
			case <-alarm.C:
			}
		}
		l.gather()
	}
}

// runTurns runs turns of the event loop until no posted functions are left. It returns how long the
// event loop's goroutine may sleep. `alive` is false if the event loop was stopped.
func (l *Loop) runTurns() (rest time.Duration, alive bool) {
	l.turns.Lock()
	for l.turn() {
		if len(l.posted) == 0 {
			now := l.Monotonic()
			l.alarm = l.nextTimer(now)
			rest, alive = l.alarm-now, true
			break
		}
	}
	l.turns.Unlock() // not deferred: a panic must leave it locked, so that no callback runs any more
	return rest, alive
}

// inlineTurns is the maximum number of turns of the event loop that one call of RunInline runs.
const inlineTurns = 4

// RunInline queues f to run on the event loop, as Submit does. But if the event loop is idle,
// RunInline runs f on the caller's goroutine, together with the events that f causes, for at most
// inlineTurns turns. This avoids a switch to another thread and back. On an idle machine, such a
// switch takes as long as copying 64 KiB several times.
//
// The function `interrupted` reports whether the caller has other work. If it returns true,
// RunInline returns early and leaves the remaining events to the event loop's goroutine. The caller
// must not hold a lock that a callback needs.
func (l *Loop) RunInline(f func(), interrupted func() bool) bool {
	first, ok := l.add(f)
	if first {
		l.runQueue(interrupted)
	}
	return ok
}

// runQueue runs the events in the queue, unless another goroutine runs callbacks, which will then run them.
func (l *Loop) runQueue(interrupted func() bool) {
	if !l.turns.TryLock() {
		return
	}
	ended := false
	defer func() {
		if !ended {
			l.abandoned(recover())
		}
	}()
	for turn := 1; ; turn++ {
		over := !l.runEvents() || interrupted() || !l.runPosted() || interrupted() || turn == inlineTurns
		if !over && len(l.posted) > 0 {
			continue
		}
		left := len(l.posted) > 0 || len(l.timers) > 0 && l.timers[0].at < l.alarm
		l.turns.Unlock() // not deferred: a panic must leave it locked, so that no callback runs any more
		more := l.hasEvents()
		if left || over && more {
			l.signal()
		}
		if ended = left || over || !more || !l.turns.TryLock(); ended {
			return
		}
	}
}

// abandoned is called when a callback has ended the goroutine of a caller of RunInline. p is the value of the
// panic, or nil if the callback has called runtime.Goexit, as a failed test does.
func (l *Loop) abandoned(p any) {
	if p == nil {
		l.Stop()
		l.turns.Unlock()
		return
	}
	text := fmt.Sprintf("%v\n%s", p, debug.Stack())
	go func() { panic(text) }() // the caller might recover from the panic, and the node would stand still
	select {}
}

// turn runs the waiting events, and then the timers that are due. Last, it runs all posted
// functions, including those that these events and timers have posted. It returns false if the
// event loop was stopped.
func (l *Loop) turn() bool { return l.runEvents() && l.runPosted() }

func (l *Loop) runEvents() bool { return l.take() && l.runAll(l.running) && l.runTimers() }

func (l *Loop) runPosted() bool {
	l.posted, l.later = l.later[:0], l.posted
	return l.runAll(l.later)
}

// take moves the queued events to `running`, which makes room for new ones.
func (l *Loop) take() bool {
	l.mu.Lock()
	full := len(l.queue) >= l.limit
	l.running, l.queue = l.queue, l.running[:0]
	l.mu.Unlock()
	if full {
		l.room.Broadcast()
	}
	return !l.stopped.Load()
}

// runAll runs the events and removes the references to them. It returns false if the event loop
// was stopped.
func (l *Loop) runAll(events []func()) bool {
	for i, f := range events {
		events[i] = nil
		if l.stopped.Load() {
			return false
		}
		f()
	}
	return !l.stopped.Load()
}
