//go:build linux && (amd64 || arm64)

package whole

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
	"github.com/lockstep-log/lockstep/internal/sim/kernel"
	"github.com/lockstep-log/lockstep/internal/sim/programs/expected"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/internal/sim/world"
	"github.com/lockstep-log/lockstep/sim"
)

// Supported returns an error if whole programs cannot be simulated on this system.
func Supported() error { return nil }

// run is one run of a cluster. It implements world.Guest.
type run struct {
	w *world.World

	servers, clients []*machine
	hosts            []kernel.Host
	processes        []*process // also those that have ended
	checks           *expected.Checks
	connections      int
	refused          map[string]bool
	slowPlaces       []string
	deadline         sim.Time   // by which the run must settle; 0 while the faults last
	coverage         *Coverage  // may be nil
	uncounted        bool       // what the programs execute is not added to the coverage
	stop             *runs.Stop // nil unless the run has yet to stop
	err              error      // why a process could not be started
}

// machine is the state of a Machine in a run.
type machine struct {
	*Machine

	host    kernel.Host
	server  *world.Machine  // nil for a client
	disk    *diskmodel.Disk // of a client
	version int
	boot    boot
	process *process // nil while none runs
	ends    ends
}

// Run runs a schedule. It is a runs.Func.
func (c *Cluster) Run(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
	if err := c.prepare(&s); err != nil {
		return nil, err
	}
	defer native.StayOnCore()()
	r := c.newRun(world.New(s, o))
	defer r.close()
	r.coverage, r.uncounted = c.Coverage, o.ForComparison
	if o.Stop != nil && !o.ForComparison {
		r.stop = o.Stop
		r.w.Kernel.SetSink(stopping(r, o.Sink))
	}
	r.w.Run()
	if r.err != nil {
		return nil, r.err
	}
	result := r.w.Result(r.w.ProgramsReport())
	result.SlowPlaces = r.slowPlaces
	return result, nil
}

// prepare returns an error if the schedule is not possible with these machines.
func (c *Cluster) prepare(s *schedule.Schedule) error {
	if err := schedule.PrepareWhole(s); err != nil {
		return err
	}
	if s.Nodes != len(c.Servers) {
		return fmt.Errorf("schedule: nodes: it is for %d servers, and the cluster has %d", s.Nodes, len(c.Servers))
	}
	for i, f := range s.Faults {
		for n, m := range c.Servers {
			if f.Kind == schedule.Upgrade && slices.Contains(f.Nodes, uint64(n+1)) && m.find(f.Version) < 0 {
				return fmt.Errorf("schedule: faults[%d].version: %s has no version %q", i, m.Name, f.Version)
			}
		}
	}
	return nil
}

// find returns the index of a version, or -1.
func (m *Machine) find(version string) int {
	return slices.IndexFunc(m.Versions, func(p Program) bool { return p.Version == version })
}

// busiest stands for how many events programs may cause without being in a livelock: about a million in each second.
const busiest = 5000

func (c *Cluster) newRun(w *world.World) *run {
	r := &run{w: w, refused: map[string]bool{}}
	var names timeline.Names
	for i := range c.Servers {
		m := &machine{Machine: &c.Servers[i], server: w.Machines[i]}
		m.server.Device().SetFileSystem(diskmodel.FileSystem{Journaling: !c.StrictNames, ZeroTails: c.StrictNames, AtomicSectors: c.AtomicSectors})
		m.host = kernel.Host{Name: m.Name, IP: ServerIP(i + 1), Addr: m.server.Addr()}
		r.servers, r.hosts, names.Machines = append(r.servers, m), append(r.hosts, m.host), append(names.Machines, m.Name)
	}
	for i := range c.Clients {
		m := &machine{Machine: &c.Clients[i]}
		m.host = kernel.Host{Name: m.Name, IP: ClientIP(i + 1), Addr: world.ClientAddr(i)}
		m.disk = diskmodel.New(w.Kernel, uint64(m.host.Addr), diskmodel.DefaultConfig())
		r.clients, r.hosts, names.Clients = append(r.clients, m), append(r.hosts, m.host), append(names.Clients, m.Name)
	}
	w.Guest, w.Rules.Clients = r, len(r.clients)
	w.Contact.Wanted = len(r.clients) > 0
	w.Load.Begin, w.Load.Recover, w.Load.Counts = r.startClients, r.recover, r.counts
	w.Load.Names = func() timeline.Names { return names }
	w.Load.Size = func() int64 { return busiest }
	w.Rules.Waits = func(_ *world.Machine, waited time.Duration) bool { return waited < stopTime }
	w.Rules.Atlas = &fewDisks{Atlas: ownFiles{w.Rules.Atlas, c.Servers}, most: c.mostDamaged()}
	w.Watch.Damaged = func(m *world.Machine, _, _ string, _ *timeline.Mark) { r.of(m).ends.damaged = true }
	w.Watch.DiskLost = func(m *world.Machine, _ *schedule.Fault) { r.of(m).ends.damaged = true }
	w.Watch.Changes, w.Watch.LosesWrites = r.changed, r.losesWrites
	w.Watch.LosesPower = func(m *world.Machine) { r.of(m).boot.running = false }
	r.defineFaults()
	r.checks = expected.Watch(w, (*schedule.Kind).ForWhole)
	r.checks.Holds = r.says
	w.Rules.Triggers = slices.Concat(w.Rules.Triggers, []string{schedule.OnCall, schedule.OnLog})
	return r
}

// stopTime is how long a server may take to end after SIGTERM, before it is killed.
const stopTime = 10 * time.Second

func (r *run) of(m *world.Machine) *machine { return r.servers[m.ID-1] }

// Start begins the program of a server.
func (r *run) Start(p *world.Process) {
	p.Serve()
	m := r.of(p.Machine)
	r.start(m, p.Clock(), p.Loop.Do, p.Machine.Device())
	r.applySlowPlaces(m)
}

// Stop sends SIGTERM.
func (r *run) Stop(p *world.Process) {
	if running := r.of(p.Machine).process; running != nil {
		running.terminate()
	}
}

// Kill ends the process of a server.
func (r *run) Kill(p *world.Process) { r.of(p.Machine).kill() }

func (r *run) startClients() {
	for _, m := range r.clients {
		r.tell(m, timeline.MarkServes, "")
		r.start(m, r.w.TrueClock(), func(f func()) {
			if m.process != nil {
				f()
			}
		}, m.disk)
	}
}

func (r *run) tell(m *machine, kind timeline.MarkKind, text string) {
	r.w.Log(timeline.Mark{Kind: kind, Node: uint64(m.host.Addr), Text: text})
}

// counts takes connections and syncs for operations, as package simtest/programs does.
func (r *run) counts() runs.OpCounts {
	n := r.connections
	for _, m := range r.servers {
		stats := m.server.Device().Stats()
		n += int(stats.Syncs - min(stats.FailedSyncs, stats.Syncs))
	}
	return runs.OpCounts{OK: n}
}

// recover ends the faults, and waits until the clients have ended and the servers keep running.
func (r *run) recover() {
	r.w.Heal(r.w.Present())
	r.w.Load.Close()
	limit := r.w.Schedule.HealNs
	r.deadline = r.w.Now() + limit
	problem, settled := r.w.Settle(r.unsettled, func(sim.Time) sim.Time { return r.deadline })
	switch {
	case !settled:
		r.w.Found.ViolateWith(checker.Convergence, fmt.Sprintf("%s, %v after the faults", problem, time.Duration(limit)), r.stacks())
	case !r.w.Found.Failed():
		r.w.Mark(timeline.Mark{Kind: timeline.MarkConverged})
	}
}

// unsettled returns the first reason why the run cannot end yet, or "".
func (r *run) unsettled() string {
	if r.w.Found.Failed() || r.err != nil {
		return ""
	}
	for _, m := range r.clients {
		if m.process != nil {
			return m.Name + " has not ended"
		}
	}
	for _, m := range r.servers {
		if !m.ends.givenUp && !r.keepsRunning(m) {
			return m.Name + " does not keep running" + m.server.Because()
		}
	}
	return ""
}

// stacks returns the goroutines of the clients that still run.
func (r *run) stacks() (all string) {
	for _, m := range r.clients {
		if m.process != nil {
			all += fmt.Sprintf("The goroutines of %s:\n%s\n", m.Name, m.process.stacks())
		}
	}
	return all
}

func (r *run) close() {
	for _, p := range r.processes {
		p.count()
		p.system.Close()
	}
}
