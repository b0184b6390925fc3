//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// To the kernel, a panic or an uncaught exception is an ordinary exit, and in a thread it is not even that. So the
// simulator finds them in what a Traced server prints.

// uncaught is what one start of a server has printed about panics and exceptions.
type uncaught struct {
	reports []*report // those that are not judged yet
	judged  []string  // End.How of the others
	served  bool      // another machine has connected to this one

	// A child has last failed with this code, at this time. If it writes to a pipe, its report comes later.
	childCode int
	childAt   sim.Time
}

// report is what may be a runtime's report of a panic or an uncaught exception.
type report struct {
	*dialect

	writer    *linux.Process
	lines     []string // without the empty ones
	at        sim.Time // of the first line, or of the last call of the stack
	confirmed bool     // it needs no exit code, or that has come
}

const (
	// reportTime is how long a runtime may take to finish its report, and to exit.
	reportTime = 200 * time.Millisecond
	// mostReportLines is enough for a chain of tracebacks that have reached Python's limit of recursion.
	mostReportLines  = 10_000
	shownReportLines = 40
	mostReports      = 64
)

// watch gets each line that a Traced server prints, before it is added to the recent ones.
func (p *process) watch(line string) {
	u := &p.uncaught
	now := p.r.w.Now()
	u.reports = slices.DeleteFunc(u.reports, func(r *report) bool { return !r.confirmed && !r.fresh(now) })
	var open *report
	for _, r := range u.reports {
		if r.writer == p.log.writer {
			open = r
		}
	}
	d := dialectOf(line)
	if open != nil && (d == nil || continuesReport(open.lines, line)) {
		open.add(line, now)
		return
	}
	if d == nil {
		return
	}
	r := &report{dialect: d, writer: p.log.writer, lines: []string{line}, at: now}
	if d.begins == nodeTrailer {
		r.lines = append(nodeReport(p.log.recent), line)
		if len(r.lines) == 1 {
			r.dialect = &bareNodeTrailer
		}
	}
	if len(u.reports) == mostReports { // the last one may be that of the exit
		u.reports = u.reports[:mostReports-1]
	}
	u.reports = append(u.reports, r)
	if r.code == 0 || (r.code == u.childCode && now-u.childAt <= sim.Time(reportTime)) {
		p.confirm(r)
	}
}

func (r *report) fresh(now sim.Time) bool { return now-r.at <= sim.Time(reportTime) }

func (r *report) add(line string, now sim.Time) {
	if len(r.lines) < mostReportLines {
		r.lines = append(r.lines, line)
		if line[0] == ' ' || line[0] == '\t' {
			r.at = now
		}
	}
}

// confirm judges a report once it is complete, unless the program ends before that.
func (p *process) confirm(r *report) {
	r.confirmed = true
	p.r.w.Scheduler.After(reportTime, func() {
		if at := slices.Index(p.uncaught.reports, r); at >= 0 {
			p.uncaught.reports = slices.Delete(p.uncaught.reports, at, at+1)
			p.judgeReport(r)
		}
	})
}

// noticeExit must be called when a process of the machine has ended, and before that end is judged.
func (p *process) noticeExit(which *linux.Process, how linux.Exit) {
	u := &p.uncaught
	if e, told := tracedEnd(how); told && e.Kind != rules.Failed { // such as an abort, which is reported anyway
		u.reports = slices.DeleteFunc(u.reports, func(r *report) bool { return r.writer == which })
	}
	code := how.Status.ExitStatus()
	if code <= 0 {
		return
	}
	u.childCode = code
	u.childAt = p.r.w.Now()
	for _, r := range u.reports {
		if !r.confirmed && r.code == code && r.fresh(u.childAt) {
			p.confirm(r)
		}
	}
}

// judgeReports judges all reports at the end of the program, and returns the last crash among them.
func (p *process) judgeReports() (last rules.End, crashed bool) {
	reports := p.uncaught.reports
	p.uncaught.reports = nil
	for _, r := range reports {
		if e, is := p.judgeReport(r); is {
			last = e
			crashed = true
		}
	}
	return last, crashed
}

// judgeReport returns the crash that a report shows, if any. The same crash is judged once.
func (p *process) judgeReport(r *report) (e rules.End, crashed bool) {
	name := timeline.Plain(r.names(r.lines))
	if !r.confirmed || name == "" || (!p.uncaught.served && r.lacksPeer(name)) {
		return e, false
	}
	e = rules.End{Kind: rules.Aborted, How: "has crashed: " + story.Clip(name), Details: r.details()}
	if slip.MatchString(name) {
		e.Kind = rules.Broke
	}
	if !slices.Contains(p.uncaught.judged, e.How) {
		p.uncaught.judged = append(p.uncaught.judged, e.How)
		p.r.w.Found.AsOf(r.at, func() { p.m.rules.Judge(e) })
	}
	return e, true
}

// lacksPeer reports whether an exception comes from a connection that failed. In languages with exceptions, that is how
// a server gives up at its start, and how a script waits for a database. Go and Rust return an error for it.
// A server that loses only a thread has not given up: it goes on without that.
func (r *report) lacksPeer(name string) bool {
	isCause := func(line string) bool { return strings.HasPrefix(line, "Caused by: ") && peerAway.MatchString(line) }
	hasCode := func(line string) bool { return strings.HasPrefix(line, "code: ") && peerAway.MatchString(line) }
	return !r.ofThread && !strings.HasPrefix(name, "panic: ") &&
		(peerAway.MatchString(name) || slices.ContainsFunc(r.lines, isCause) || slices.ContainsFunc(r.lines, hasCode))
}

// details returns the report. A long one lacks its middle, because runtimes differ in the end at which the error is.
func (r *report) details() string {
	const half = shownReportLines / 2
	lines := slices.Clone(r.lines)
	if more := len(lines) - shownReportLines; more > 1 {
		lines = slices.Replace(lines, half, half+more, fmt.Sprintf("and %d more lines", more))
	}
	for i, line := range lines {
		lines[i] = story.Clip(timeline.Plain(line))
	}
	return strings.Join(lines, "\n")
}

// noticeServed gets the address to which another machine has connected.
func (p *process) noticeServed(address string) {
	name, _, _ := strings.Cut(address, ":")
	for _, m := range p.r.servers {
		if m.Name == name && m != p.m && m.process != nil {
			m.process.uncaught.served = true
		}
	}
}
