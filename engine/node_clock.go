package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/clocks"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// wallTime is what this node needs to compute the cluster's time of day. The clocks of a majority
// of the nodes determine that time: see package clocks.
type wallTime struct {
	clocks clocks.Clocks
	steps  clocks.Steps  // of this node's own clock
	began  time.Duration // when this node first evaluated the clocks of the other nodes
	asked  time.Duration // when this node last evaluated the clocks of the other nodes
	fresh  bool          // no other node has announced its clock since the last evaluation
	review periodic.Due  // when this node next compares its own clock with the majority
	saves  periodic.Due  // when storeClockIfUsed is called next
	used   usage         // what it found last
	alone  bool          // at the last review, this clock was over clockLimit away from the majority

	// own is this node's wall clock minus its monotonic clock. It was computed when readClocks was
	// last called, or when the node started.
	own time.Duration
	// doubted is the time until which this node does not rely on the stored clock offsets of the other
	// nodes. An offset is the other node's wall clock minus this node's monotonic clock. The offsets
	// are wrong after this computer was suspended, because its monotonic clock stood still and the wall
	// clocks went on. The next announcements of the other nodes correct them.
	doubted time.Duration
}

// usage changes when a node writes to its journal or to an unreplicated log, or its clock makes a step.
type usage struct {
	journal  journal.Mark
	newestMs int64
	step     time.Duration
}

const (
	// clockLimit is how far a node's wall clock may be from the clocks of the majority before the
	// node hands over its leadership. The node gets leadership back once its clock is within half
	// of clockLimit.
	clockLimit = time.Minute
	// clockEvery is how often a node evaluates the clocks of the others, and compares its own clock
	// with the clocks of the majority.
	clockEvery = time.Second
	// clockRetryAfter is how long a leader with a wrong clock waits after an attempt to transfer
	// its leadership. Produce requests have to wait during each attempt, so there must be time
	// between the attempts.
	clockRetryAfter = 10 * time.Second
	// clockStep is the jump of this node's wall clock after which the stored clock offsets of the
	// other nodes may be wrong (see wallTime.doubted). clockDoubt is how long the node then does
	// not rely on these offsets.
	clockStep  = 10 * time.Second
	clockDoubt = peers.AnnounceEvery + clockEvery
	// muteAfter is how long another node may send frames without announcing its clock. After that,
	// this node assumes that the other node runs the first release of this program, which never
	// announces clocks.
	muteAfter = 2 * peers.AnnounceEvery
	// missedFor is how long this node waits for the clock of a silent node. If many nodes are
	// silent, this node does not know the clocks of a majority, and deletes no old records while it
	// waits. After the time missedFor, this node computes the cluster's time without the silent
	// nodes, which may be lost for good.
	missedFor = 24 * time.Hour
)

// resumeClock is called when the node begins to serve. It compares the wall clock with the time at which the node
// last ran. Earlier releases did not store that time, so the newest record then stands for it.
func (n *Node) resumeClock(saved []byte) {
	w := &n.wallTime
	wall := wallOffset(n.env.Clock)
	now := n.env.Clock.Monotonic()
	if steps, ok := clocks.Resume(saved, wall, now); ok {
		w.steps = steps
	} else if ms := min(n.newestRecordMs(), (wall + now).Milliseconds()); ms > 0 {
		w.steps = clocks.After(time.Duration(ms)*time.Millisecond, wall, now)
	} else {
		w.steps = clocks.Begin(wall)
	}
}

// storeClockIfUsed stores the time if a step waits for its day, or the node has written something since the last call.
// An idle node leaves its disk alone, so after a crash its idle time counts as an outage.
func (n *Node) storeClockIfUsed() {
	used := usage{journal: n.journal.Mark(), newestMs: n.newestRecordMs(), step: n.readClocks().Step}
	if used != n.wallTime.used || used.step != 0 {
		n.wallTime.used = used
		n.storeMarksSoon()
	}
}

// newestRecordMs returns the largest timestamp in the logs of this node, or 0.
func (n *Node) newestRecordMs() (ms int64) {
	for p := range n.hosted() {
		if log, ok := p.log.(interface{ NewestMs() int64 }); ok && p.serves() {
			ms = max(ms, log.NewestMs())
		}
	}
	return ms
}

// saveClock appends to dst what resumeClock needs.
func (n *Node) saveClock(dst []byte) []byte {
	return n.wallTime.steps.Save(dst, wallOffset(n.env.Clock), n.env.Clock.Monotonic())
}

// tellClock adds this node's clock to an announcement.
func (n *Node) tellClock(note *announce.Note) {
	now := n.env.Clock.Monotonic()
	note.Wall = n.env.Clock.Wall()
	note.Step = n.wallTime.steps.Read(time.Duration(note.Wall)-now, now).Step
}

// readClocks evaluates the newest announcements of the other nodes' wall clocks, and returns this node's own clock.
func (n *Node) readClocks() clocks.Clock {
	w, now := &n.wallTime, n.env.Clock.Monotonic()
	own := w.steps.Read(wallOffset(n.env.Clock), now)
	if !w.fresh || now-w.asked >= clockEvery {
		if w.began == 0 {
			w.began = now
		}
		w.fresh, w.asked = true, now
		w.clocks.Set(n.otherClocks(own, now))
	}
	if own.Wall-w.own > clockStep && w.clocks.Others() > 0 {
		w.doubted = now + clockDoubt
	}
	w.own = own.Wall
	return own
}

// otherClocks returns the known clocks of the other nodes, and the number of those that this node waits for.
func (n *Node) otherClocks(own clocks.Clock, now time.Duration) (others []clocks.Clock, silent int) {
	for _, other := range n.nodes() {
		switch offset, known := n.peers.ClockOffset(other.ID); {
		case other.ID == n.cfg.Node:
		case known && n.peers.Knows(other.ID, announce.ClockSteps):
			others = append(others, clocks.Clock{Wall: offset, Step: n.peers.Note(other.ID).Step})
		case known:
			others = append(others, own.Beside(offset))
		case n.awaitsClock(other.ID, now):
			silent++
		}
	}
	return others, silent
}

func wallOffset(c env.Clock) time.Duration { return time.Duration(c.Wall()) - c.Monotonic() }

// awaitsClock reports whether this node should still wait for another node to announce its wall
// clock. It is called only if that announcement is missing.
func (n *Node) awaitsClock(node env.NodeID, now time.Duration) bool {
	since := max(n.wallTime.began, n.peers.HeardAt(node))
	return now-since < missedFor && !n.hasNoClock(node, now) && n.takesPart(node)
}

// hasNoClock is called for a node that has not announced its clock. It returns true if the node has
// been sending frames for longer than muteAfter. The node then evidently runs the first release of
// this program, which never announces its clock.
func (n *Node) hasNoClock(node env.NodeID, now time.Duration) bool {
	p, heard := n.peers.Process(node)
	return heard && now-p.Began > muteAfter && now-p.Heard < muteAfter
}

// takesPart reports whether a node has ever registered in the cluster. The nodes with which the
// cluster starts count even before they register. The configuration may also list nodes that join
// later, or never.
func (n *Node) takesPart(node env.NodeID) bool {
	if n.managed == nil || n.managed.state == nil {
		return true
	}
	known, registered := n.managed.state.Node(node)
	first := slices.ContainsFunc(n.cfg.Topology.Metadata, func(r ReplicaInfo) bool { return r.Node == node })
	return first || registered && known.State != metadata.Joining
}

// clusterTime returns the cluster's time of day, with its earliest and latest possible values. Each
// value is an offset: added to this node's monotonic time, it gives the time of day.
func (n *Node) clusterTime() clocks.Time {
	return n.wallTime.clocks.Read(n.readClocks())
}

// unixMs converts an offset to a time of day. It returns this node's monotonic time plus `offset`,
// in milliseconds since the Unix epoch.
func (n *Node) unixMs(offset time.Duration) int64 {
	return (n.env.Clock.Monotonic() + offset).Milliseconds()
}

// wallMs returns the cluster's time of day in milliseconds since the Unix epoch. Records that come
// without a timestamp get this time.
func (n *Node) wallMs() int64 { return n.unixMs(n.clusterTime().Now) }

// checkTimes refuses a batch if a timestamp is too far in the past or in the future. If this node may
// be wrong about the time, the error is LeaderNotAvailable, so that the client tries again. For a
// while after a jump of its clock, the node also returns this error for records without a timestamp,
// because it might give them a wrong one.
func (n *Node) checkTimes(tooFar, untimed bool) Code {
	doubted := n.env.Clock.Monotonic() < n.wallTime.doubted
	switch {
	case doubted && untimed, tooFar && (doubted || !n.clusterTime().Known):
		return LeaderNotAvailable
	case tooFar:
		return InvalidTimestamp
	default:
		return None
	}
}

// expiryMs returns the present time, which is used to compute the age of records. If the nodes'
// clocks differ, it returns the earliest possible time, so that no record is deleted too early.
// While the clocks of a majority are not known, it returns 0. Then no record counts as old enough
// to be deleted.
func (n *Node) expiryMs() int64 {
	if t := n.clusterTime(); t.Known {
		return n.unixMs(t.Earliest)
	}
	return 0
}

// ClockOffset returns how far this node's wall clock is ahead of the clocks of the other nodes. The
// value is negative if this node's clock is behind. The result `known` is false as long as no other
// node has announced its clock.
func (n *Node) ClockOffset() (ahead time.Duration, known bool) {
	own := n.readClocks().Wall
	return n.wallTime.clocks.Offset(own), n.wallTime.clocks.Others() > 0
}

// clockIsOff reports whether the clock of another node is so far from the cluster's time that the
// node should not lead.
func (n *Node) clockIsOff(node env.NodeID) bool {
	offset, known := n.peers.ClockOffset(node)
	return known && !n.wallTime.clocks.Near(offset, n.readClocks().Wall, clockLimit/2)
}

// reviewClock checks whether this node's clock is far from the clocks of the majority. If so, it
// hands over the leadership of the partitions that this node leads. The engine itself uses the time
// of the majority. But a user's state machine on the leader, or another program on the same
// computer, might use this node's own clock.
func (n *Node) reviewClock(now time.Duration) {
	w := &n.wallTime
	if !w.review.Passed(now, clockEvery) {
		return
	}
	w.steps.Confirm(n.clusterTime())
	if w.saves.Passed(now, clocks.SaveEvery) {
		n.storeClockIfUsed()
	}
	own := n.readClocks().Wall
	if now < w.doubted {
		return
	}
	if alone := w.clocks.Alone(own, own, clockLimit); alone != w.alone {
		w.alone = alone
		ahead := time.Duration(0)
		if alone {
			ahead = w.clocks.Offset(own)
		}
		clock := env.Event{Kind: env.EventClock}
		clock.SetClockAhead(ahead)
		n.env.Tracer.Trace(clock)
	}
	if w.alone {
		n.giveUpLeading(now)
	}
}

// giveUpLeading hands over some of the partitions that this node leads, but should not.
func (n *Node) giveUpLeading(now time.Duration) {
	unfit := func(node env.NodeID) bool {
		return n.peers.Note(node) == nil || n.clockIsOff(node) || n.isFull(node)
	}
	left := max(n.cfg.LeadersAtOnce, 1)
	for _, p := range n.replicated {
		ofTopic := p.spec.Topic != "" || (n.managed != nil && n.managed.state == nil)
		if left > 0 && ofTopic && now >= p.leadership.clockRetryAt && p.mayTransfer(now) {
			p.leadership.clockRetryAt = now + clockRetryAfter
			p.transferAway(unfit)
			left--
		}
	}
}
