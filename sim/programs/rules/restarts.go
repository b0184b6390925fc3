package rules

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/sim"
)

// restarts is what is known about the processes of a server that have given up.
type restarts struct {
	gaveUp      bool     // a process has given up, and none has succeeded since
	first, last sim.Time // when
	lasted      sim.Time // how long the last one ran on a sound disk; after the faults, the longest one
	inARow      int      // how many have ended soon after their starts, while no faults were injected
	same        int      // how many in a row have ended like lastEnd, each soon after its start on a sound disk
	lastEnd     End
	late        int      // how many have given up after the faults
	longestLate sim.Time // the longest life of those that have also begun then
	held        bool     // the server is not started again

	// A server that loops has been ending like this since that time.
	loop   End
	loopAt sim.Time
}

const (
	// provingTime is by how much the last process of a server must outlast those that gave up.
	provingTime = 3 * time.Second
	// mostLateEnds is how often a server may give up after the faults before that counts as a loop.
	mostLateEnds = 2
	// steadyTime is how long a process must run for the back-off to begin anew.
	steadyTime = 10 * time.Second
	// leastTries is how many of the usual longest delays fit into the time to settle.
	leastTries = 16
	// hopefulTries is how often a server may end in the same way before it counts as hopeless.
	hopefulTries = 10
)

// gaveUp counts the end of a server that should have gone on. That is no failure yet, because it may rely on its restarts
// to wait for another server.
func (m *Machine) gaveUp(e End) {
	w := m.run.w
	s := &m.restarts
	began := m.Server.Process().BeganNs
	life := w.Now() - began
	s.gaveUp = true
	s.first = cmp.Or(s.first, w.Now())
	s.last = w.Now()
	if !m.DiskIsBad() {
		if w.Healed() && began >= w.HealedNs() {
			s.longestLate = max(s.longestLate, life)
		}
		s.lasted = max(life, s.longestLate)
	}
	// Among faults, a server that stayed down for longer would only be tested less.
	if life >= sim.Time(steadyTime) || (w.Booted() && s.late == 0) {
		s.inARow = 0
	}
	s.inARow++
	if life >= sim.Time(steadyTime) || m.DiskIsBad() || !w.Booted() || !alike(s.lastEnd, e) {
		s.same = 0
	}
	s.same++
	s.lastEnd = e
	if !w.Healed() {
		return
	}
	s.late++
	if !m.loops() {
		return
	}
	if s.loopAt == 0 || !alike(s.loop, e) {
		s.loop = e
		s.loopAt = w.Now()
	}
	if m.ends.crashed || (m.hopeless() && w.Found.Failed()) { // the run has failed anyway
		m.reportLoop()
		m.Server.Hold()
	}
}

var numbers = regexp.MustCompile(`\w*\d\w*`)

// alike reports whether two ends differ only in numbers.
func alike(a, b End) bool {
	return numbers.ReplaceAllString(a.How+a.Reason, "#") == numbers.ReplaceAllString(b.How+b.Reason, "#")
}

// loops reports whether a server has given up again and again after the faults.
func (m *Machine) loops() bool { return m.restarts.late > mostLateEnds }

// restartDelay doubles with each exit in a row. The last try still comes early enough to prove itself in time.
func (m *Machine) restartDelay() time.Duration {
	w := m.run.w
	least := w.Schedule.Engine.RestartNs
	most := w.Schedule.HealNs / leastTries
	if w.Healed() {
		most = min(most, m.run.deadline-sim.Time(provingTime)-w.Now())
	}
	delay := least
	for i := 1; i < m.restarts.inARow && delay < most; i++ {
		delay = min(2*delay, most)
	}
	return time.Duration(max(delay, m.hopelessDelay()))
}

// hopeless reports whether a server has ended in the same way again and again, also after the faults.
func (m *Machine) hopeless() bool { return m.loops() && m.restarts.same >= hopefulTries }

// hopelessDelay returns a longer delay for a hopeless server, because each start takes real time. It may still be waiting
// for something such as the end of a lease. So it is tried until the deadline, and each delay leaves it half of the
// remaining time. Tests are repeated for that long, but another client might give up only because of the delay.
func (m *Machine) hopelessDelay() sim.Time {
	r := m.run
	if !m.hopeless() || (r.RunningClient() != nil && !r.Testing()) {
		return 0
	}
	return (r.deadline - sim.Time(provingTime) - r.w.Now()) / 2
}

// LeastWait is for how long a server may exit while the machines boot, if it may be waiting for another.
const LeastWait = 30 * time.Second

// MayTryAgain reports whether a server that gives up while the machines boot has time left for further starts.
func (m *Machine) MayTryAgain() bool {
	w := m.run.w
	try := sim.Time(m.restartDelay()) + m.restarts.lasted
	return w.Now()-m.restarts.first+2*try < max(w.Schedule.HealNs, sim.Time(LeastWait))
}

// reportLoop fails the run because of a server that has not got out of its loop. The violation has the time at which the
// loop began, so that it comes before those of the clients that have waited in vain.
func (m *Machine) reportLoop() {
	found := m.run.w.Found
	s := &m.restarts
	s.held = true
	if found.Excuses(userprograms.Exit, userprograms.DiskDamaged, m.diskDamaged()) {
		return
	}
	found.AsOf(s.loopAt, func() {
		why := cmp.Or(s.loop.Reason, "it "+s.loop.How)
		m.violate(userprograms.Exit, "exits again and again, although the faults are over: "+why, s.loop)
	})
	m.run.stuck = true
}

// reportLoops must be called at the end of the run. It returns true if a loop has failed it.
func (r *Run) reportLoops() (failed bool) {
	for _, m := range r.Servers {
		if m.loops() && !m.restarts.held && !m.keepsRunning() {
			m.reportLoop()
			failed = failed || !m.diskDamaged()
		}
	}
	return failed
}

// unproven reports whether the run has to wait for a server. One that refuses a damaged disk need never run again.
func (m *Machine) unproven() bool {
	refuses := m.loops() && m.diskDamaged()
	return !m.restarts.held && !refuses && !m.keepsRunning()
}

// keepsRunning reports whether a server's process has run for long enough.
func (m *Machine) keepsRunning() bool {
	r, p := m.run, m.Server.Process()
	if p == nil {
		return false
	}
	if r.settings.ServersMayFinish {
		if !m.Server.Serves() {
			return false
		}
		if !m.restarts.gaveUp {
			return true
		}
	}
	return r.w.Now()-p.BeganNs >= m.proof()
}

// proof returns how long a server's process must run. It must outlast those that gave up, because a program may do so
// only after a timeout. Unless the server loops, less is enough when the time to settle is over.
func (m *Machine) proof() sim.Time {
	r := m.run
	enough := sim.Time(provingTime) + m.restarts.lasted
	if r.w.Now() >= r.deadline && !m.loops() {
		return min(enough, sim.Time(max(provingTime, r.settings.LongestProof)))
	}
	return enough
}

// end returns when the run must have settled. If only servers have yet to prove themselves at the deadline, their
// present tries may go on, so that a short time to settle blames no healthy one.
func (r *Run) end() sim.Time {
	if r.Testing() {
		return max(r.deadline, r.w.Now()+sim.Time(time.Second))
	}
	tooLate := func(m *Machine) bool { return m.unproven() && m.restarts.last >= r.deadline }
	if r.w.Now() < r.deadline || r.RunningClient() != nil || slices.ContainsFunc(r.Servers, tooLate) {
		return r.deadline
	}
	end := r.deadline
	for _, m := range r.Servers {
		if m.unproven() {
			end = max(end, r.deadline+sim.Time(r.settings.StopTime)+r.w.Schedule.Engine.RestartNs+m.proof())
		}
	}
	return end
}
