package engine

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// electedWithin is how long a node stays ready while the metadata group could elect a controller, but has none.
const electedWithin = 10 * time.Second

// DiskHangsAfter is how long a disk must complete none of its pending operations to count as hanging.
const DiskHangsAfter = 30 * time.Second

// diskStallsAfter is when a node announces that its disk completes nothing. It is well below DiskHangsAfter, so
// that nodes whose shared storage stops learn of each other in time.
const diskStallsAfter = DiskHangsAfter / 3

// Readiness calls `done` with the reason why clients should use other nodes, or with "" if there is none.
// It calls `done` within the timeout, unless the node is killed.
//
// A node does not notice at once that the metadata group has lost its quorum: the group may be quiescent,
// and a replica without a vote continues to name its last leader. So each call asks the controller, which
// answers only if a majority still follows it.
func (n *Node) Readiness(timeout time.Duration, done func(why string)) {
	n.reviewService()
	if why := n.obstacle(); why != "" {
		done(why)
		return
	}
	asked := n.env.Clock.Monotonic()
	n.ClusterBarrier(timeout, func(c Code) {
		failed := c != None && !n.electsController()
		switch {
		case failed && n.Ready() && n.metadataLags(asked):
			done(n.waitsFor(n.describeMetadata()))
		case failed:
			done(noQuorum)
		case !n.space.out && n.CatchingUp() != "":
			// If all disks are full, replicas cannot catch up. But clients need a node to read and to delete.
			done(n.CatchingUp())
		case n.servesKafka() && !n.service.open:
			done(portWaits)
		default:
			done("")
		}
	})
}

// obstacle returns the reason why the node is not ready whatever the controller answers, or "".
func (n *Node) obstacle() string {
	switch state := n.service.state; {
	case services[state].ready, state == ServiceCatchingUp:
		return ""
	case state == ServiceCutOff && n.managed == nil && (!n.peers.HasKafkaPorts() || !n.peers.HadMajority()):
		// A rollout may start the next node of a static cluster only when this one is ready. And the engine's own
		// clients find the other nodes by themselves.
		return n.DiskObstacle()
	case state != ServiceLearning:
		return n.explainService()
	case n.onlyDiskFull():
		return diskIsFull
	}
	return n.DiskObstacle()
}

// DiskObstacle returns a reason for Readiness if this node's disk hangs while that of another node works, and
// otherwise "". If all disks hang, clients gain nothing from another node, and can still read what is in memory.
func (n *Node) DiskObstacle() string {
	if n.env.Disk.Stalled() < DiskHangsAfter || !slices.ContainsFunc(n.nodes(), n.otherDiskWorks) {
		return ""
	}
	return n.describeStall()
}

func (n *Node) describeStall() string {
	return fmt.Sprintf("the disk hangs: it has completed nothing for %v; check the disk, and stop no other node",
		n.env.Disk.Stalled().Truncate(time.Second))
}

// otherDiskWorks reports whether a node is another one that runs and announces no stall. Older versions never
// announce one.
func (n *Node) otherDiskWorks(other NodeInfo) bool {
	now := n.env.Clock.Monotonic()
	if other.ID == n.cfg.Node || !n.peers.ConnectedAndHeardWithin(other.ID, peers.MissedAfter, now) {
		return false
	}
	note := n.peers.Note(other.ID)
	return note == nil || !note.DiskStalls
}

// onlyDiskFull reports whether this node's disk is full while another node has room.
func (n *Node) onlyDiskFull() bool {
	return n.space.out && slices.ContainsFunc(n.nodes(), func(other NodeInfo) bool {
		return n.otherDiskWorks(other) && !n.isFull(other.ID)
	})
}

// electsController reports whether the metadata group had a leader a moment ago, and most of its voters
// run. The loss of the controller's node must not make all other nodes unready.
func (n *Node) electsController() bool {
	now := n.env.Clock.Monotonic()
	if !n.Ready() || !n.knows.catchUp.listed || !n.managed.home.serves() || now-n.knows.controlled >= electedWithin {
		return false
	}
	return !n.peers.CutOff()
}

// noteController notes the time if this node knows a controller whose node it hears.
func (n *Node) noteController() {
	now := n.env.Clock.Monotonic()
	m := n.managed
	if m != nil && m.home.serves() && n.peers.ConnectedAndHeardWithin(m.home.leader(), peers.MissedAfter, now) {
		n.knows.controlled = now
	}
}
