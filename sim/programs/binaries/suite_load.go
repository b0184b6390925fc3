//go:build linux && (amd64 || arm64)

package binaries

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Many load tools exit with code 0 whatever happens to their requests, and some never exit. So after the faults, a load
// must also get an answer from a server.

// enoughLoad is the least time for which a load runs when it is judged.
const enoughLoad = 3 * time.Second

// sent is called when a machine writes to a connection with another, and when its datagram is read.
func (r *run) sent(from, to netmodel.Addr) {
	isSender := func(m *machine) bool { return m.host.Addr == from }
	for _, s := range r.suites {
		if x := s.running; s.Load && x != nil && s.m.host.Addr == to && slices.ContainsFunc(r.servers, isSender) {
			s.answered = true
			x.answered = true
			x.lastAnswer = time.Duration(r.w.Now() - x.began)
		}
	}
}

// loadLimit returns how long a load may run in a try after the faults. The last one gets as long as the faults gave it.
func (s *suite) loadLimit(pause time.Duration, isLast bool) time.Duration {
	duration := time.Duration(s.r.w.Schedule.DurationNs)
	if isLast {
		return enoughLoad + max(duration, s.r.duration)
	}
	return max(enoughLoad, min(pause, duration))
}

// showsRecovery reports whether a load has got an answer. One that had to be stopped may hang after its first answers.
func (x *repetition) showsRecovery() bool {
	return x.answered && (!x.stopped || x.lastAnswer >= x.took/2)
}

// loadAfterFaults is afterFaults for a load.
func (s *suite) loadAfterFaults(pause time.Duration, passes int) {
	s.r.w.Scheduler.After(min(pause, s.timeLeft()), func() {
		isLast := s.timeLeft() == 0
		s.inARow(passes, s.loadLimit(pause, isLast), func(x *repetition, _ time.Duration) {
			if !x.isGood() && !isLast {
				s.loadAfterFaults(min(2*pause, s.settle()), passesAfterFailure)
				return
			}
			switch {
			case len(x.failures) > 0 || x.showsRecovery():
			case s.answered && !x.answered:
				x.failures = []failure{{what: "gets no answer from a server", details: x.lastLines}}
			case !slices.ContainsFunc(s.r.clients, func(m *machine) bool { return m.Suite == nil || !m.Suite.Load }):
				runs.UnansweredLoad.Note(s.r.w.Probes, s.m.Group)
			}
			s.judge(x.failures, "after the faults")
			s.done = true
		})
	})
}

// isGood reports whether a repetition after the faults is as it should be.
func (x *repetition) isGood() bool { return len(x.failures) == 0 && (!x.s.Load || x.showsRecovery()) }
