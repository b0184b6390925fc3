package netmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// pieces decides in which pieces the program gets the data that has arrived: see Link.SplitPPM and Link.JoinPPM.
//
// Invariant: if withheld > 0, then next is pending, or the program can read something.
type pieces struct {
	withheld int       // so many of the last bytes in receiving.in cannot be read yet
	next     sim.Timer // for the next piece
}

const (
	packetBytes = 1460                   // of data in a packet of Ethernet
	splitGap    = 100 * time.Microsecond // the longest time between the reading of a piece and the next piece
	joinLeast   = 100 * time.Microsecond // data waits for more data for 1, 2, 4, ... times this
	joinSteps   = 9
)

// chances returns the settings of the link on which data arrives, and the random numbers for its pieces. These are
// separate from those for delays and losses, which so stay the same without pieces.
func (c *Conn) chances() (*Link, *sim.Rand) {
	l := c.net.link(c.remote.Addr, c.local.Addr)
	if l.pieces == nil {
		l.pieces = c.net.scheduler.Rand("net.pieces", sim.Mix(uint64(l.from), uint64(l.to)))
	}
	return l.knobs, l.pieces
}

// hand passes bytes that have just arrived to the program, at once or later.
func (c *Conn) hand(bytes int) {
	waiting := c.withheld > 0
	if c.withheld += bytes; waiting {
		return
	}
	if link, draw := c.chances(); bytes > 0 && draw.PPM(link.JoinPPM) {
		c.next = c.net.scheduler.After(joinLeast<<draw.Below(joinSteps), c.handPiece)
		return
	}
	c.handPiece()
}

// handPiece lets the program read the withheld bytes, or the first of them.
func (c *Conn) handPiece() {
	link, draw := c.chances()
	n := c.withheld
	packets := uint64(n+packetBytes-1) / packetBytes
	if c.withheld = 0; n > 1 && draw.PPM(min(packets*link.SplitPPM, 1_000_000)) {
		c.withheld = n - cut(n, draw)
	}
	c.notify()
}

// planPiece is called when the program has read something. The next piece comes only after it has read the last one,
// because a slow program would otherwise never see pieces.
func (c *Conn) planPiece() {
	if c.withheld > 0 && c.withheld == len(c.in) && !c.next.Pending() {
		_, draw := c.chances()
		c.next = c.net.scheduler.After(draw.Duration(time.Microsecond, splitGap), c.handPiece)
	}
}

// cut returns the length of the first piece of n bytes. It prefers the places where programs have their lengths and
// delimiters: the first and the last bytes.
func cut(n int, draw *sim.Rand) int {
	near := 1 + draw.Pick(min(n-1, 8))
	switch draw.Pick(4) {
	case 0:
		return near
	case 1:
		return n - near
	}
	return 1 + draw.Pick(n-1)
}
