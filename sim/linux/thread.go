//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Thread executes in turns. A turn is computed at once, but takes virtual time: the calls that the thread has made in it
// have their effects only when this time is over. If the thread is killed before, they have none.
//
// A thread usually has one call at a time. If a runtime switches between goroutines on it, each of these may have one.
type Thread struct {
	Process *Process
	ID      int

	waiting    []*Call // the calls that a signal can interrupt
	signals    threadSignals
	attributes attributes
	clearID    uint64        // the address at which its id is cleared when it exits
	robustList uint64        // the address of its robustHead, or 0
	unknown    int           // how many unknown calls it has made in a row
	worked     time.Duration // its processor time, which is the time of its turns
	ended      bool

	last    Turn
	engaged bool      // a turn is planned, or has not had its effects yet
	again   bool      // something has happened since the last turn began
	timer   env.Timer // for the next turn; may be nil

	// These are methods as values, allocated once.
	endTurn, wake, planned func()
}

// newThread returns a thread whose first turn the caller must plan.
func (p *Process) newThread(id int) *Thread {
	t := &Thread{Process: p, ID: id, engaged: true}
	beginTurn := t.begin
	t.endTurn, t.wake = t.end, t.Wake
	t.planned = func() { p.Do(beginTurn) }
	p.threads = append(p.threads, t)
	return t
}

// Handle carries out a system call of the thread.
func (t *Thread) Handle(c *Call) {
	c.thread = t
	t.Process.handle(c)
}

// Wake plans a turn, after all else that happens at this moment.
func (t *Thread) Wake() {
	t.again = true
	if !t.engaged && !t.ended {
		t.planTurn(0)
	}
}

func (t *Thread) planTurn(delay time.Duration) {
	t.engaged = true
	t.Process.Scheduler.After(delay, t.planned)
}

func (t *Thread) begin() {
	p := t.Process
	if t.ended {
		return
	}
	if t.timer != nil {
		t.timer.Stop()
	}
	undisturbed, still := p.Turn()
	t.takeSignals()
	if t.ended {
		return
	}
	now, before := p.Uptime(), t.last.Now
	t.again = false
	t.last = p.task.Run(t, Clocks{Now: now, Wall: p.Clock.Wall(), Horizon: now + undisturbed})
	worked := t.last.Now - max(now, before)
	t.worked += worked
	p.worked += worked
	if still { // work takes time all the same
		p.Scheduler.After(worked, func() { p.Do(t.endTurn) })
		return
	}
	p.Clock.AfterFunc(t.last.Now-now, t.endTurn)
}

// end carries out what the thread has done in its turn, and plans the next one.
func (t *Thread) end() {
	p := t.Process
	if t.ended {
		return
	}
	p.Scheduler.Record(sim.KindTrace, uint64(p.Addr)<<8, uint64(t.last.Next), timeline.TraceRan, t.last.Trace)
	p.task.Deliver(t)
	if t.ended {
		return
	}
	if t.last.Exit != nil {
		p.exit(*t.last.Exit)
		return
	}
	t.engaged, t.timer = false, nil
	switch next := t.last.Next; {
	case t.again || next != 0 && next <= t.last.Now:
		t.Wake()
	case next != 0:
		t.timer = p.Clock.AfterFunc(next-p.Uptime(), t.wake)
	}
}

// stop ends a thread of a machine that goes on.
func (t *Thread) stop() {
	t.ended = true
	for _, c := range slices.Clone(t.waiting) {
		c.Return(0) // it only leaves its queue
	}
}
