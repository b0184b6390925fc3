package netmodel

import (
	"slices"
	"time"
)

// A Tap sees what the programs at both ends do to a connection. Its methods get the end that acts, and must not change
// the network. A position counts the bytes that this end has written before.
type Tap interface {
	Wrote(end *Conn, position int64, data []byte)
	Closed(end *Conn, position int64)
}

// SetTap sets a function that is called with the dialling end of each new connection. It may return nil.
func (n *Net) SetTap(connected func(*Conn) Tap) { n.connected = connected }

// barrier keeps the data of one end from arriving, from a position on.
type barrier struct {
	position int64
	reached  func()   // is called once, when all data before the position has arrived; may be nil
	held     []func() // the arrivals that wait for its removal
}

// ResetAt resets the connection at both ends, as soon as this end's data before a position has arrived. The rest is lost.
func (c *Conn) ResetAt(position int64) {
	c.block(position, func() {
		c.peer.fail(ErrReset)
		c.fail(ErrReset)
	})
}

// ResetAfter is like ResetAt, but waits for a while after the data has arrived, so that the other end can read it.
func (c *Conn) ResetAfter(position int64, delay time.Duration) {
	c.block(position, func() {
		c.net.scheduler.After(delay, func() {
			c.peer.fail(ErrReset)
			c.fail(ErrReset)
		})
	})
}

// CloseAt is like ResetAt, but the other end sees an orderly end of the data, as from a proxy that has lost this end.
func (c *Conn) CloseAt(position int64) {
	c.block(position, func() {
		if p := c.peer; p.present() {
			p.arrived(p.got, nil, true)
		}
		c.fail(ErrReset)
		c.barriers = nil
		c.truncated = true
	})
}

// SilenceAt is like ResetAt, but the connection carries nothing any more, and neither end is told.
func (c *Conn) SilenceAt(position int64) {
	c.block(position, func() {
		c.silent = true
		c.peer.silent = true
	})
}

// HoldAt delays this end's data from a position on, and its closing, until release is called.
func (c *Conn) HoldAt(position int64) (release func()) {
	b := c.block(position, nil)
	return func() {
		c.barriers = slices.DeleteFunc(c.barriers, func(other *barrier) bool { return other == b })
		for _, arrive := range b.held {
			arrive()
		}
		b.held = nil
		c.checkBarrier()
	}
}

// Obstructed reports whether a fault keeps what this end writes now from arriving on this connection in particular.
func (c *Conn) Obstructed() bool {
	return len(c.barriers) > 0 || c.silent || c.gone || c.peer.err != nil
}

func (c *Conn) block(position int64, reached func()) *barrier {
	b := &barrier{position: position, reached: reached}
	c.barriers = append(c.barriers, b)
	slices.SortStableFunc(c.barriers, func(x, y *barrier) int { return int(x.position - y.position) })
	c.checkBarrier()
	return b
}

func (c *Conn) checkBarrier() {
	if len(c.barriers) == 0 {
		return
	}
	if b := c.barriers[0]; b.reached != nil && (c.peer.got >= b.position || c.peer.gone) {
		reached := b.reached
		b.reached = nil
		reached()
	}
}

// land gives the other end a segment that has reached its machine, as far as no barrier is in the way.
func (c *Conn) land(p piece, got, limit int64) {
	if c.truncated {
		return
	}
	if len(c.barriers) > 0 {
		defer c.checkBarrier()
		b := c.barriers[0]
		if room := b.position - p.from; p.last || room < int64(len(p.data)) {
			whole := piece{from: p.from, data: slices.Clone(p.data), last: p.last}
			b.held = append(b.held, func() { c.land(whole, got, limit) })
			if room <= 0 {
				return
			}
			p = piece{from: p.from, data: p.data[:min(room, int64(len(p.data)))]}
		}
	}
	if c.peer.present() {
		c.peer.arrived(p.from, p.data, p.last)
		c.peer.acknowledged(got, limit, false)
	}
}

// landReset is land for a reset, which does not overtake data that is held.
func (c *Conn) landReset() {
	if len(c.barriers) > 0 && c.barriers[0].reached == nil {
		c.barriers[0].held = append(c.barriers[0].held, c.landReset)
		return
	}
	c.peer.fail(ErrReset)
}

// HalfOpen reports whether the other end has given up the connection, and this end will not notice, because the reset
// has not arrived and it has nothing to send again.
func (c *Conn) HalfOpen() bool {
	return !c.gone && !c.ended && c.idle() && c.peer != nil && c.peer.gone
}
