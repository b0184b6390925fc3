package netmodel

import (
	"errors"
	"io"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// Conn is one end of a TCP connection. Its methods never wait. They must be called from events of the scheduler, or
// while no event runs.
type Conn struct {
	net           *Net
	local, remote Endpoint
	ip            IP          // the address that was dialled
	fromIP        IP          // the address that has dialled, if DialFrom was told
	unread        func() bool // see SetUnread; may be nil
	peer          *Conn       // the other end; nil until the first packet has reached it
	notify        func()      // called when Read or Write can do more, or when the connection has broken
	dialled       func(error) // nil once the connection exists
	listener      *Listener   // nil once the connection was confirmed
	outgoing      bool        // this end has dialled
	moves         int         // those of its machine when the connection began
	lastSent      sim.Time    // when this end last sent a packet

	silent bool  // the network carries nothing from here any more
	gone   bool  // the operating system has forgotten the connection, and resets it if the other end sends
	closed bool  // nobody reads any more
	err    error // why the connection has broken
	told   bool  // Read or Write has returned err

	tap       Tap        // may be nil
	barriers  []*barrier // in the order of their positions
	truncated bool       // CloseAt has ended the data

	sending
	receiving
	pieces

	// timer is for sending again: data, a request for a connection or, if there is neither, a question whether the
	// other end still exists. It may fire too early, because it is not set again for each packet.
	timer   sim.Timer
	timerAt sim.Time
	since   sim.Time // when the other end last confirmed new data or, if it had all, was last heard; or when data was sent after a pause
	tries   int      // how often something was sent again since then

	patience  Patience
	waitsFrom sim.Time // like since, but sending again does not change it
}

// These values are similar to those of Linux and of Go's package net.
const (
	bufferBytes  = 256 << 10 // what a machine keeps of each direction
	segmentBytes = 64 << 10
	resendAfter  = 200 * time.Millisecond
	resendMost   = 2 * time.Minute
	resendTries  = 15
	ackAfter     = 40 * time.Millisecond // in the hope that an answer of the program carries it
)

// SetNotify sets the function that is called when Read or Write can do more, or when the connection has broken.
func (c *Conn) SetNotify(f func()) { c.notify = f }

// Local returns this end, and Remote the other one.
func (c *Conn) Local() Endpoint { return c.local }

// Remote returns the other end.
func (c *Conn) Remote() Endpoint { return c.remote }

// IP returns the address of the listener's machine that was dialled.
func (c *Conn) IP() IP { return c.ip }

// FromIP returns the address that was given to DialFrom.
func (c *Conn) FromIP() IP { return c.fromIP }

// SetUnread is for an owner that reads ahead of its program. The function reports whether the owner has bytes that the
// program has not read. Close treats them like those that are still here.
func (c *Conn) SetUnread(f func() bool) { c.unread = f }

// Available returns how many bytes Read can return now.
func (c *Conn) Available() int { return len(c.in) - c.withheld }

// Ended reports whether nothing but io.EOF or an error follows the available bytes.
func (c *Conn) Ended() bool { return c.withheld == 0 && (c.ended || c.err != nil) }

// Room returns how many bytes Write takes now, and false if it fails instead.
func (c *Conn) Room() (bytes int, open bool) {
	if c.err != nil || c.fin {
		return 0, false
	}
	return bufferBytes - len(c.out), true
}

// Unconfirmed returns how many of the written bytes the other end has not acknowledged.
func (c *Conn) Unconfirmed() int { return len(c.out) }

// Broken reports whether the connection was refused or reset, or has timed out.
func (c *Conn) Broken() bool { return c.err != nil }

// HasError reports whether TakeError would return an error.
func (c *Conn) HasError() bool { return c.err != nil && !c.told }

// TakeError returns why the connection has broken, unless it, Read or Write has already done so.
func (c *Conn) TakeError() error {
	if !c.HasError() {
		return nil
	}
	_, err := c.Write(nil)
	return err
}

// Read returns 0 and no error if nothing has arrived. As with Linux, only one call of Read or Write says why the
// connection has broken. After that, Read returns io.EOF, and Write returns ErrPipe.
func (c *Conn) Read(b []byte) (int, error) {
	switch n := copy(b, c.in[:len(c.in)-c.withheld]); {
	case n > 0:
		c.consume(n)
		return n, nil
	case len(c.in) > 0:
		return 0, nil
	case c.ended || c.told:
		return 0, io.EOF // even if a reset has followed the end
	}
	c.told = c.err != nil
	return 0, c.err
}

// Write takes as many bytes as there is room for.
func (c *Conn) Write(b []byte) (int, error) {
	switch {
	case c.err != nil && !c.told:
		if c.told = true; c.ended && errors.Is(c.err, ErrReset) {
			return 0, errClosedAndReset
		}
		return 0, c.err
	case c.fin || c.told:
		return 0, ErrPipe
	}
	n := min(len(b), bufferBytes-len(c.out))
	if n > 0 {
		c.beginWaiting()
		c.add(b[:n])
		c.pushLater()
		if c.tap != nil {
			c.tap.Wrote(c, c.written-int64(n), b[:n])
		}
	}
	return n, nil
}

// CloseWrite tells the other end that no more data follows.
func (c *Conn) CloseWrite() {
	if !c.fin && c.err == nil {
		c.beginWaiting()
		c.fin = true
		c.pushLater()
		if c.tap != nil {
			c.tap.Closed(c, c.written)
		}
	}
}

// Close ends the connection. What was written before still arrives, unless data has arrived that nobody has read:
// then the other end gets a reset, as from Linux.
func (c *Conn) Close() {
	switch {
	case c.closed || c.gone:
	case len(c.in) > 0 || c.dialled != nil || c.listener != nil || c.unread != nil && c.unread():
		c.push() // Linux would have sent it at once
		c.Abort()
	default:
		c.CloseWrite()
		c.closed = true
		c.finish()
		if c.patience.Idle == 0 { // the operating system does not keep a closed connection for ever
			p := goPatience
			p.Timeout = c.patience.Timeout
			c.SetPatience(p)
		}
	}
}

// Abort resets the connection.
func (c *Conn) Abort() {
	if !c.gone {
		c.refuse()
		c.forget()
	}
}

// refuse sends a reset to the other end.
func (c *Conn) refuse() {
	if c.peer != nil {
		c.transmit(0, 0, c.landReset)
	}
}

// fail breaks the connection at this end.
func (c *Conn) fail(err error) {
	if c.gone {
		return
	}
	c.err, c.withheld = err, 0
	c.forget()
	if done := c.dialled; done != nil {
		c.dialled = nil
		done(err)
	}
	c.notify()
}

// forget makes the operating system forget the connection.
func (c *Conn) forget() {
	c.gone = true
	c.timer.Stop()
	c.answer.Stop()
	m := c.net.stack(c.local.Addr)
	if i := slices.Index(m.conns, c); i >= 0 {
		m.conns = slices.Delete(m.conns, i, i+1)
	}
}

// finish forgets a connection that both programs have ended, when all data has arrived.
func (c *Conn) finish() {
	if c.closed && c.ended && c.fin && c.acked == c.end() {
		c.forget()
	}
}
