package ship

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The limits of bytes per second protect the clients from transfers. They have the opposite effect while a group cannot
// commit without the replica that fetches a snapshot, so they are lifted for this time.

// exemption says until when the snapshot of a group is exempt from the limits.
type exemption struct {
	group env.GroupID
	until time.Duration
}

// Unthrottle lifts Config.ReceiveBytes for the snapshot of a group, and Config.SendBytes on the nodes that send it.
// It lasts for the given time, and 0 ends it. Meanwhile, the snapshot does not wait for those of other groups, unless
// Config.StagesAtOnce of them are unthrottled, too. Each further call repeats requests whose answers are overdue.
func (s *Ship) Unthrottle(g env.GroupID, d time.Duration) {
	now := s.now()
	was := s.isUnthrottled(g)
	s.unthrottled = slices.DeleteFunc(s.unthrottled, func(e exemption) bool { return e.group == g || e.until <= now })
	if d <= 0 || s.closed {
		return
	}
	s.unthrottled = append(s.unthrottled, exemption{g, now + d})
	for _, one := range s.downloads {
		switch {
		case one.group != g || !one.x.urgent():
		case was:
			one.remind(now)
		default:
			one.askAgain(now)
		}
	}
}

func (s *Ship) isUnthrottled(g env.GroupID) bool {
	return slices.ContainsFunc(s.unthrottled, func(e exemption) bool { return e.group == g && s.now() < e.until })
}

// urgent reports whether the limits of bytes per second are lifted for the transfer.
func (x *transfer) urgent() bool {
	return x.at.only == "" && !x.clearOnly && x.s.isUnthrottled(x.group)
}

// allowedAt returns when a piece of this length may be requested.
func (d *download) allowedAt(count int) time.Duration {
	if d.x.urgent() {
		return d.s.now()
	}
	return d.s.receive.take(d.s.now(), count)
}

// askAgain requests all missing pieces now. Earlier requests may wait for the limit of this node, or for that of the source.
func (d *download) askAgain(now time.Duration) {
	for _, p := range d.pieces {
		if p.data == nil {
			p.asked = false
			p.due = now
			p.allowed = now
			p.reminders = 0
		}
	}
	d.requestDue()
}

// remind repeats the request for the first missing piece long before its timeout, because one lost message or a silent
// source would otherwise stop the group for seconds. It also asks the leader, which is known to be up. The waits between
// reminders double, so that a link that is only slow gets few of them.
func (d *download) remind(now time.Duration) {
	const firstWait = 8 // as a fraction of ChunkTimeout
	i := slices.IndexFunc(d.pieces, func(p *piece) bool { return p.asked && p.data == nil })
	if d.err != nil || i < 0 {
		return
	}
	p := d.pieces[i]
	wait := max(repeatFactor*d.typical, d.s.cfg.ChunkTimeout/firstWait) << p.reminders
	if now-p.questions[len(p.questions)-1].at < wait {
		return
	}
	p.reminders++
	d.send(p)
	if leader := d.x.offered[0]; leader != d.sources[d.current] && slices.Contains(d.sources, leader) {
		d.sendTo(leader, p)
	}
}
