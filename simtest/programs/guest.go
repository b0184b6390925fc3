package programs

import (
	"errors"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/internal/sim/tools/harness"
	"github.com/lockstep-log/lockstep/internal/sim/world"
	"github.com/lockstep-log/lockstep/netmodel"
)

// guest runs the programs of a World on the simulated machines. It implements world.Guest.
type guest struct{ *World }

func (w *World) newGuest(s *world.World) world.Guest {
	w.sim, w.reported, w.garbage = s, map[string]bool{}, bubble.NewGarbage()
	w.said, w.real.seen, w.real.logs = map[netmodel.Addr]string{}, map[string]bool{}, map[string]string{}
	w.slow = &slowPlaces{Locks: s.Schedule.Locks, seed: s.Kernel.Seed()}
	w.asserted.Begin()
	w.cleanups.before = w.cleanups.Count()
	bubble.OnPanic(w.panicked)
	bubble.OnCall(w.called)
	bubble.OnLock(w.locks)
	w.mu.Lock()
	log.SetOutput(output{w})
	g, l := guest{w}, &s.Load
	l.Begin, l.Close, l.Unsettled, l.Names, l.Stacks = g.startClients, g.close, g.unsettled, w.names, w.goroutines
	l.Lasts = func() time.Duration { return w.lasts }
	l.Counts = func() runs.OpCounts { return w.counts }
	s.Watch.ClockChanged = func(on *world.Machine) {
		if on.Process() != nil {
			g.on(on.ID, func(m *Machine) { m.process.tick() })
		}
	}
	s.Contact.Wanted, l.End = w.serves, g.end
	w.watchExpectations()
	return g
}

// on calls f for a machine. A schedule may have more machines than the world, because it has at least one.
func (g guest) on(node env.NodeID, f func(*Machine)) {
	if int(node) <= len(g.machines) {
		f(g.machines[node-1])
	}
}

// Start begins the program of a machine.
func (g guest) Start(p *world.Process) {
	p.Serve()
	e := env.Env{Clock: p.Clock(), Disk: p.Machine.Device().MountProgram(p.Loop.Do)}
	g.on(p.Machine.ID, func(m *Machine) {
		m.boots++
		m.exits.began = g.sim.Now()
		m.start(e, p.Loop.Do, func(err error) {
			if m.exits.ended(err, g.sim.Now(), g.closing) {
				g.fail(harness.Program, fmt.Sprintf("%s ends again and again, although the faults are over: %v", m.name, err))
			}
			p.Exit(err)
		})
	})
}

// Stop asks the program of a machine to end.
func (g guest) Stop(p *world.Process) { g.on(p.Machine.ID, (*Machine).stop) }

// Kill ends the program of a machine in the middle of whatever it does.
func (g guest) Kill(p *world.Process) {
	g.on(p.Machine.ID, func(m *Machine) { m.ahead, m.exits.began = m.process.kill(), -1 })
}

// startClients begins the clients.
func (g guest) startClients() {
	for _, m := range g.clients {
		g.startClient(m, func(err error) {
			if !g.told(err) {
				g.fail(harness.Program, fmt.Sprintf("%s has failed: %v", m.name, err))
			}
		})
	}
}

// told reports whether there is nothing more to say about the end of a client or a final check.
func (g guest) told(err error) bool {
	return err == nil || errors.Is(err, errPanic) || errors.Is(err, harness.ErrGoexit) && len(g.reported) > 0
}

func (g guest) startClient(m *Machine, ended func(error)) {
	m.running = true
	m.tell(timeline.MarkServes, "")
	do := func(f func()) { f() }
	disk := diskmodel.New(g.sim.Kernel, uint64(m.addr), diskmodel.DefaultConfig()).MountProgram(do)
	m.start(env.Env{Clock: g.sim.TrueClock(), Disk: disk}, do, func(err error) {
		m.running = false
		m.process.kill() // with the goroutines that it has left behind
		g.sim.Net.Close(env.NodeID(m.addr))
		m.tell(timeline.MarkStopped, errorText(err))
		ended(err)
		if g.closing {
			g.finals()
		}
	})
}

// close ends the contexts of the clients.
func (g guest) close() {
	if g.closing {
		return
	}
	g.closing, g.slow.over = true, true
	for _, m := range g.clients {
		if m.running {
			m.stop()
		}
	}
	g.finals()
}

// end is called when the run is over.
func (g guest) end() {
	g.cleanUp()
	if g.checks.Succeeded() { // clients may reach servers through shared variables, which the simulator does not see
		g.sim.Contact.Made = true
	}
}

// finals begins the next final check when all clients have ended.
func (g guest) finals() {
	if len(g.finally) == 0 || slices.ContainsFunc(g.clients, func(m *Machine) bool { return m.running }) {
		return
	}
	f := g.finally[0]
	g.World.finally = g.finally[1:]
	m := &Machine{w: g.World, name: "final check", addr: netmodel.ClientBase + netmodel.Addr(len(g.clients))}
	m.program = func(m *Machine) error {
		for until := time.Now().Add(finalTime); ; time.Sleep(finalPause) { //nolint:forbidigo // simulated time
			if err := f.f(m); err == nil || time.Now().After(until) {
				return err
			}
		}
	}
	g.World.clients = append(g.clients, m)
	g.startClient(m, func(err error) {
		if !g.told(err) {
			g.failWith(harness.Invariant, fmt.Sprintf("%s, %v after the faults: %v", f.name, finalTime, err), g.goroutines())
		}
	})
}

const (
	finalTime  = 30 * time.Second
	finalPause = 100 * time.Millisecond
)

// pending returns the number of things for which the run has to wait.
func (g guest) pending() int {
	n := len(g.finally)
	for _, m := range g.clients {
		if m.running {
			n++
		}
	}
	for _, m := range g.machines {
		if m.exits.unproven(g.sim.Kernel.Now()) {
			n++
		}
	}
	return n
}

// unsettled returns the first reason why the run cannot end yet, or "".
func (g guest) unsettled() string {
	if g.pending() == 0 {
		return ""
	}
	for _, m := range g.clients {
		if m.running {
			return m.name + " has not ended, although its context has"
		}
	}
	for _, m := range g.machines {
		if m.exits.last != nil {
			return fmt.Sprintf("%s does not keep running: %v", m.name, m.exits.last)
		}
	}
	return "a final check has not begun"
}
