package osenv

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestInlineEventsWaitForStart(t *testing.T) {
	l := NewLoop(0)
	var order []string
	l.RunInline(func() { order = append(order, "inline") }, never)
	order = append(order, "prepared")
	l.Start()
	l.Call(func() {})
	l.Stop()
	<-l.Done()
	if len(order) != 2 || order[0] != "prepared" {
		t.Fatalf("ran %v", order)
	}
}

// TestInlineEventsWakeTheLoop checks that an idle event loop wakes up for timers and posted
// functions that were created by callbacks on another goroutine.
func TestInlineEventsWakeTheLoop(t *testing.T) {
	l := NewLoop(0)
	l.Start()
	for name, leave := range map[string]func(done func()){
		"timer": func(done func()) { l.AfterFunc(time.Millisecond, done) },
		"posts": func(done func()) {
			left := 2 * inlineTurns
			var again func()
			again = func() {
				if left--; left == 0 {
					done()
					return
				}
				l.Post(again)
			}
			l.Post(again)
		},
	} {
		t.Run(name, func(t *testing.T) {
			for range 100 {
				done := make(chan struct{})
				l.Call(func() {}) // the event loop has now run everything and is about to sleep
				l.RunInline(func() { leave(func() { close(done) }) }, never)
				<-done
			}
		})
	}
	l.Stop()
	<-l.Done()
}

// TestCallbacksRunOneAtATime checks that callbacks never overlap, whether they are submitted or
// run inline, and that none runs after the event loop has ended.
func TestCallbacksRunOneAtATime(t *testing.T) {
	l := NewLoop(0)
	l.Start()
	const each = 2000
	// These variables are not atomic, so that the race detector reports callbacks that overlap.
	count, ended := 0, false
	var group sync.WaitGroup
	for i := range 4 {
		submit := func(f func()) { l.Submit(f) }
		if i%2 == 0 {
			submit = func(f func()) { l.RunInline(f, never) }
		}
		group.Go(func() {
			for range each {
				submit(func() { count++ })
			}
		})
	}
	group.Wait()
	if l.Call(func() {}); count != 4*each {
		t.Errorf("%d of %d callbacks ran", count, 4*each)
	}
	group.Go(func() {
		for range each {
			l.RunInline(func() {
				if ended {
					t.Error("a callback ran after the loop had ended")
				}
			}, never)
		}
	})
	l.Stop()
	<-l.Done()
	ended = true
	group.Wait()
}

func never() bool { return false }

// TestInlineRunStopsWhenInterrupted checks that a goroutine stops running callbacks inline when it
// has other work to do, and that the event loop runs the remaining ones.
func TestInlineRunStopsWhenInterrupted(t *testing.T) {
	l := NewLoop(0)
	l.Start()
	for range 100 {
		l.Call(func() {}) // after this call, the event loop is about to become idle
		done := make(chan struct{})
		l.RunInline(func() { l.Post(func() { close(done) }) }, func() bool { return true })
		<-done
	}
	l.Stop()
	<-l.Done()
}

// slowToPrint is the value of a panic. It gives the other goroutines time to go on before the runtime ends the process.
type slowToPrint struct{}

func (slowToPrint) Error() string {
	time.Sleep(100 * time.Millisecond) //nolint:forbidigo // the test checks that nothing happens meanwhile
	return "a bug in a callback"
}

var panicking = flag.String("panic", "", "the caller whose callback panics, in the child process of TestAPanicEndsTheProcess")

// TestAPanicEndsTheProcess checks that nobody goes on after the panic of a callback. A caller that recovered from
// it would have an event loop that stands still. One that saw the event loop end could exit before the panic is printed.
func TestAPanicEndsTheProcess(t *testing.T) {
	if caller := *panicking; caller != "" {
		l := NewLoop(0)
		l.Start()
		defer func() { _ = recover() }()
		l.Call(func() {}) // the event loop is about to become idle
		if caller == "Ask" {
			_, _ = Ask(t.Context(), l, func(func(int)) { panic(slowToPrint{}) })
			return
		}
		l.RunInline(func() { panic(slowToPrint{}) }, never)
		<-l.Done()
		return
	}
	for _, caller := range []string{"Ask", "RunInline"} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestAPanicEndsTheProcess$", "-test.timeout=1m", "-panic="+caller)
		out, err := cmd.CombinedOutput()
		if err == nil || !bytes.Contains(out, []byte("a bug in a callback")) {
			t.Errorf("%s: %v, with the output %s", caller, err, out)
		}
	}
}

// TestACallbackMayEndItsGoroutine checks that an event loop ends if a callback calls runtime.Goexit.
func TestACallbackMayEndItsGoroutine(t *testing.T) {
	l := NewLoop(0)
	l.Start()
	go l.RunInline(runtime.Goexit, never)
	<-l.Done()
}

// TestNothingIsExecutedAfterClose checks that a worker executes no more operations if the disk was
// closed while the worker ran callbacks.
func TestNothingIsExecutedAfterClose(t *testing.T) {
	for range 200 {
		l := NewLoop(0)
		d, err := OpenDisk(l, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		l.Start()
		l.Call(func() {})
		var closed, late atomic.Bool
		entered, proceed := make(chan struct{}), make(chan struct{})
		l.Call(func() {
			d.directory(verbMkdir, "a", func() error { return nil }, func(error) {
				d.directory(verbMkdir, "b", func() error { late.Store(closed.Load()); return nil }, func(error) {})
				l.Stop()
				close(entered)
				<-proceed
			})
		})
		<-entered
		d.mu.Lock() // the worker cannot return before it gets this lock
		close(proceed)
		<-l.Done()
		runtime.Gosched()
		d.mu.Unlock()
		if err := d.Close(); err != nil {
			t.Fatal(err)
		}
		closed.Store(true)
		runtime.Gosched()
		if late.Load() {
			t.Fatal("an operation was carried out after Close had returned")
		}
	}
}
