package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// toThreeReplicas returns the command that moves partition 0 of a topic to the nodes 1 to 3.
func (w *world) toThreeReplicas(topic string) metadata.Reassign {
	g := w.leader().node.Cluster().Topic(topic).Group(0)
	return metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{1, 2, 3}}}}
}

func (w *world) targetsOf(topic string, number int32) []env.NodeID {
	s := w.leader().node.Cluster()
	return s.Partition(s.Topic(topic).Group(number)).Targets
}

// TestPartitionsOfAReassignedTopicWaitForOldNodes checks that a topic whose number of replicas has changed gets no
// partitions while a node would give them the old number, and gets the right ones after the upgrade.
func TestPartitionsOfAReassignedTopicWaitForOldNodes(t *testing.T) {
	w, old := withOldNode(t, announce.RevisedCommands)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1})
	w.administer(metadata.CreateTopic{Name: "plain", Partitions: 1, Factor: 2})
	w.administer(w.toThreeReplicas("t"))
	w.until(func() bool { return w.leader().node.Cluster().MovingCount() == 0 }, "the end of the move")
	w.administer(metadata.AlterTopic{Name: "t", Set: []metadata.Setting{{Key: metadata.MinISR, Value: 2}}})

	w.administer(metadata.AddPartitions{Name: "plain", Total: 2})
	add := metadata.AddPartitions{Name: "t", Total: 2}
	missing := fmt.Sprintf("nodes [%d] have not reported", old.id)
	w.refused(add, missing)
	w.refused(metadata.AddPartitions{Name: "t", Total: 2, Placement: [][]env.NodeID{{1}}}, missing)
	if next, r := w.leader().node.DryRun(add); next != nil || !strings.Contains(r.Text, missing) {
		t.Errorf("the command is only checked: %+v", r)
	}

	old.crash()
	w.rewrite = nil
	old.start()
	w.until(func() bool { return w.try(add).Err == engine.None }, "a new partition after the upgrade")
	if nodes := w.targetsOf("t", 1); len(nodes) != 3 {
		t.Errorf("the new partition is on nodes %v", nodes)
	}
}

// TestPartitionsAreAddedRightBehindAMove adds a partition before the controller has applied a move of partition 0.
func TestPartitionsAreAddedRightBehindAMove(t *testing.T) {
	for name, lacking := range map[string]announce.Feature{"old node": announce.RevisedCommands, "all upgraded": 63} {
		t.Run(name, func(t *testing.T) {
			w, _ := withOldNode(t, lacking)
			w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 1})
			h := w.leader()
			move := w.toThreeReplicas("t")
			var added *engine.AdminResponse
			h.do(func() {
				h.node.Administer(move, 0, func(engine.AdminResponse) {})
				add := metadata.AddPartitions{Name: "t", Total: 2}
				h.node.Administer(add, 0, func(r engine.AdminResponse) { added = &r })
			})
			w.until(func() bool { return added != nil && len(w.targetsOf("t", 0)) == 3 }, "both commands")
			if lacking == announce.RevisedCommands {
				if !added.Err.Transient() || h.node.Cluster().Topic("t").Partitions() != 1 {
					t.Errorf("the controller could not know the number of replicas, and answered %+v", added)
				}
			} else if added.Err != engine.None || len(w.targetsOf("t", 1)) != 3 {
				t.Errorf("the answer is %+v, and the new partition has not got three replicas", added)
			}
		})
	}
}
