package programs

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
)

// process is one process of a machine. It runs when one of its timers is due, or when something has happened that its
// goroutines wait for.
type process struct {
	w      *World
	m      *Machine
	key    uint64 // its random numbers depend on this, and on how often it has run
	turns  uint64
	steps  int // the operations of this turn for which no time has passed yet
	bubble *bubble.Bubble
	clock  env.Clock
	began  time.Duration // what the clock of the bubble showed at the monotonic time 0
	do     func(f func())
	ended  func(error) // to be called once, when the program has returned or panicked

	woken    []func() // to be called in the bubble
	planned  bool     // the next turn is planned
	timer    env.Timer
	next     time.Duration // when the timer fires, by the clock of the bubble; negative if it does not
	now      time.Duration // what that clock showed in the last turn
	dead     bool
	returned bool // the program has ended by itself

	device  device
	signals subscriptions
	delayed map[string]time.Duration // until when each slow place has used its share of the time
	saidIn  uint64                   // the last turn in which the program has logged something
}

func (w *World) newProcess(m *Machine, boot uint64, clock env.Clock, do func(func())) *process {
	p := &process{w: w, m: m, key: sim.Mix(w.Seed(), uint64(m.addr), boot), bubble: bubble.New(&w.mu), clock: clock, do: do, next: -1}
	p.delayed = map[string]time.Duration{}
	p.began = time.Unix(0, clock.Wall()).Sub(bubble.Began) + m.ahead - clock.Monotonic()
	return p
}

// wake lets the process run soon, and calls f in its bubble before.
func (p *process) wake(f func()) {
	if p.dead {
		return
	}
	p.woken = append(p.woken, f)
	if !p.planned {
		p.planned = true
		p.w.sim.Scheduler.After(0, p.soon)
	}
}

func (p *process) soon() { p.do(p.turn) }

// turn lets the process run until all of its goroutines wait.
func (p *process) turn() {
	if p.dead {
		return
	}
	p.planned = false
	p.turns++
	p.steps = 0
	woken := p.woken
	p.woken = nil
	p.w.running = p
	p.w.slow.now = p.m.rules.Slow()
	p.now = p.began + p.clock.Monotonic()
	next := p.bubble.Run(p.now, sim.Mix(p.key, p.turns), func() {
		for _, f := range woken {
			f()
		}
	})
	p.w.running = nil
	p.plan(next)
	p.w.ran(p)
}

// plan sets the timer for the next turn.
func (p *process) plan(next time.Duration) {
	if next == p.next || p.dead {
		return
	}
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	if p.next = next; next >= 0 {
		p.timer = p.clock.AfterFunc(next-p.began-p.clock.Monotonic(), func() {
			p.timer, p.next = nil, -1
			p.turn()
		})
	}
}

// tick is called when the clock has changed its rate.
func (p *process) tick() {
	next := p.next
	p.plan(-1)
	p.plan(next)
}

// kill ends the process. It returns how far the drift has put its clock ahead of the wall clock.
func (p *process) kill() (ahead time.Duration) {
	p.dead, p.woken = true, nil
	return p.began + p.clock.Monotonic() - time.Unix(0, p.clock.Wall()).Sub(bubble.Began)
}

// end tells the simulator that the program has returned or panicked.
func (p *process) end(err error) {
	ended := p.ended
	p.returned = !errors.Is(err, errPanic)
	p.ended = func(error) {} // a panic may let the program return
	p.w.sim.Scheduler.After(0, func() {
		if !p.dead {
			ended(err)
		}
	})
}

// panicked reports a panic of the program. It must be called while the stack of the panic still exists.
func (p *process) panicked(value any) {
	where := stack.Of(stack.Recovered(value))
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.m.rules.Judge(rules.End{Kind: rules.Aborted, How: fmt.Sprint("panicked: ", value), Details: where}) // now, because a fault may kill it before its end is due
	p.end(errPanic)
}

// panicked is called when a goroutine has panicked that the program has started itself. Like a goroutine of a real
// process, it never continues.
func (w *World) panicked(value any) {
	w.mu.Lock()
	p := w.running
	w.mu.Unlock()
	if p == nil {
		return // this is no program, but a check of the test
	}
	p.panicked(value)
	select {}
}
