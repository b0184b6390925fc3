//go:build linux && (amd64 || arm64)

package whole

import (
	"cmp"
	"fmt"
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

// process gives a program its turns. A turn is computed at once, but takes virtual time: what the program has done in
// it has its effects only when this time is over. If the process is killed before, it has none.
type process struct {
	*kernel.Machine

	system  *kernel.Process // answers the program's calls
	r       *run
	m       *machine
	program *native.Process
	log     log
	cover   covering
	began   sim.Time

	last    native.Turn
	engaged bool      // a turn is planned, or has not had its effects yet
	timer   env.Timer // for the next turn; may be nil

	// These are methods as values, allocated once.
	beginTurn, endTurn, wakeUp, planned func()
}

const (
	// startTime is the longest that it takes to start a process. Some programs take their random numbers from the clock.
	startTime = 5 * time.Millisecond
	// farthest limits how far a program runs ahead, because the phases of a run change without an event.
	farthest = 100 * time.Millisecond
)

// The numbers of the events that this package adds to the trace.
const (
	logged = timeline.TraceLogged
	ran    = timeline.TraceRan
)

// start starts the present version of a machine's program.
func (r *run) start(m *machine, clock env.Clock, do func(func()), disk *diskmodel.Disk) {
	v := &m.Versions[m.version]
	seed := sim.Mix(r.w.Schedule.Seed, uint64(m.host.Addr), m.ends.starts)
	started := r.uptime(m) - clock.Monotonic()
	m.ends.starts++
	p := &process{r: r, m: m, began: r.w.Now(), engaged: true}
	p.beginTurn, p.endTurn, p.wakeUp, p.planned = p.begin, p.end, p.wake, func() { do(p.beginTurn) }
	environment := m.environment(v.Env)
	if r.coverage != nil {
		p.cover.binary, environment = v.Binary, slices.Insert(environment, 0, "GOCOVERDIR="+coverFolder)
	}
	var err error
	p.program, err = native.Start(native.Options{Binary: v.Binary, Args: v.Args, Env: environment, Seed: seed, Calls: kernel.Calls(), Waiting: p.wakeUp})
	if err != nil {
		r.err = cmp.Or(r.err, err)
		return
	}
	m.process, r.processes = p, append(r.processes, p)
	paths, folders := checkDevices(environment)
	devices := map[string]func(func([]byte)) func([]byte){}
	for _, path := range paths {
		devices[path] = func(reply func([]byte)) func([]byte) { return r.checks.Open(m.host.Addr, reply, built(v.Binary)) }
	}
	var files []kernel.File
	for _, f := range slices.Concat(folders, m.Files) {
		files = append(files, kernel.File(f))
	}
	kernel.Furnish(disk, files)
	p.system = kernel.New(kernel.Machine{
		Host: m.host, Hosts: r.hosts, Kernel: r.w.Kernel, Net: r.w.Net, Disk: disk, Clock: clock, Do: do, Started: started,
		Output: p.output, Connection: p.connection, Refused: p.refuse, Ignored: p.ignore, Changing: p.changing,
		Devices: devices,
		Heard:   func(from netmodel.Addr) { r.w.Contact.Heard(m.host.Addr, from) },
	}, p.program, v.Args, environment)
	p.Machine = &p.system.Machine
	r.w.Kernel.After(time.Duration(seed%uint64(startTime)), p.planned)
}

// wake plans a turn, after all else that happens at this moment.
func (p *process) wake() {
	if !p.engaged {
		p.engaged = true
		p.Kernel.After(0, p.planned)
	}
}

func (p *process) begin() {
	mayStop(p.r)
	if p.timer != nil {
		p.timer.Stop()
	}
	now, before := p.system.Uptime(), p.last.Now
	p.last = p.program.Run(native.Clocks{Now: now, Wall: p.Clock.Wall(), Horizon: now + p.undisturbed()})
	if s := p.m.server; s != nil && s.Clock().Still() { // work takes time all the same
		p.Kernel.After(p.last.Now-max(now, before), func() { p.Do(p.endTurn) })
		return
	}
	p.Clock.AfterFunc(p.last.Now-now, p.endTurn)
}

// undisturbed returns for how long nothing else happens in the run, by the clock of the machine.
func (p *process) undisturbed() time.Duration {
	now := p.Kernel.Now()
	until := now + sim.Time(farthest)
	if next, exists := p.Kernel.Next(); exists {
		until = min(until, next)
	}
	if s := p.m.server; s != nil {
		return time.Duration(s.Clock().Local(until) - s.Clock().Local(now))
	}
	return time.Duration(until - now)
}

// end carries out what the program has done in its turn, and plans the next one.
func (p *process) end() {
	p.Kernel.Record(sim.KindTrace, uint64(p.Addr)<<8, uint64(p.last.Next), ran, nil)
	p.program.Deliver(p)
	if p.m.process != p {
		return
	}
	if p.last.Ended {
		p.r.ended(p)
		return
	}
	p.engaged, p.timer = false, nil
	switch next := p.last.Next; {
	case p.program.Waits() || next != 0 && next <= p.last.Now:
		p.wake()
	case next != 0:
		p.timer = p.Clock.AfterFunc(next-p.system.Uptime(), p.wakeUp)
	}
}

// terminate asks the program to end.
func (p *process) terminate() {
	p.count()
	p.program.Signal(syscall.SIGTERM)
}

// kill ends the machine's process, if it has one.
func (m *machine) kill() {
	if p := m.process; p != nil {
		m.process = nil
		p.count()
		p.program.Kill()
		p.flush()
		p.system.End()
		p.program.Release()
	}
}

func (p *process) connection(text string) {
	if strings.HasPrefix(text, timeline.ConnectsTo) {
		p.r.connections++
	}
	p.r.tell(p.m, timeline.MarkConnection, text)
}

// Escaped implements native.Receiver.
func (p *process) Escaped(number uintptr, function string) {
	if p.system.Escaped(number) {
		return
	}
	p.refuse(fmt.Sprint("system call ", number, " in assembly"), func() string { return function })
}

// Delayed implements native.Receiver.
func (p *process) Delayed(place string) {
	if !slices.Contains(p.r.slowPlaces, place) {
		p.r.slowPlaces = append(p.r.slowPlaces, place)
	}
}
