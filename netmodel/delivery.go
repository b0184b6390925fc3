package netmodel

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// delivery is a message under way on a link: a frame from node to node, a notice (PeerUp or
// PeerDown), or a message from or to a client (see Transfer). Deliveries are reused, so that
// sending does not allocate.
type delivery struct {
	net  *Net
	link *link
	lane env.Lane
	// epoch is the value of link.epoch when the message was sent. If link.epoch has changed since
	// then, the message is lost, unless it is PeerUp or PeerDown.
	epoch   uint64
	to      *port  // the receiving process; nil for a transfer of a client
	frame   []byte // nil for PeerUp, PeerDown and a client's transfer
	bytes   int    // length of the frame or transfer
	sum     uint64 // digest of the frame
	fate    Fate
	up      bool   // true for PeerUp, false for PeerDown and for all other messages
	deliver func() // called on arrival of a transfer

	next  *delivery // the next delivery in its queue
	begun bool      // whether some of its bytes were sent
	// left is the number of bytes still to be sent, times 1e9. Thanks to this factor, the amount
	// that is sent in one nanosecond is a whole number.
	left int64

	expire func() // the method d.arrived, which the scheduler calls at the arrival time
	report func() // the method d.reported, which the receiving process calls when its loop is free
}

func (n *Net) delivery(l *link, lane env.Lane) *delivery {
	var d *delivery
	if i := len(n.idle); i > 0 {
		d = n.idle[i-1]
		n.idle = n.idle[:i-1]
	} else {
		d = &delivery{net: n}
		d.expire = d.arrived
		d.report = d.reported
	}
	d.link, d.lane, d.epoch = l, lane, l.epoch
	return d
}

func (d *delivery) recycle() {
	*d = delivery{net: d.net, expire: d.expire, report: d.report}
	d.net.idle = append(d.net.idle, d)
}

// dispatch sends the frame of a node or the data of a client, and records the message in the trace.
// If the link has limited bandwidth, the message first waits in a queue. If makeRoom finds no room
// for it there, the message is lost and dispatch returns false.
func (d *delivery) dispatch() bool {
	if d.link.knobs.BytesPerSecond > 0 {
		return d.link.enqueue(d)
	}
	d.record(d.fate, d.carry())
	return true
}

// carry puts a delivery in flight. If its fate is Duplicated, a copy follows. The result is the
// delay of the original.
func (d *delivery) carry() sim.Time {
	n, l := d.net, d.link
	now := n.scheduler.Now()
	at := max(now, l.opens) + sim.Time(l.latency(d.bytes)) + l.congestion(now)
	switch d.fate {
	case Corrupted:
		d.frame = l.damage(d.frame)
	case Duplicated:
		again := n.delivery(l, d.lane)
		again.to, again.frame, again.bytes, again.sum, again.deliver = d.to, d.frame, d.bytes, d.sum, d.deliver
		n.scheduler.At(at+l.late(), again.expire)
	case Reordered:
		at += l.late()
	default: // a frame with any other fate arrives unchanged
	}
	if d.fate != Reordered {
		at = l.inOrder(d.lane, at)
	}
	n.scheduler.At(at, d.expire)
	return at - now
}

// late draws the additional delay of a frame that arrives out of order, or of the copy of a
// duplicated frame.
func (l *link) late() sim.Time {
	return sim.Time(l.rand.Duration(0, max(l.knobs.ReorderBy, l.knobs.Base)))
}

// damage returns a copy of the frame with one to three flipped bits.
func (l *link) damage(frame []byte) []byte {
	frame = slices.Clone(frame)
	if len(frame) == 0 {
		return frame
	}
	for range l.rand.Between(1, 3) {
		frame[l.rand.Pick(len(frame))] ^= 1 << l.rand.Below(8)
	}
	return frame
}

// arrived delivers the message. It is called when the message reaches the other end of the link.
// The message is lost instead if the link is cut or was reset, or if the receiving process has
// died. While Clog blocks the link, the message is held back.
func (d *delivery) arrived() {
	n, l := d.net, d.link
	switch {
	case d.epoch != l.epoch && d.lane != notices:
		d.lose(WasReset)
	case l.cuts > 0:
		switch {
		case d.lane != notices:
			n.stats.Cut++
		case d.up:
			d.to.forget(l.from) // without PeerUp, the nodes are not connected; Heal connects them
		}
		d.recycle()
	case l.clogged():
		l.hold(d)
	case d.to == nil:
		n.stats.Delivered++
		deliver := d.deliver
		d.recycle()
		deliver()
	case d.to.dead:
		if d.lane != notices {
			n.stats.Unreachable++
		}
		d.recycle()
	default:
		d.to.exec(d.report)
	}
}

func (d *delivery) reported() {
	m := *d
	d.recycle()
	if m.to.dead {
		return
	}
	r, from := m.to.receiver, env.NodeID(m.link.from)
	switch {
	case m.lane != notices:
		m.net.stats.Delivered++
		r.Receive(from, m.lane, m.frame)
	case m.up:
		r.PeerUp(from)
	default:
		r.PeerDown(from)
	}
}

// lose drops a frame or a transfer that is under way, and records the given fate for it.
func (d *delivery) lose(why Fate) {
	s := &d.net.stats
	switch why {
	case WasReset:
		s.Reset++
	case QueueFull:
		s.QueueFull++
	case Abandoned:
		s.Abandoned++
	case Unreachable:
		s.Unreachable++
	default:
		panic("netmodel: nothing is lost that way once it is under way")
	}
	d.record(why, 0)
	d.recycle()
}

func (d *delivery) record(fate Fate, delay sim.Time) {
	d.link.record(d.lane, fate, delay, d.bytes, d.sum)
}

func (l *link) record(lane env.Lane, fate Fate, delay sim.Time, bytes int, sum uint64) {
	l.uses++
	l.net.scheduler.RecordSum(sim.KindMessage, uint64(l.from), uint64(l.to), traceWord(lane, fate, delay), bytes, sum)
}

// line is a queue of messages.
type line struct{ first, last *delivery }

func (q *line) push(d *delivery) {
	if q.first == nil {
		q.first = d
	} else {
		q.last.next = d
	}
	q.last = d
}

func (q *line) pop() *delivery {
	d := q.first
	q.first, d.next = d.next, nil
	return d
}

// popSecond removes and returns the second delivery.
func (q *line) popSecond() *delivery {
	d := q.first.next
	q.first.next, d.next = d.next, nil
	if q.last == d {
		q.last = q.first
	}
	return d
}

// filter removes the deliveries for which the function `keep` returns false. The function may
// recycle these deliveries at once.
func (q *line) filter(keep func(*delivery) bool) {
	rest := *q
	*q = line{}
	for rest.first != nil {
		if d := rest.pop(); keep(d) {
			q.push(d)
		}
	}
}
