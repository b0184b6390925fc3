package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Guide returns the part of the node that tells Kafka clients where to go.
func (n *Node) Guide() *Guide { return n.guide }

// ClientAddress is Guide.ListenerAddress for Config.KafkaAddress.
func (n *Node) ClientAddress(node env.NodeID) string {
	address, _ := n.guide.ListenerAddress("", node)
	return address
}

func guideEnvOf(n *Node) guideEnv {
	return guideEnv{
		readiness: n.readiness, leading: n.Leading, lookUp: n.lookUp, status: n.status,
		killed:          func() bool { return n.stopped },
		statuses:        func() []PartitionStatus { return n.Metadata(nil).Partitions },
		leaderlessSince: func(g env.GroupID) time.Duration { return n.byGroup[g].leaderlessSince() },
		reported: func(g env.GroupID) (l lead, known bool) {
			if n.managed != nil {
				l, known = n.managed.leadersElsewhere[g]
			}
			return l, known
		},
	}
}
