package programs

import (
	"bytes"

	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/expected"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// device connects a process with the checks of the run, for package simtest/expect. It does what expected.Device does
// for a whole program.
type device struct {
	w       *World
	p       *process // nil for the test itself, which prepares the world and checks invariants
	write   func([]byte)
	early   []byte // what was written before the run began
	answers bytes.Buffer
	arrived chan struct{} // tells that there may be answers
}

// device returns the device of the caller.
func (w *World) device() any {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !bubble.Inside() {
		w.outside.w = w
		return &w.outside
	}
	p := w.running
	d := &p.device
	if d.w == nil {
		d.w, d.p, d.arrived = w, p, make(chan struct{}, 1)
		d.write = w.checks.Open(p.m.addr, d.reply, harness.Replacements)
	}
	return d
}

// watchExpectations begins the checks of a run, with what was declared while the world was prepared.
func (w *World) watchExpectations() {
	w.checks = expected.Watch(w.sim, (*schedule.Kind).ForTests)
	w.checks.Holds = w.rules.Says
	w.outside.write = w.checks.Open(expected.Test, func([]byte) {}, harness.Replacements)
	w.outside.write(w.outside.early)
}

func (d *device) Write(b []byte) (int, error) {
	d.w.mu.Lock()
	defer d.w.mu.Unlock()
	switch {
	case d.p == nil && expected.Asks(b):
		panic("only a program can wait, so call expect.DuringFaults and expect.Fault in those of World.Machine and World.Client")
	case d.write == nil:
		d.early = append(d.early, b...)
	default:
		d.write(b)
	}
	return len(b), nil
}

func (d *device) reply(b []byte) {
	d.answers.Write(b)
	d.p.wake(func() {
		select {
		case d.arrived <- struct{}{}:
		default:
		}
	})
}

func (d *device) Read(b []byte) (int, error) {
	for {
		d.w.mu.Lock()
		n, _ := d.answers.Read(b)
		d.w.mu.Unlock()
		if n > 0 {
			return n, nil
		}
		<-d.arrived
	}
}
