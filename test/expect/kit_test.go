package expect

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// TestTheKitHasEachBehaviour relies on the sweep, which fails if a Sometimes holds in no run.
func TestTheKitHasEachBehaviour(t *testing.T) {
	tell(t, "TestKitStory", "kit", false, []string{"PASS"}, "sweep", "--seeds", "1..100", "--workers", "1")
}

func TestKitStory(t *testing.T) {
	if os.Getenv("STORY") != "kit" {
		t.Skip("it needs many seeds")
	}
	programs.Run(t, func(w *programs.World) {
		w.Duration(20 * time.Second)
		w.Faults("slow-disk")
		w.Machine("server", func(*programs.Machine) error { select {} })
		for _, name := range []string{
			"a request is cancelled", "a request is repeated", "a reader stalls", "the client goes quiet", "it goes on afterwards",
			"a value is large", "there is one key", "there are many keys", "there is a burst", "there is a long pause", "a run is plain",
		} {
			expect.Sometimes(name)
		}
		w.Client("client", func(*programs.Machine) error { useTheKit(); return nil })
	})
}

func useTheKit() {
	const pause, timeout = 100 * time.Millisecond, 50 * time.Millisecond
	saw := func(name string, holds bool) { expect.Sometimes(name)(holds) }
	load := expect.NewLoad(pause, timeout)
	saw("a run is plain", load.String() == "plain")
	saw("there is one key", load.Keys(10, 1000) == 1)
	saw("there are many keys", load.Keys(10, 1000) == 1000)
	var followedUp time.Time
	var ended [2]time.Time
	var fast [2]int
	load.Workers(len(ended), func(worker int) {
		if !followedUp.IsZero() {
			expect.Always(time.Since(followedUp) >= time.Second, "no worker begins a step while the client is quiet")
			saw("it goes on afterwards", true)
		} else if !ended[worker].IsZero() {
			saw("there is a long pause", time.Since(ended[worker]) > 2*pause)
			if time.Since(ended[worker]) < pause/100 {
				fast[worker]++
			}
			saw("there is a burst", fast[worker] > 50)
		}
		size := load.Size(10, 1000)
		expect.Always(size >= 1 && size <= 1000, "a size is within its limits", size)
		saw("a value is large", size > 10)

		attempts := 0
		err := load.Repeat(func(ctx context.Context) error {
			attempts++
			<-ctx.Done()
			saw("a request is cancelled", errors.Is(ctx.Err(), context.Canceled))
			return ctx.Err()
		})
		expect.Always(err != nil && attempts <= 4, "Repeat gives up", attempts)
		saw("a request is repeated", attempts > 1)

		began := time.Now()
		load.Stall()
		saw("a reader stalls", time.Since(began) > time.Second)
		load.FollowUp(func() { followedUp = time.Now(); saw("the client goes quiet", true) })
		ended[worker] = time.Now()
	})
	expect.Always(expect.DuringFaults().Err() != nil, "the workers run until the faults are over")

	began := time.Now()
	expect.Retry("a slow request", func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(5 * time.Second):
			return nil
		}
	})
	expect.Always(time.Since(began) > 11*time.Second, "attempts get more and more time", time.Since(began))
	expect.Put("key", "value").OK() // a sweep in which nothing succeeds proves nothing
}
