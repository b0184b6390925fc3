package clocks

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
)

const (
	// maxSkew is how far a node's wall clock may be from the clocks of the majority before the node hands over its
	// leadership. The node gets leadership back once its clock is within half of that.
	maxSkew = time.Minute
	// reviewEvery is how often a node evaluates the clocks of the others, and compares its own with them.
	reviewEvery = time.Second
	// awaitFor is how long a node waits for the clock of a silent node, which may be lost for good. While it does not
	// know the clocks of a majority, it deletes no old records.
	awaitFor = 24 * time.Hour
)

// Env is what a Cluster needs from its node.
type Env struct {
	Clock  env.Clock
	Tracer env.Tracer
	// AnnounceEvery is the longest time between two announcements of a node that runs.
	AnnounceEvery time.Duration
	// Peers returns the other nodes whose clocks count.
	Peers func() []Peer
	// Written returns how far the node has written its data.
	Written func() Written
	// SaveSoon makes the node store the result of Cluster.Save in the background.
	SaveSoon func()
}

// Peer is what a node knows about the clock of another one.
type Peer struct {
	Clock     Clock
	Announced bool          // Clock is valid
	NoSteps   bool          // its release does not announce Clock.Step
	HeardAt   time.Duration // when its last frame arrived, or 0
}

// Written changes whenever a node writes to its journal or to an unreplicated log.
type Written struct {
	Position uint64 // of the journal
	NewestMs int64  // the largest timestamp in the node's logs, or 0
}

// Cluster is the cluster's clock as one node reads it. It owns the steps of the node's own clock, the clocks that the
// other nodes have announced, and the verdict on whether the node's own clock is wrong.
type Cluster struct {
	env    Env
	clocks Clocks
	steps  stepLog

	began     time.Duration // when the clocks of the others were first evaluated
	evaluated time.Duration // and when last
	current   bool          // no node has announced its clock since then

	lastWall     time.Duration // this node's clock at the last reading
	doubtedUntil time.Duration // see Doubted
	skewed       bool          // the verdict of the last review

	nextReview periodic.Due
	nextSave   periodic.Due
	saved      *activity // as it was when the time was last saved
}

// activity is what makes it worth saving the time when it changes.
type activity struct {
	written Written
	step    time.Duration
}

// NewCluster returns the clock of a node that starts. Call Resume before the node serves.
func NewCluster(e Env) *Cluster {
	c := &Cluster{env: e}
	c.lastWall = c.wall()
	return c
}

// Resume compares the wall clock with the time at which the node last ran, which is in the result of Save. If none
// was stored, the time of the newest record stands for it.
func (c *Cluster) Resume(saved []byte) {
	wall := c.wall()
	now := c.env.Clock.Monotonic()
	if steps, ok := resumeStepLog(saved, wall, now); ok {
		c.steps = steps
	} else if ms := min(c.env.Written().NewestMs, (wall + now).Milliseconds()); ms > 0 {
		c.steps = stepLogAfter(time.Duration(ms)*time.Millisecond, wall, now)
	} else {
		c.steps = newStepLog(wall)
	}
}

// Save appends to dst what Resume needs.
func (c *Cluster) Save(dst []byte) []byte {
	return c.steps.Save(dst, c.wall(), c.env.Clock.Monotonic())
}

// Announcement returns what the node tells the others: its wall clock in nanoseconds since the Unix epoch, and the
// part of that which does not count yet.
func (c *Cluster) Announcement() (unixNs int64, step time.Duration) {
	now := c.env.Clock.Monotonic()
	unixNs = c.env.Clock.Wall()
	return unixNs, c.steps.Read(time.Duration(unixNs)-now, now).Step
}

// PeerAnnounced makes the next reading ask Env.Peers again.
func (c *Cluster) PeerAnnounced() { c.current = false }

// Began returns the monotonic time since which the node waits for the announcements of the others, or 0.
func (c *Cluster) Began() time.Duration { return c.began }

// Time returns the cluster's time of day, with its earliest and latest possible values.
func (c *Cluster) Time() Time { return c.clocks.Read(c.read()) }

// UnixMs converts one of the offsets in a Time to milliseconds since the Unix epoch.
func (c *Cluster) UnixMs(offset time.Duration) int64 {
	return (c.env.Clock.Monotonic() + offset).Milliseconds()
}

// NowMs returns the best estimate of the time, in milliseconds since the Unix epoch.
func (c *Cluster) NowMs() int64 { return c.UnixMs(c.Time().Now) }

// ExpiryMs returns the time against which ages are measured. It is the earliest possible one, so that nothing expires
// too early. While the clocks of a majority are not known, it is 0, and nothing expires.
func (c *Cluster) ExpiryMs() int64 {
	if t := c.Time(); t.Known {
		return c.UnixMs(t.Earliest)
	}
	return 0
}

// Doubted reports whether the node's wall clock has just jumped ahead. The machine may have been suspended, with its
// monotonic clock standing still. Then all offsets of other nodes are wrong until these announce themselves again.
func (c *Cluster) Doubted() bool { return c.env.Clock.Monotonic() < c.doubtedUntil }

// Offset returns how far this node's wall clock is ahead of those of the others, and whether any of them is known.
func (c *Cluster) Offset() (ahead time.Duration, known bool) {
	own := c.read().Wall
	return c.clocks.Offset(own), c.clocks.Others() > 0
}

// FitToLead reports whether a node whose clock has this offset is near enough to the cluster's time to get leadership.
func (c *Cluster) FitToLead(wall time.Duration) bool {
	return c.clocks.Near(wall, c.read().Wall, maxSkew/2)
}

// Tick does the periodic work. It returns true once a second while this node's clock is far from those of a majority,
// so that the node hands over its leadership.
func (c *Cluster) Tick(now time.Duration) (skewed bool) {
	if !c.nextReview.Passed(now, reviewEvery) {
		return false
	}
	c.steps.Confirm(c.Time())
	if c.nextSave.Passed(now, saveEvery) {
		c.saveIfActive()
	}
	own := c.read().Wall
	if now < c.doubtedUntil {
		return false
	}
	skewed = c.clocks.Alone(own, own, maxSkew)
	if skewed != c.skewed {
		c.skewed = skewed
		c.traceSkew(own)
	}
	return skewed
}

func (c *Cluster) traceSkew(own time.Duration) {
	var ahead time.Duration
	if c.skewed {
		ahead = c.clocks.Offset(own)
	}
	event := env.Event{Kind: env.EventClock}
	event.SetClockAhead(ahead)
	c.env.Tracer.Trace(event)
}

// saveIfActive saves the time if a step waits for its day, or the node has written something since the last call. An
// idle node leaves its disk alone, so after a crash its idle time counts as an outage.
func (c *Cluster) saveIfActive() {
	latest := activity{written: c.env.Written(), step: c.read().Step}
	if c.saved == nil || latest != *c.saved || latest.step != 0 {
		c.saved = &latest
		c.env.SaveSoon()
	}
}

// read returns this node's own clock, and brings the clocks of the others up to date.
func (c *Cluster) read() Clock {
	now := c.env.Clock.Monotonic()
	own := c.steps.Read(c.wall(), now)
	if !c.current || now-c.evaluated >= reviewEvery {
		c.evaluate(own, now)
	}
	if own.Wall-c.lastWall > stepLimit && c.clocks.Others() > 0 {
		c.doubtedUntil = now + c.env.AnnounceEvery + reviewEvery
	}
	c.lastWall = own.Wall
	return own
}

// evaluate collects the clocks that the others have announced, and counts those that are still awaited.
func (c *Cluster) evaluate(own Clock, now time.Duration) {
	if c.began == 0 {
		c.began = now
	}
	c.current = true
	c.evaluated = now
	var others []Clock
	awaited := 0
	for _, peer := range c.env.Peers() {
		switch {
		case peer.NoSteps:
			others = append(others, own.Beside(peer.Clock.Wall))
		case peer.Announced:
			others = append(others, peer.Clock)
		case now-max(c.began, peer.HeardAt) < awaitFor:
			awaited++
		}
	}
	c.clocks.Set(others, awaited)
}

// wall returns this node's wall clock as an offset.
func (c *Cluster) wall() time.Duration {
	return time.Duration(c.env.Clock.Wall()) - c.env.Clock.Monotonic()
}
