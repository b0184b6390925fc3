package judge

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/view"
	"github.com/lockstep-log/lockstep/internal/sim/excuse"
	"github.com/lockstep-log/lockstep/internal/sim/world"
	"github.com/lockstep-log/lockstep/sim"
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
}

// learntTime says which time a process has learnt after its start: see learnTime.
type learntTime struct {
	startedAheadNs int64
	believedBehind int64 // how far behind the time was that the process has believed possible, in nanoseconds
	connectedNs    sim.Time
	knowsTime      bool
	clocksSince    []sim.Time // from when on the process certainly knows the clock of each host; 0 if it may not
}

func newClocks(c *Judge) *Clocks { return &Clocks{Judge: c, hosts: make([]wallErrors, len(c.Hosts))} }

func (c *Clocks) of(h *view.Host) *wallErrors { return &c.hosts[h.ID-1] }

// sample is called regularly.
func (c *Clocks) sample() {
	c.LookAtClocks()
	for _, h := range c.Hosts {
		if h.Process != nil {
			c.learnTime(h.Process)
		}
	}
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
	// seen has how far the clock of any node was ahead at any time, in ascending order.
	seen []int64
}

const (
	// clockJump is the largest movement of the time that nodes believe at once. For a day after a larger one,
	// they also consider the old time possible, and delete no records that are young by it (package clocks).
	clockJump = int64(10 * time.Second)
	// clockLearnt is how long a node must be connected with a majority until it certainly knows the time.
	clockLearnt = sim.Time(4 * time.Second)
)

// learnTime records which time a process has learnt after its start. It believes that time, even if the clocks
// of a majority are wrong.
func (c *Clocks) learnTime(p *view.Process) {
	connected := 0
	if c.learnt.of(p).knowsTime {
		return
	}
	c.learnt.of(p).startedAheadNs = max(c.learnt.of(p).startedAheadNs, c.majority.aheadNs)
	for _, h := range c.Present() {
		if h == p.Host || h.Awake() && c.Connected(h, p.Host) {
			connected++
		}
		// A host that is not connected now may have been so for a moment since the last sample.
		c.learnt.of(p).believedBehind = max(c.learnt.of(p).believedBehind, c.of(h).behindNs)
	}
	switch {
	case !p.Ready() || 2*connected <= len(c.Present()):
		c.learnt.of(p).connectedNs = 0
	case c.learnt.of(p).connectedNs == 0:
		c.learnt.of(p).connectedNs = c.Now()
	default:
		c.learnt.of(p).knowsTime = c.Now()-c.learnt.of(p).connectedNs > clockLearnt
	}
}

// aheadNs returns how far the time by which a process deletes records may be ahead of the true one. This is
// the error with which the process has started, and what was added in steps that do not count as a jump.
func (c *Clocks) aheadNs(p *view.Process) int64 {
	ahead := c.learnt.of(p).startedAheadNs
	for _, one := range c.majority.seen {
		if one > ahead && one-ahead <= clockJump+c.slackNs() {
			ahead = one
		}
	}
	return min(ahead, c.majority.aheadNs)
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
	ahead, behind := make([]int64, 0, len(present)), make([]int64, 0, len(present))
	for _, h := range present {
		offset := h.Clock().Wall(now) - world.EpochNs - now
		c.of(h).aheadNs, c.of(h).behindNs = max(c.of(h).aheadNs, offset), max(c.of(h).behindNs, -offset)
		if max(offset, -offset) > leadersError {
			c.of(h).offAtNs = now
		}
		if i, known := slices.BinarySearch(c.majority.seen, offset); !known && offset > 0 {
			c.majority.seen = slices.Insert(c.majority.seen, i, offset)
		}
		ahead, behind = append(ahead, c.of(h).aheadNs), append(behind, c.of(h).behindNs)
	}
	slices.Sort(ahead)
	slices.Sort(behind)
	rest := (len(present) - 1) / 2 // size of the largest possible minority
	c.majority.aheadNs = max(c.majority.aheadNs, ahead[rest])
	c.majority.behindNs = max(c.majority.behindNs, behind[rest])
}

// behindNs returns how far the earliest time that a node believes possible may be behind the true one. By that
// time, nodes decide what is old enough to be deleted. It is the latest time that a majority of the clocks have
// reached (package clocks). The node may not know the clocks of nodes that do not answer, so they do not count
// as having reached any time. The result known is false if the node may not know the clocks of a majority.
//
// A node does not know all clocks while it starts, or after another node has restarted. If those that it knows are far
// behind, the others look like a jump when it hears of them, and it goes on to believe that the time before it is
// possible.
func (c *Clocks) behindNs(h *view.Host) (behind int64, known bool) {
	c.LookAtClocks()
	present, heard := c.Present(), []int64(nil)
	var overheard []int64 // the clocks of nodes that reach this one, but get no answer
	for _, o := range present {
		if o == h || o.Awake() && c.Connected(o, h) {
			heard = append(heard, c.of(o).behindNs)
		} else if o.Awake() && !c.Link(o.Addr(), h.Addr()).Cut() {
			overheard = append(overheard, c.of(o).behindNs)
		}
	}
	behind, known = majorityError(heard, len(present))
	if p := h.Process; p != nil {
		if !known {
			if perhaps, enough := majorityError(append(overheard, heard...), len(present)); enough && perhaps > clockJump {
				c.learnt.of(p).believedBehind = max(c.learnt.of(p).believedBehind, perhaps)
			}
		}
		if known && behind > clockJump {
			c.learnt.of(p).believedBehind = max(c.learnt.of(p).believedBehind, behind)
		}
		behind = max(behind, c.learnt.of(p).believedBehind)
	}
	return behind, known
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
		ahead, behind = max(ahead, c.of(h).aheadNs), max(behind, c.of(h).behindNs)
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
