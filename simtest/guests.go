package simtest

import (
	"errors"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/bubble"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// guests implements cluster.Guests.
type guests struct{ *World }

func (w *World) newGuests(s cluster.World) cluster.Guests {
	w.sim, w.reported, w.garbage = s, map[string]bool{}, bubble.NewGarbage()
	w.said, w.real.seen, w.real.logs = map[netmodel.Addr]string{}, map[string]bool{}, map[string]string{}
	w.slow = &slowPlaces{Locks: s.Locks(), seed: s.Kernel().Seed()}
	w.asserted.begin()
	bubble.OnPanic(w.panicked)
	bubble.OnCall(w.called)
	if w.slow.SlowPPM > 0 {
		bubble.OnLock(w.locks)
	}
	w.mu.Lock()
	log.SetOutput(output{w})
	return guests{w}
}

// on calls f for a machine. A schedule may have more machines than the world, because it has at least one.
func (g guests) on(node env.NodeID, f func(*Machine)) {
	if int(node) <= len(g.machines) {
		f(g.machines[node-1])
	}
}

func (g guests) Boot(node env.NodeID, e env.Env) { g.on(node, func(m *Machine) { g.boot(m, node, e) }) }

func (g guests) boot(m *Machine, node env.NodeID, e env.Env) {
	m.boots++
	m.exits.began = g.sim.Kernel().Now()
	m.start(e, func(f func()) { g.sim.Do(node, f) }, func(err error) {
		if m.exits.ended(err, g.sim.Kernel().Now(), g.closing) {
			g.fail(Program, fmt.Sprintf("%s ends again and again, although the faults are over: %v", m.name, err))
		}
		g.sim.Exit(node, err)
	})
}

func (g guests) Kill(node env.NodeID) {
	g.on(node, func(m *Machine) { m.ahead, m.exits.began = m.process.kill(), -1 })
}

func (g guests) Stop(node env.NodeID) { g.on(node, (*Machine).stop) }
func (g guests) Tick(node env.NodeID) { g.on(node, func(m *Machine) { m.process.tick() }) }

func (g guests) Names() cluster.Names { return g.names() }
func (g guests) Goroutines() string   { return g.goroutines() }
func (g guests) Lasts() time.Duration { return g.lasts }

// Start begins the clients.
func (g guests) Start() {
	for _, m := range g.clients {
		g.startClient(m, func(err error) {
			if !g.told(err) {
				g.fail(Program, fmt.Sprintf("%s has failed: %v", m.name, err))
			}
		})
	}
}

// told reports whether there is nothing more to say about the end of a client or a final check.
func (g guests) told(err error) bool {
	return err == nil || errors.Is(err, errPanic) || errors.Is(err, errGoexit) && len(g.reported) > 0
}

func (g guests) startClient(m *Machine, ended func(error)) {
	m.running = true
	m.tell(cluster.MarkServes, "")
	do := func(f func()) { f() }
	disk := diskmodel.New(g.sim.Kernel(), uint64(m.addr), diskmodel.DefaultConfig()).MountProgram(do)
	m.start(env.Env{Clock: trueClock{g.sim.Kernel()}, Disk: disk}, do, func(err error) {
		m.running = false
		m.process.kill() // with the goroutines that it has left behind
		g.sim.Net().Close(env.NodeID(m.addr))
		m.tell(cluster.MarkStopped, errorText(err))
		ended(err)
		if g.closing {
			g.finals()
		}
	})
}

// Close ends the contexts of the clients.
func (g guests) Close() {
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

// finals begins the next final check when all clients have ended.
func (g guests) finals() {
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
			g.failWith(Invariant, fmt.Sprintf("%s, %v after the faults: %v", f.name, finalTime, err), g.goroutines())
		}
	})
}

const (
	finalTime  = 30 * time.Second
	finalPause = 100 * time.Millisecond
)

func (g guests) Pending() int {
	n := len(g.finally)
	for _, m := range g.clients {
		if m.running {
			n++
		}
	}
	for _, m := range g.machines {
		if m.exits.unproven(g.sim.Kernel().Now()) {
			n++
		}
	}
	return n
}

func (g guests) Stuck() string {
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

func (g guests) Operations() []checker.Op { return nil }
func (g guests) Counts() cluster.OpCounts { return g.counts }

// trueClock is the clock of a machine that never fails.
type trueClock struct{ k *sim.Kernel }

func (c trueClock) Monotonic() time.Duration { return time.Duration(c.k.Now()) }
func (c trueClock) Wall() int64              { return cluster.Epoch.UnixNano() + c.k.Now() }
func (c trueClock) Post(f func())            { c.k.After(0, f) }

func (c trueClock) AfterFunc(d time.Duration, f func()) env.Timer { return c.k.After(d, f) }
