package replicated

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// access decides who may use the state of a replica. The event loop never waits for it:
//
//   - Commands change the state on the event loop, when nobody else uses it.
//   - Reads use it on the goroutines of their callers, any number at a time.
//   - Jobs, such as saves, use it in the background, one after the other. They run beside reads, unless they may
//     change the state. A job gets the state as it was when the job was added.
//
// Once a command or a job waits for reads, further reads begin only as long as one of those that it found
// still runs. So a slow read does not delay other reads, and a stream of reads cannot keep a command waiting.
//
// Only the counters are used outside of the event loop.
type access struct {
	clock      env.Clock
	post       func(func()) // runs a function on the event loop
	background func(work, done func())
	slow       func() // is called if commands have waited for SlowUse; may be nil

	early, late       Counter // reads that began before somebody waited for them, and after
	wanted            Counter // 1 while somebody waits
	endEarly, endLate func()

	jobs    []job
	running bool               // the first job has begun
	resume  func()             // lets the commands go on; nil if none waits
	alarm   env.Timer          // calls slow
	reads   []func(end func()) // reads that wait
}

type job struct {
	alone bool
	begin func(end func())
}

// Counter is implemented by *atomic.Int32.
type Counter interface {
	Add(int32) int32
	Load() int32
	Store(int32)
}

// plainCounter is the Counter of a simulated node. There, nothing happens at the same time.
type plainCounter int32

func (c *plainCounter) Add(n int32) int32 { *c += plainCounter(n); return int32(*c) }
func (c *plainCounter) Load() int32       { return int32(*c) }
func (c *plainCounter) Store(n int32)     { *c = plainCounter(n) }

// SlowUse is how long commands may wait for reads and saves until Live.Slow is called.
const SlowUse = 5 * time.Second

func newAccess(clock env.Clock, live *Live) *access {
	a := &access{clock: clock, post: clock.Post, early: new(plainCounter), late: new(plainCounter), wanted: new(plainCounter)}
	a.background = func(work, done func()) { clock.Post(func() { work(); done() }) }
	if live != nil {
		a.background = func(work, done func()) { live.Background(clock, work, done) }
		a.early, a.late, a.wanted = live.NewCounter(), live.NewCounter(), live.NewCounter()
		a.post, a.slow = func(f func()) { live.Submit(clock, f) }, live.Slow
	}
	ending := func(c Counter) func() {
		return func() {
			if c.Add(-1) == 0 && a.wanted.Load() == 1 {
				a.post(a.review)
			}
		}
	}
	a.endEarly, a.endLate = ending(a.early), ending(a.late)
	return a
}

// unread reports whether no read runs. If one does, review is called when the last one has ended.
func (a *access) unread() bool {
	if a.early.Load() == 0 && a.late.Load() == 0 {
		return true
	}
	a.wanted.Store(1) // before the second look, so that a read that ends now is seen here, or sees this
	return a.early.Load() == 0 && a.late.Load() == 0
}

// free implements machine.Sharer.
func (a *access) free(resume func()) bool {
	if len(a.jobs) == 0 && a.unread() {
		return true
	}
	if a.resume = resume; a.slow != nil && a.alarm == nil {
		a.alarm = a.clock.AfterFunc(SlowUse, a.slow)
	}
	return false
}

// read calls begin when a read may use the state. The read must call `end` once, on any goroutine.
func (a *access) read(begin func(end func())) {
	alone := len(a.jobs) > 0 && a.jobs[0].alone
	switch {
	case a.resume == nil && !alone:
		a.early.Add(1)
		begin(a.endEarly)
	case a.running && !alone, !a.running && a.early.Load() > 0:
		a.late.Add(1)
		begin(a.endLate)
	default:
		a.reads = append(a.reads, begin)
	}
}

// add calls begin when a job may use the state. The job must call `end` on the event loop. Further calls of `end`
// do nothing.
func (a *access) add(alone bool, begin func(end func())) {
	a.jobs = append(a.jobs, job{alone, begin})
	a.beginJob()
}

func (a *access) beginJob() {
	if a.running || len(a.jobs) == 0 || a.jobs[0].alone && !a.unread() {
		return
	}
	a.running = true
	ended := false
	a.jobs[0].begin(func() {
		if !ended {
			ended, a.running, a.jobs[0] = true, false, job{}
			a.jobs = a.jobs[1:]
			a.clock.Post(a.review)
		}
	})
}

// review lets those go on who need not wait any more.
func (a *access) review() {
	a.wanted.Store(0)
	a.beginJob()
	if resume := a.resume; resume != nil && len(a.jobs) == 0 && a.unread() {
		if a.alarm != nil {
			a.alarm.Stop()
		}
		a.resume, a.alarm = nil, nil
		resume()
	}
	reads := a.reads
	a.reads = nil
	for _, begin := range reads {
		a.read(begin)
	}
}

// close forgets the commands that wait. The reads that wait begin, and find the replica gone.
func (a *access) close() {
	if a.alarm != nil {
		a.alarm.Stop()
	}
	reads := a.reads
	a.resume, a.alarm, a.reads = nil, nil, nil
	for _, begin := range reads {
		begin(func() {})
	}
}
