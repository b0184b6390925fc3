package kafka_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func TestAMoveThatWasRedirectedRemovesItsEarlierTarget(t *testing.T) {
	n := newMetadataNode(t)
	n.do(t, metadata.CreateTopic{Name: "m", Placement: [][]env.NodeID{{1}}})
	g := n.state.Topic("m").Group(0)
	for _, to := range []env.NodeID{2, 3} {
		n.do(t, metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{to}}}})
	}
	out := ask[*kmsg.ListPartitionReassignmentsResponse](t, n, kmsg.NewPtrListPartitionReassignmentsRequest())
	p := out.Topics[0].Partitions[0]
	if !slices.Equal(p.Replicas, []int32{3, 1, 2}) || !slices.Equal(p.AddingReplicas, []int32{3}) ||
		!slices.Equal(p.RemovingReplicas, []int32{1, 2}) {
		t.Errorf("%+v", p)
	}
}

// outdatedNode knows that a partition has moved to nodes 1 and 2, but has only the report of its former leader.
type outdatedNode struct{ *metadataNode }

func (outdatedNode) AskMetadata(_ []string, _ time.Duration, done func(engine.MetadataResponse)) {
	done(engine.MetadataResponse{Node: 1, Partitions: []engine.PartitionStatus{
		{Topic: "a", Leader: 3, LeaderEpoch: 2, Replicas: []env.NodeID{1, 2}, ISR: []env.NodeID{1, 3, 4}},
	}})
}

func TestTheLeaderAndTheInSyncReplicasAreAmongTheReplicas(t *testing.T) {
	out := ask[*kmsg.MetadataResponse](t, outdatedNode{newMetadataNode(t)}, kmsg.NewPtrMetadataRequest())
	p := out.Topics[0].Partitions[0]
	if p.Leader != 3 || !slices.Equal(p.Replicas, []int32{1, 2, 3}) || !slices.Equal(p.ISR, []int32{1, 3}) {
		t.Errorf("%+v", p)
	}
}
