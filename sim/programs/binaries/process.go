//go:build linux && (amd64 || arm64)

package binaries

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/programs/testreport"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// process is one start of a machine's program.
type process struct {
	r       *run
	m       *machine
	system  *linux.Machine // answers the program's calls
	first   *linux.Process
	program *Program
	seed    uint64
	traced  linux.Driver // nil until it is needed
	log     log
	last    linux.Exit // once the program has ended

	uncaught uncaught

	victims []*linux.Process // the children that faults have chosen to kill
	inVain  []*tries

	tests  *testreport.Reader   // nil unless it is a Traced client
	oldXML map[string]time.Time // see xmlFiles
}

const (
	// startTime is the longest that it takes to start a process. Some programs take their random numbers from the clock.
	startTime = 5 * time.Millisecond
	// farthest limits how far a program runs ahead, because the phases of a run change without an event.
	farthest = 100 * time.Millisecond
)

// logged is the number of the event that this package adds to the trace.
const logged = timeline.TraceLogged

// start starts a program as the first process of a machine.
func (r *run) start(m *machine, v *Program, clock env.Clock, do func(func()), disk *diskmodel.Disk) {
	seed := r.w.Schedule.Seed
	if m.server == nil && r.w.Schedule.ClientSeed != 0 {
		seed = r.w.Schedule.ClientSeed
	}
	p := &process{r: r, m: m, program: v, seed: sim.Mix(seed, uint64(m.host.Addr), m.starts)}
	started := r.uptime(m) - clock.Monotonic()
	m.starts++
	paths, folders := checkDevices(m.environment(v, v.Traced))
	devices := map[string]func(func([]byte)) func([]byte){}
	for _, path := range paths {
		devices[path] = func(reply func([]byte)) func([]byte) { return r.checks.Open(m.host.Addr, reply, built(v.Binary)) }
	}
	var err error
	if m.root, err = p.root(); err != nil {
		r.abandon(err)
		return
	}
	if v.Image != nil {
		m.root.FurnishImage(disk, slices.Concat(folders, m.files))
	} else {
		linux.Furnish(disk, m.user(v), slices.Concat(folders, m.files))
	}
	p.system, err = linux.NewMachine(linux.Config{
		Host: m.host, Hosts: r.hosts, Scheduler: r.w.Scheduler, Net: r.w.Net, Disk: disk,
		Clock: r.dated(clock), Started: started,
		Turn: p.turn, Exited: p.exited, Connection: p.connection, Refused: p.refuse, Ignored: p.ignore, Changing: p.changing,
		Devices: devices, Output: p.wrote, Failed: r.abandon, Declined: p.decline,
		Opened:  func(name string) { r.opened[name] = true },
		Heard:   func(from netmodel.Addr) { r.heard(m, from) },
		LooksUp: func(name string, owners []netmodel.Addr) string { return world.Lookup(r.w, m.host.Addr, name, owners) },
		Do: func(f func()) {
			if !r.abandoned {
				do(f)
			}
		},
	})
	if err != nil {
		r.abandon(err)
		return
	}
	if m.server == nil && v.Traced {
		p.tests = &testreport.Reader{}
		p.oldXML = m.xmlFiles()
	}
	if err := p.startFirst(); err != nil {
		p.system.Close()
		r.cannotStart(m, err)
		return
	}
	m.process, r.processes = p, append(r.processes, p)
}

// startFirst starts the first process of the machine, with the driver that its program needs.
func (p *process) startFirst() (err error) {
	v, delay := p.program, time.Duration(p.seed%uint64(startTime))
	if v.Traced {
		program := p.command(v.Args)
		if v.Binary != "" {
			program.Path = builtFolder + "/" + v.Args[0]
		}
		driver, err := p.tracing()
		if err == nil {
			p.first, err = p.system.Start(driver, program, delay)
		}
		return err
	}
	driver := native.Driver{Seed: p.seed, Printed: p.printed, Delayed: p.r.rules.Delayed}
	program := linux.Program{Path: v.Binary, Args: v.Args, Env: p.m.environment(v, false)}
	if p.r.coverage != nil {
		driver.Cover = &native.Cover{Described: p.described, Written: p.count}
		program.Env = slices.Insert(program.Env, 0, "GOCOVERDIR="+native.CoverFolder)
	}
	p.first, err = p.system.Start(driver, program, delay)
	return err
}

// turn is called before each turn of a thread.
func (p *process) turn() (undisturbed time.Duration, still bool) {
	mayStop(p.r)
	return p.undisturbed(), p.m.server != nil && p.m.server.Clock().Still()
}

// undisturbed returns for how long nothing else happens in the run, by the clock of the machine.
func (p *process) undisturbed() time.Duration {
	now := p.r.w.Scheduler.Now()
	until := now + sim.Time(farthest)
	if next, exists := p.r.w.Scheduler.Next(); exists {
		until = min(until, next)
	}
	if s := p.m.server; s != nil {
		return time.Duration(s.Clock().Local(until) - s.Clock().Local(now))
	}
	return time.Duration(until - now)
}

// exited is called when a process of the machine has ended.
func (p *process) exited(which *linux.Process, how linux.Exit) {
	if !p.m.probe.has(which) {
		p.noticeExit(which, how)
	}
	switch which {
	case p.first:
		p.last = how
		p.r.ended(p)
	case p.m.probe.process:
		p.probeEnded(how)
	default:
		p.childEnded(which, how)
	}
}

// terminate asks the program to end.
func (p *process) terminate() {
	p.count()
	p.first.Signal(p.program.stopSignal())
}

// kill ends the machine's process, if it has one.
func (m *machine) kill() {
	if p := m.process; p != nil {
		m.process, m.probe.process = nil, nil
		p.count()
		p.flush()
		p.judgeReports()
		p.system.End()
	}
}

func (p *process) connection(text string) {
	if address, is := strings.CutPrefix(text, timeline.ConnectsTo); is {
		p.r.connections++
		p.r.reached[address] = true
		p.noticeServed(address)
	}
	p.noticeClosedPort(text)
	p.r.tell(p.m, timeline.MarkConnection, text)
}

// stacks says where the threads or goroutines of the machine are.
func (p *process) stacks() (all string) {
	for _, one := range p.system.Processes() {
		if d, can := one.Task().(linux.Debugger); can {
			all += d.Stacks()
		}
	}
	return all
}

// setSlow sets the slow places of the program.
func (p *process) setSlow(slow linux.Slow) {
	if d, can := p.first.Task().(linux.Delayer); can {
		d.SetSlow(slow)
	}
}

// described gets the description of a program's counters of coverage.
func (p *process) described(meta []byte) {
	p.r.err = cmp.Or(p.r.err, p.r.coverage.describe(p.program.Binary, meta))
}

// count collects what the program has executed so far. It must be called before the program may end.
func (p *process) count() {
	if counters, can := p.first.Task().(linux.Coverer); can && p.r.coverage != nil && !p.r.uncounted {
		p.r.err = cmp.Or(p.r.err, p.r.coverage.count(p.program.Binary, counters.Counters()))
	}
}
