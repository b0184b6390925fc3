package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

// Guide tells Kafka clients where to go: which node to try for a partition (guide_leaders.go), and at which address
// (guide_addresses.go). It owns the answers that wait for an election (guide_elections.go), and the list of nodes that
// clients may need on the other side of a split network (guide_split.go). It only reads its node, and sends nothing.
// All methods must be called on the node's event loop.
type Guide struct {
	view *nodeview.View
	env  guideEnv

	addresses announce.Note // has only this node's addresses for Kafka clients
	// electionTime is how long an election takes if the leader has fallen silent. That is also enough for a leader
	// that has stepped down to notice that its node is cut off.
	electionTime time.Duration
	maxWaits     int

	waits []electionWait
	// splitOff has the silent nodes that clients need for some partition. They stay in every list of brokers, because
	// franz-go forgets a broker that any answer lacks.
	splitOff    []env.NodeID
	splitReview periodic.Due
}

// guideEnv is what a Guide needs of its node besides the view.
type guideEnv struct {
	readiness interface {
		State() readiness.State
		PortOpenFor() time.Duration
	}
	killed  func() bool // no callback may be called any more
	leading func() int  // see Node.Leading

	lookUp   func(topic string, number int32) *Partition // returns nil if the cluster has no such partition
	status   func(*Partition) PartitionStatus
	statuses func() []PartitionStatus // of all partitions of the cluster

	// leaderlessSince returns when the node's replica of a group lost its leader, or 0 if it has one or never had any.
	// The node must have such a replica.
	leaderlessSince func(env.GroupID) time.Duration
	// reported returns the last report of the leader of a partition that has no replica on the node.
	reported func(env.GroupID) (l lead, known bool)
}

func newGuide(cfg *Config, view *nodeview.View, e guideEnv) *Guide {
	return &Guide{
		view: view, env: e,
		addresses:    announce.Note{Kafka: cfg.KafkaAddress, Listeners: cfg.KafkaListeners},
		electionTime: min(2*time.Duration(cfg.ElectionTicks)*cfg.Tick, longestElectionWait),
		maxWaits:     cfg.MaxWaiters,
	}
}

// CutOff reports whether the node has no contact with a majority, so that its clients may be better off elsewhere.
func (g *Guide) CutOff() bool { return g.env.readiness.State() == readiness.CutOff }

// Leading returns the number of partitions for which clients need this node.
func (g *Guide) Leading() int { return g.env.leading() }

// Hears reports whether the messages of a node arrive at this one. A node hears itself.
func (g *Guide) Hears(node env.NodeID) bool {
	return node == g.view.Self || g.view.Peers.FramesArrive(node, g.view.Now())
}

// isMoving reports whether the replicas of a partition are being moved to other nodes.
func (g *Guide) isMoving(group env.GroupID) bool {
	s := g.view.Cluster()
	return s != nil && s.Partition(group) != nil && s.Partition(group).Moving()
}
