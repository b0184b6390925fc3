package osenv

import (
	"sync"
	"sync/atomic"
	"time"
)

// A device serves its requests roughly in order, so a sync of the journal waits for all that was sent before it.
// The pacer therefore sends the work that nobody waits for in small steps, one at a time. While callers sync, it
// pauses after each step for as long as the step has taken, which leaves them half of a device of any speed.
//
// No other operation waits for a pause. A sync writes by itself whatever the pacer has not written yet.

const (
	// syncingFor is how long after a sync the pacer expects another one.
	syncingFor = 100 * time.Millisecond
	// longestPause keeps a step that met a stall of the device from delaying the later ones, too.
	longestPause = 20 * time.Millisecond
)

// chore is work in the background that can be done in steps.
type chore interface {
	// step does a small part of the work, and reports whether more is left. If the disk is closing, the chore must
	// end with this step.
	step(closing bool) (more bool)
	// urgent reports whether the next step should follow without a pause.
	urgent() bool
}

// lane is a kind of chores. The lanes take turns, so that many chores of one kind do not starve the other.
type lane int

const (
	laneWrite lane = iota // see earlyWrite
	laneFree              // see unlinkedFile
	lanes
)

// pacer runs the chores of a disk on one goroutine, which exists only while there are some. The zero value is
// ready for use, and its methods may be called from any goroutine.
type pacer struct {
	lastSync atomic.Pointer[time.Time]
	closing  atomic.Bool
	ended    sync.WaitGroup

	mu      sync.Mutex
	waiting [lanes][]chore // oldest first
	running bool
}

// noteSync is called when a caller of the disk waits for the device.
func (p *pacer) noteSync(now time.Time) { p.lastSync.Store(&now) }

// add queues a chore behind the others of its lane.
func (p *pacer) add(l lane, c chore) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting[l] = append(p.waiting[l], c)
	if !p.running {
		p.running = true
		p.ended.Go(p.run)
	}
}

// close ends all chores. Nobody may call add from then on.
func (p *pacer) close() {
	p.closing.Store(true)
	p.ended.Wait()
}

func (p *pacer) run() {
	var current [lanes]chore // each lane finishes one chore before it begins the next
	for p.take(&current) {
		for l, c := range current {
			if c != nil && !p.step(c) {
				current[l] = nil
			}
		}
	}
}

// take gives each lane without a chore its oldest one. If all lanes are empty, it returns false, and the goroutine
// must end.
func (p *pacer) take(current *[lanes]chore) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l, waiting := range p.waiting {
		if current[l] == nil && len(waiting) > 0 {
			current[l] = waiting[0]
			waiting[0] = nil
			p.waiting[l] = waiting[1:]
		}
	}
	p.running = *current != [lanes]chore{}
	return p.running
}

// step does a step of a chore, and the pause after it.
func (p *pacer) step(c chore) (more bool) {
	began := time.Now()
	more = c.step(p.closing.Load())
	now := time.Now()
	time.Sleep(p.pauseAfter(c, now.Sub(began), now)) //nolint:forbidigo // leaving the device alone is the purpose
	return more
}

// pauseAfter returns the pause after a step that has taken the given time.
func (p *pacer) pauseAfter(c chore, took time.Duration, now time.Time) time.Duration {
	last := p.lastSync.Load()
	if last == nil || now.Sub(*last) > syncingFor || p.closing.Load() || c.urgent() {
		return 0
	}
	return min(took, longestPause)
}
