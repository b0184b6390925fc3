package perfetto

import (
	"fmt"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// messages draws each message in the sender's thread and in the receiver's thread, with an arrow
// between them. If the sender is a client, its thread already shows the request. The arrow then
// begins at this request.
func (d *drawing) messages(c *clients) {
	var coming crowd
	for i := range d.story.Messages {
		m := &d.story.Messages[i]
		var sender, receiver *request
		if d.requests(m.From) {
			sender = c.sender(m)
		}
		if d.requests(m.To) && m.ArriveNs != 0 {
			receiver = c.receiver(m)
		}
		from, sent := d.sent(m, sender)
		if m.ArriveNs == 0 {
			continue
		}
		arrow := uint64(0)
		if sent && (receiver != nil || !d.requests(m.To)) {
			arrow = d.arrowFrom(from)
		}
		if to, drawn := d.received(m, receiver); drawn && arrow != 0 {
			d.arrowTo(to, arrow)
		}
		if !d.requests(m.To) {
			coming.lasts(uint64(m.To), m.SentNs, m.ArriveNs)
		}
	}
	d.crowd(&coming, "incoming", "messages")
}

// sent draws the sending of a message. It returns the place where the message's arrow begins, and
// false if nothing was drawn. r is the client's request that the message carries, or nil.
func (d *drawing) sent(m *story.Message, r *request) (from place, drawn bool) {
	lost := m.ArriveNs == 0
	if d.requests(m.From) {
		if r == nil {
			return place{}, false
		}
		if lost {
			d.instant(r.thread, fmt.Sprintf("lost (%v) to %s: request", m.Fate, d.name(m.To)), "lost", r.fromNs, nil)
		}
		return r.begin(), true
	}
	s := slice{name: fmt.Sprintf("to %s: %s", d.name(m.To), d.messageText(m)), category: arrowName, fromNs: m.SentNs, toNs: m.SentNs, bad: lost}
	switch {
	case lost:
		s.name, s.category = fmt.Sprintf("lost (%v) %s", m.Fate, s.name), "lost"
	case m.Fate != netmodel.Arrives:
		s.name = fmt.Sprintf("%s (%v)", s.name, m.Fate)
	}
	t := d.messageThread(m.From)
	d.slice(t, s)
	return place{t, micros(m.SentNs)}, true
}

// received draws the arrival of a message. It returns the place where the message's arrow ends, and
// false if nothing was drawn. The parameter `r` is the client's request that the message answers,
// or nil.
//
// An answer gets a slice of its own at the end of the request's slice, and the arrow points to it.
// The arrow cannot point to the request's slice, because that slice began before the answer was
// sent. Perfetto would show such an arrow in the wrong direction.
func (d *drawing) received(m *story.Message, r *request) (to place, drawn bool) {
	s := slice{name: fmt.Sprintf("from %s: %s", d.name(m.From), d.messageText(m)), category: arrowName, fromNs: m.ArriveNs, toNs: m.ArriveNs}
	if !d.requests(m.To) {
		to = place{d.messageThread(m.To), micros(m.ArriveNs)}
	} else if r != nil {
		to = r.last()
		s.fromNs, s.toNs = to.at*1000, to.at*1000
	} else {
		return place{}, false
	}
	d.slice(to.thread, s)
	return to, true
}

func (d *drawing) messageThread(node netmodel.Addr) thread {
	return d.thread(d.node(uint64(node)), "messages", rankMessages)
}

func (d *drawing) messageText(m *story.Message) string {
	switch {
	case d.requests(m.From):
		return "request"
	case d.requests(m.To):
		return "answer"
	case m.Text == "":
		return fmt.Sprintf("%d bytes", m.Bytes)
	default:
		return m.Text
	}
}
