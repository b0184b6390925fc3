//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// tries counts how often the processes of a machine have tried one thing in vain.
type tries struct {
	what        string // continues "keeps trying"
	address     string // if it is a connection
	count       int
	first, last sim.Time
}

// tried counts a try.
func (p *process) tried(what, address string) *tries {
	now := p.r.w.Now()
	i := slices.IndexFunc(p.inVain, func(t *tries) bool { return t.what == what })
	if i < 0 {
		i, p.inVain = len(p.inVain), append(p.inVain, &tries{what: what, address: address, first: now})
	}
	t := p.inVain[i]
	t.count, t.last = t.count+1, now
	return t
}

// noticeClosedPort gets a line of the timeline about a connection. It warns early of a port that nobody has ever reached,
// but the run goes on, because a server may still open it.
func (p *process) noticeClosedPort(text string) {
	text, failed := strings.CutPrefix(text, "cannot connect to ")
	if old, left := strings.CutSuffix(text, ": "+syscall.EHOSTUNREACH.Error()); failed && left {
		p.tried("to connect to "+old, "")
	}
	address, refused := strings.CutSuffix(text, ": "+syscall.ECONNREFUSED.Error())
	if !failed || !refused || p.r.reached[address] {
		return
	}
	t := p.tried("to connect to "+address+", where nobody listens", address)
	if p.program.Traced && t.isLong() {
		p.printOnce(address, "it keeps trying "+t.what+"; check the port, and that the server listens on 0.0.0.0")
	}
}

// isLong reports whether the tries have lasted longer than a server usually takes to start.
func (t *tries) isLong() bool { return t.last-t.first >= sim.Time(10*time.Second) }

// remarkOnPorts notes the ports of which noticeClosedPort has warned, unless they were reached later.
func (r *run) remarkOnPorts(probes map[string]uint64) {
	for _, p := range r.processes {
		for _, t := range p.inVain {
			if p.program.Traced && t.address != "" && t.isLong() && !r.reached[t.address] {
				runs.ClosedPorts.Note(probes, p.m.Group+" tries to connect to "+t.address)
			}
		}
	}
}

// retries returns what the machine keeps trying in vain, as a clause for the message of a failure, or "". It has given up
// what it has not tried for longer than it tried it.
func (m *machine) retries() (clause string) {
	const fewestTries, mostNamed = 3, 3
	p, named := m.process, 0
	if p == nil {
		return ""
	}
	for _, t := range p.inVain {
		if named < mostNamed && t.count >= fewestTries && p.r.w.Now()-t.last <= t.last-t.first && !p.r.reached[t.address] {
			clause += fmt.Sprintf("; %s keeps trying %s", m.Name, t.what)
			named++
		}
	}
	return clause
}

// suspicion is retries for the client that a run waits for. What servers retry is left to the details, because some do so
// all the time without harm.
func (r *run) suspicion() string {
	for _, m := range r.clients {
		if m.process != nil {
			return m.retries()
		}
	}
	return ""
}
