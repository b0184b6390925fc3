package expect

import (
	"context"
	"log"
	"time"
)

// The limits of the attempts of Retry and Eventually. Both times double from one attempt to the next.
const (
	firstTimeout, longestTimeout = 2 * time.Second, 30 * time.Second
	firstBackoff, longestBackoff = 50 * time.Millisecond, 2 * time.Second
)

// Retry calls attempt until it succeeds, and logs its errors. The context of an attempt ends after 2 seconds at first,
// and after up to 30 later. If none succeeds, the run fails because the client does not exit.
func Retry(what string, attempt func(context.Context) error) {
	_ = persist(context.Background(), what, attempt) // only the end of the context could make it fail
}

// Eventually is like Retry, but gives up when nine tenths of the time to settle have passed. It then fails the run as
// Always does, with the last error as the details, and returns false. The name says what should become true. Outside of
// a simulation, it makes one attempt.
func Eventually(name string, attempt func(context.Context) error) bool {
	l := connect()
	if l == nil {
		return persist(over, name, attempt) == nil
	}
	err := persist(l.late.get(l, "late"), name, attempt)
	l.assert(err == nil, name, err)
	return err == nil
}

// persist calls attempt until it succeeds or patience has ended, and at least once. It returns the last error that is
// not due to the end of patience.
func persist(patience context.Context, what string, attempt func(context.Context) error) error {
	timeout, backoff := firstTimeout, firstBackoff
	parent := context.Background() // a first attempt gets its time even if patience has ended
	var last error
	for {
		ctx, cancel := context.WithTimeout(parent, timeout)
		err := attempt(ctx)
		cancel()
		if err == nil {
			return nil
		}
		if parent.Err() == nil {
			last = err
			log.Printf("%s: %v", what, err)
		}
		if !sleep(patience, backoff) {
			return last
		}
		parent, timeout, backoff = patience, doubled(timeout, longestTimeout), doubled(backoff, longestBackoff)
	}
}

func doubled(d, most time.Duration) time.Duration {
	if 2*d > most {
		return most
	}
	return 2 * d
}

// sleep waits for d or the end of ctx, and reports whether ctx goes on.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
