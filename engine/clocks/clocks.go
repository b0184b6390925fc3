package clocks

import (
	"slices"
	"time"
)

// Clock is the wall clock of one node, as an offset like those in Time.
type Clock struct {
	Wall time.Duration
	// Step is the part of Wall that does not count yet (see the package's comment).
	// It is negative if the clock was set back.
	Step time.Duration
}

// earliest returns the earlier one of the times with and without the step, and latest the later one.
func (c Clock) earliest() time.Duration { return c.Wall - max(c.Step, 0) }
func (c Clock) latest() time.Duration   { return c.Wall - min(c.Step, 0) }

// Beside returns the clock of a node that announces no steps, as a node with the clock c sees it. The other node may
// have made any step, so it counts only as far as c has come.
func (c Clock) Beside(wall time.Duration) Clock {
	return Clock{Wall: wall, Step: max(wall-c.earliest(), 0)}
}

// Clocks holds the wall clocks of a cluster as one node knows them. The zero value is for a cluster
// of one node.
type Clocks struct {
	others           []time.Duration // the known clocks of other nodes, sorted
	earliest, latest []time.Duration // the same without their steps forward, and without their steps back
	silent           int             // number of other nodes whose clocks are not known
	now              time.Duration
	begun            bool // the field `now` has a value
}

// Time has estimates of the cluster's wall-clock time. Each estimate is an offset: the wall-clock
// time minus the node's monotonic time.
type Time struct {
	// Now is the best estimate of the time.
	Now time.Duration
	// Earliest and Latest limit what the time can be. Earliest <= Now <= Latest.
	Earliest, Latest time.Duration
	// Known reports whether the clocks of a majority are known. If it is false, Earliest and
	// Latest are only the smallest and the largest of the known clocks.
	Known bool
}

// Set stores what is known about the clocks of the other nodes, and replaces what was stored
// before. The parameter `others` has the known clocks, and `silent` is the number of other nodes
// whose clocks are not known.
func (c *Clocks) Set(others []Clock, silent int) {
	c.others = sorted(others, func(one Clock) time.Duration { return one.Wall })
	c.earliest = sorted(others, Clock.earliest)
	c.latest = sorted(others, Clock.latest)
	c.silent = silent
}

func sorted(all []Clock, read func(Clock) time.Duration) []time.Duration {
	times := make([]time.Duration, len(all))
	for i, one := range all {
		times[i] = read(one)
	}
	slices.Sort(times)
	return times
}

// Others returns the number of other nodes whose clocks are known.
func (c *Clocks) Others() int { return len(c.others) }

// Read returns the cluster's time. The parameter `own` is the clock of this node.
func (c *Clocks) Read(own Clock) Time {
	low, high, known := c.ranks()
	return Time{
		Now:      c.estimate(own.Wall),
		Earliest: nth(c.earliest, own.earliest(), low),
		Latest:   nth(c.latest, own.latest(), high),
		Known:    known,
	}
}

// ranks returns the places, among all known clocks in ascending order, of the last clock that a majority has reached
// and of the first one that a majority has not passed. Without a majority, it returns the first and the last place.
func (c *Clocks) ranks() (low, high int, known bool) {
	count := len(c.others) + 1
	majority := (count+c.silent)/2 + 1
	if count < majority {
		return 0, count - 1, false
	}
	return count - majority, majority - 1, true
}

// estimate returns Time.Now. It follows steps at once, as the clocks of clients do.
func (c *Clocks) estimate(own time.Duration) time.Duration {
	if !c.begun {
		c.now = own
		c.begun = true
	}
	low, high, _ := c.ranks()
	c.now = min(max(c.now, nth(c.others, own, low)), nth(c.others, own, high))
	return c.now
}

// Offset returns how far the node's own clock is ahead of the median of the others. It is
// negative if the clock is behind, and 0 if no other clock is known.
func (c *Clocks) Offset(own time.Duration) time.Duration {
	if len(c.others) == 0 {
		return 0
	}
	low, high := c.others[(len(c.others)-1)/2], c.others[len(c.others)/2]
	return own - min(max(own, low), high)
}

// Near reports whether the parameter `clock` differs by at most `limit` from the cluster's time.
func (c *Clocks) Near(clock, own, limit time.Duration) bool {
	return near(clock, c.estimate(own), limit)
}

// nth returns the n-th smallest of the sorted times `others` and the time `own`, counted from 0.
func nth(others []time.Duration, own time.Duration, n int) time.Duration {
	if n > 0 {
		own = max(own, others[n-1])
	}
	if n < len(others) {
		own = min(own, others[n])
	}
	return own
}

// Alone reports whether `clock` is wrong although the clocks of a majority are right. A clock
// counts as right if it differs by at most `limit` from the cluster's time. The parameter `own` is
// the clock of this node. If the clocks of a two-node cluster disagree, Alone returns false for
// both.
func (c *Clocks) Alone(clock, own, limit time.Duration) bool {
	now := c.estimate(own)
	if near(clock, now, limit) {
		return false
	}
	agree := 0
	if near(own, now, limit) {
		agree++
	}
	for _, other := range c.others {
		if near(other, now, limit) {
			agree++
		}
	}
	return 2*agree > len(c.others)+1+c.silent
}

func near(a, b, limit time.Duration) bool { return max(a, b)-min(a, b) <= limit }
