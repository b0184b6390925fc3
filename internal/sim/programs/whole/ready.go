//go:build linux && (amd64 || arm64)

package whole

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/kernel"
	"github.com/lockstep-log/lockstep/internal/sim/programs"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/sim"
)

const (
	// probePause is the time between two runs of Machine.Ready.
	probePause = 100 * time.Millisecond
	// mostEarlyStarts is how often a server is started before it is ready.
	mostEarlyStarts = 3
)

// probe is a run of the command that says whether a server is ready.
type probe struct {
	process *kernel.Process // nil between two runs
	output  []byte          // of the last run
	next    sim.Time
	passed  bool
}

// boot starts the servers in their order. After the last one of a group, it waits until its servers are
// ready. The faults and the clients begin afterwards, and the times in the schedule count from then.
func (r *run) boot() bool {
	var starting []*machine
	for i, m := range r.servers {
		m.server.Start()
		if m.isAwaited() {
			starting = append(starting, m)
		}
		if i+1 < len(r.servers) && r.servers[i+1].Group == m.Group {
			continue
		}
		if !r.awaitReady(starting) {
			return false
		}
		starting = nil
	}
	r.beforeLoad = r.counts().OK
	return true
}

func (r *run) awaitReady(starting []*machine) bool {
	limit := r.w.Schedule.HealNs
	for end := r.w.Now() + limit; len(starting) > 0; r.w.Kernel.Run(r.w.Now() + sim.Time(probePause/10)) {
		starting = slices.DeleteFunc(starting, func(m *machine) bool { return m.probe.passed })
		for _, m := range starting {
			switch {
			case r.err != nil || r.abandoned:
				return false
			case r.w.Now() > end:
				r.notReady(m, fmt.Sprintf("%s is not ready after %v", m.Name, time.Duration(limit)))
			case m.Ready != nil && m.process != nil && m.probe.process == nil && r.w.Now() >= m.probe.next:
				r.err = cmp.Or(r.err, m.process.startProbe())
			}
		}
	}
	return true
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
	r.w.Found.ViolateWith(programs.OracleExit, message, details)
	r.abandon(nil)
}

func (p *process) startProbe() error {
	m := p.m
	driver, err := p.tracing()
	if err == nil {
		m.probe.output = nil
		m.probe.process, err = p.system.Start(driver, p.command(m.Ready), 0)
	}
	if err != nil {
		return fmt.Errorf("%s: ready: %w", m.Name, err)
	}
	return nil
}

// has reports whether a process is that of the probe, or was started by it.
func (p *probe) has(process *kernel.Process) bool {
	return p.process != nil && process.Origin() == p.process
}

func (p *probe) printed(text []byte) {
	p.output = append(p.output, text[:min(len(text), max(longestLine-len(p.output), 0))]...)
}

// probeEnded is called at the end of the command.
func (p *process) probeEnded(how kernel.Exit) {
	m := p.m
	m.probe.process, m.probe.next = nil, p.r.w.Now()+sim.Time(probePause)
	m.probe.passed = how.Status == 0
	if m.probe.passed {
		p.r.tell(m, timeline.MarkLogged, "the simulator finds it ready")
	} else if isMissing(how.Status) {
		p.r.notReady(m, m.Name+" cannot be asked whether it is ready")
	}
}
