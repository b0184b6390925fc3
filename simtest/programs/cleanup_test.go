package programs_test

import (
	"context"
	"os"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// TestMockInACleanup only runs for TestCleanupsFailARun. The environment says where the mock is made.
func TestMockInACleanup(t *testing.T) {
	where := os.Getenv(flaw)
	if where == "" {
		t.Skip("this test has a mistake on purpose")
	}
	calls := 0
	mock := func(t *testing.T, place string) {
		t.Cleanup(func() {
			if place == where && calls > 0 {
				t.Fatal("my assertion")
			}
		})
	}
	mock(t, "parent")
	t.Run("row", func(t *testing.T) {
		mock(t, "test")
		programs.Run(t, func(w *programs.World) {
			mock(t, "world")
			w.Faults("slow-disk")
			visit(w, func() { calls++ })
			later(w, func() { mock(t, "machine") })
			w.Client("client", func(*programs.Machine) error { mock(t, "client"); return nil })
		})
	})
}

func TestCleanupsFailARun(t *testing.T) {
	shorttest.Skip(t)
	if !programs.Simulated(t) {
		return
	}
	want := regexp.MustCompile(`seed \d+ fails:\s+(it also fails without faults: )?(\w+: )?t.Cleanup: cleanup_test.go:\d+: my assertion`)
	for _, where := range []string{"parent", "test", "world", "machine", "client"} {
		out, err := rerun(t, []string{flaw + "=" + where}, "-test.run=^TestMockInACleanup$", "-test.short")
		if err == nil || !want.MatchString(out) {
			t.Errorf("%s: %v\n%s", where, err, out)
		}
	}
}

// TestUsualCleanupsDoNoHarm has a mock that wants calls, and cleanups that stop what programs use.
func TestUsualCleanupsDoNoHarm(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		var calls atomic.Int64
		stop := make(chan struct{})
		ctx, cancel := context.WithCancel(context.Background())
		t.Cleanup(cancel)
		t.Cleanup(func() {
			close(stop)
			if calls.Load() == 0 {
				t.Error("the mock has got no call")
			}
		})
		visit(w, func() { calls.Add(1) })
		w.Machine("waiter", func(m *programs.Machine) error {
			var wg sync.WaitGroup
			l := must(m.Listen("tcp", ":80"))
			wg.Go(func() { _, _ = l.Accept() })
			t.Cleanup(func() { _ = l.Close(); wg.Wait() })
			<-stop
			panic("a cleanup has woken a program")
		})
		w.Client("user", func(m *programs.Machine) error {
			if c, err := m.Dial("tcp", "server:80"); err == nil {
				t.Cleanup(func() { _ = c.Close() })
			}
			f := must(m.FS().OpenFile("file", os.O_CREATE|os.O_RDWR, 0o600))
			t.Cleanup(func() { _ = f.Close() })
			go func() {
				limited, end := context.WithTimeout(ctx, time.Hour)
				defer end()
				<-limited.Done()
			}()
			time.Sleep(time.Second)
			return nil
		})
	})
}

// TestCleanupsMayWait has one for the goroutines of a program that has ended, and one for a deferred call of the test.
func TestCleanupsMayWait(t *testing.T) {
	t.Setenv("SIM_SEEDS", "1..2")
	stop := make(chan struct{})
	defer close(stop)
	t.Cleanup(func() { <-stop })
	programs.Run(t, func(w *programs.World) {
		var wg sync.WaitGroup
		t.Cleanup(wg.Wait)
		visit(w, func() {})
		w.Client("worker", func(*programs.Machine) error {
			wg.Go(func() { time.Sleep(time.Millisecond) })
			time.Sleep(time.Second)
			return nil
		})
	})
}
