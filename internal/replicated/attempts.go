package replicated

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Attempts is what a node knows about its attempts to propose one command with an id. Only the event loop may use it.
type Attempts struct {
	since  uint64 // see stamp; it stays the same while an attempt is open
	open   int    // attempts that may have been applied, or may still be
	turned uint64 // index of the last attempt that the state has turned away for its stamp; 0 if there was none
	timed  bool   // the state has said that it takes only timed commands
}

// Call is a command with an id.
type Call struct {
	Entry   []byte // see Kind.Command
	Content uint64 // see Kind.Content
	Tries   *Attempts
}

// ProposeOnce makes one more attempt to replicate the entry of a command with an id. If Answer.Code is an error, the
// caller may try again with the same Attempts. It must be called on the node's event loop.
func (k *Kind[S, C, R]) ProposeOnce(n *engine.Node, g env.GroupID, c Call, timeout time.Duration, done func(Answer)) {
	tries := c.Tries
	send := func() { k.attempt(n, g, c, timeout, done) }
	sendSince := func(index uint64) {
		if tries.open == 0 {
			tries.since = max(index, tries.turned)
		}
		send()
	}
	switch m := k.serving(n, g); {
	case tries.open > 0:
		send()
	case m != nil:
		sendSince(m.AppliedIndex())
	default:
		n.ReadIndex(g, timeout, func(r engine.ProposeResponse) {
			if r.Err != engine.None {
				done(Answer{Code: r.Err, Differs: differs(n, g), Group: g})
				return
			}
			sendSince(r.Index)
		})
	}
}

// serving returns the state machine of this node's replica, or nil if it has none in service.
func (k *Kind[S, C, R]) serving(n *engine.Node, g env.GroupID) *Machine[S, C, R] {
	if m, ok := n.Machine(g).(*Machine[S, C, R]); ok && n.Serves(g) && m.State() != nil {
		return m
	}
	return nil
}

// attempt proposes the entry in the newest form that all nodes can read.
func (k *Kind[S, C, R]) attempt(n *engine.Node, g env.GroupID, c Call, timeout time.Duration, done func(Answer)) {
	if k.Live == nil { // a live node calls Tend
		k.keepTime(n, g)
	}
	tries := c.Tries
	k.switchToExact(n, g)
	entry := c.Entry
	m := k.serving(n, g)
	if id, _ := cut(entry[1:]); m != nil && m.State().hasNoRoom() && m.State().once.find(id) == nil {
		done(Answer{Code: engine.ThrottlingQuotaExceeded, NoRoom: true, Group: g}) // so waiting adds nothing to the log
		return
	}
	st := stamp{since: tries.since, repeated: tries.open > 0}
	switch {
	case (m != nil && m.State().once.timed) || tries.timed || n.EveryNodeKnows(announce.TimedIDs):
		entry = st.timedOnto(entry, c.Content)
	case k.Live != nil && m != nil && !m.State().once.stamped && tries.turned == 0 && n.AwaitsAnnouncement():
		// All nodes may be upgraded, and then the first id of a state should have the new rules already.
		done(Answer{Code: engine.ThrottlingQuotaExceeded, Early: true, Group: g})
		return
	default:
		entry = st.onto(entry)
	}
	tries.open++
	execute(n, g, entry, timeout, func(a Answer) {
		if a.Code == engine.None && (len(a.Result) == 0 || a.Result[0] == noRoom || a.Result[0] == notTimed) {
			tries.turned = a.Index
			tries.timed = tries.timed || len(a.Result) > 0
			a.NoRoom = len(a.Result) > 0 && a.Result[0] == noRoom
			a.Code = engine.ThrottlingQuotaExceeded
		}
		if a.Code != engine.None && !a.Unknown {
			tries.open--
		}
		done(a)
	})
}

// Remembered returns how many ids this node's replica has, and for how long it has had the oldest one. It returns false
// if the node has no replica in service. It must be called on the node's event loop.
func (k *Kind[S, C, R]) Remembered(n *engine.Node, g env.GroupID) (ids int, reach time.Duration, ok bool) {
	m := k.serving(n, g)
	if m == nil {
		return 0, 0, false
	}
	s := m.State()
	return s.once.order.Len(), s.once.reach(s.now()), true
}
