package metadata_test

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func TestPlaceAloneKeepsMinISR(t *testing.T) {
	c := newCluster(t, "", "", "")
	two := []metadata.Setting{{Key: metadata.MinISR, Value: 2}}
	g := c.do(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: two}).(metadata.TopicCreated).First
	inForce := func(want int64, nodes ...env.NodeID) {
		t.Helper()
		p := c.Partition(g)
		c.do(metadata.Settled{Group: g, Nodes: nodes, ConfigIndex: c.Version(), TargetsVersion: p.TargetsVersion})
		if got, _ := c.ConfigsOf(c.Partition(g)).Get(metadata.MinISR); got != want || !slices.Equal(p.Targets, nodes) {
			t.Errorf("on nodes %v, min.insync.replicas is %d, want %d", p.Targets, got, want)
		}
	}
	c.refused(metadata.InvalidReplicaAssignment, metadata.PlaceAlone{Group: g, Node: 9}, "node 9")
	c.do(metadata.PlaceAlone{Group: g, Node: 2})
	inForce(1, 2)
	c.do(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{2, 3}}}, Revised: true})
	inForce(2, 2, 3)
}

func TestSkippedIDsAreNotGivenOut(t *testing.T) {
	c := newCluster(t, "")
	c.do(metadata.SkipIDs{Topic: 1 << 40, Group: 70})
	c.do(metadata.SkipIDs{Topic: 5, Group: 5})
	c.refused(metadata.InvalidRequest, metadata.SkipIDs{Topic: 1 << 63}, "cannot be skipped")
	got := c.do(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1}).(metadata.TopicCreated)
	if got.ID != 1<<40 || got.First != 70 || c.Topic("a").ID != got.ID || !c.Deleted(7) {
		t.Errorf("the new topic is %+v", got)
	}
}

// A recovery may continue from a copy that ends before the configuration that was reported last.
func TestAMoveEndsAfterARecoveryFromAShorterLog(t *testing.T) {
	c := newCluster(t, "", "", "")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}})
	g := c.Topic("t").Group(0)
	move := func(configIndex uint64, nodes ...env.NodeID) {
		c.do(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: nodes}}})
		version := c.Partition(g).TargetsVersion
		c.do(metadata.Settled{Group: g, Nodes: nodes, ConfigIndex: configIndex, TargetsVersion: version})
		if c.Partition(g).Moving() {
			t.Fatalf("the move to %v has not ended with the configuration %d", nodes, configIndex)
		}
	}
	move(100, 1, 2)
	c.do(metadata.PlaceAlone{Group: g, Node: 2})
	move(50, 2, 3)
}

func TestAReportedHolderStaysUntilThePartitionHasLeftIt(t *testing.T) {
	c := newCluster(t, "", "", "")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}})
	g := c.Topic("t").Group(0)
	settle := func(version uint64) {
		c.do(metadata.Settled{Group: g, Nodes: []env.NodeID{1}, ConfigIndex: 7, TargetsVersion: version})
	}
	earlier := c.Partition(g).TargetsVersion
	c.do(metadata.DrainNode{Node: 3})
	c.refused(metadata.InvalidReplicaAssignment, metadata.ReportHolder{Group: g, Node: 9}, "node 9")
	for range 2 {
		c.do(metadata.ReportHolder{Group: g, Node: 3})
		settle(earlier)
		if p := c.Partition(g); !slices.Equal(p.Leaving(), []env.NodeID{3}) {
			t.Fatalf("the partition is %+v", p)
		}
	}
	if _, _, err := c.Do(c.Version()+1, metadata.RemoveNode{Node: 3}); err == nil {
		t.Error("the node can be removed while it has the partition")
	}
	settle(c.Partition(g).TargetsVersion)
	c.do(metadata.RemoveNode{Node: 3})
}
