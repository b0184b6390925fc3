package netmodel

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// receiving is what one end knows about the data that it gets. Positions count as in sending.
type receiving struct {
	in      []byte // what the program has not read
	got     int64  // everything before this position has arrived
	ended   bool   // the other end sends nothing more
	early   []piece
	offered int64 // the other end may send up to here

	owed   bool      // data has arrived that was not acknowledged
	answer sim.Timer // for acknowledging it
}

// piece is data that has arrived before the data in front of it.
type piece struct {
	from int64
	data []byte
	last bool
}

// present reports whether the machine of this end still knows the connection. If it does not know it, and has
// power, it sends a reset. A connection for which the backlog has no room is not present yet.
func (c *Conn) present() bool {
	switch m := c.net.stack(c.local.Addr); {
	case m.off || m.moves != c.moves:
		return false
	case c.gone:
		c.refuse()
		return false
	}
	c.accepted()
	return c.listener == nil
}

// arrived is called when data has reached the machine.
func (c *Conn) arrived(from int64, data []byte, last bool) {
	switch {
	case c.closed && from+int64(len(data)) > c.got && len(data) > 0:
		c.Abort() // nobody will read it
		return
	case from > c.got:
		c.early = append(c.early, piece{from, slices.Clone(data), last})
		slices.SortStableFunc(c.early, func(a, b piece) int { return cmp.Compare(a.from, b.from) })
		c.acknowledge(true)
		return
	}
	before, unread := c.got, len(c.in)
	c.take(piece{from, data, last})
	for len(c.early) > 0 && c.early[0].from <= c.got {
		c.take(c.early[0])
		c.early = c.early[1:]
	}
	switch {
	case c.got == before || last || c.got-before >= segmentBytes:
		c.acknowledge(len(c.early) > 0)
	default:
		c.owed = true
		if !c.answer.Pending() {
			c.answer = c.net.scheduler.After(ackAfter, func() {
				if c.owed {
					c.acknowledge(false)
				}
			})
		}
	}
	if c.got > before {
		c.hand(len(c.in) - unread)
	}
}

func (c *Conn) take(p piece) {
	if known := c.got - p.from; known <= int64(len(p.data)) && !c.ended {
		c.in = append(c.in, p.data[known:]...)
		c.got = p.from + int64(len(p.data))
		if p.last {
			c.ended = true
			c.got++
		}
	}
}

// consume removes data that the program has read.
func (c *Conn) consume(n int) {
	c.in = c.in[n:]
	c.planPiece()
	if c.offered-c.got < bufferBytes/4 && len(c.in) < bufferBytes/2 && !c.gone {
		c.acknowledge(false) // the other end may wait for room
	}
}

// offer returns what this end tells the other one in each packet: what has arrived, and how much may follow.
func (c *Conn) offer() (got, limit int64) {
	c.owed = false
	c.offered = max(c.offered, c.got+bufferBytes-int64(len(c.in)))
	return c.got, c.offered
}

// acknowledge sends a packet without data.
func (c *Conn) acknowledge(gap bool) {
	got, limit := c.offer()
	c.transmit(0, 0, func() {
		if p := c.peer; p.present() {
			p.acknowledged(got, limit, gap)
			p.finish()
		}
	})
}
