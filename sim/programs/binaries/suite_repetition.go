//go:build linux && (amd64 || arm64)

package binaries

import (
	"slices"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/programs/testreport"
)

// repetition is one execution of Suite.Reset and of the client's program. Each is the first process of the machine, so
// only the disk outlasts it.
type repetition struct {
	s         *suite
	then      func(*repetition)
	began     sim.Time
	command   []string
	resetting bool
	stopped   bool // it has taken too long

	answered   bool          // a server has sent something to the load
	lastAnswer time.Duration // since began

	// These are set at its end.
	took      time.Duration
	report    *testreport.Report
	failures  []failure
	lastLines string // of its log
}

// timeToReport is how long an interrupted runner may take to clean up and to name its tests.
const timeToReport = 2 * time.Second

// repeat begins a repetition, and calls a function at its end.
func (s *suite) repeat(then func(*repetition)) *repetition {
	x := &repetition{s: s, then: then, began: s.r.w.Now(), resetting: s.Reset != nil}
	s.running = x
	x.start()
	return x
}

func (x *repetition) start() {
	s := x.s
	if s.r.isOver() {
		return
	}
	program := s.m.Versions[0]
	if x.resetting {
		program.Args = s.Reset
		s.tell("runs its command reset")
	}
	x.command = program.Args
	s.r.startClient(s.m, &program)
}

// stopAfter interrupts the repetition if it still runs after some time, and kills it if that does not help.
func (x *repetition) stopAfter(limit time.Duration) {
	s := x.s
	ifRunning := func(after time.Duration, f func(*process)) {
		s.r.w.Scheduler.After(after, func() {
			if s.running != x || s.r.isOver() {
				return
			}
			x.stopped = true
			if p := s.m.process; p != nil {
				f(p)
			}
		})
	}
	kill := func(p *process) {
		p.flush()
		x.ended(p, rules.End{Kind: rules.Failed})
	}
	if s.Load {
		ifRunning(limit, kill)
		return
	}
	ifRunning(limit, func(p *process) {
		s.tell("interrupts it, because it takes too long")
		p.interrupt()
	})
	ifRunning(limit+timeToReport, kill)
}

// interrupt is like Ctrl-C. It spares a shell that is the first process, whose end would kill the others at once.
func (p *process) interrupt() {
	for _, one := range p.system.Processes() {
		if one != p.first || !slices.Contains([]string{"sh", "bash", "dash"}, one.Name()) {
			one.Signal(syscall.SIGINT)
		}
	}
}

// ended is called at the end of each of its two commands.
func (x *repetition) ended(p *process, e rules.End) {
	s := x.s
	w := s.r.w
	if e.Kind == rules.Hung || e.Kind == rules.Killed { // each further one would cost much real time or memory
		s.m.rules.Judge(e)
		s.r.abandon(nil)
	}
	if x.stopped && s.Load {
		e = rules.End{Kind: rules.Succeeded}
	} else if x.stopped {
		e = rules.End{Kind: rules.Failed, How: "does not end"}
	}
	s.m.rules.Exit(e)
	// What follows needs an event of its own, because this one may be a turn of the program.
	if x.resetting && e.Kind == rules.Succeeded {
		x.resetting = false
		w.Scheduler.After(0, x.start)
		return
	}
	x.took = time.Duration(w.Now() - x.began)
	x.report = p.testReport()
	x.failures = x.failuresAt(e)
	x.lastLines = p.log.lastLines()
	for i := range x.failures {
		x.failures[i].details = x.lastLines
	}
	w.Scheduler.After(0, func() {
		s.running = nil
		x.then(x)
	})
}
