package bubble

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestNoGoroutineSeesTheTimeThatIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		woke := make(chan time.Duration, 1000)
		note := func() { woke <- time.Since(Began) }
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		context.AfterFunc(ctx, note)
		time.AfterFunc(time.Second, note)
		time.AfterFunc(time.Hour, note).Reset(time.Millisecond) // the runtime keeps changed timers apart
		time.AfterFunc(time.Microsecond, note).Stop()
		time.AfterFunc(time.Second, note).Reset(4 * time.Second)
		go func() {
			time.Sleep(10 * time.Millisecond) //nolint:forbidigo // the bubble's time is virtual
			note()
			time.Sleep(time.Second) //nolint:forbidigo // the bubble's time is virtual
			note()
		}()
		expect := func(n int, at time.Duration) {
			t.Helper()
			if len(woke) != n || time.Since(Began) != at {
				t.Fatalf("%d timers have fired by %v, want %d by %v", len(woke), time.Since(Began), n, at)
			}
			for range n {
				if saw := <-woke; saw != at {
					t.Errorf("a goroutine has seen the time %v, want %v", saw, at)
				}
			}
		}
		if err := Skip(3 * time.Second); err != nil {
			t.Fatal(err)
		}
		expect(4, 3*time.Second)
		<-time.After(time.Second)
		synctest.Wait()
		expect(2, 4*time.Second)
	})
}

func TestOtherTimersAreNotRecognized(t *testing.T) {
	outside := time.AfterFunc(time.Hour, func() {})
	defer outside.Stop()
	if timersOf(outside, 1) != nil {
		t.Error("a timer outside of a bubble was taken for one within")
	}
}
