package readiness

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// If all disks hang or are full, clients gain nothing from another node, and can still read and delete on this one. So
// trouble with a disk counts only while another node is free of it.

// DiskHangsAfter is how long a disk must complete none of its pending operations to count as hanging.
const DiskHangsAfter = 30 * time.Second

// DiskStallsAfter is when a node announces that its disk completes nothing. It is well below DiskHangsAfter, so
// that nodes whose shared storage stops learn of each other in time.
const DiskStallsAfter = DiskHangsAfter / 3

// DiskObstacle returns a reason for Probe if this node's disk hangs while that of another node works, and otherwise "".
func (t *Tracker) DiskObstacle() string {
	if !t.onlyThisDiskHangs() {
		return ""
	}
	return t.explainHang()
}

func (t *Tracker) explainHang() string {
	return fmt.Sprintf("the disk hangs: it has completed nothing for %v; check the disk, and stop no other node",
		t.env.DiskStall().Truncate(time.Second))
}

func (t *Tracker) onlyThisDiskHangs() bool {
	return t.env.DiskStall() >= DiskHangsAfter && slices.ContainsFunc(t.view.Nodes(), t.otherDiskWorks)
}

func (t *Tracker) onlyThisDiskIsFull() bool {
	return t.env.DiskFull() && slices.ContainsFunc(t.view.Nodes(), func(node env.NodeID) bool {
		return t.otherDiskWorks(node) && !t.view.Peers.IsFull(node, t.view.Now())
	})
}

// otherDiskWorks reports whether a node is another one that runs and announces no stall.
func (t *Tracker) otherDiskWorks(node env.NodeID) bool {
	if node == t.view.Self || !t.view.Peers.ConnectedAndHeardWithin(node, peers.MissedAfter, t.view.Now()) {
		return false
	}
	note := t.view.Peers.Note(node)
	return note == nil || !note.DiskStalls
}
