package clients

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// RackOf returns the name of the rack of a node, or "" if it has none.
func RackOf(s *schedule.Schedule, node env.NodeID) string {
	rack := 0
	if int(node) <= len(s.Racks) {
		rack = s.Racks[node-1]
	} else if len(s.Racks) == 0 && s.Workload.FollowerReads {
		rack = int(node)
	}
	if rack == 0 {
		return ""
	}
	return fmt.Sprintf("rack%d", rack)
}

// firstRack is the first version of a fetch that names the rack of the client (KIP-392).
const firstRack = 11

// nearby is what a client with a rack knows about the followers there. The zero value is a client without one.
type nearby struct {
	rack      string
	followers map[target]env.NodeID // by topic and partition; the node in the key is 0
}

// newNearby puts a client into the rack of one of the machines, if the schedule has follower reads.
func newNearby(s *schedule.Schedule, client int) nearby {
	if !s.Workload.FollowerReads {
		return nearby{}
	}
	return nearby{RackOf(s, env.NodeID(client%(s.Nodes+s.Joiners)+1)), map[target]env.NodeID{}}
}

// name adds the rack to a request.
func (n *nearby) name(request *kmsg.FetchRequest) {
	if n.rack != "" {
		request.Version, request.Rack = max(request.Version, firstRack), n.rack
	}
}

// route returns the node for the next fetch of a partition. The client forgets the follower until that has
// answered, so it returns to the leader after an error or a timeout.
func (n *nearby) route(leader env.NodeID, topic string, partition int32) (node env.NodeID, follower bool) {
	key := target{0, topic, partition}
	if node, follower = n.followers[key]; !follower {
		return leader, false
	}
	delete(n.followers, key)
	return node, true
}

// learn is called with the answer to a fetch, and with the second result of route.
func (n *nearby) learn(at target, follower bool, a *kmsg.FetchResponseTopicPartition) {
	key := target{0, at.topic, at.partition}
	switch {
	case n.rack == "" || a.ErrorCode != 0:
	case a.PreferredReadReplica > 0:
		n.followers[key] = env.NodeID(a.PreferredReadReplica)
	case follower:
		n.followers[key] = at.node
	}
}
