//go:build linux && (amd64 || arm64)

package binaries

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/linux/driver/ptrace"
	"github.com/lockstep-log/lockstep/sim/programs/expected"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/steps"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Supported returns an error if whole programs cannot be simulated on this system.
func Supported() error { return nil }

// run is one run of a cluster. It implements world.Guest.
type run struct {
	w     *world.World
	rules *rules.Run
	steps *steps.Tracker

	suites []*suite
	opened map[string]bool // the files that any machine has opened; see linux.Config.Opened
	warmup time.Duration

	duration time.Duration // see Cluster

	servers, clients []*machine
	hosts            []linux.Host
	processes        []*process // also those that have ended
	checks           *expected.Checks
	connections      int
	reached          map[string]bool // the addresses to which a connection was made
	refused          map[string]bool
	coverage         *Coverage      // may be nil
	uncounted        bool           // what the programs execute is not added to the coverage
	stop             *runs.Stop     // nil unless the run has yet to stop
	tracer           *ptrace.Tracer // nil until it is needed
	slowClock        bool           // see ptrace.Tracer
	cache            string         // Cluster.Cache
	beforeLoad       int            // the operations of the start and of the commands Ready, which prove nothing
	abandoned        bool           // no program gets another turn
	err              error          // why a process could not be started
}

// machine is the state of a Machine in a run.
type machine struct {
	*Machine

	host    linux.Host
	server  *world.Machine // nil for a client
	rules   *rules.Machine
	files   []linux.File // of a new disk
	root    *linux.Root  // of its last start
	probe   probe
	suite   *suite // nil without Machine.Suite
	version int
	boot    boot
	process *process // nil while none runs
	starts  uint64   // how many processes it has had
}

// Run runs a schedule. It is a runs.Func.
func (c *Cluster) Run(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
	if err := c.check(&s); err != nil {
		return nil, err
	}
	defer native.StayOnCore()()
	r := c.newRun(world.New(s, o))
	defer r.close()
	if err := r.furnish(c); err != nil {
		return nil, err
	}
	r.coverage, r.uncounted = c.Coverage, o.ForComparison
	if o.Stop != nil && !o.ForComparison {
		r.stop = o.Stop
		r.w.Scheduler.SetSink(stopping(r, o.Sink))
	}
	r.w.Run()
	if r.err != nil {
		return nil, r.err
	}
	result := r.w.Result(r.w.ProgramsReport())
	r.steps.Complete(result)
	result.Asserted = r.checks.Asserted()
	r.remarkOnSuites(result.Probes)
	r.remarkOnPorts(result.Probes)
	if len(result.Violations) > 0 {
		result.Violations[0].Message += r.explainDate(c, result.Timeline)
	}
	return result, nil
}

// check returns an error if the schedule is not possible with these machines.
func (c *Cluster) check(s *schedule.Schedule) error {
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

// busiest stands for how many events programs may cause without being in a livelock: about a million in each second.
const busiest = 5000

func (c *Cluster) newRun(w *world.World) *run {
	r := &run{opened: map[string]bool{}, w: w, cache: c.Cache, rules: rules.New(w, c.names(), rules.Settings{}), refused: map[string]bool{}}
	r.reached = map[string]bool{}
	for i, ruled := range r.rules.Servers {
		m := &machine{Machine: &c.Servers[i], server: ruled.Server, rules: ruled}
		m.server.Device().SetFileSystem(diskmodel.FileSystem{Journaling: !c.StrictNames, ZeroTails: c.StrictNames, AtomicSectors: c.AtomicSectors})
		m.host = linux.Host{Name: m.Name, IP: ServerIP(i + 1), Addr: ruled.Addr(), Aliases: m.Aliases, Group: m.Group}
		r.servers, r.hosts = append(r.servers, m), append(r.hosts, m.host)
	}
	for i, ruled := range r.rules.Clients {
		m := &machine{Machine: &c.Clients[i], rules: ruled}
		m.host = linux.Host{Name: m.Name, IP: ClientIP(i + 1), Addr: ruled.Addr(), Aliases: m.Aliases, Group: m.Group}
		r.clients, r.hosts = append(r.clients, m), append(r.hosts, m.host)
	}
	w.Guest = r
	w.Contact.Wanted = len(r.clients) > 0
	w.Load.Begin, w.Load.Counts, w.Load.Stacks = r.startClients, r.counts, r.stacks
	if slices.ContainsFunc(c.Servers, func(m Machine) bool { return m.isAwaited() || m.Ports != nil }) {
		w.Load.Boot = r.boot
		w.Load.Lasts = func() time.Duration { return time.Duration(w.Schedule.DurationNs) }
	}
	unsettled := w.Load.Unsettled
	w.Load.Unsettled = func() string {
		if r.abandoned || r.err != nil {
			return ""
		}
		return unsettled()
	}
	w.Load.Size = func() int64 { return busiest }
	w.Rules.Atlas = &fewDisks{Atlas: ownFiles{Atlas: w.Rules.Atlas, servers: c.Servers, isCopy: r.isCopy}, most: c.mostDamaged()}
	w.Watch.Changes, w.Watch.Lost = r.changed, r.lost
	w.Watch.LosesPower = func(m *world.Machine) { r.of(m).boot.running = false }
	r.rules.SlowChanged = func(m *rules.Machine) { r.applySlowPlaces(r.of(m.Server)) }
	r.rules.Suspicion = r.suspicion
	r.defineFaults()
	w.Rules.Spares = func(m *world.Machine) bool { return !c.mayCrash(r.of(m).Machine) }
	r.checks = expected.Watch(w, (*schedule.Kind).ForWhole)
	r.checks.Holds = r.rules.Says
	w.Rules.Triggers = slices.Concat(w.Rules.Triggers, []string{schedule.OnCall})
	r.watchSteps(c)
	r.watchNames(c)
	r.warmup = c.warmup
	r.duration = c.duration
	r.addSuites()
	return r
}

// furnish finds the first files of each machine.
func (r *run) furnish(c *Cluster) (err error) {
	for _, m := range slices.Concat(r.servers, r.clients) {
		if m.files, err = c.firstFiles(m.Machine, r.w.Schedule.Date, func(string) {}); err != nil {
			return err
		}
	}
	return nil
}

// abandon lets the rest of the run pass without work. With an error, the run has no result.
func (r *run) abandon(err error) {
	r.err, r.abandoned = cmp.Or(r.err, err), true
}

func (r *run) of(m *world.Machine) *machine { return r.servers[m.ID-1] }

// Start begins the program of a server.
func (r *run) Start(p *world.Process) {
	m := r.of(p.Machine)
	r.updateAddress(m)
	if m.Once && m.probe.passed { // the machine stays up without a program
		return
	}
	p.Serve()
	r.steps.Starts(p.Machine)
	r.start(m, &m.Versions[m.version], p.Clock(), p.Loop.Do, p.Machine.Device())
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
		if m.suite != nil {
			m.suite.duringFaults()
		} else {
			r.startClient(m, &m.Versions[0])
		}
	}
}

func (r *run) startClient(m *machine, v *Program) {
	c := m.rules.Client
	c.Start(m.kill)
	start := m.starts + 1
	do := func(f func()) {
		if m.starts == start { // otherwise it is left over from an earlier process
			c.Do(f)
		}
	}
	r.start(m, v, c.Clock(), do, c.Device())
}

func (r *run) tell(m *machine, kind timeline.MarkKind, text string) {
	r.w.Log(timeline.Mark{Kind: kind, Node: uint64(m.host.Addr), Text: text})
}

// counts takes connections and syncs for operations, as package simtest/programs does. Without clients, writes count
// too, because a program that tests itself may never sync.
func (r *run) counts() runs.OpCounts {
	n := r.connections - r.beforeLoad
	for _, m := range r.servers {
		stats := m.server.Device().Stats()
		n += int(stats.Syncs - min(stats.FailedSyncs, stats.Syncs))
		if len(r.clients) == 0 {
			n += int(stats.Writes)
		}
	}
	return runs.OpCounts{OK: n}
}

// stacks returns what the servers retry in vain, and the goroutines of the clients that still run.
func (r *run) stacks() (all string) {
	for _, m := range r.servers {
		if clause := m.retries(); clause != "" {
			all += "A server may be the cause" + clause + ".\n"
		}
	}
	for _, m := range r.clients {
		if m.process != nil {
			what := "goroutines"
			if m.process.program.Traced {
				what = "threads"
			}
			all += fmt.Sprintf("The %s of %s:\n%s\n", what, m.Name, m.process.stacks())
		}
	}
	return all
}

func (r *run) close() {
	for _, p := range r.processes {
		p.count()
		p.system.Close()
	}
	if r.tracer != nil {
		r.tracer.Close()
	}
}
