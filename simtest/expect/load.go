package expect

import (
	"context"
	"log"
	"strings"
	"sync"
	"time"
)

// Load makes a client behave in the ways that find bugs. NewLoad draws which of them this run has, because a run with
// few of them goes deeper than one with all.
//
//	load := expect.NewLoad(50*time.Millisecond, time.Second)
//	load.Workers(4, func(worker int) {
//		key, value := fmt.Sprint(rand.N(load.Keys(10, 1000))), newValue(load.Size(20, 1<<20))
//		err := load.Repeat(func(ctx context.Context) error {
//			op := expect.Put(key, value)
//			err := client.Put(ctx, key, value)
//			op.Done(err)
//			return err
//		})
//		if err == nil {
//			load.FollowUp(func() { compactUpTo(key) })
//		}
//	})
type Load struct {
	pause, timeout time.Duration
	extreme        string // one of the constants below, or ""

	cancels, repeats, stalls, followsUp bool

	mu         sync.Mutex
	followUpAt time.Time // FollowUp does nothing before
	quietUntil time.Time // Pause does not return before
}

// The extremes, of which a run has at most one.
const (
	largest  = "large values"
	smallest = "tiny values"
	fastest  = "bursts"
	slowest  = "long pauses"
	manyKeys = "many keys"
	oneKey   = "one key"
)

// NewLoad draws the behaviour of a client, and logs it. In a usual run, a worker waits for up to pause between two
// steps. A request gets timeout for its answer.
func NewLoad(pause, timeout time.Duration) *Load {
	l := &Load{pause: pause, timeout: timeout, cancels: OneIn(3), repeats: OneIn(2), stalls: OneIn(3), followsUp: OneIn(3)}
	if OneIn(2) {
		l.extreme = OneOf(largest, smallest, fastest, slowest, manyKeys, oneKey)
	}
	log.Print("load: ", l)
	return l
}

// String lists the behaviour that was drawn.
func (l *Load) String() string {
	var all []string
	add := func(drawn bool, name string) {
		if drawn {
			all = append(all, name)
		}
	}
	add(l.cancels, "cancels requests")
	add(l.repeats, "repeats requests")
	add(l.stalls, "stops reading")
	add(l.followsUp, "goes quiet")
	add(l.extreme != "", l.extreme)
	add(len(all) == 0, "plain")
	return strings.Join(all, ", ")
}

// Workers runs n workers, numbered from 0, and returns when all have ended. Each calls step and Pause in turn until the
// faults are over, and so calls step at least once.
func (l *Load) Workers(n int, step func(worker int)) {
	var workers sync.WaitGroup
	for i := 0; i < n; i++ {
		workers.Add(1)
		go func(worker int) {
			defer workers.Done()
			for more := true; more; more = l.Pause() {
				step(worker)
			}
		}(i)
	}
	workers.Wait()
}

// burst is the mean number of steps between two long pauses in a run with bursts.
const burst = 40

// Pause waits between two steps of a worker, and reports whether the faults go on.
func (l *Load) Pause() bool {
	d := upTo(l.pause)
	switch {
	case l.extreme == slowest:
		d *= 20
	case l.extreme == fastest && OneIn(burst): // the long pause keeps the number of steps, and so the cost of a run, in bounds
		d *= burst / 2
	case l.extreme == fastest:
		d /= 1000
	}
	faults := DuringFaults()
	for sleep(faults, d) {
		if d = l.quietFor(); d <= 0 {
			return true
		}
	}
	return false
}

// Try makes a request with the timeout. In some runs, and only during the faults, it cancels one request in ten while
// that is in flight. As after any error, the outcome is then unknown.
func (l *Load) Try(request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), l.timeout)
	defer cancel()
	if l.cancels && OneIn(10) && DuringFaults().Err() == nil {
		defer time.AfterFunc(anyScale(20*time.Microsecond, 20*time.Millisecond), cancel).Stop()
	}
	return request(ctx)
}

// Repeat is like Try, but in some runs it repeats a request that has failed, at once and up to three times. The request
// must either be idempotent, or record each attempt as an operation of its own. Repeat returns the last error.
func (l *Load) Repeat(request func(context.Context) error) error {
	err := l.Try(request)
	for n := 0; err != nil && l.repeats && n < 3; n++ {
		err = l.Try(request)
	}
	return err
}

// Stall is for a place where the server waits for the client: between two reads of a stream, or within a transaction. In
// some runs, one call in thirty waits for up to 30 seconds, or until the faults are over.
func (l *Load) Stall() {
	if l.stalls && OneIn(30) {
		sleep(DuringFaults(), anyScale(10*time.Millisecond, 30*time.Second))
	}
}

// Size draws the size of a value or a batch, from 1 to usual. In some runs it is always 1, and in some up to most.
func (l *Load) Size(usual, most int) int {
	switch l.extreme {
	case smallest:
		return 1
	case largest:
		return upTo(most)
	default:
		return upTo(usual)
	}
}

// Keys returns the number of keys for this run: mostly usual, and in some runs 1 or most.
func (l *Load) Keys(usual, most int) int {
	switch l.extreme {
	case oneKey:
		return 1
	case manyKeys:
		return most
	default:
		return usual
	}
}

// FollowUp offers to act on the result that the client has just got, as by deleting what it has written. Mostly it does
// nothing. But in some runs, every few seconds, it calls act and holds all workers in Pause, for seconds or until the
// faults are over. No later request then repairs or hides what went wrong.
func (l *Load) FollowUp(act func()) {
	if l.beginQuiet() {
		act()
	}
}

func (l *Load) beginQuiet() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if l.followUpAt.IsZero() { // the time that the servers have needed to start does not count
		l.quietUntil = now
		l.followUpAt = now.Add(untilFollowUp())
	}
	if !l.followsUp || now.Before(l.followUpAt) {
		return false
	}
	// Faults find little in an idle server, so most quiet times are short beside the work before them.
	quiet := anyScale(time.Second, time.Second+now.Sub(l.quietUntil)/2)
	if OneIn(8) {
		quiet = 24 * time.Hour
	}
	l.quietUntil = now.Add(quiet)
	l.followUpAt = l.quietUntil.Add(untilFollowUp())
	return true
}

func (l *Load) quietFor() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Until(l.quietUntil)
}

func untilFollowUp() time.Duration { return anyScale(500*time.Millisecond, 20*time.Second) }
