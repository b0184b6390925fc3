//go:build linux && (amd64 || arm64)

package binaries

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

const (
	// probePause is the default time between two runs of Machine.Ready.
	probePause = 100 * time.Millisecond
	// probeTimeout is the default time after which the first run is killed. It doubles with each run that is killed,
	// because the command may itself wait for the server.
	probeTimeout = 30 * time.Second
	// leastTimeToStart is how long a server may take to get ready, however short the time to settle is.
	leastTimeToStart = 2 * time.Minute
	// mostEarlyStarts is how often a server is started before it is ready.
	mostEarlyStarts = 3
)

// probe is a run of the command that says whether a server is ready.
type probe struct {
	process *linux.Process // nil between two runs
	output  []byte         // of the last run
	passed  bool

	server  *process // the start of the server that is being asked
	started sim.Time // when that has begun
	since   sim.Time // when the present run or pause has begun
	tried   bool     // a run has begun since the server has started
	hangs   bool     // the last run that has ended had timed out
	killed  bool     // the present run has timed out

	extension time.Duration // the sum of the default timeouts that have expired, which the server gets on top
}

// boot starts the servers in their order. After the last one of a group, it waits until its servers are
// ready. The faults and the clients begin afterwards, and the times in the schedule count from then.
func (r *run) boot() bool {
	var starting, others []*machine
	for i, m := range r.servers {
		m.server.Start()
		if m.isAwaited() {
			starting = append(starting, m)
		} else {
			others = append(others, m)
		}
		if i+1 < len(r.servers) && r.servers[i+1].Group == m.Group {
			continue
		}
		if !r.awaitReady(starting) || !r.awaitPorts(starting) {
			return false
		}
		starting = nil
	}
	if !r.awaitPorts(others) { // only now, because they may need later groups
		return false
	}
	r.beforeLoad = r.counts().OK
	return true
}

func (r *run) runUntilNextLook() { r.w.Scheduler.Run(r.w.Now() + sim.Time(probePause/10)) }

func (r *run) awaitReady(servers []*machine) bool {
	starting := slices.Clone(servers)
	for begun := r.w.Now(); len(starting) > 0; r.runUntilNextLook() {
		starting = slices.DeleteFunc(starting, func(m *machine) bool { return m.probe.passed })
		for _, m := range starting {
			switch limit := r.timeToStart(m); {
			case r.err != nil || r.abandoned:
				return false
			case time.Duration(r.w.Now()-begun) > limit+m.probe.extension:
				r.notReady(m, fmt.Sprintf("%s is not ready after %v", m.Name, limit))
			case m.Ready != nil && m.process != nil:
				m.process.advanceProbe()
			}
		}
	}
	return true
}

// timeToStart returns how long a server may take to get ready. That is at least as long as Docker would wait.
func (r *run) timeToStart(m *machine) time.Duration {
	const usualRetries, longest = 3, 24 * time.Hour
	t := m.Timing
	try := cmp.Or(t.Interval, probePause) + cmp.Or(t.Timeout, probeTimeout)
	tries := min(time.Duration(cmp.Or(t.Retries, usualRetries)), longest/try+1)
	return max(leastTimeToStart, time.Duration(r.w.Schedule.HealNs), t.StartPeriod+t.StartInterval+tries*try)
}

// advanceProbe starts or kills the command Ready if that is due.
func (p *process) advanceProbe() {
	probe := &p.m.probe
	timing := p.m.Timing
	now := p.r.w.Now()
	if probe.server != p {
		probe.server = p
		probe.started = now
		probe.since = now
		probe.tried = false
	}
	elapsed := time.Duration(now - probe.since)
	switch timeout := cmp.Or(timing.Timeout, probeTimeout+probe.extension); {
	case probe.process == nil && elapsed >= probe.pause(timing):
		p.r.err = cmp.Or(p.r.err, p.startProbe())
	case probe.process != nil && !probe.killed && elapsed >= timeout:
		p.killProbe(timeout)
	}
}

// pause returns the length of the present pause.
func (p *probe) pause(t Timing) time.Duration {
	switch {
	case t.StartInterval > 0 && time.Duration(p.since-p.started) < t.StartPeriod:
		return t.StartInterval
	case p.tried:
		return cmp.Or(t.Interval, probePause)
	}
	return t.Interval
}

// killProbe kills the command Ready and all that it has started.
func (p *process) killProbe(timeout time.Duration) {
	m := p.m
	m.probe.killed = true
	if m.Timing.Timeout == 0 && timeout < p.r.timeToStart(m) {
		m.probe.extension += timeout
	}
	p.r.tell(m, timeline.MarkLogged, fmt.Sprintf("the simulator kills its command ready after %v", timeout))
	for _, one := range slices.DeleteFunc(p.system.Processes(), func(one *linux.Process) bool { return !m.probe.has(one) }) {
		one.Signal(syscall.SIGKILL)
	}
}

func (r *run) notReady(m *machine, message string) {
	message += m.retries()
	if output := bytes.TrimSpace(m.probe.output); len(output) > 0 {
		message += "; its command ready says: " + timeline.Plain(string(output[bytes.LastIndexByte(output, '\n')+1:]))
	}
	details := ""
	if m.process != nil {
		details = m.process.log.lastLines() + "\n" + m.process.stacks()
	}
	if m.probe.hangs {
		details = "The last try of its command ready did not end in time.\n" + details
	} else if m.Once {
		details = "It has once: true, so it must exit. Remove that key if it is a server.\n" + details
	}
	r.w.Found.ViolateWith(userprograms.Exit, message, details)
	r.abandon(nil)
}

func (p *process) startProbe() error {
	m := p.m
	driver, err := p.tracing()
	if err == nil {
		m.probe.output = nil
		m.probe.since = p.r.w.Now()
		m.probe.tried = true
		m.probe.killed = false
		m.probe.process, err = p.system.Start(driver, p.command(m.Ready), 0)
	}
	if err != nil {
		return fmt.Errorf("%s: ready: %w", m.Name, err)
	}
	return nil
}

// has reports whether a process is that of the probe, or was started by it.
func (p *probe) has(process *linux.Process) bool {
	return p.process != nil && process.Origin() == p.process
}

func (p *probe) printed(text []byte) {
	p.output = append(p.output, text[:min(len(text), max(longestLine-len(p.output), 0))]...)
}

// probeEnded is called at the end of the command.
func (p *process) probeEnded(how linux.Exit) {
	m := p.m
	m.probe.process = nil
	m.probe.since = p.r.w.Now()
	m.probe.hangs = m.probe.killed
	m.probe.passed = how.Status == 0
	if m.probe.passed {
		p.r.tell(m, timeline.MarkLogged, "the simulator finds it ready")
	} else if isMissing(how.Status) {
		p.r.notReady(m, m.Name+" cannot be asked whether it is ready")
	}
}
