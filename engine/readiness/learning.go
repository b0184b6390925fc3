package readiness

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Clients believe what a node says about topics and nodes, and forget the others. So the ports open only once the node
// has the newest metadata, the addresses of the other nodes, and the leaders.

// settleTime is how long a node that has the newest metadata waits for what only other nodes can tell
// it: their addresses and the leaders of partitions. Some nodes may never tell it, such as one that is
// down in a static cluster.
const settleTime = 5 * time.Second

// leaderSettleTime applies instead if the node leads a partition, whose clients can go nowhere else. Nodes that run
// have announced themselves several times by then.
const leaderSettleTime = time.Second

// learnedEnough reports whether a node that has started can describe the cluster to Kafka clients.
func (t *Tracker) learnedEnough() bool {
	if t.view.Managed() && !t.env.Metadata.Sync() {
		return false
	}
	now := t.view.Now()
	if t.syncedAt == 0 {
		t.syncedAt = now
	}
	waited := now - t.syncedAt
	return waited >= settleTime || (waited >= leaderSettleTime && t.leadsForClients()) ||
		(t.knowsAddresses(now) && t.knowsLeaders(now))
}

// leadsForClients reports whether this node leads a group other than the metadata group.
func (t *Tracker) leadsForClients() bool {
	for r := range t.view.Replicas {
		if r.Leads && r.Group != t.view.MetadataGroup {
			return true
		}
	}
	return false
}

// knowsAddresses reports whether all nodes that have ever run, and are not offline, have announced themselves.
func (t *Tracker) knowsAddresses(now time.Duration) bool {
	peers := t.view.Peers
	return !slices.ContainsFunc(t.view.Nodes(), func(node env.NodeID) bool {
		known := node == t.view.Self || peers.Note(node) != nil || peers.Relayed(node, now) != nil
		mayHaveRun := peers.WasHeard(node) || !t.view.Managed() || t.env.Metadata.MayHaveRun(node)
		return !known && mayHaveRun && !peers.JudgedOffline(node, now)
	})
}

// knowsLeaders reports whether this node knows the leader of each partition whose nodes all work.
func (t *Tracker) knowsLeaders(now time.Duration) bool {
	offline := func(node env.NodeID) bool { return t.view.Peers.JudgedOffline(node, now) }
	return !slices.ContainsFunc(t.env.Leaderless(), func(nodes []env.NodeID) bool {
		// In a static cluster, only the replicas ever learn who leads.
		canLearn := t.view.Managed() || slices.Contains(nodes, t.view.Self)
		return canLearn && !slices.ContainsFunc(nodes, offline)
	})
}
