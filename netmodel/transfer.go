package netmodel

import (
	"github.com/lockstep-log/lockstep/engine/env"
)

// Transfer sends a client's message, or the answer to one, and calls the function `deliver` when it
// arrives. The result says whether the message was sent. It is only for statistics: the sender must
// not act on it, because a real client does not know it. A message that was sent can still be lost
// on the way because of a cut or a reset. The function `deliver` is then not called.
func (n *Net) Transfer(from, to Addr, bytes int, deliver func()) bool {
	return n.transfer(from, to, bytes, 0, deliver)
}

// transfer also records a digest of the message.
func (n *Net) transfer(from, to Addr, bytes int, sum uint64, deliver func()) bool {
	l := n.link(from, to)
	return l.transfer(l.transferFate(n, bytes), bytes, sum, deliver)
}

// transfer sends a message whose fate is decided.
func (l *link) transfer(fate Fate, bytes int, sum uint64, deliver func()) bool {
	l.net.stats.Sent++
	if !fate.Delivers() {
		l.record(env.Append, fate, 0, bytes, sum)
		return false
	}
	d := l.net.delivery(l, env.Append)
	d.bytes, d.sum, d.fate, d.deliver = bytes, sum, fate, deliver
	return d.dispatch()
}

// datagramFate is transferFate for UDP, where no protocol hides that packets are duplicated or reordered.
func (l *link) datagramFate(n *Net, bytes int) Fate {
	switch fate := l.transferFate(n, bytes); {
	case fate != Arrives || l.from == l.to: // a loopback does neither
		return fate
	case l.rand.PPM(l.knobs.DuplicatePPM):
		n.stats.Duplicated++
		return Duplicated
	case l.rand.PPM(l.knobs.ReorderPPM):
		n.stats.Reordered++
		return Reordered
	}
	return Arrives
}

func (l *link) transferFate(n *Net, bytes int) Fate {
	switch {
	case l.cuts > 0:
		n.stats.Cut++
		return CutOff
	case l.knobs.tooLarge(bytes), l.rand.PPM(l.knobs.LossPPM + l.knobs.CorruptPPM):
		n.stats.Lost++
		return Lost
	}
	return Arrives
}
