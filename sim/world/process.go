package world

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

var (
	errPanicked = errors.New("it panicked")
	errEnded    = errors.New("its program has ended")
)

// ProcessState is what can be read of a process. None of its methods changes the run.
type ProcessState struct {
	Incarnation uint64   // how many processes the machine had before
	BeganNs     sim.Time // by the true clock

	machine  *MachineState
	origin   int64 // time that the machine's clock showed when the process began
	ready    bool
	stopping bool
	failed   error // why the program stopped itself
}

// Ready reports whether the program has begun to serve.
func (p *ProcessState) Ready() bool { return p.ready }

// Stopping reports whether the program was asked to stop.
func (p *ProcessState) Stopping() bool { return p.stopping }

// Alive reports whether the process has not ended.
func (p *ProcessState) Alive() bool {
	return p.machine.process != nil && &p.machine.process.ProcessState == p
}

// Monotonic returns what the monotonic clock of the process shows.
func (p *ProcessState) Monotonic() time.Duration { return time.Duration(p.machine.Local() - p.origin) }

// Process is one process of a machine. The program and all callbacks of its ports run on its event loop, which is
// paused while the machine is.
//
// Invariant: the random numbers that the process gets from crypto/rand.Reader depend only on the seed,
// on the machine, on how many processes it had before, and on how many events the process has
// handled. Raft draws its election timeouts from this Reader.
type Process struct {
	ProcessState

	Machine *Machine
	Loop    *eventloop.Loop

	w          *World
	key        uint64 // together with `turn`, determines what crypto/rand.Reader returns
	turn       uint64
	armed      []*timer // the pending timers, among some that have fired or were stopped
	heldTimers []*timer // timers that became due while the machine's clock stood still
}

func (m *Machine) newProcess() *Process {
	w := m.w
	p := &Process{ProcessState: ProcessState{Incarnation: m.boots, BeganNs: w.Now(), machine: &m.MachineState, origin: m.Local()}, Machine: m, w: w}
	p.key = sim.Mix(w.Scheduler.Seed(), uint64(m.ID), m.boots)
	p.Loop = eventloop.New(w.Scheduler)
	p.Loop.Gather = time.Duration(w.Schedule.Engine.TurnNs)
	p.Loop.Before, p.Loop.After = p.beginTurn, w.entropy.clearKey
	p.Loop.Panicked = p.panicked
	if m.paused > 0 {
		p.Loop.Pause()
	}
	return p
}

func (p *Process) beginTurn() {
	p.turn++
	p.w.entropy.setKey(p.key, p.turn)
}

// Clock returns the clocks of the machine as the process sees them.
func (p *Process) Clock() env.Clock { return (*processClock)(p) }

// Env connects the process to the network, mounts the disk, and returns its ports. It has no Tracer. It must be
// called at most once.
func (p *Process) Env() env.Env {
	m, w := p.Machine, p.w
	return env.Env{
		Clock:   p.Clock(),
		Network: w.observed(m, w.Rules.Network(p, w.Net.Attach(m.ID, p.Loop.Do))),
		Disk:    m.disk.Mount(p.Loop.Do),
		Entropy: w.Scheduler.Rand("engine", sim.Mix(uint64(m.ID), p.Incarnation)),
	}
}

// Serve must be called when the program has started and accepts requests.
func (p *Process) Serve() {
	p.ready = true
	p.w.Mark(timeline.Mark{Kind: timeline.MarkServes, Node: uint64(p.Machine.ID), Term: p.Incarnation})
}

// Exit must be called when the program has ended by itself, with its error if it has one. If it was asked to stop, it
// starts again at once, unless a fault keeps the machine down. Otherwise that is like Fail.
func (p *Process) Exit(err error) {
	if !p.stopping {
		p.Fail(err)
		return
	}
	p.failed = cmp.Or(err, errEnded)
	p.w.Scheduler.After(0, p.stopped)
}

// Fail ends a process whose program has given up. A supervisor starts the next one a little later.
func (p *Process) Fail(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	p.failed = cmp.Or(err, errEnded)
	p.w.Mark(timeline.Mark{Kind: timeline.MarkStopped, Node: uint64(p.Machine.ID), Text: text})
	p.w.Scheduler.After(0, p.restartLater)
}

// panicked ends the process after a panic on its event loop. The run continues and reports the panic as
// a violation.
func (p *Process) panicked(value any) {
	p.reportPanic("panicked", value)
	p.w.Mark(timeline.Mark{Kind: timeline.MarkPanic, Node: uint64(p.Machine.ID), Text: fmt.Sprint(value)})
	p.failed = errPanicked
	p.w.Scheduler.After(0, p.restartLater)
}

func (p *Process) reportPanic(what string, value any) {
	name := p.w.Load.Names().Of(p.Machine.Addr())
	p.w.Found.ViolateWith(checker.Crash, fmt.Sprintf("%s %s: %v", name, what, value), stack.Of(stack.Recovered(value)))
}

// restartLater ends a process that failed and plans the next start.
func (p *Process) restartLater() {
	m, w := p.Machine, p.w
	if m.process != p {
		return
	}
	m.lastErr = p.failed
	w.count.selfStops++
	m.Crash()
	m.restarting = true
	w.Scheduler.After(w.Rules.RestartDelay(m), func() {
		m.restarting = false
		m.StartUnlessDown()
	})
}

// stopped ends a process that was asked to stop, and starts the next one.
func (p *Process) stopped() {
	if m := p.Machine; m.process == p {
		p.w.Watch.Changing()
		m.Crash()
		m.StartUnlessDown()
	}
}

// kill ends the process. Nothing runs on its event loop afterwards.
func (p *Process) kill() {
	p.Loop.End()
	defer func() {
		if r := recover(); r != nil {
			p.reportPanic("panicked when killed", r)
		}
	}()
	p.w.WithEntropy(p.key, p.turn+1, func() { p.w.Guest.Kill(p) })
}
