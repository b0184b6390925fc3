package osenv_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
)

// TestAskEndsWithItsContext checks the promise of Ask while a callback takes long.
func TestAskEndsWithItsContext(t *testing.T) {
	l := osenv.NewLoop(0)
	l.Start()
	defer l.Stop()
	release := make(chan struct{})
	defer close(release)
	asked := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
		defer cancel()
		_, err := osenv.Ask(ctx, l, func(done func(int)) { <-release; done(1) })
		asked <- err
	}()
	select {
	case err := <-asked:
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	case <-time.After(time.Minute):
		t.Error("Ask still waits a minute after its context has ended")
	}
}
