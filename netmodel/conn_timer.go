package netmodel

import (
	"math"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// Patience says when one end of a connection gives up on the other.
type Patience struct {
	// After Idle without traffic, the end asks whether the other one still exists (keep-alive). It asks again every
	// Interval, and gives up after Probes questions without an answer. If Idle is 0, it never asks.
	Idle, Interval time.Duration
	Probes         int
	// Timeout, unless it is 0, limits how long data or such a question may stay unanswered, as TCP_USER_TIMEOUT does. It
	// replaces the limits on the number of attempts.
	Timeout time.Duration
}

// goPatience is what Go's package net sets by default, and what a new connection has.
var goPatience = Patience{Idle: 15 * time.Second, Interval: 15 * time.Second, Probes: 9}

// DefaultPatience returns what a new connection has.
func DefaultPatience() Patience { return goPatience }

// never is the deadline of a connection that waits for nothing.
const never = math.MaxInt64

// SetPatience changes when this end gives up.
func (c *Conn) SetPatience(p Patience) {
	c.patience = p
	if !c.gone && c.dialled == nil && c.listener == nil {
		c.await()
	}
}

// idle reports whether the other end has confirmed all that was written.
func (c *Conn) idle() bool { return c.acked == c.end() }

// beginWaiting must be called before something is added to what this end sends.
func (c *Conn) beginWaiting() {
	if !c.idle() {
		return
	}
	c.waitsFrom = c.net.scheduler.Now()
	if c.dialled == nil && c.listener == nil {
		c.tries = 0 // unanswered questions of keep-alive do not count against data
	}
}

// deadline returns when something must be sent again, or the connection times out, if the other end is not heard.
func (c *Conn) deadline() sim.Time {
	p := &c.patience
	switch {
	case c.idle() && p.Idle == 0:
		return never
	case c.idle() && c.tries == 0:
		return c.since + sim.Time(p.Idle)
	case c.idle():
		return c.since + sim.Time(p.Interval)
	}
	after := sim.Time(resendAfter + 2*c.delay)
	for range c.tries {
		after = min(2*after, sim.Time(resendMost))
	}
	if p.Timeout > 0 {
		return min(c.since+after, c.waitsFrom+sim.Time(p.Timeout))
	}
	return c.since + after
}

// await sets the timer, unless it fires early enough.
func (c *Conn) await() {
	if at := c.deadline(); at != never && (!c.timer.Pending() || at < c.timerAt) {
		c.timer.Stop()
		at = max(at, c.net.scheduler.Now())
		c.timer = c.net.scheduler.At(at, c.late)
		c.timerAt = at
	}
}

// givesUp reports whether the other end has been silent for too long.
func (c *Conn) givesUp() bool {
	switch p := &c.patience; {
	case p.Timeout > 0:
		asked := !c.idle() || c.tries > 0
		return asked && c.net.scheduler.Now() >= c.waitsFrom+sim.Time(p.Timeout)
	case c.idle():
		return c.tries >= p.Probes
	}
	return c.tries >= resendTries
}

// late sends again what the other end has not answered.
func (c *Conn) late() {
	now := c.net.scheduler.Now()
	if now < c.deadline() {
		c.await()
		return
	}
	if c.givesUp() {
		c.fail(ErrTimedOut)
		return
	}
	c.tries++
	c.since = now
	if c.sent = c.acked; c.canSend() {
		c.push()
	} else {
		c.segment(c.sent, nil, false) // the other end answers it
	}
	c.await()
}
