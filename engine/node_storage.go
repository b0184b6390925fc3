package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/ship"
)

// StorageStatus is the state of a node's disk and of the files on it.
type StorageStatus struct {
	Full bool // the disk has no room, and the node accepts no records
	// ReserveBytes is how much consumer groups and transactions can still write if the disk is full.
	ReserveBytes int64
	// BacklogBytes is how much the logs had applied but not yet written to the disk at the last
	// tick.
	BacklogBytes int64
	OpenFiles    int // open files of all logs
	DamagedFiles int // number of damaged files, in all logs, that are not repaired yet

	Journal journal.Stats
	// Blocking has the groups that keep old journal files in use. The group that keeps the most
	// bytes comes first.
	Blocking []journal.Block
	Ship     ship.Stats
	Bounds   []Bound

	Checkpoints CheckpointStats

	ScrubbedBytes int64 // bytes that the scrub has read since the start
	ScrubPasses   int
	LastScrub     time.Duration // how long the last complete pass took
}

// Storage returns the state of the node's disk. It is empty until the node is ready.
func (n *Node) Storage() StorageStatus {
	if !n.Ready() {
		return StorageStatus{}
	}
	s := StorageStatus{
		Full: n.space.out, ReserveBytes: n.journal.Reserve(), BacklogBytes: n.space.backlog, OpenFiles: n.pool.Open(),
		Journal: n.journal.Stats(), Blocking: n.journal.Blocking(), Ship: n.ship.Stats(),
		Bounds: n.Bounds(), Checkpoints: n.checkpoints,
		ScrubbedBytes: n.scrub.bytes, ScrubPasses: n.scrub.passes, LastScrub: n.scrub.lastPass,
	}
	for p := range n.hosted() {
		if p.keeper != nil {
			s.DamagedFiles += len(p.keeper.Bad())
		}
	}
	return s
}
