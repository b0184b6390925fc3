//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// ended is called at the end of a program that nobody has killed.
func (r *run) ended(p *process) {
	p.flush()
	m, e := p.m.rules, p.howItEnded()
	crash, crashed := p.judgeReports()
	if p.m.Once && e.Kind == rules.Succeeded {
		p.m.probe.passed = true
		p.m.probe.since = r.w.Now()
		m.Server.Process().Exit(nil)
		return
	}
	if p.m.suite != nil {
		p.m.suite.running.ended(p, e)
		return
	}
	for _, named := range p.namedEnds(e) {
		m.Judge(named)
	}
	if crashed && e.IsExit() {
		e = crash
	}
	if m.FollowsChild(e) {
		e.How = "after the loss of its child, it " + e.How
	} else {
		p.noticeHopeless(e)
	}
	if !r.abandoned && m.StaysDown(e, p.m.Restart) {
		if !r.w.Booted() { // the others would wait for it in vain
			r.abandon(nil)
		}
	} else if m.GivesUp(e) && e.IsExit() && !m.DiskIsBad() { // Judge has dealt with crashes, and a bad disk is a reason
		// Ends that differ only in numbers count as one.
		r.w.Probes[runs.Exit+sweep.SignatureOf(sweep.Violation{Message: m.Name + " " + e.How}).Message]++
	}
	m.Exit(e)
}

// cannotStart is called if a program cannot be loaded. If a fault has damaged the disk, from which it may come, that counts
// as an exit. Otherwise the run has no result.
func (r *run) cannotStart(m *machine, err error) {
	if m.server != nil && m.Versions[m.version].Traced && m.rules.DiskIsBad() {
		m.rules.Exit(rules.End{Kind: rules.Failed, How: "exits, because " + err.Error()})
		return
	}
	r.abandon(fmt.Errorf("%s: %w", m.Name, err))
}

// noticeHopeless ends the run if a server cannot start although no fault has happened. Otherwise the others would wait
// for it until the time to settle is over.
func (p *process) noticeHopeless(e rules.End) {
	m, w := p.m, p.r.w
	var when string
	switch {
	case m.server == nil || p.r.abandoned:
		return
	case m.isAwaited() && !m.probe.passed && m.starts >= mostEarlyStarts && !p.r.mayWaitForAnother(m):
		when = "is never ready"
	case p.program.Traced && isMissing(p.last.Status) && m.starts == 1 && !m.rules.DiskIsBad():
		when = "cannot start"
	default:
		return
	}
	w.Found.ViolateWith(userprograms.Exit, fmt.Sprintf("%s %s: it %s", m.Name, when, e.How), e.Details)
	p.r.abandon(nil)
}

// mayWaitForAnother reports whether a server that exits before it is ready may only need one that is still starting.
// That includes one that has only just become ready, because its command Ready may succeed before it serves.
func (r *run) mayWaitForAnother(m *machine) bool {
	began := m.server.Process().BeganNs
	starting := func(o *machine) bool {
		return o != m && o.starts > 0 && (!o.probe.passed || began-o.probe.since < int64(rules.LeastWait))
	}
	return slices.ContainsFunc(r.servers, starting) && m.rules.MayTryAgain()
}

// howItEnded tells the end of the first process from its status, and from what Go's runtime has printed.
func (p *process) howItEnded() rules.End {
	if e, told := tracedEnd(p.last); p.program.Traced && told {
		e.Details = strings.TrimSpace(p.log.lastLines() + "\n" + e.Details)
		return e
	}
	status := p.last.Status
	line, stacks := p.crash()
	switch {
	case p.last.Hang != "":
		how := fmt.Sprintf("hangs: it has computed for %v without a lock, a channel, an atomic operation, a system call or a look at the clock", native.HangLimit)
		return rules.End{Kind: rules.Hung, How: how, Details: p.last.Hang}
	case p.last.Overflows:
		return rules.End{Kind: rules.Killed, How: fmt.Sprintf("has run out of memory: it uses more than %d GiB of its own mappings", linux.MemoryBytes>>30)}
	case line != "":
		e := rules.End{Kind: rules.Aborted, How: "has crashed: " + line, Details: stacks}
		if status.Signaled() {
			e.Kind = rules.Killed
		} else if strings.HasPrefix(line, "panic: runtime error:") {
			e.Kind = rules.Broke
		}
		return e
	case status.Signaled():
		return rules.End{Kind: rules.Killed, How: fmt.Sprintf("was killed by the real machine, which may lack memory (%v)", status.Signal())}
	case status.ExitStatus() == 0:
		return rules.End{Kind: rules.Succeeded, How: "exits with code 0"}
	}
	e := rules.End{
		Kind: rules.Failed, Code: status.ExitStatus(),
		How: fmt.Sprint("exits with code ", status.ExitStatus()),
	}
	if why := p.log.lastError(); why != "" {
		e.How += ": " + why
		e.Details = p.log.lastLines()
	}
	return e
}
