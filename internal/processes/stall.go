package processes

import (
	"os"
	"time"
)

// Stall measures for how long a process has been computing or blocked. It leaves out the time in which the process was
// suspended and, on Linux, in which it or its descendants waited for a processor. So a busy machine does not make it grow.
type Stall struct {
	PID   int
	Every time.Duration // the usual time between two calls of Look

	last  usage
	total time.Duration
}

// usage says for how long threads have run and have waited for a processor until some moment.
type usage struct {
	at          time.Time
	ran, waited time.Duration
}

// Reset must be called when the process has made progress. The measurement begins with the next call of Look.
func (s *Stall) Reset() { *s = Stall{PID: s.PID, Every: s.Every} }

// Look returns the time so far.
func (s *Stall) Look() time.Duration {
	now := usage{at: time.Now()}
	now.ran, now.waited = scheduled(s.PID)
	return s.add(now)
}

func (s *Stall) add(now usage) time.Duration {
	if !s.last.at.IsZero() {
		passed := now.at.Sub(s.last.at)
		computed := min(now.ran-s.last.ran, passed)
		waited := max(now.waited-s.last.waited, 0) // the sums fall when a thread ends
		s.total += max(computed, min(passed-waited, 2*s.Every), 0)
	}
	s.last = now
	return s.total
}

// Await receives from a channel. It gives up when this process has been computing or blocked for the given time.
func Await[T any](c <-chan T, limit time.Duration) (value T, ok bool) {
	stall := Stall{PID: os.Getpid(), Every: limit / 10}
	look := time.NewTicker(stall.Every)
	defer look.Stop()
	for {
		select {
		case value = <-c:
			return value, true
		case <-look.C:
			if stall.Look() >= limit-stall.Every {
				return value, false
			}
		}
	}
}
