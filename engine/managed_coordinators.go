package engine

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// FindCoordinator finds the node that coordinates a group. It creates GroupTopic if the topic does not exist yet.
// done gets 0 if no coordinator is known in time, or if there can be none. WhyNoCoordinator then has the reason.
func (n *Node) FindCoordinator(group string, timeout time.Duration, done func(env.NodeID)) {
	n.findCoordinator(n.groupPartition(group), timeout, done)
}

func (n *Node) findCoordinator(number int32, timeout time.Duration, done func(env.NodeID)) {
	if spec := n.lookUp(GroupTopic, number); spec != nil && !spec.Groups {
		done(0) // the topic is from an earlier release, and stores records instead of groups
		return
	}
	coordinator := func(m *MetadataResponse) env.NodeID {
		for i := range m.Partitions {
			if p := &m.Partitions[i]; p.Partition == number {
				return n.guide.coordinatorOrGuess(p)
			}
		}
		return 0
	}
	n.AskMetadata([]string{GroupTopic}, timeout, func(m MetadataResponse) {
		if len(m.Partitions) != 1 || m.Partitions[0].Err != UnknownTopicOrPartition || n.Cluster() == nil {
			done(coordinator(&m))
			return
		}
		create := metadata.CreateTopic{
			Name: GroupTopic, Partitions: groupPartitions, Factor: n.managed.groupFactor(), Groups: true,
		}
		n.AskController(create, timeout, func(r AdminResponse) {
			n.managed.groupsRefused = r.Text
			m := n.Metadata([]string{GroupTopic})
			done(coordinator(&m))
		})
	})
}

// groupFactor returns the number of replicas with which GroupTopic is created. Unlike other topics, it does not wait
// for nodes that drain or stay away, because no group would work meanwhile. It gets the missing replicas when there are
// enough nodes (see planGrowth).
func (m *managed) groupFactor() int32 {
	now := m.n.env.Clock.Monotonic()
	nodes := m.current().Capacity(m.controller.FirstNodes())
	nodes.Draining = nil
	nodes.Starting = slices.DeleteFunc(nodes.Starting, func(id env.NodeID) bool { return m.n.staysAway(id, now) })
	return int32(nodes.Factor())
}

// WhyNoCoordinator says why this node has found no coordinator for a group, or for a transactional id, and what to do.
// It returns "" if the node has no metadata, as in a static cluster.
func (n *Node) WhyNoCoordinator(key string, transactional bool) string {
	s := n.Cluster()
	if s == nil {
		return ""
	}
	number := n.groupPartition(key)
	if transactional {
		number = hashedPartition(key)
	}
	if t := s.Topic(GroupTopic); t != nil {
		if p := s.Partition(t.Group(number)); p != nil {
			return fmt.Sprintf("partition %d of %s has no leader that this node knows: "+
				"most of the nodes %v must run and reach each other", number, GroupTopic, p.Replicas())
		}
	}
	why := "this node cannot reach a controller: most nodes must run and reach each other"
	if n.managed.metadata.leader() != 0 {
		why = cmp.Or(n.managed.groupsRefused, "the controller has not answered yet")
	}
	return GroupTopic + " cannot be created: " + why
}
