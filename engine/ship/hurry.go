package ship

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The limits of bytes per second protect the clients from transfers. They have the opposite effect while a group cannot
// commit without the replica that fetches a snapshot, so they are lifted for this time.

// hurry says until when the snapshot of a group is exempt from the limits.
type hurry struct {
	group env.GroupID
	until time.Duration
}

// Hurry lifts Config.ReceiveBytes for the snapshot of a group, and Config.SendBytes on the nodes that send it. It lasts for
// the given time, and 0 ends it. Meanwhile, the snapshot does not wait for those of other groups, unless Config.StagesAtOnce
// of them are hurried, too.
func (s *Ship) Hurry(g env.GroupID, d time.Duration) {
	now := s.now()
	was := s.hurries(g)
	s.hurried = slices.DeleteFunc(s.hurried, func(h hurry) bool { return h.group == g || h.until <= now })
	if d <= 0 || s.closed {
		return
	}
	s.hurried = append(s.hurried, hurry{g, now + d})
	for _, one := range s.downloads {
		if !was && one.group == g && one.x.urgent() {
			one.askAgain(now)
		}
	}
}

func (s *Ship) hurries(g env.GroupID) bool {
	return slices.ContainsFunc(s.hurried, func(h hurry) bool { return h.group == g && s.now() < h.until })
}

// urgent reports whether the limits of bytes per second are lifted for the transfer.
func (x *transfer) urgent() bool { return x.at.only == "" && !x.clearOnly && x.s.hurries(x.group) }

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
		}
	}
	d.requestDue()
}
