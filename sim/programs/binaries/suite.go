//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// suite leads a client with Machine.Suite through the phases of a run.
type suite struct {
	*Suite

	r        *run
	m        *machine
	running  *repetition // nil between two
	first    *repetition // the one before the faults
	reported map[string]bool
	done     bool
	answered bool // a server has sent something to the load
}

const (
	// testsInterval and loadInterval are the least times between two starts during the faults. Computing takes almost no
	// simulated time, so a short suite would otherwise start hundreds of times.
	testsInterval = time.Second
	loadInterval  = 100 * time.Millisecond

	// longestSuite limits a repetition without faults, unless the time to settle is longer.
	longestSuite = 10 * time.Minute
	// timeToFail is how much longer the last repetition may take, so that its tests reach their timeouts and are named.
	timeToFail = 2 * time.Minute
)

// passesAfterFailure is how often in a row tests must pass once they have failed after the faults. If one of two replicas
// or workers is stuck, one of the many tries would nearly always pass by luck.
const passesAfterFailure = 4

// everyTest in Suite.Always stands for the whole suite, whether or not it names its tests.
const everyTest = "*"

// addSuites lets the clients that repeat take part in the phases of the run.
func (r *run) addSuites() {
	for _, m := range r.clients {
		if m.Suite != nil {
			m.suite = &suite{Suite: m.Suite, r: r, m: m, reported: map[string]bool{}}
			r.suites = append(r.suites, m.suite)
		}
	}
	if len(r.suites) == 0 {
		return
	}
	r.steps.Sent = r.sent
	load := &r.w.Load
	load.Boot = func() bool { return r.bootForSuites() && r.testBeforeFaults() }
	load.Lasts = func() time.Duration { return time.Duration(r.w.Schedule.DurationNs) }
	closeOthers := load.Close
	load.Close = func() {
		closeOthers()
		for _, s := range r.suites {
			s.faultsEnd()
		}
	}
	r.rules.Testing = func() bool {
		return !r.isOver() && slices.ContainsFunc(r.suites, func(s *suite) bool { return !s.done })
	}
}

func (r *run) isOver() bool { return r.abandoned || r.err != nil }

// runWhile lets time pass before the faults. It returns false if the run has ended.
func (r *run) runWhile(condition func() bool) bool {
	for !r.isOver() && condition() {
		r.runUntilNextLook()
	}
	return !r.isOver()
}

// bootForSuites also waits for the warmup, and for servers that do not say when they are ready, because tests do not retry.
func (r *run) bootForSuites() bool {
	if !r.boot() {
		return false
	}
	begun := r.w.Now()
	mayBeStarting := func(m *machine) bool { return !m.isAwaited() && m.Ports == nil && !m.listens(nil) }
	return r.runWhile(func() bool {
		waited := time.Duration(r.w.Now() - begun)
		return waited < r.warmup || (waited < anyPortWait && slices.ContainsFunc(r.servers, mayBeStarting))
	})
}

// testOnce runs all tests without faults. It returns false if the run has ended.
func (r *run) testOnce(ended func(*suite, *repetition)) bool {
	for _, s := range r.suites {
		if s.Load {
			continue
		}
		s.repeat(func(x *repetition) {
			if s.first == nil {
				s.first = x
			}
			ended(s, x)
		}).stopAfter(max(longestSuite, s.settle()))
	}
	return r.runWhile(r.repeats)
}

func (r *run) repeats() bool {
	return slices.ContainsFunc(r.suites, func(s *suite) bool { return s.running != nil })
}

// testBeforeFaults shows which tests pass with this seed and how long they take. It also makes the servers open the
// connections that faults can then break.
func (r *run) testBeforeFaults() bool {
	goesOn := r.testOnce(func(s *suite, x *repetition) { s.judge(x.failures, "before the faults") })
	r.beforeLoad += r.counts().OK
	return goesOn
}

func (s *suite) settle() time.Duration { return time.Duration(s.r.w.Schedule.HealNs) }

// timeLeft returns what is left of the time to settle.
func (s *suite) timeLeft() time.Duration {
	return max(s.settle()-time.Duration(s.r.w.Now()-s.r.w.HealedNs()), 0)
}

// usualTime returns how long a repetition may take on healthy servers.
func (s *suite) usualTime() time.Duration { return 2*s.first.took + 2*time.Second }

// judge counts a check, and fails the run once for each failure.
func (s *suite) judge(failures []failure, when string) {
	s.r.w.Found.Count(userprograms.Exit, 1)
	for _, f := range failures {
		if !s.reported[f.what+when] {
			s.reported[f.what+when] = true
			s.r.w.Found.ViolateWith(userprograms.Exit, s.m.Name+" "+f.text(when), f.details)
		}
	}
}

// sometimes counts a condition without which a sweep proves nothing.
func (s *suite) sometimes(what string, times uint64) {
	s.r.w.Probes[runs.Sometimes+s.m.Group+" "+what] += times
}

const reachesServer = "reaches a server"

// heard is called when a machine gets a connection or a datagram.
func (r *run) heard(by *machine, from netmodel.Addr) {
	r.w.Contact.Heard(by.host.Addr, from)
	r.sent(from, by.host.Addr)
	for _, s := range r.suites {
		if by.server != nil && s.m.host.Addr == from {
			s.sometimes(reachesServer, 1)
		}
	}
}

// duringFaults repeats the program until the faults end.
func (s *suite) duringFaults() {
	w := s.r.w
	if w.Healed() {
		return
	}
	s.sometimes(reachesServer, 0)
	s.repeat(func(x *repetition) {
		s.judgeDuringFaults(x)
		switch {
		case w.Healed():
			s.faultsEnd()
		case s.Load:
			w.Scheduler.After(max(loadInterval-x.took, 0), s.duringFaults)
		default:
			w.Scheduler.After(max(testsInterval-x.took, 0), s.duringFaults)
		}
	})
}

// judgeDuringFaults fails the run for the tests in Suite.Always, and only lists the other failures.
func (s *suite) judgeDuringFaults(x *repetition) {
	const when = "during the faults"
	tolerated := slices.Clone(x.failures)
	for _, pattern := range s.Always {
		failures := x.against(pattern)
		tolerated = slices.DeleteFunc(tolerated, func(f failure) bool { return slices.Contains(failures, f) })
		var ran uint64
		if len(failures) > 0 || x.passes(pattern) {
			ran = 1
			s.judge(failures, when)
		}
		s.sometimes(fmt.Sprintf("runs %s %s", pattern, when), ran)
	}
	for _, f := range tolerated {
		kind := sweep.SignatureOf(sweep.Violation{Message: timeline.Printable(f.what)})
		s.r.w.Probes[runs.Tolerated+s.m.Group+" "+kind.Message]++
	}
}

// faultsEnd is called when the faults end, and again at the end of a repetition that was running then. Tests get time to
// finish and clean up, but may be waiting for an answer that a fault has lost.
func (s *suite) faultsEnd() {
	switch {
	case s.running != nil && s.Load:
		s.running.stopAfter(0)
	case s.running != nil:
		s.running.stopAfter(s.usualTime() + s.settle()/4)
	case s.Load:
		s.loadAfterFaults(testsInterval, 1)
	default:
		s.afterFaults(testsInterval, 1)
	}
}

// afterFaults tries the tests after a pause, which doubles until they pass. The last try begins when the time to
// settle is over, so that a slow suite leaves the servers as much time as a fast one.
func (s *suite) afterFaults(pause time.Duration, passes int) {
	s.r.w.Scheduler.After(min(pause, s.timeLeft()), func() {
		isLast := s.timeLeft() == 0
		limit := max(s.usualTime(), min(s.usualTime()+s.settle()/2, s.timeLeft()))
		if isLast {
			limit += timeToFail
		}
		s.inARow(passes, limit, func(x *repetition, longest time.Duration) {
			if len(x.failures) > 0 && !isLast {
				s.afterFaults(min(2*pause, s.settle()), passesAfterFailure)
				return
			}
			if len(x.failures) == 0 && isLast && longest > s.usualTime() {
				x.failures = []failure{{what: "passes too late", reason: fmt.Sprintf("The time to settle is %v.", s.settle())}}
			}
			if len(x.failures) > 0 && s.Reset == nil {
				x.failures[0].details += "\nIf it trips over the data of an earlier repetition, remove that with the key reset."
			}
			s.judge(x.failures, "after the faults")
			s.done = true
		})
	})
}

// inARow repeats the tests until they fail or have passed often enough. Then it calls a function with the last repetition,
// and the time that the longest one took.
func (s *suite) inARow(passes int, limit time.Duration, then func(last *repetition, longest time.Duration)) {
	s.repeat(func(x *repetition) {
		if !x.isGood() || passes == 1 {
			then(x, x.took)
			return
		}
		s.inARow(passes-1, limit, func(last *repetition, longest time.Duration) { then(last, max(longest, x.took)) })
	}).stopAfter(limit)
}

func (s *suite) tell(text string) { s.r.tell(s.m, timeline.MarkLogged, "the simulator "+text) }

// remarkOnSuites notes what the tests have not checked.
func (r *run) remarkOnSuites(probes map[string]uint64) {
	hasAlways := slices.ContainsFunc(r.suites, func(s *suite) bool { return len(s.Always) > 0 })
	for _, s := range r.suites {
		if s.first == nil {
			continue
		}
		if !hasAlways {
			runs.OnlyRecovery.Note(probes, "")
		}
		if !s.first.report.Counted || s.first.report.HidesSkips {
			runs.UncountedTests.Note(probes, s.m.Group)
		}
		if r.duration > 0 && s.first.took > r.warmup+r.duration {
			runs.SlowTests.Note(probes, fmt.Sprintf("%s takes %v", s.m.Group, s.first.took.Round(time.Second)))
		}
	}
}
