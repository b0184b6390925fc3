package engine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/rollback"
)

// This file connects the node with its detector of rollbacks (package rollback), and ends a node that was rolled back.

// ErrOutdated is the error with which a node ends if its data directory is an old copy. The journal
// stores the text of this error as the reason why a replica was fenced. TakeOver looks for that
// text, so the text must not change.
var ErrOutdated = errors.New("engine: the data directory is an old copy of itself")

func newDetector(n *Node) *rollback.Detector {
	return rollback.New(rollback.Env{
		Self: n.cfg.Node, Clock: n.env.Clock, Disk: n.env.Disk, Tasks: &n.tasks, Peers: n.peers,
		Members: n.members, TakesPart: n.takesPart, Registered: n.registration,
		Send: n.Send, Announce: n.announce,
		SaveClock: n.clock.Save, RolledBack: n.endRolledBack, Fail: n.fail,
	})
}

// registration returns the life and the incarnation that the metadata has for a node's disk, or zeros.
func (n *Node) registration(node env.NodeID) (life, incarnation uint64) {
	if n.managed == nil || n.managed.state == nil {
		return 0, 0
	}
	registered, _ := n.managed.state.Node(node)
	return registered.Disk, registered.Incarnation
}

// endQuarantineIfAlone ends the wait of a copied directory if the cluster has no other node, or if none of the replicas
// has made promises to another one, as after TakeOver.
func (n *Node) endQuarantineIfAlone() {
	if !n.rollback.Quarantined() {
		return
	}
	promises := func(p *partition) bool {
		return p.replica.Fenced() == nil && (!p.serves() || len(p.replica.Membership().Members) > 1)
	}
	alone := len(n.nodes()) == 1 && (n.managed == nil || !promises(n.managed.metadata))
	if alone || !slices.ContainsFunc(n.replicated, promises) {
		n.rollback.EndQuarantine()
	}
}

// endRolledBack fences all replicas and ends the node. The journal stores the fences. So the replicas
// never use their old ids again, even if the other nodes forget what they knew. When the node is
// started on this directory again, it asks for fresh ids, unless the cluster has given it up.
func (n *Node) endRolledBack(proof string, mayReturn bool) {
	err := fmt.Errorf("%w: %s, so the promises that it made in between are lost; "+
		"move the directory away, and format the node again to replace its disk", ErrOutdated, proof)
	n.tasks.Go("outdated", func(t *env.Task) {
		for fenced := -1; fenced != len(n.replicated); { // an update that is under way may add replicas
			fenced = len(n.replicated)
			n.fenceAll(t, err)
		}
		// The copy lacks the replicas that were created after it was made. In the same life of the disk, the node
		// would create them again under ids that have already voted. The fences must be durable first, because
		// reminders from the metadata do not apply to the new life.
		if n.managed != nil && mayReturn {
			t.Await(n.journal.Renew)
		}
		if mayReturn {
			t.Await(n.journal.Disown)
		}
		n.fail(err)
	})
}

// fenceAll fences all replicas at once, and waits until that is durable.
func (n *Node) fenceAll(t *env.Task, why error) {
	for _, p := range n.replicated {
		p.replica.Fence(why)
		n.journal.Fence(p.spec.Group, why)
	}
	if len(n.replicated) > 0 { // Drained waits for the other groups, too
		t.Await(func(done func()) { n.journal.Drained(n.replicated[0].spec.Group, done) })
	}
}
