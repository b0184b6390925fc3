package engine

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// electedWithin is how long a node stays ready while the metadata group could elect a controller, but has none.
const electedWithin = 10 * time.Second

// DiskHangsAfter is how long a disk must complete none of its pending operations to count as hanging.
const DiskHangsAfter = 30 * time.Second

// diskStallsAfter is when a node announces that its disk completes nothing. It is well below DiskHangsAfter, so
// that nodes whose shared storage stops learn of each other in time.
const diskStallsAfter = 10 * time.Second

// Readiness calls `done` with the reason why clients should use other nodes, or with "" if there is none.
// It calls `done` within the timeout, unless the node is killed.
//
// A node does not notice at once that the metadata group has lost its quorum: the group may be quiescent,
// and a replica without a vote continues to name its last leader. So each call asks the controller, which
// answers only if a majority still follows it.
func (n *Node) Readiness(timeout time.Duration, done func(why string)) {
	if why := n.DiskObstacle(); why != "" {
		done(why)
		return
	}
	if n.space.out && n.othersHaveRoom() {
		done("the disk is full")
		return
	}
	asked := n.env.Clock.Monotonic()
	n.ClusterBarrier(timeout, func(c Code) {
		failed := c != None && !n.electsController()
		switch {
		case failed && n.Ready() && n.metadataLags(asked):
			done(n.waitsFor(n.describeMetadata()))
		case failed:
			done("the metadata group has no quorum, or this node cannot reach it")
		case n.space.out:
			// All disks are full, so replicas cannot catch up. But clients need a node to read and to delete.
			done("")
		default:
			done(n.CatchingUp())
		}
	})
}

// DiskObstacle returns a reason for Readiness if this node's disk hangs while that of another node works, and
// otherwise "". If all disks hang, clients gain nothing from another node, and can still read what is in memory.
func (n *Node) DiskObstacle() string {
	stall := n.diskStall()
	if stall < DiskHangsAfter || !slices.ContainsFunc(n.nodes(), n.otherDiskWorks) {
		return ""
	}
	return fmt.Sprintf("the disk hangs: it has completed nothing for %v; check the disk, and stop no other node", stall.Truncate(time.Second))
}

func (n *Node) diskStall() time.Duration {
	if n.stalls == nil {
		return 0
	}
	return n.stalls.Stalled()
}

// otherDiskWorks reports whether a node is another one that runs and announces no stall. Older versions never
// announce one.
func (n *Node) otherDiskWorks(other NodeInfo) bool {
	if other.ID == n.cfg.Node || !n.hears(other.ID, n.env.Clock.Monotonic()) {
		return false
	}
	one := n.announced.of(other.ID)
	return one == nil || !one.note.DiskStalls
}

func (n *Node) othersHaveRoom() bool {
	return slices.ContainsFunc(n.nodes(), func(other NodeInfo) bool {
		return n.otherDiskWorks(other) && !n.isFull(other.ID)
	})
}

// hears reports whether this node is connected to a node, and gets its announcements.
func (n *Node) hears(node env.NodeID, now time.Duration) bool {
	p := n.peers[node]
	return node == n.cfg.Node || p != nil && now-p.heard < 3*announceEvery && !slices.Contains(n.passedOn.cut, node)
}

// electsController reports whether the metadata group had a leader a moment ago, and most of its voters
// run. The loss of the controller's node must not make all other nodes unready.
func (n *Node) electsController() bool {
	now := n.env.Clock.Monotonic()
	if !n.Ready() || !n.knows.catchUp.listed || !n.managed.home.serves() || now-n.knows.controlled >= electedWithin {
		return false
	}
	voters, heard := 0, 0
	for _, m := range n.managed.home.replica.Membership().Members {
		if !m.Learner {
			if voters++; n.hears(m.Node, now) {
				heard++
			}
		}
	}
	return 2*heard > voters
}

// reviewReadiness is called at each tick.
func (n *Node) reviewReadiness() {
	now := n.env.Clock.Monotonic()
	if m := n.managed; m != nil && m.home.serves() && n.hears(m.home.leader(), now) {
		n.knows.controlled = now
	}
	n.reviewCatchUp()
}
