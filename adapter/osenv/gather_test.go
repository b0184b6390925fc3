package osenv

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestCallersThatAskAgainShareATurn uses one processor, so that the order of the goroutines does not depend on
// the load of the machine.
func TestCallersThatAskAgainShareATurn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	l := NewLoop(0)
	l.Start()
	defer l.Stop()
	l.Call(func() {}) // the event loop is asleep when the first caller asks
	const callers, requests = 16, 200
	var waiting []func(int)
	turns, shared := 0, 0
	answerAll := func() {
		l.diskEvents++
		if turns++; len(waiting) == callers {
			shared++
		}
		for _, done := range waiting {
			done(0)
		}
		waiting = nil
	}
	var all sync.WaitGroup
	for range callers {
		all.Go(func() {
			for range requests {
				_, err := Ask(t.Context(), l, func(done func(int)) {
					waiting = append(waiting, done)
					// The first turn waits for all callers. Otherwise the first caller and the event loop could
					// wake each other until that caller is done, before the others have started.
					if (turns == 0 && len(waiting) == callers) || (turns > 0 && len(waiting) == 1) {
						l.Post(answerAll)
					}
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	if shared < requests/2 {
		t.Errorf("only %d of %d turns had all callers", shared, turns)
	}
}

// TestTheLoopDoesNotYieldToCallersThatHaveLeft checks the count of callers, whether they leave before or after the
// answer.
func TestTheLoopDoesNotYieldToCallersThatHaveLeft(t *testing.T) {
	l := NewLoop(0)
	l.Start()
	defer l.Stop()
	ctx, cancel := context.WithCancel(t.Context())
	var late func(int)
	if _, err := Ask(ctx, l, func(done func(int)) { late = done; cancel() }); err == nil {
		t.Error("there was an answer")
	}
	l.Call(func() { l.diskEvents++; late(1) })
	if got, err := Ask(t.Context(), l, func(done func(int)) { l.diskEvents++; done(1); done(2) }); got != 1 || err != nil {
		t.Errorf("got %d, %v", got, err)
	}
	l.Call(func() {})
	if n := l.returning.Load(); n != 0 {
		t.Errorf("%d callers are counted", n)
	}
}

// TestTheLoopDoesNotYieldAgainToBusyCallers has a goroutine in place of callers that compute for a long time after
// their answers. While the event loop yields to them, it sends no heartbeats.
func TestTheLoopDoesNotYieldAgainToBusyCallers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	l := NewLoop(0)
	l.returning.Add(1)
	var runs atomic.Int32
	var busy sync.WaitGroup
	busy.Go(func() {
		for l.returning.Load() > 0 {
			runs.Add(1)
			for began := time.Now(); time.Since(began) <= 3*time.Millisecond; { // keeps the processor, unlike a sleep
			}
			runtime.Gosched()
		}
	})
	l.gather()
	l.returning.Add(-1)
	if busy.Wait(); runs.Load() > maxYields/2 {
		t.Errorf("the event loop has waited for %d callers", runs.Load())
	}
}
