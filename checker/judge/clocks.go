package judge

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Clocks knows which times nodes may believe, if wall clocks are wrong.
type Clocks struct {
	*Judge
	majority wrongClocks
	hosts    []wallErrors // the index is the node id - 1
	learnt   perProcess[learntTime]
}

// wallErrors has the largest errors that the wall clock of a host has had: how far it was ahead of the true time, and
// how far behind it.
type wallErrors struct {
	aheadNs, behindNs int64
	offAtNs           sim.Time // when the clock was last wrong by more than leadersError

	offsetNs int64 // its error at the last look
	// countsNs is how far ahead the clock may be with the steps that count (package clocks), and countsAtStartNs how
	// far after a restart, when larger steps count at once.
	countsNs, countsAtStartNs int64
	// lagsNs is how far behind the clock may be with the steps that count. That is the sum of its movements back and of
	// the outages that look like steps.
	lagsNs int64

	process   *view.Process // the newest one that has served
	startedNs sim.Time      // when it began to
	storedNs  sim.Time      // the disk has a time that is at least this recent; 0 if it may have none
	movedNs   int64         // the sum of the movements forward
}

// learntTime says what a process knows about the time.
type learntTime struct {
	storesNs    sim.Time   // when it has certainly stored the time of its start
	clocksSince []sim.Time // from when on the process certainly knows the clock of each host; 0 if it may not
}

func newClocks(c *Judge) *Clocks { return &Clocks{Judge: c, hosts: make([]wallErrors, len(c.Hosts))} }

func (c *Clocks) of(h *view.Host) *wallErrors { return &c.hosts[h.ID-1] }

// sample is called regularly.
func (c *Clocks) sample() {
	c.LookAtClocks()
	c.lookAtStamps()
}

// Spread returns by how much any two nodes may have disagreed about the time of day.
func (c *Clocks) Spread() time.Duration {
	c.LookAtClocks()
	return time.Duration(c.lateNs() + c.slackNs())
}

// wrongClocks says how far the cluster's time may be from the true time because the wall clocks of
// a majority were wrong. The cluster cannot detect this error. The clocks need not have been wrong
// at the same moment, because a node that is cut off keeps using the times that it last got from
// the other nodes.
type wrongClocks struct {
	aheadNs  int64 // the clocks of a majority were at least this far ahead of the true time
	behindNs int64 // the clocks of a majority were at least this far behind the true time
	// stampsNs is how far ahead the timestamps may be that leaders give to records. A leader that does not know
	// all clocks may take a wrong one for that of a majority.
	stampsNs int64
	// staleNs is how far behind these timestamps may be. If nodes know an even number of clocks, the time is between
	// two of them.
	staleNs int64
	// countsNs is how far the time by which nodes delete records may be ahead.
	countsNs int64
}

const (
	// clockStep is the largest movement of a clock that counts at once, and clockGap the largest one across a restart.
	clockStep = int64(10 * time.Second)
	clockGap  = int64(time.Minute)
	// clockLearnt is how long a node must be connected with another one until it certainly knows its clock.
	clockLearnt = sim.Time(4 * time.Second)
)

// move notes that the error of the clock is offsetNs now. A step may be larger by slackNs and still count at once.
func (w *wallErrors) move(offsetNs, slackNs int64) {
	moved := offsetNs - w.offsetNs
	w.offsetNs = offsetNs
	w.aheadNs = max(w.aheadNs, offsetNs)
	w.behindNs = max(w.behindNs, -offsetNs)
	w.lagsNs += max(-moved, 0)
	w.movedNs += max(moved, 0)
	follow := func(countsNs, limitNs int64) int64 {
		if moved > 0 && moved <= limitNs {
			countsNs += moved
		} else if moved != 0 && offsetNs-countsNs <= limitNs { // the node may have missed the movements in between
			countsNs = max(countsNs, offsetNs)
		}
		return min(countsNs, w.aheadNs)
	}
	w.countsNs = follow(w.countsNs, clockStep+slackNs)
	w.countsAtStartNs = follow(w.countsAtStartNs, clockGap+slackNs)
}

// followStarts notes what a new process of a host believes, and what its disk has for the next one.
func (c *Clocks) followStarts(h *view.Host) {
	w := c.of(h)
	p := h.Process
	now := c.Now()
	if h.Blank || h.Unaware || h.Foreign() || h.Damage.Any() {
		w.storedNs = 0
	}
	if p == nil || !p.Ready() {
		return
	}
	if p != w.process {
		gapNs := now - w.storedNs
		if w.storedNs == 0 { // the node believes its clock, or the timestamps of its records
			w.countsAtStartNs = w.aheadNs
			gapNs += c.Schedule.Workload.AgeNs + c.lateNs()
		}
		if w.process != nil && gapNs+w.movedNs > clockGap {
			w.lagsNs += gapNs
		}
		w.countsNs = w.countsAtStartNs
		w.process = p
		w.startedNs = max(now, 1)
	}
	if c.learnt.of(p).storesNs == 0 || !h.Sound() {
		c.learnt.of(p).storesNs = now + sim.Time(time.Second)
	}
	if now > c.learnt.of(p).storesNs {
		w.storedNs = w.startedNs
	}
}

// clockError has a second for the delay with which a node learns the times of other nodes.
var clockError = excuse.Declare(excuse.Excuse{
	Name: "clock-error", Oracles: []string{HonestTimestamps, checker.Retention, checker.Compaction},
	When: "a node is wrong about the time of day", For: time.Second,
	Plus: "the drift of its clock so far, and as much as the clocks of a majority are or were wrong",
})

// excusesError reports whether an oracle tolerates that a node is wrong about the time by offNs, if wrong wall clocks
// explain wrongNs. It returns false if there is no error.
func (c *Clocks) excusesError(oracle string, offNs, wrongNs int64) bool {
	return offNs > 0 && c.found.Allows(oracle, clockError, offNs, wrongNs+c.driftNs())
}

// LookAtClocks records how wrong the wall clocks are. It is called whenever that may have changed.
func (c *Clocks) LookAtClocks() {
	now, present := c.Now(), c.Present()
	for _, h := range c.Hosts {
		offset := h.Clock().Wall(now) - world.EpochNs - now
		c.of(h).move(offset, c.slackNs())
		c.followStarts(h)
		if max(offset, -offset) > leadersError {
			c.of(h).offAtNs = now
		}
	}
	ofMajority := func(of func(*wallErrors) int64) int64 {
		all := make([]int64, 0, len(present))
		for _, h := range present {
			all = append(all, of(c.of(h)))
		}
		slices.Sort(all)
		return all[(len(present)-1)/2] // the size of the largest possible minority
	}
	m := &c.majority
	m.aheadNs = max(m.aheadNs, ofMajority(func(w *wallErrors) int64 { return w.aheadNs }))
	m.behindNs = max(m.behindNs, ofMajority(func(w *wallErrors) int64 { return w.behindNs }))
	m.countsNs = max(m.countsNs, ofMajority(func(w *wallErrors) int64 { return w.countsNs }))
}

// behindNs returns how far the earliest time that a node believes possible may be behind the true one. By that
// time, nodes decide what is old enough to be deleted. It is the latest time that a majority of the clocks have
// reached (package clocks). The node may not know the clocks of nodes that do not answer, so they do not count
// as having reached any time. The result known is false if the node may not know the clocks of a majority.
func (c *Clocks) behindNs(h *view.Host) (behind int64, known bool) {
	c.LookAtClocks()
	present, heard := c.Present(), []int64(nil)
	for _, o := range present {
		if o == h || (o.Awake() && c.Connected(o, h)) {
			heard = append(heard, c.of(o).lagsNs)
		}
	}
	return majorityError(heard, len(present))
}

// lookAtStamps updates wrongClocks.stampsNs and staleNs.
func (c *Clocks) lookAtStamps() {
	for _, h := range c.Hosts {
		if h.Process != nil {
			// A node begins with its own clock, and corrects it only if a majority proves it wrong.
			c.majority.stampsNs = max(c.majority.stampsNs, min(c.latestNs(h.Process), c.of(h).aheadNs))
			behind, known := c.behindNs(h)
			if !known {
				behind = c.of(h).behindNs
			}
			c.majority.staleNs = max(c.majority.staleNs, min(behind, c.of(h).behindNs))
		}
	}
}

// latestNs returns how far ahead the latest time is that a process believes possible. It is the earliest time that a
// majority of the clocks have not passed, and a clock that the process does not know may have passed any time.
func (c *Clocks) latestNs(p *view.Process) int64 {
	present := c.Present()
	var known []int64
	worst := int64(0)
	for _, h := range present {
		for len(c.learnt.of(p).clocksSince) < int(h.ID) {
			c.learnt.of(p).clocksSince = append(c.learnt.of(p).clocksSince, 0)
		}
		since := &c.learnt.of(p).clocksSince[h.ID-1]
		switch connected := h == p.Host || h.Awake() && c.Connected(h, p.Host); {
		case connected && *since == 0:
			*since = c.Now() + clockLearnt
		case !connected && *since > c.Now():
			*since = 0
		}
		if h == p.Host || *since != 0 && *since <= c.Now() {
			known = append(known, c.of(h).aheadNs)
		}
		worst = max(worst, c.of(h).aheadNs)
	}
	if latest, ok := majorityError(known, len(present)); ok {
		return latest
	}
	return worst
}

// majorityError returns how wrong a time is that a majority of the clocks decide (package clocks). For the latest time
// that they have all reached, the parameter `known` says how far each known clock is behind. For the earliest time that
// none of them has passed, it says how far each is ahead. The result is false if the clocks of a majority are not known.
func majorityError(known []int64, clocks int) (ns int64, ok bool) {
	slices.Sort(known)
	if half := clocks / 2; half < len(known) {
		return known[half], true
	}
	return 0, false
}

// lateNs returns how much too long something may stay that is deleted when it is old enough. Nodes note the latest
// possible time at its begin, and later compare it with the earliest possible one. One clock that is ahead and
// another one that is behind can each be right.
func (c *Clocks) lateNs() int64 {
	ahead, behind := int64(0), int64(0)
	for _, h := range c.Hosts {
		ahead = max(ahead, c.of(h).aheadNs)
		behind = max(behind, c.of(h).lagsNs)
	}
	return ahead + behind
}

// slackNs returns how wrong a node may be about the time of day even if all wall clocks are right.
// A node computes the time of day from the clocks of a majority. Between two messages from another
// node, it estimates that node's clock with its own monotonic clock. The estimate can be wrong,
// because the monotonic clock drifts.
func (c *Clocks) slackNs() int64 { return clockError.Limit(c.driftNs()) }

// driftNs returns how far a monotonic clock may have drifted since the run began.
func (c *Clocks) driftNs() int64 {
	worst := c.Schedule.Clock.DriftPPM
	for i := range c.Schedule.Faults {
		worst += max(c.Schedule.Faults[i].DriftPPM, -c.Schedule.Faults[i].DriftPPM)
	}
	return c.Now() / million * worst
}

// leadersError is how wrong a wall clock may be without costing its node the leadership.
const leadersError = int64(20 * time.Second)

// clockOff reports whether the wall clock of a host may be so wrong that the node should not lead.
func (c *Clocks) clockOff(h *view.Host) bool {
	return max(c.of(h).aheadNs, c.of(h).behindNs) > leadersError
}

// halfWereOff reports whether clockOff holds for half of the nodes. The cluster remembers their time for a day.
func (c *Clocks) halfWereOff() bool {
	right := slices.DeleteFunc(slices.Clone(c.Present()), c.clockOff)
	return 2*len(right) <= len(c.Present())
}

// stillOff is like clockOff, but forgives the clock of a minority when it has been right for 30 s.
func (c *Clocks) stillOff(h *view.Host) bool {
	return c.clockOff(h) && (c.Now()-c.of(h).offAtNs <= int64(30*time.Second) || c.halfWereOff())
}
