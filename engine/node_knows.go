package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// settleTime is how long a node that has the newest metadata waits for what only other nodes can tell
// it: their addresses and the leaders of partitions. Some nodes may never tell it, such as one that is
// down in a static cluster.
const settleTime = 5 * time.Second

// leaderSettleTime applies instead if the node leads a partition, whose clients can go nowhere else. Nodes that run have
// announced themselves several times by then.
const leaderSettleTime = time.Second

// knowledge is what this node knows about the cluster, as far as clients depend on it.
type knowledge struct {
	current time.Duration // when this node first had the newest metadata; 0 before

	catchUp    catchUp
	controlled time.Duration // when this node last knew a controller whose node it hears
}

// learnedEnough reports whether a node that has started can describe the cluster to Kafka clients.
func (n *Node) learnedEnough() bool {
	if m := n.managed; m != nil && (m.state == nil || !m.hasBeenCurrent()) {
		return false
	}
	now := n.env.Clock.Monotonic()
	if n.knows.current == 0 {
		n.knows.current = now
	}
	waited := now - n.knows.current
	return waited >= settleTime || (waited >= leaderSettleTime && n.leadsForClients()) || (n.knowsAddresses(now) && n.knowsLeaders(now))
}

// leadsForClients reports whether this node leads a partition.
func (n *Node) leadsForClients() bool {
	leads := func(p *partition) bool { return !p.isMetadata() && p.leads() }
	return slices.ContainsFunc(n.replicated, leads) || slices.ContainsFunc(n.unreplicated, leads)
}

// knowsAddresses reports whether all nodes that have ever run, and are not offline, have announced themselves.
func (n *Node) knowsAddresses(now time.Duration) bool {
	return !slices.ContainsFunc(n.nodes(), func(other NodeInfo) bool {
		return other.ID != n.cfg.Node && n.peers.Note(other.ID) == nil && n.peers.Relayed(other.ID, now) == nil &&
			!n.peers.JudgedOffline(other.ID, now) && (n.peers.WasHeard(other.ID) || n.mayHaveRun(other.ID))
	})
}

// mayHaveRun reports whether a node may have replicas. In a managed cluster, it must have registered its disk for that.
func (n *Node) mayHaveRun(node env.NodeID) bool {
	if n.managed == nil || n.managed.state == nil {
		return true
	}
	registered, _ := n.managed.state.Node(node)
	return registered.Disk != 0
}

// knowsLeaders reports whether this node knows the leader of each partition whose nodes all work.
func (n *Node) knowsLeaders(now time.Duration) bool {
	return !slices.ContainsFunc(n.Metadata(nil).Partitions, func(p PartitionStatus) bool {
		if n.managed == nil && !slices.Contains(p.Replicas, n.cfg.Node) {
			return false // in a static cluster, only the replicas ever learn who leads
		}
		return p.Leader == 0 &&
			!slices.ContainsFunc(p.Replicas, func(id env.NodeID) bool { return n.peers.JudgedOffline(id, now) })
	})
}
