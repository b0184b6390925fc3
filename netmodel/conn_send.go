package netmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// sending is what one end knows about the data that it sends. Positions count the bytes since the connection
// began. The end of the data counts as one more byte.
//
// Invariant: acked <= sent <= end(), and out has the data from acked to written.
type sending struct {
	out     []byte
	spare   []byte // the beginning of the memory that out is in
	acked   int64  // the other end has everything before this position
	sent    int64
	written int64
	fin     bool  // no more data follows
	limit   int64 // the other end has room for the data before this position

	pushing bool  // push will be called
	resent  int64 // the position from which data was last sent again because of a gap

	timed   int64 // the answer to the data before this position is being timed; 0 if none is
	timedAt sim.Time
	delay   time.Duration // how long the last answer that was timed took
}

// end returns the position after everything that this end will send.
func (s *sending) end() int64 {
	if s.fin {
		return s.written + 1
	}
	return s.written
}

// add appends data that the program has written.
func (s *sending) add(b []byte) {
	grows := len(s.out)+len(b) > cap(s.out)
	s.out = append(s.out, b...)
	s.written += int64(len(b))
	if grows {
		s.spare = s.out[:0]
	}
}

// canSend reports whether something is left to send, and the other end has room for it.
func (s *sending) canSend() bool {
	return s.sent < s.end() && (s.sent < s.limit || s.sent >= s.written)
}

// pushLater sends what the program has written as soon as the program waits. So several small writes travel
// together.
func (c *Conn) pushLater() {
	if !c.pushing {
		c.pushing = true
		c.net.scheduler.After(0, func() {
			c.pushing = false
			c.push()
		})
	}
}

// push sends what the other end has room for.
func (c *Conn) push() {
	if c.gone || c.dialled != nil || c.listener != nil || c.sent == c.end() {
		return
	}
	if !c.canSend() {
		c.await() // what the other end said about new room may be lost
		return
	}
	if c.sent == c.acked && c.tries == 0 {
		c.since = c.net.scheduler.Now()
	}
	for c.canSend() {
		from := c.sent
		n := max(0, min(c.written-from, c.limit-from, segmentBytes))
		last := c.fin && from+n == c.written
		c.segment(from, c.data(from, n), last)
		if c.sent += n; last {
			c.sent++
		}
	}
	if c.timed == 0 && c.tries == 0 {
		c.timed = c.sent
		c.timedAt = c.net.scheduler.Now()
	}
	c.await()
}

func (s *sending) data(from, n int64) []byte {
	if n == 0 {
		return nil
	}
	at := from - s.acked
	return s.out[at : at+n : at+n]
}

// segment sends data, which begins at a position. The packet also acknowledges what has arrived here.
func (c *Conn) segment(from int64, data []byte, last bool) {
	got, limit := c.offer()
	sum := uint64(0)
	if len(data) > 0 {
		sum = sim.Sum(data)
	}
	c.transmit(len(data), sum, func() { c.land(piece{from: from, data: data, last: last}, got, limit) })
}

// acknowledged is called when the other end has everything before the position upTo, and room for everything
// before the limit. If there is a gap, it has also got later data.
func (c *Conn) acknowledged(upTo, limit int64, gap bool) {
	if c.gone {
		return
	}
	now := c.net.scheduler.Now()
	c.limit = max(c.limit, limit)
	progress := upTo > c.acked
	if progress || c.sent == c.acked { // other packets do not mean that what was sent has arrived
		c.since, c.tries = now, 0
	}
	if progress || c.idle() {
		c.waitsFrom = now
	}
	switch {
	case progress:
		c.drop(upTo)
		if c.timed != 0 && upTo >= c.timed {
			c.delay, c.timed = time.Duration(now-c.timedAt), 0
		}
	case gap && c.resent <= c.acked && c.sent > c.acked:
		c.resent = c.acked + 1
		n := min(c.written-c.acked, segmentBytes)
		c.segment(c.acked, c.data(c.acked, n), c.fin && c.acked+n == c.written)
	}
	c.push()
	c.finish()
	if progress {
		c.notify()
	}
}

// drop forgets the data before a position.
func (s *sending) drop(upTo int64) {
	n := min(upTo, s.written) - min(s.acked, s.written)
	s.out = s.out[n:]
	if len(s.out) == 0 {
		// Packets on their way may still refer to this memory. They repeat data that has arrived, so the other end
		// ignores them.
		s.out = s.spare
	}
	s.acked, s.sent = upTo, max(s.sent, upTo)
}
