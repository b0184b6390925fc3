//go:build linux && (amd64 || arm64)

package whole

import (
	"cmp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
	"github.com/lockstep-log/lockstep/internal/sim/kernel"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// process is one start of a machine's program.
type process struct {
	r      *run
	m      *machine
	system *kernel.Machine // answers the program's calls
	first  *kernel.Process
	binary string
	log    log
	last   kernel.Exit // once the program has ended
}

const (
	// startTime is the longest that it takes to start a process. Some programs take their random numbers from the clock.
	startTime = 5 * time.Millisecond
	// farthest limits how far a program runs ahead, because the phases of a run change without an event.
	farthest = 100 * time.Millisecond
)

// logged is the number of the event that this package adds to the trace.
const logged = timeline.TraceLogged

// start starts the present version of a machine's program.
func (r *run) start(m *machine, clock env.Clock, do func(func()), disk *diskmodel.Disk) {
	v := &m.Versions[m.version]
	seed := sim.Mix(r.w.Schedule.Seed, uint64(m.host.Addr), m.starts)
	started := r.uptime(m) - clock.Monotonic()
	m.starts++
	p := &process{r: r, m: m, binary: v.Binary}
	driver := native.Driver{Seed: seed, Printed: p.printed, Delayed: r.rules.Delayed}
	environment := m.environment(v.Env)
	if r.coverage != nil {
		driver.Cover = &native.Cover{Described: p.described, Written: p.count}
		environment = slices.Insert(environment, 0, "GOCOVERDIR="+native.CoverFolder)
	}
	paths, folders := checkDevices(environment)
	devices := map[string]func(func([]byte)) func([]byte){}
	for _, path := range paths {
		devices[path] = func(reply func([]byte)) func([]byte) { return r.checks.Open(m.host.Addr, reply, built(v.Binary)) }
	}
	var files []kernel.File
	for _, f := range slices.Concat(folders, m.Files) {
		files = append(files, kernel.File{Path: f.Path, Data: f.Data, Perm: f.Perm})
	}
	kernel.Furnish(disk, kernel.User{}, files)
	var err error
	p.system, err = kernel.NewMachine(kernel.Config{
		Host: m.host, Hosts: r.hosts, Kernel: r.w.Kernel, Net: r.w.Net, Disk: disk, Clock: clock, Do: do, Started: started,
		Turn: p.turn, Exited: p.exited, Connection: p.connection, Refused: p.refuse, Ignored: p.ignore, Changing: p.changing,
		Devices: devices,
		Failed:  func(err error) { r.err = cmp.Or(r.err, err) },
		Output:  func(_ *kernel.Process, text []byte) { p.output(text) },
		Heard:   func(from netmodel.Addr) { r.w.Contact.Heard(m.host.Addr, from) },
	})
	if err != nil {
		r.err = cmp.Or(r.err, err)
		return
	}
	p.first, err = p.system.Start(driver, kernel.Program{Path: v.Binary, Args: v.Args, Env: environment}, time.Duration(seed%uint64(startTime)))
	if err != nil {
		p.system.Close()
		r.err = cmp.Or(r.err, err)
		return
	}
	m.process, r.processes = p, append(r.processes, p)
}

// turn is called before each turn of a thread.
func (p *process) turn() (undisturbed time.Duration, still bool) {
	mayStop(p.r)
	return p.undisturbed(), p.m.server != nil && p.m.server.Clock().Still()
}

// undisturbed returns for how long nothing else happens in the run, by the clock of the machine.
func (p *process) undisturbed() time.Duration {
	now := p.r.w.Kernel.Now()
	until := now + sim.Time(farthest)
	if next, exists := p.r.w.Kernel.Next(); exists {
		until = min(until, next)
	}
	if s := p.m.server; s != nil {
		return time.Duration(s.Clock().Local(until) - s.Clock().Local(now))
	}
	return time.Duration(until - now)
}

// exited is called when a process of the machine has ended.
func (p *process) exited(which *kernel.Process, how kernel.Exit) {
	if which == p.first {
		p.last = how
		p.r.ended(p)
	}
}

// terminate asks the program to end.
func (p *process) terminate() {
	p.count()
	p.first.Signal(syscall.SIGTERM)
}

// kill ends the machine's process, if it has one.
func (m *machine) kill() {
	if p := m.process; p != nil {
		m.process = nil
		p.count()
		p.flush()
		p.system.End()
	}
}

func (p *process) connection(text string) {
	if strings.HasPrefix(text, timeline.ConnectsTo) {
		p.r.connections++
	}
	p.r.tell(p.m, timeline.MarkConnection, text)
}

// stacks says where the program's goroutines are.
func (p *process) stacks() string {
	if d, can := p.first.Task().(kernel.Debugger); can {
		return d.Stacks()
	}
	return ""
}

// setSlow sets the slow places of the program.
func (p *process) setSlow(slow kernel.Slow) {
	if d, can := p.first.Task().(kernel.Delayer); can {
		d.SetSlow(slow)
	}
}

// described gets the description of a program's counters of coverage.
func (p *process) described(meta []byte) {
	p.r.err = cmp.Or(p.r.err, p.r.coverage.describe(p.binary, meta))
}

// count collects what the program has executed so far. It must be called before the program may end.
func (p *process) count() {
	if counters, can := p.first.Task().(kernel.Coverer); can && p.r.coverage != nil && !p.r.uncounted {
		p.r.err = cmp.Or(p.r.err, p.r.coverage.count(p.binary, counters.Counters()))
	}
}
