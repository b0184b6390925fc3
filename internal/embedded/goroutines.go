package embedded

import (
	"log/slog"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// goroutines returns what lets other goroutines than the event loop of a live node use its states.
func goroutines(log *slog.Logger) *replicated.Live {
	return &replicated.Live{
		NewCounter: func() replicated.Counter { return new(atomic.Int32) },
		Background: func(loop env.Clock, work, done func()) {
			go func() {
				work()
				loop.(*osenv.Loop).Submit(done)
			}()
		},
		// The caller may be the event loop itself, which must not wait for room in its queue.
		Submit: func(loop env.Clock, f func()) { go loop.(*osenv.Loop).Submit(f) },
		Slow: func() {
			go func() {
				log.Warn("commands are waiting for a read or a save of their state; functions of Read must end soon, and must not call the node",
					"waited", replicated.SlowUse, "stack", runningCode("/internal/replicated.", "/internal/embedded.view[...].use"))
			}()
		},
	}
}

// hangTime is how long the event loop may be busy until the log names the user's code that keeps it.
const hangTime = 5 * time.Second

// findHanging waits until the event loop of the node is free. If this takes long, it logs the methods of states
// that are running.
func findHanging(n *adapter.Node, log *slog.Logger) {
	hangs := time.AfterFunc(hangTime, func() {
		if running := runningCode("/internal/replicated.(*state["); running != "" {
			log.Error("the node is waiting for code of your program; Apply must end soon, and must not call the node", "stack", running)
		}
	})
	defer hangs.Stop()
	n.Do(func(*engine.Node) {})
}

// runningCode returns the stacks of the user's code that functions with these prefixes have called.
func runningCode(callers ...string) string {
	dump := make([]byte, 4<<20)
	return stack.Called(string(dump[:runtime.Stack(dump, true)]), callers...)
}

// call is a request to a live node, whose caller may give up at any moment.
type call struct {
	begun   atomic.Bool // the node serves the request, or it never will
	over    atomic.Bool // the answer has come, or the caller has given up
	release func()      // of the answer
}

// answered and giveUp release the state of an answer that nobody takes. The second of the two calls does that.
func (c *call) answered(release func()) {
	c.release = release
	c.giveUp()
}

func (c *call) giveUp() {
	if c.over.Swap(true) && c.release != nil {
		c.release()
	}
}
