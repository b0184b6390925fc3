// Package nodeview is what the parts of a node may read of its replicas and its peers. Nothing can be changed through
// a View, and it does not lead back to the node. So a part that needs no more is tested without one (package viewtest).
package nodeview

import (
	"iter"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// View shows a node as it is at the time of each call.
type View struct {
	Self          env.NodeID
	MetadataGroup env.GroupID // 0 in a static cluster
	Peers         Peers

	// Now reads the monotonic clock.
	Now func() time.Duration
	// Nodes returns the nodes of the cluster that this one knows, including itself, in a new slice.
	Nodes func() []env.NodeID
	// Cluster returns the newest metadata. It returns nil in a static cluster, and until the node has any.
	Cluster func() *metadata.State
	// Hosts reports whether the node has a replica of a Raft group. It costs much less than Replica.
	Hosts func(env.GroupID) bool
	// Replica returns the node's replica of a Raft group, or the zero value and false if it has none.
	Replica func(env.GroupID) (Replica, bool)
	// Replicas yields the replicas of Raft groups in the order of the groups, and then the unreplicated partitions.
	Replicas iter.Seq[Replica]
}

// Managed reports whether the cluster has a metadata group.
func (v *View) Managed() bool { return v.MetadataGroup != 0 }

// MetadataReplica returns the node's replica of the metadata group, or the zero value if it has none.
func (v *View) MetadataReplica() (r Replica) {
	if v.Managed() {
		r, _ = v.Replica(v.MetadataGroup)
	}
	return r
}

// Replica describes the copy of a partition on this node at one moment.
type Replica struct {
	Group        env.GroupID
	Topic        string // empty for the metadata group, and while the node does not know it
	Partition    int32
	Unreplicated bool
	Target       bool          // this node is among the partition's target replicas
	MinISR       int           // min.insync.replicas
	MaxLag       time.Duration // how long a follower may lag until it leaves the in-sync set

	State        string // as engine.State names it
	Serves       bool   // it takes part in its group
	Differs      bool   // it has stopped until an operator chooses one of the replicas
	OutOfService bool   // it will not serve again while the process runs
	Removed      bool   // the node is removing it

	Leads        bool
	Leader       env.NodeID // 0 if it knows none
	LeaderOfTerm env.NodeID // the node that has led in its term, even if it misses that node now
	Applied      uint64     // the last index that it has applied

	// The remaining fields are zero unless it serves in a Raft group.
	Voter         bool
	InSync        bool
	ISRSize       int
	LeaderSilence time.Duration
}

// Peers has the questions that parts ask of a peers.Table, which documents them.
type Peers interface {
	// These are about the position of this node in the network.
	CutOff() bool
	HadMajority() bool
	Broken() []env.NodeID
	Slow() []env.NodeID

	// These say whether another node is there.
	WasHeard(node env.NodeID) bool
	HeardAt(node env.NodeID) time.Duration
	IsDisconnected(node env.NodeID) bool
	ConnectedAndHeardWithin(node env.NodeID, d, now time.Duration) bool
	FramesArrive(node env.NodeID, now time.Duration) bool
	FramesOnlyArrive(node env.NodeID, now time.Duration) bool
	HearsMost(nodes []env.NodeID, now time.Duration) bool
	FramesGoBothWays(node env.NodeID, now time.Duration) bool
	JudgedOffline(node env.NodeID, now time.Duration) bool

	// These return what it has announced.
	Note(node env.NodeID) *announce.Note
	Notes(yield func(env.NodeID, *announce.Note) bool)
	Service(node env.NodeID) *announce.Service
	Relayed(node env.NodeID, now time.Duration) *announce.Note
	IsFull(node env.NodeID, now time.Duration) bool

	// These say whether it is of use to Kafka clients.
	HasKafkaPorts() bool
	IsHidden(node env.NodeID, now time.Duration) bool
	MayServeUnheard(node env.NodeID, now time.Duration) bool
	MayBeSplitOff(node env.NodeID, now time.Duration) bool
	ClosedItsPortUnheard(node env.NodeID, now time.Duration) bool
}
