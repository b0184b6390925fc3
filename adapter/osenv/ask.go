package osenv

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"time"
)

// ErrStopped means that an event loop ended before it answered. It is unknown whether the
// request was executed.
var ErrStopped = errors.New("stopped before it answered")

// Ask runs the function `ask` on an event loop and waits for the answer. The function must call
// `done` once, immediately or later, on the event loop. If the event loop ends first, Ask returns
// ErrStopped. If ctx ends first, Ask returns the error of ctx. In both cases, the work that the
// function has started may continue.
func Ask[A any](ctx context.Context, l *Loop, ask func(done func(A))) (answer A, err error) {
	q := &question[A]{loop: l, answered: make(chan struct{})}
	// The caller's goroutine must not run callbacks, as in RunInline: it could not return when ctx ends.
	if !l.Submit(func() { q.diskEvents = l.diskEvents; ask(q.done) }) {
		return answer, ErrStopped
	}
	defer q.leave()
	select {
	case <-q.answered:
		return q.answer, nil
	case <-ctx.Done():
		return answer, ctx.Err()
	case <-l.Done():
		return answer, ErrStopped
	}
}

// question is a call of Ask.
type question[A any] struct {
	loop       *Loop
	diskEvents uint64 // Loop.diskEvents when the request began
	answer     A
	answered   chan struct{}
	called     bool        // done was called; only used on the event loop
	over       atomic.Bool // the caller is counted in Loop.returning, or has left
}

func (q *question[A]) done(answer A) {
	if q.called {
		return
	}
	q.answer, q.called = answer, true
	if q.loop.diskEvents != q.diskEvents && !q.over.Swap(true) {
		q.loop.returning.Add(1)
	}
	close(q.answered)
}

func (q *question[A]) leave() {
	if q.over.Swap(true) {
		q.loop.returning.Add(-1)
	}
}

const (
	// maxYields limits how often the event loop's goroutine yields before a turn.
	maxYields = 8
	// yieldsFor is the time after which it does not yield again. One yield lets dozens of callers run, and they may
	// compute for a long time after their answers, while heartbeats and timers wait.
	yieldsFor = 2 * time.Millisecond
)

// gather lets the callers of Ask run that have just got their answers, because many of them ask again at once.
// Their requests then share a turn, and so a write to the disk and a message to each peer. Otherwise the first
// of them would get a turn of its own: Go runs a goroutine that was just woken before those that wait already.
//
// It waits only for callers during whose request the disk has done something. For the others, such as readers, a
// turn is so cheap that it is better to let it overlap with the callers.
func (l *Loop) gather() {
	if l.returning.Load() <= 0 {
		return
	}
	until := l.Monotonic() + yieldsFor
	for i := 0; i < maxYields && l.returning.Load() > 0 && l.Monotonic() < until; i++ {
		runtime.Gosched()
	}
}
