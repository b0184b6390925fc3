package journal_test

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// world simulates a computer for tests. It has an event loop, processes that end and start again,
// and a disk that distinguishes the page cache from durable content.
type world struct {
	checked *journal.Journal // nil while none is open

	tb      tester
	rng     *rand.Rand
	posted  []func()
	timers  []*timer
	now     time.Duration
	queues  []*ioQueue // disk operations: one queue for directories, and one for each file
	process int        // number of the current process; callbacks of earlier processes are dropped
	steps   int        // number of completed disk operations
	crashAt int        // the process crashes when `steps` has this value; -1 for never
	crashed bool
	dying   bool // the process ends before its next step
	disk    diskState
	syncs   int // number of completed syncs of journal files
	dirty   int // number of journal files with a sync in flight
	maxSync int // largest number of syncs that were in flight at the same time
	fault   func(op, name string) error
	hold    func(op, name string) bool        // if set, reports whether an operation must wait
	bad     func(name string, off int64) bool // if set, reports whether a sector is unreadable
	events  []env.Event
	tasks   *env.Tasks
}

type timer struct {
	at   time.Duration
	f    func()
	done bool
}

type ioQueue struct{ ops []ioOp }

type ioOp struct {
	op   string
	name func() string
	do   func()
}

// tester is a *testing.T, a *rapid.T or a tester for benchmarks.
type tester interface {
	Helper()
	Error(args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

func newWorld(tb tester, seed uint64) *world {
	return &world{
		tb: tb, rng: rand.New(rand.NewPCG(seed, 1)), crashAt: -1, tasks: &env.Tasks{},
		disk: diskState{names: map[string]*inode{}, durable: map[string]*inode{}, dirs: map[string]bool{".": true}},
	}
}

func (w *world) env() env.Env {
	p := &process{w, w.process}
	return env.Env{Clock: p, Disk: &disk{p, &ioQueue{}}, Tracer: p, Entropy: w.rng}
}

// process is the clock, the disk and the event loop of one simulated process.
type process struct {
	w  *world
	id int
}

func (p *process) alive() bool              { return p.id == p.w.process && !p.w.crashed }
func (p *process) Monotonic() time.Duration { return p.w.now }
func (p *process) Wall() int64              { return int64(p.w.now) }
func (p *process) Post(f func()) {
	p.w.posted = append(p.w.posted, func() {
		if p.alive() {
			f()
		}
	})
}

func (p *process) AfterFunc(d time.Duration, f func()) env.Timer {
	t := &timer{at: p.w.now + d, f: func() {
		if p.alive() {
			f()
		}
	}}
	p.w.timers = append(p.w.timers, t)
	return t
}

func (t *timer) Stop() bool {
	was := !t.done
	t.done = true
	return was
}

func (p *process) Trace(e env.Event) {
	e.Set = slices.Clone(e.Set)
	p.w.events = append(p.w.events, e)
}

// step runs one thing: a posted function if there is one, or else a disk operation from a random
// queue, or else the next timer. It returns false if nothing is left or the process has crashed.
func (w *world) step() bool {
	w.crashed = w.crashed || w.dying
	switch {
	case w.crashed:
		return false
	case len(w.posted) > 0:
		f := w.posted[0]
		w.posted = w.posted[1:]
		f()
		return true
	}
	w.queues = slices.DeleteFunc(w.queues, func(q *ioQueue) bool { return len(q.ops) == 0 })
	if ready := w.ready(); len(ready) > 0 {
		if w.steps == w.crashAt {
			w.crashed = true
			return false
		}
		w.steps++
		q := ready[w.rng.IntN(len(ready))]
		op := q.ops[0]
		q.ops = q.ops[1:]
		op.do()
		return true
	}
	w.timers = slices.DeleteFunc(w.timers, func(t *timer) bool { return t.done })
	if len(w.timers) == 0 {
		return false
	}
	next := slices.MinFunc(w.timers, func(a, b *timer) int { return int(a.at - b.at) })
	next.done, w.now = true, max(w.now, next.at)
	next.f()
	return true
}

// ready returns the queues whose first operation may run now.
func (w *world) ready() []*ioQueue {
	if w.hold == nil {
		return w.queues
	}
	return slices.DeleteFunc(slices.Clone(w.queues), func(q *ioQueue) bool { return w.hold(q.ops[0].op, q.ops[0].name()) })
}

// run calls `step` until `cond` returns true or the process crashes. It returns false after a crash. If
// nothing is left to do and `cond` is still false, the test fails.
func (w *world) run(cond func() bool) bool {
	w.tb.Helper()
	for !cond() {
		if !w.step() {
			if w.crashed {
				return false
			}
			w.tb.Fatalf("nothing is left to do, but the condition is false")
		}
	}
	w.check()
	return true
}

// check fails the test if the journal of the present process breaks one of its invariants.
func (w *world) check() {
	w.tb.Helper()
	if w.checked == nil || w.crashed || w.dying {
		return
	}
	if err := w.checked.Check(); err != nil {
		w.tb.Fatalf("%v", err)
	}
}

// settle calls step until nothing is left to do.
func (w *world) settle() {
	for w.step() {
	}
	w.check()
}

// await runs `body` as a task. It returns false if the process crashed before the end.
func (w *world) await(body func(t *env.Task)) bool {
	w.tb.Helper()
	done := false
	w.tasks.Go("test", func(t *env.Task) { body(t); done = true })
	return w.run(func() bool { return done })
}

// kill ends the process. Disk operations that were not carried out yet are lost. Everything that
// was written stays in the page cache.
func (w *world) kill() {
	w.checked = nil
	w.process++
	w.tasks.Stop()
	w.tasks = &env.Tasks{}
	w.posted, w.timers, w.queues, w.crashed, w.dying, w.crashAt, w.dirty = nil, nil, nil, false, false, -1, 0
	w.fault, w.hold, w.bad = nil, nil, nil
}
