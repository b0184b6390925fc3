package engine

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// awaited has the calls of AwaitIndex that wait for the replica of a partition.
type awaited struct {
	calls []indexWait
	timed bool // a timer will look for calls whose time is over
}

type indexWait struct {
	index    uint64
	deadline time.Duration
	done     func(ProposeResponse)
}

// awaitStep is how precise the timeout of AwaitIndex is.
const awaitStep = 100 * time.Millisecond

// Serves reports whether this node has a replica of the group that has recovered its state, and is in service.
func (n *Node) Serves(g env.GroupID) bool {
	p := n.byGroup[g]
	return p != nil && p.replica != nil && p.serves()
}

// AwaitIndex waits until the log of a group is applied up to an index: by this node's replica, or by that of
// the leader if this node has none. ProposeResponse.Index says how far the log is applied. It is lower than the
// given index if the wait has ended before, at the latest after the timeout. That is not an error.
func (n *Node) AwaitIndex(g env.GroupID, index uint64, timeout time.Duration, done func(ProposeResponse)) {
	if p := n.byGroup[g]; p != nil && p.replica != nil && p.replica.Fenced() == nil {
		p.awaitIndex(index, timeout, done)
		return
	}
	if n.forwarder.joinAwait(g, index, done) {
		return
	}
	data := binary.AppendUvarint(nil, index)
	n.forwarder.request(g, wire.Request{Kind: wire.AwaitIndex, Timeout: timeout, Data: data}, done)
}

// serveAwait serves a request of the kind wire.AwaitIndex. It leaves half of the time for the way back.
func (p *partition) serveAwait(data []byte, timeout time.Duration, done func(ProposeResponse)) {
	index, _ := binary.Uvarint(data)
	if p.replica == nil || !p.replica.Leading() {
		done(ProposeResponse{Err: NotLeaderOrFollower, Leader: p.leader()})
		return
	}
	p.awaitIndex(index, timeout/2, done)
}

func (p *partition) awaitIndex(index uint64, timeout time.Duration, done func(ProposeResponse)) {
	if r := p.appliedSoFar(); r.Index >= index {
		done(r)
		return
	}
	deadline := p.node.env.Clock.Monotonic() + min(timeout, maxWait)
	p.awaited.calls = append(p.awaited.calls, indexWait{index, deadline, done})
	p.timeAwaited()
}

func (p *partition) appliedSoFar() ProposeResponse {
	if p.replica == nil || !p.serves() {
		return ProposeResponse{}
	}
	return ProposeResponse{Index: p.replica.AppliedIndex(), Leader: p.leader()}
}

func (p *partition) timeAwaited() {
	if p.awaited.timed || len(p.awaited.calls) == 0 {
		return
	}
	p.awaited.timed = true
	p.node.env.Clock.AfterFunc(awaitStep, func() {
		if p.awaited.timed = false; !p.node.stopped {
			p.serveAwaited()
			p.timeAwaited()
		}
	})
}

// serveAwaited answers the calls whose index is applied, or whose time is over.
func (p *partition) serveAwaited() {
	if len(p.awaited.calls) == 0 {
		return
	}
	r, now := p.appliedSoFar(), p.node.env.Clock.Monotonic()
	var due []indexWait
	p.awaited.calls = slices.DeleteFunc(p.awaited.calls, func(w indexWait) bool {
		if r.Index < w.index && now < w.deadline {
			return false
		}
		due = append(due, w)
		return true
	})
	for _, w := range due {
		w.done(r)
	}
}
