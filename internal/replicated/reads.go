package replicated

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// The functions in this file must be called on the node's event loop. An answer without a State and without
// an error means that this node has no copy that could be read.

const (
	// readPatience is how long a read waits for this node's replica. After that, the replica may be far behind.
	readPatience = time.Second
	// awaitTime limits one wait for a change. The next one may find that the state has moved to other nodes.
	awaitTime = 2 * time.Second
)

// Read finds the user's state on this node, which then has every command that was acknowledged before the call.
func (k *Kind[S, C, R]) Read(n *engine.Node, g env.GroupID, timeout time.Duration, done func(Answer)) {
	n.ReadIndex(g, timeout, func(r engine.ProposeResponse) {
		a := Answer{Code: r.Err, Differs: differs(n, g), Group: g, Index: r.Index}
		if r.Err != engine.None || !hasCopy(n, g) {
			done(a)
			return
		}
		n.AwaitIndex(g, a.Index, readPatience, func(r engine.ProposeResponse) {
			if r.Index >= a.Index {
				k.lend(n, a, done)
				return
			}
			if n.Serves(g) && n.Replica(g).Holding() { // it is not behind, so fetching the state would be a waste
				a.Code, a.Held = engine.RequestTimedOut, true
			}
			done(a)
		})
	})
}

// ReadStale finds the user's state on this node, as it is.
func (k *Kind[S, C, R]) ReadStale(n *engine.Node, g env.GroupID, _ time.Duration, done func(Answer)) {
	a := Answer{Differs: differs(n, g), Group: g, Stale: true}
	if a.Differs || !n.Ready() {
		a.Code = engine.NotLeaderOrFollower
		done(a)
		return
	}
	k.lend(n, a, done)
}

// ReadStopped finds the user's state on this node, if its replica has stopped because the replicas differ.
func (k *Kind[S, C, R]) ReadStopped(n *engine.Node, g env.GroupID, _ time.Duration, done func(Answer)) {
	a := Answer{Group: g, Stale: true}
	m, ok := n.Machine(g).(*Machine[S, C, R])
	if !ok || !differs(n, g) {
		if !n.Ready() {
			a.Code = engine.NotLeaderOrFollower
		}
		done(a)
		return
	}
	m.access.read(func(end func()) {
		if m.closed {
			end()
		} else {
			a.State = m.User()
			a.Release = end
		}
		done(a)
	})
}

// ReadAfter waits until entries after the given index are applied, and then finds the user's state on this
// node. If there are none for a while, Answer.Index is not above the given one, and there is no state.
func (k *Kind[S, C, R]) ReadAfter(n *engine.Node, g env.GroupID, index uint64, done func(Answer)) {
	n.AwaitIndex(g, index+1, awaitTime, func(r engine.ProposeResponse) {
		a := Answer{Code: r.Err, Differs: differs(n, g), Group: g, Index: r.Index, Stale: true}
		if r.Err != engine.None || r.Index <= index {
			done(a)
			return
		}
		k.lend(n, a, done)
	})
}

func hasCopy(n *engine.Node, g env.GroupID) bool {
	r := n.Replica(g)
	return r != nil && r.Fenced() == nil
}

// lend adds this node's state to an answer, if it has applied Answer.Index.
func (k *Kind[S, C, R]) lend(n *engine.Node, a Answer, done func(Answer)) {
	m, ok := n.Machine(a.Group).(*Machine[S, C, R])
	if !ok || !n.Serves(a.Group) || m.AppliedIndex() < a.Index {
		done(a)
		return
	}
	m.access.read(func(end func()) {
		if m.closed || !n.Serves(a.Group) {
			end()
		} else {
			a.State, a.Release, a.Index = m.User(), end, m.AppliedIndex()
		}
		done(a)
	})
}
