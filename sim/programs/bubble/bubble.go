package bubble

import (
	"sync"
	"testing/synctest"
	"time"
)

// Environment is what a process needs in its environment to repeat exactly.
var Environment = []string{"GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=0"}

// Tag is the build tag that must be set together with the overlay.
const Tag = "lockstep_bubble"

// Began is what the clock of a new bubble shows.
var Began = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Bubble is one program.
type Bubble struct {
	lock  sync.Locker
	owner uintptr // the goroutine that calls Run
	inner uintptr // the first goroutine of the bubble, which carries out the calls of Run

	now  time.Duration
	do   func()
	next time.Duration
	id   uint64
}

// ID returns the number of the bubble in the stacks of its goroutines.
func (b *Bubble) ID() uint64 { return b.id }

// New returns a bubble without a program. The lock protects what the program shares with its owner. The owner must
// hold it all the time; Run releases it while the program runs.
func New(lock sync.Locker) *Bubble {
	b := &Bubble{lock: lock, owner: handle()}
	lock.Unlock()
	go run(b.serve)
	change(0)
	lock.Lock()
	return b
}

// Run sets the clock of the bubble to the time `now`, counted from Began. No goroutine sees a time in between. It calls the function `do` in the bubble, and
// lets the program run until all of its goroutines wait. It returns the time of the program's next timer, or -1 if it
// has none. All random numbers that the program draws depend only on the seed.
func (b *Bubble) Run(now time.Duration, seed uint64, do func()) (next time.Duration) {
	b.owner, b.now, b.do = handle(), now, do
	set(seed, Began.Add(now).UnixNano())
	inner := b.inner
	b.lock.Unlock()
	change(inner)
	b.lock.Lock()
	return b.next
}

func (b *Bubble) serve() {
	b.lock.Lock()
	b.inner, b.id = handle(), id()
	for {
		owner := b.owner
		b.lock.Unlock()
		change(owner)
		b.lock.Lock()
		now, do := b.now, b.do
		b.lock.Unlock()
		if left := now - time.Since(Began); left > 0 {
			time.Sleep(left) //nolint:forbidigo // this is how the time of a bubble passes
		}
		if do != nil {
			do()
		}
		synctest.Wait()
		b.lock.Lock()
		if b.next = -1; nextTimer() > 0 {
			b.next = time.Duration(nextTimer() - Began.UnixNano())
		}
	}
}

// Seed sets the random numbers that are drawn outside of bubbles, until the next bubble runs. Without the overlay, it
// does nothing.
func Seed(seed uint64) {
	if Built {
		set(seed, 0)
	}
}

// Inside reports whether the calling goroutine belongs to a bubble.
func Inside() bool { return id() != 0 }
