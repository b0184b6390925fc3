package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// hold keeps the commands of Execute out of a group that this node leads. It is not replicated.
type hold struct {
	by    env.NodeID
	until time.Duration
}

// Hold is like ReadIndex, but the leader then refuses the commands of Execute with THROTTLING_QUOTA_EXCEEDED,
// until this node calls FetchState or the timeout has passed. So a node can fetch the states of several groups
// as they were at one moment.
//
// The index may still grow: by commands that were under way, by entries of the engine, or under a new leader.
// So the caller has to compare it with the index of the fetched state.
func (n *Node) Hold(g env.GroupID, timeout time.Duration, done func(ProposeResponse)) {
	n.forwarder.request(g, wire.Request{Kind: wire.Hold, Timeout: timeout}, done)
}

// held reports whether commands have to wait.
func (p *partition) held() bool {
	return p.hold.by != 0 && p.node.env.Clock.Monotonic() < p.hold.until
}

// endHold ends the hold of the given node.
func (p *partition) endHold(by env.NodeID) {
	if p.hold.by == by {
		p.hold = hold{}
	}
}
