package view

import (
	"reflect"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Node is what can be read of a node. Where a method has the name of one of engine.Node, it returns the same.
type Node struct {
	reader
	readinessReader
	node *engine.Node
}

type reader interface {
	Ready() bool
	FlapDamped() bool
	KnowsCluster() bool
	Check() error
	Status(env.GroupID) engine.PartitionStatus
	Metadata(topics []string) engine.MetadataResponse
	Bounds() []engine.Bound
	Storage() engine.StorageStatus
	Cluster() *metadata.State
}

// readinessReader is what can be read of a readiness.Tracker.
type readinessReader interface {
	State() readiness.State
	CatchingUp() string
}

// NodeOf returns what can be read of n.
func NodeOf(n *engine.Node) *Node { return &Node{n, n.Readiness(), n} }

// Raft is what can be read of a replica.Replica.
type Raft interface {
	Self() env.ReplicaID
	Term() uint64
	Leader() env.NodeID
	Leased() bool
	Promised() time.Duration
	Stopped() bool
	Fenced() error
	Membership() membership.State
	ReplicatedInSync() isr.State
}

// Replica returns the node's replica of a group, or nil.
func (n *Node) Replica(id env.GroupID) Raft {
	if r := n.node.Replica(id); r != nil {
		return r
	}
	return nil
}

// Log is what can be read of a wal.Log.
type Log interface {
	Settings() wal.Settings
	Segments() []wal.SegmentInfo
	StartOffset() int64
	StableOffset() int64
	EndOffset() int64
	AppliedIndex() uint64
	NewestMs() int64
	Producers() []producer.State
	OldestTransaction(nowMs int64) (_ producer.Transaction, age time.Duration, open bool)
	Sealed() bool
	Planned() bool
	Compacting() bool
	CleanTo() int64
}

// Log returns the node's log of a group. It returns nil and false if the replica is not open, or has another
// state machine.
func (n *Node) Log(id env.GroupID) (Log, bool) {
	if log, ok := n.node.Machine(id).(*wal.Log); ok {
		return log, true
	}
	return nil, false
}

// Opened reports whether the node has a state machine for a group.
func (n *Node) Opened(id env.GroupID) bool { return n.node.Machine(id) != nil }

// Groups returns the consumer groups in the node's replica of a group, or nil.
func (n *Node) Groups(id env.GroupID) *groups.State {
	if m, ok := n.node.Machine(id).(*memstate.Machine[*groups.State]); ok {
		return m.State()
	}
	return nil
}

// Memory returns the node for reflection. The value comes from an unexported field, so nothing can be set or
// called through it.
func (n *Node) Memory() reflect.Value { return reflect.ValueOf(n).Elem().FieldByName("node") }
