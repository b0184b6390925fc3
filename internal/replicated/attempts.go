package replicated

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Attempts is what a node knows about its attempts to propose one command with an id. Only the event loop may use it.
type Attempts struct {
	since     uint64 // see stamp; it stays the same while an attempt is open
	open      int    // attempts that may have been applied, or may still be
	unstamped int    // those of them that had no stamp
	turned    uint64 // index of the last attempt that the state has turned away for its stamp; 0 if there was none
	timed     bool   // the state has said that it takes only timed commands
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
	case tries.unstamped > 0:
		k.lookUp(n, g, c, timeout, send, done)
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
	entry := k.forAllNodes(n, g, c.Entry)
	m := k.serving(n, g)
	if id, _ := cut(entry[1:]); m != nil && m.State().hasNoRoom() && m.State().once.find(id) == nil {
		done(Answer{Code: engine.ThrottlingQuotaExceeded, NoRoom: true, Group: g}) // so waiting adds nothing to the log
		return
	}
	st := stamp{since: tries.since, repeated: tries.open > 0}
	stamped := true
	switch {
	case (m != nil && m.State().once.timed) || tries.timed || k.mayUse(n, announce.TimedIDs):
		entry = st.timedOnto(entry, c.Content)
	case (m != nil && m.State().once.stamped) || tries.turned > 0 || k.mayUse(n, announce.Stamps):
		entry = st.onto(entry)
	case k.Live != nil && m != nil && !n.EveryNodeKnows(announce.Requests):
		// Every program has that feature, so a node is about to announce itself, or to count as away. An id without a
		// stamp would lose the checksum of its command, and its reuse would never be noticed.
		done(Answer{Code: engine.ThrottlingQuotaExceeded, Early: true, Group: g})
		return
	default:
		stamped = false
	}
	tries.count(stamped, 1)
	execute(n, g, entry, timeout, func(a Answer) {
		if a.Code == engine.None && (len(a.Result) == 0 || a.Result[0] == noRoom || a.Result[0] == notTimed) {
			tries.turned = a.Index
			tries.timed = tries.timed || len(a.Result) > 0
			a.NoRoom = len(a.Result) > 0 && a.Result[0] == noRoom
			a.Code = engine.ThrottlingQuotaExceeded
		}
		if a.Code != engine.None && !a.Unknown {
			tries.count(stamped, -1)
		}
		done(a)
	})
}

// mayUse reports whether entries may use a feature.
func (k *Kind[S, C, R]) mayUse(n *engine.Node, f announce.Feature) bool {
	return !k.Withheld.Has(f) && n.EveryNodeKnows(f)
}

func (tries *Attempts) count(stamped bool, by int) {
	tries.open += by
	if !stamped {
		tries.unstamped += by
	}
}

// lookUp does on this node what a stamp would do in the state, after an attempt without one has got no answer. It calls
// `repeat` if the command was certainly not applied so far, and otherwise `done`.
func (k *Kind[S, C, R]) lookUp(
	n *engine.Node, g env.GroupID, c Call, timeout time.Duration, repeat func(), done func(Answer),
) {
	since := c.Tries.since
	k.readOnce(n, g, timeout, func(o *once, a Answer) {
		if o == nil {
			done(a)
			return
		}
		id, command := cut(c.Entry[1:])
		switch u := o.find(id); {
		case u != nil && o.timed && k.isOther(u, command, c.Content):
			a.Result = []byte{idReused}
		case u != nil:
			a.Result = u.result
		case o.isLossy() && a.Index > since+uint64(o.order.Len()):
			a.Result = []byte{idForgotten}
		default:
			repeat()
			return
		}
		done(a)
	})
}

// readOnce finds the ids at Answer.Index, with those of all commands that were committed before the call. If it
// cannot, they are nil, and Answer.Code says why.
func (k *Kind[S, C, R]) readOnce(n *engine.Node, g env.GroupID, timeout time.Duration, done func(*once, Answer)) {
	fail := func(c engine.Code) { done(nil, Answer{Code: c, Differs: differs(n, g), Group: g}) }
	if !hasCopy(n, g) {
		k.Fetch(n, g, timeout, func(a Answer) {
			o := new(once)
			if a.Code != engine.None {
				fail(a.Code)
			} else if _, _, err := o.load(a.Result); err != nil {
				fail(engine.KafkaStorageError)
			} else {
				done(o, Answer{Group: g, Index: a.Index})
			}
		})
		return
	}
	n.ReadIndex(g, timeout, func(r engine.ProposeResponse) {
		if r.Err != engine.None {
			fail(r.Err)
			return
		}
		n.AwaitIndex(g, r.Index, timeout, func(engine.ProposeResponse) {
			m := k.serving(n, g)
			if m == nil || m.AppliedIndex() < r.Index {
				fail(engine.RequestTimedOut)
				return
			}
			done(&m.State().once, Answer{Group: g, Index: m.AppliedIndex()})
		})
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
