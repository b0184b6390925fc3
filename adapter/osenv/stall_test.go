package osenv

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

func TestStalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d Disk
		run := func(v verb, takes time.Duration) {
			d.execute([]operation{{verb: v, act: func() error { <-time.After(takes); return nil }}}, 0)
		}
		expect := func(when string, want time.Duration) {
			t.Helper()
			if got := d.Stalled(); got != want {
				t.Errorf("%s: stalled for %v, want %v", when, got, want)
			}
		}
		run(verbSync, time.Second)
		<-time.After(time.Hour)
		expect("idle", 0)
		go run(verbSync, time.Minute)
		run(verbRead, 20*time.Second)
		run(verbWrite, 20*time.Second)
		expect("only the cache works", 40*time.Second)
		run(verbSync, time.Second)
		expect("another sync has completed", 0)
		<-time.After(time.Minute)
		expect("all have completed", 0)
	})
}

func TestAnOpenDoesNotOvertakeTheCloseOfAReader(t *testing.T) {
	loop := NewLoop(0)
	d, err := OpenDisk(loop, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	loop.Start()
	defer func() {
		loop.Stop()
		<-loop.Done()
		_ = d.Close()
	}()
	open := func(name string) *File {
		f, err := Ask(t.Context(), loop, func(done func(env.File)) {
			d.Open(name, env.OpenCreate, func(f env.File, _ error) { done(f) })
		})
		if f == nil {
			t.Fatalf("%s is not open: %v", name, err)
		}
		return f.(*File)
	}
	first := open("first")
	first.queue.busy = true // as if it waited for a worker
	loop.Call(first.Close)
	open("second")
	if _, err := first.os.Stat(); !errors.Is(err, os.ErrClosed) {
		t.Errorf("both files are open: %v", err)
	}
}
