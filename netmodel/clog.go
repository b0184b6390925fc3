package netmodel

import "github.com/lockstep-log/lockstep/sim"

// Clog holds back all messages in one direction of a link, including PeerUp and PeerDown. At the
// time `until`, they arrive all at once and in order. If clogs overlap, the link stays clogged until
// the last of them ends. Clog does nothing if the time has already passed.
func (n *Net) Clog(from, to Addr, until sim.Time) {
	l := n.link(from, to)
	if until <= n.scheduler.Now() || (l.clogged() && until <= l.clogEnd) {
		return
	}
	l.clogEnd = until
	l.clog.Stop()
	l.clog = n.scheduler.At(until, l.release)
}

// Unclog ends the effect of Clog early. The messages that were held back arrive as soon as the current
// event has ended. If the direction is not clogged, Unclog does nothing.
func (n *Net) Unclog(from, to Addr) { n.link(from, to).unclog() }

func (l *link) unclog() {
	if l.clogged() {
		l.clog.Stop()
		l.clogEnd = l.net.scheduler.Now()
		l.clog = l.net.scheduler.At(l.clogEnd, l.release)
	}
}

func (l *link) clogged() bool { return l.clog.Pending() }

// hold keeps a message that has reached the far end of the link, until the clog ends.
func (l *link) hold(d *delivery) {
	if d.lane != notices {
		l.net.stats.Held++
		d.record(Held, l.clogEnd-l.net.scheduler.Now())
	}
	l.held.push(d)
}

// unheld delivers all messages that were held back. It is called when a clog ends.
func (l *link) unheld() {
	held := l.held
	l.held = line{}
	for held.first != nil {
		held.pop().arrived()
	}
}
