// Package dropping counts what the ports of a node drop, and limits their log lines. Any goroutine may use its
// types, and their zero values are ready for use.
package dropping

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/internal/drops"
)

// Counters has a counter for each reason.
type Counters [drops.Reasons]atomic.Uint64

// Add counts one drop.
func (c *Counters) Add(r drops.Reason) { c[r].Add(1) }

// Load returns the present counts.
func (c *Counters) Load() (all drops.Counts) {
	for r := range c {
		all[r].Total = c[r].Load()
	}
	return all
}

const linesPerMinute = 10

// LogLimit limits log lines that a client or peer can cause as often as it likes.
type LogLimit struct {
	mu    sync.Mutex
	began time.Time
	lines int
}

// Allows reports whether another line may be logged now.
func (l *LogLimit) Allows() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.began) >= time.Minute {
		l.began = time.Now()
		l.lines = 0
	}
	l.lines++
	return l.lines <= linesPerMinute
}
