package programs

import (
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// cleanups has the functions of t.Cleanup. They are checks at the end of the run.
type cleanups struct {
	*harness.Cleanups

	prepared []func()  // from the function that has prepared the world
	before   int       // how many others the test had when the run began
	programs []cleanup // in the order in which to call them
}

// cleanup is a function that a program has passed to t.Cleanup.
type cleanup struct {
	p *process
	f func()
}

// collect takes the functions that a process has added in its turn.
func (c *cleanups) collect(p *process) {
	for _, f := range slices.Backward(c.TakeAfter(c.before)) {
		c.programs = slices.Insert(c.programs, 0, cleanup{p, f})
	}
}

// cleanUp calls all functions. That of a program is called in its process, unless this has crashed. During the others,
// no program goes on.
func (w *World) cleanUp() {
	for _, c := range w.cleanups.programs {
		if c.p.dead && !c.p.returned {
			continue
		}
		w.running = c.p
		c.p.bubble.Run(c.p.now, c.p.key, func() { go c.f() })
		w.running = nil
		if text, failed := w.asserted.Take(); failed {
			w.fail(harness.Program, c.p.m.name+": t.Cleanup: "+text)
		}
	}
	w.mu.Unlock()
	bubble.Freeze(true)
	ofTest := w.cleanups.TakeAll()
	failures := w.asserted.CleanUp(w.cleanups.prepared)
	failures = append(failures, w.asserted.CleanUpTest(ofTest)...)
	bubble.Freeze(false)
	w.mu.Lock()
	for _, err := range failures {
		if errors.Is(err, harness.ErrCleanupWaits) {
			w.fail(checker.Hang, err.Error())
		} else {
			w.fail(harness.Program, err.Error())
		}
	}
}

// cleanUpUnused releases what a world holds that has had no run, because this process has only started others. Its
// mocks have got no calls, so their complaints do not count.
func (w *World) cleanUpUnused() {
	if w.sim == nil {
		w.asserted.Begin()
		w.asserted.CleanUp(w.cleanups.prepared)
	}
}
