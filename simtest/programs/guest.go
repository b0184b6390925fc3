package programs

import (
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
	"github.com/lockstep-log/lockstep/sim/world"
)

// guest runs the programs of a World on the simulated machines. It implements world.Guest.
type guest struct{ *World }

func (w *World) newGuest(s *world.World) world.Guest {
	w.sim, w.reported, w.garbage = s, map[string]bool{}, bubble.NewGarbage()
	w.said, w.real.seen, w.real.logs = map[netmodel.Addr]string{}, map[string]bool{}, map[string]string{}
	w.slow = &slowPlaces{seed: s.Scheduler.Seed()}
	w.applyRules()
	w.asserted.Begin()
	w.cleanups.before = w.cleanups.Count()
	bubble.OnPanic(w.panicked)
	bubble.OnCall(w.called)
	bubble.OnLock(w.locks)
	w.mu.Lock()
	log.SetOutput(output{w})
	g, l := guest{w}, &s.Load
	l.Begin, l.Close, l.Stacks = g.startClients, g.close, w.goroutines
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

// applyRules gives the run the rules for users' programs. Each setting keeps something that the manual promises, or
// that released tests rely on.
func (w *World) applyRules() {
	w.rules = rules.New(w.sim, w.names(), rules.Settings{
		StopTime: 2 * time.Second, ServersMayFinish: true, DisksExcuseNothing: true, LongestProof: 20 * time.Second,
		WaitsForTheStuck: true, SlowEverywhere: true, Oracle: harness.Program, Violate: w.failWith,
	})
	for i := range min(len(w.machines), len(w.rules.Servers)) {
		w.machines[i].rules = w.rules.Servers[i]
	}
	for i, m := range w.clients {
		m.rules = w.rules.Clients[i]
	}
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
		m.start(e, p.Loop.Do, func(err error) { g.exit(m, err) })
	})
}

// Stop asks the program of a machine to end.
func (g guest) Stop(p *world.Process) { g.on(p.Machine.ID, (*Machine).stop) }

// Kill ends the program of a machine in the middle of whatever it does.
func (g guest) Kill(p *world.Process) {
	g.on(p.Machine.ID, func(m *Machine) { m.ahead = m.process.kill() })
}

// startClients begins the clients.
func (g guest) startClients() {
	for _, m := range g.clients {
		g.startClient(m, func(err error) { g.exit(m, err) })
	}
}

// exit ends the process of a program that has returned, exited or panicked.
func (g guest) exit(m *Machine, err error) {
	e := endOf(err)
	if err == nil || !g.told(err) {
		m.rules.Judge(e)
	}
	m.rules.Exit(e)
}

// told reports whether there is nothing more to say about the end of a program or a final check.
func (g guest) told(err error) bool {
	return err == nil || errors.Is(err, errPanic) || errors.Is(err, harness.ErrGoexit) && len(g.reported) > 0
}

func (g guest) startClient(m *Machine, ended func(error)) {
	c := m.rules.Client
	c.Start(func() { m.process.kill() }) // with the goroutines that it has left behind
	m.start(env.Env{Clock: c.Clock(), Disk: c.Device().MountProgram(c.Do)}, c.Do, func(err error) {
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
	g.closing = true
	for _, m := range g.clients {
		if m.rules.Client.Runs() {
			m.stop()
		}
	}
	g.finals()
}

// end is called when the run is over.
func (g guest) end() {
	g.slow.end(g.rules)
	g.cleanUp()
	if g.checks.Succeeded() { // clients may reach servers through shared variables, which the simulator does not see
		g.sim.Contact.Made = true
	}
}

// finals begins the next final check when all clients have ended.
func (g guest) finals() {
	if len(g.finally) == 0 || g.rules.RunningClient() != nil {
		return
	}
	f := g.finally[0]
	g.World.finally = g.finally[1:]
	client := g.rules.AddClient("final check")
	m := &Machine{w: g.World, name: client.Name, addr: client.Addr(), rules: client}
	m.program = func(m *Machine) error {
		for until := time.Now().Add(finalTime); ; time.Sleep(finalPause) { //nolint:forbidigo // simulated time
			if err := f.f(m); err == nil || time.Now().After(until) {
				return err
			}
		}
	}
	g.World.clients = append(g.clients, m)
	g.startClient(m, func(err error) {
		client.Exit(endOf(err))
		if !g.told(err) {
			g.failWith(harness.Invariant, fmt.Sprintf("%s, %v after the faults: %v", f.name, finalTime, err), g.goroutines())
		}
	})
}

const (
	finalTime  = 30 * time.Second
	finalPause = 100 * time.Millisecond
)
