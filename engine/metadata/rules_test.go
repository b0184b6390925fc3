package metadata_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func moveTo(g env.GroupID, nodes ...env.NodeID) metadata.Reassign {
	return metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: nodes}}, Revised: true}
}

func (c *cluster) endMove(g env.GroupID) {
	p := c.Partition(g)
	c.do(metadata.Settled{Group: g, Nodes: p.Targets, ConfigIndex: p.Settled + 1, TargetsVersion: p.TargetsVersion})
}

func setMinISR(v int64) metadata.AlterTopic {
	return metadata.AlterTopic{Name: "t", Set: []metadata.Setting{{Key: metadata.MinISR, Value: v}}}
}

func TestAddedPartitionsFollowTheFirst(t *testing.T) {
	c := newCluster(t, "", "", "", "")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}, {2}}})
	add := func(revised bool, want int) {
		t.Helper()
		had := c.Topic("t").Partitions()
		c.do(metadata.AddPartitions{Name: "t", Total: int32(had + 1), Revised: revised})
		if nodes := c.Partition(c.Topic("t").Group(int32(had))).Targets; len(nodes) != want {
			t.Errorf("partition %d is on nodes %v, want %d of them", had, nodes, want)
		}
	}
	c.do(moveTo(3, 1, 2))
	add(true, 1)
	c.do(moveTo(2, 2, 3, 4))
	add(true, 3) // during the move
	c.endMove(2)
	add(true, 3)
	add(false, 1) // as in the logs of release 0.8.0
	placed := metadata.AddPartitions{Name: "t", Total: 7, Placement: [][]env.NodeID{{1}}, Revised: true}
	c.refused(metadata.InvalidReplicaAssignment, placed, "has 3 replicas")
	placed.Placement = [][]env.NodeID{{1, 2, 3}}
	c.do(placed)
}

// TestAPartitionBelowMinISRCanBeRepaired begins with the state that release 0.8.0 could not load.
func TestAPartitionBelowMinISRCanBeRepaired(t *testing.T) {
	c := newCluster(t, "", "", "", "")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}})
	c.do(moveTo(2, 1, 2, 3))
	c.endMove(2)
	c.do(setMinISR(3))
	c.do(metadata.AddPartitions{Name: "t", Total: 2, Placement: [][]env.NodeID{{4}}})

	c.do(metadata.AlterTopic{Name: "t", Set: []metadata.Setting{{Key: metadata.RetentionMs, Value: 5}}})
	c.do(metadata.DrainNode{Node: 4})
	away, _ := c.Evacuate(1, metadata.None)
	c.refused(metadata.InvalidReplicaAssignment, *away, "min.insync.replicas is 3")
	if !c.NeedsRevised(*away) || c.NeedsRevised(moveTo(3, 1, 2, 3)) || c.NeedsRevised(moveTo(2, 1)) {
		t.Error("the revised version is needed for exactly those moves that only the first one refuses")
	}
	c.do(metadata.WithVersion(*away, true))
	c.endMove(3)
	c.do(moveTo(3, 1, 2))
	c.do(metadata.CancelReassign{Groups: []env.GroupID{3}, Revised: true})
	c.do(moveTo(3, 1, 2))
	c.endMove(3)

	c.refused(metadata.InvalidReplicaAssignment, moveTo(3, 1), "min.insync.replicas is 3")
	c.refused(metadata.InvalidReplicaAssignment, moveTo(2, 1, 2), "min.insync.replicas is 3")
	c.do(setMinISR(2))
	c.refused(metadata.InvalidConfig, setMinISR(3), "partition 1 has only 2 replicas")
}
