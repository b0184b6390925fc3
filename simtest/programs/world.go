package programs

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/expected"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
	"github.com/lockstep-log/lockstep/sim/world"
)

// World has the machines of one simulated run. The function that is passed to Run prepares it.
type World struct {
	mu       sync.Mutex // held by the simulation, except while a program runs
	machines []*Machine // that fail
	clients  []*Machine
	always   []check
	finally  []final
	faults   []string
	lasts    time.Duration
	mistakes []error // in how the world was prepared
	real     reality

	t        *testing.T
	asserted *harness.Assertions
	cleanups cleanups
	slow     *slowPlaces
	said     map[netmodel.Addr]string // the last line in the log of each machine
	sim      *world.World
	rules    *rules.Run
	running  *process // the one that runs now
	reported map[string]bool
	serves   bool // the test has added both machines and clients
	closing  bool
	counts   runs.OpCounts
	garbage  *bubble.Garbage
	checks   *expected.Checks
	outside  device // for the test itself
}

type check struct {
	name string
	f    func() error
}

type final struct {
	name string
	f    func(*Machine) error
}

// Machine adds a machine that may fail, and its program. The program begins again after each failure, and one second
// after it has returned.
func (w *World) Machine(name string, program func(*Machine) error) {
	if len(w.machines) == schedule.MaxMachines {
		w.mistake("there can be at most %d machines that may fail; clients do not count", schedule.MaxMachines)
	}
	w.machines = append(w.machines, w.newMachine(name, netmodel.Addr(len(w.machines)+1), program))
}

// Client adds a machine that never fails, though it may be cut off from others, and its program. The program should
// end when its context ends. An error that it returns is a failure of the run. Its process, with all goroutines and
// connections, ends when it returns.
func (w *World) Client(name string, program func(*Machine) error) {
	w.clients = append(w.clients, w.newMachine(name, netmodel.ClientBase+netmodel.Addr(len(w.clients)), program))
}

func (w *World) newMachine(name string, addr netmodel.Addr, program func(*Machine) error) *Machine {
	switch {
	case w.lookup(name) != nil:
		w.mistake("there are two machines with the name %q", name)
	case name == "" || strings.ContainsAny(name, ": /"):
		w.mistake("%q cannot be the name of a machine: it needs a name without spaces, colons and slashes", name)
	}
	return &Machine{w: w, name: name, addr: addr, program: program}
}

// mistake notes what is wrong with the world. The test then ends before its first run.
func (w *World) mistake(format string, args ...any) {
	w.mistakes = append(w.mistakes, fmt.Errorf(format, args...))
}

func (w *World) lookup(name string) *Machine {
	for _, m := range slices.Concat(w.machines, w.clients) {
		if m.name == name || m.ip().String() == name {
			return m
		}
	}
	return nil
}

// Always adds an invariant of what programs and clients have noted in shared variables. It is checked whenever all
// programs wait.
func (w *World) Always(name string, f func() error) {
	w.always = append(w.always, check{name, f})
}

// Finally adds a check for the end of the run, when all faults are over and all clients have ended. It runs on a
// machine that never fails, and may use the network. It is called again until it returns nil, for at most 30 seconds.
func (w *World) Finally(name string, check func(*Machine) error) {
	w.finally = append(w.finally, final{name, check})
}

// Faults chooses the kinds of faults that may happen, such as "partition" and "power-loss".
func (w *World) Faults(kinds ...string) {
	for _, kind := range kinds {
		if !slices.Contains(possibleFaults(), kind) {
			w.mistake("there is no kind of fault %q for programs; there are %s", kind, strings.Join(possibleFaults(), ", "))
		}
	}
	w.faults = kinds
}

// Duration sets how long the clients run, in simulated time, before their contexts end. Default: 5 s or more,
// depending on the seed.
func (w *World) Duration(d time.Duration) { w.lasts = d }

// Seed returns the seed of the run. Like Now, it is for programs and checks: there is no run yet while the world is
// prepared.
func (w *World) Seed() uint64 { return w.sim.Scheduler.Seed() }

// Now returns the true time, also in checks. The clocks of machines that may fail differ from it.
func (w *World) Now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return world.Epoch.Add(time.Duration(w.sim.Scheduler.Now()))
}

// Errorf reports a failure, and the run goes on.
func (w *World) Errorf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail(harness.Program, fmt.Sprintf(format, args...))
}

func (w *World) fail(oracle, message string) {
	w.failWith(oracle, message, "")
}

func (w *World) failWith(oracle, message, details string) {
	if key := oracle + message; !w.reported[key] && len(w.reported) < harness.MostFailures {
		if len(w.reported) == 0 { // a run that only sometimes fails must differ in its trace
			w.sim.Record(0, failed, nil)
			message = strings.TrimSpace(message + "\n" + w.slow.String())
		}
		w.reported[key] = true
		w.sim.Found.ViolateWith(oracle, message, details)
	}
}

// ran is called whenever a program has run, and all programs wait.
func (w *World) ran(p *process) {
	w.garbage.Collect()
	w.cleanups.collect(p)
	w.t.Failed() // lets package testing report a data race
	if text, failed := w.asserted.Take(); failed {
		w.fail(harness.Program, p.m.name+": "+text)
	} else {
		p.says(text)
	}
	if len(w.always) == 0 {
		return
	}
	w.mu.Unlock()
	defer w.mu.Lock()
	for _, c := range w.always {
		if err := w.asserted.Check(c.f); err != nil {
			w.mu.Lock()
			w.fail(harness.Invariant, c.name+": "+err.Error())
			w.mu.Unlock()
		}
	}
}

// output is the output of package log, which log/slog also uses.
type output struct{ w *World }

func (o output) Write(b []byte) (int, error) {
	if !bubble.Inside() { // a check, or the test itself
		return os.Stderr.Write(b)
	}
	w := o.w
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.running
	p.says(string(b))
	w.sim.Record(p.m.addr, logged, b)
	return len(b), nil
}
