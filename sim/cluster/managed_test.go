package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestAClusterChanges checks that a cluster can change under load: topics are created and deleted,
// a node joins, a partition moves to it, and the first node is removed.
func TestAClusterChanges(t *testing.T) {
	s := Defaults(3)
	s.Managed, s.Joiners, s.Partitions = true, 1, 2
	s.DurationNs = int64(25 * time.Second)
	s.Workload.ProducesPerMinute = 1200
	does := func(atMs, forMs int64, kind string, count int, nodes ...uint64) {
		f := at(atMs, forMs)
		f.Kind, f.Count, f.Nodes = kind, count, nodes
		s.Faults = append(s.Faults, f)
	}
	does(2000, 60_000, CreateTopic, 2)
	does(2500, 5000, CreateTopic, 1)
	does(4000, 0, AddPartitions, 1)
	does(4500, 3000, AlterTopic, 3)
	does(5000, 0, JoinNode, 0, 4)
	does(7000, 5000, Reassign, 0, 2, 3, 4)
	does(7400, 200, Crash, 0, 3)
	does(9000, 0, Decommission, 0, 1)
	var last *Cluster
	r := runWith(t, s, &last)
	mustPass(t, r)
	if r.Ops.OK < 400 || r.Metrics.DataLoss != 0 {
		t.Errorf("operations %+v, %d lost", r.Ops, r.Metrics.DataLoss)
	}
	for _, at := range []probes.ID{probes.TopicCreated, probes.TopicGrown, probes.Reassigned, probes.NodeDrained, probes.NodeRemoved, probes.LearnerPromoted} {
		if r.Probes[at.Name()] == 0 {
			t.Errorf("%s was not reached", at.Name())
		}
	}
	if !last.hosts[0].Absent() || last.hosts[3].Absent() {
		t.Error("node 1 is still there, or node 4 is not")
	}
	for _, g := range last.Loaded {
		for _, m := range g.Members {
			if m.Host.ID == env.NodeID(1) {
				t.Errorf("group %d still has a replica on node 1", g.ID)
			}
		}
	}
}

// TestANodeThatJoinsLateIsHealed adds a node while faults separate it from the other nodes. Once the
// faults are healed, it must reach them. Nodes that are left broken on purpose must stay broken.
func TestANodeThatJoinsLateIsHealed(t *testing.T) {
	for _, heal := range []string{schedule.HealAll, schedule.HealQuorum} {
		t.Run(heal, func(t *testing.T) {
			s := Defaults(1)
			s.Managed, s.Joiners, s.Heal = true, 1, heal
			s.DurationNs = int64(5 * time.Second)
			cut, mute, join := at(1000, 60_000), at(1000, 60_000), at(1500, 0)
			cut.Kind, cut.Nodes = Partition, []uint64{1, 2, 3}   // node 4 cannot reach these nodes
			mute.Kind, mute.Nodes = ClientCut, []uint64{1, 2, 3} // clients and the operator cannot reach these nodes either
			join.Kind, join.Nodes = JoinNode, []uint64{4}
			s.Faults = []Fault{cut, mute, join}
			var last *Cluster
			mustPass(t, runWith(t, s, &last))
			if last.hosts[3].Absent() {
				t.Error("node 4 has not joined")
			}
		})
	}
}

// TestADrainEndsWithItsFault drains a node for a moment, after each node in turn has crashed. One of them
// is the controller, so the first attempt to drain the node fails. The operator must not end the
// draining before it has begun.
func TestADrainEndsWithItsFault(t *testing.T) {
	for crashed := range uint64(3) {
		s := Defaults(1)
		s.Managed, s.Replication, s.MinISR = true, 2, 1
		s.DurationNs = int64(3 * time.Second)
		crash, drain := at(1000, 10), at(1100, 10)
		crash.Kind, crash.Nodes = Crash, []uint64{crashed + 1}
		drain.Kind, drain.Nodes = DrainNode, []uint64{3}
		s.Faults = []Fault{crash, drain}
		var load *watchedLoad
		r := run(t, s, Options{NewWorkload: func(w World) Workload {
			load = &watchedLoad{Workload: NewLogLoad(w), c: w.c}
			return load
		}})
		mustPass(t, r)
		if r.Probes[probes.NodeDrained.Name()] == 0 {
			t.Errorf("after a crash of node %d: node 3 was not drained", crashed+1)
		}
		if n, _ := load.last.Node(3); n.State != metadata.Active {
			t.Errorf("after a crash of node %d: node 3 is %v when the load ends", crashed+1, n.State)
		}
	}
}

// watchedLoad keeps the metadata that the cluster has when the load ends.
type watchedLoad struct {
	Workload
	c    *Cluster
	last *metadata.State
}

func (w *watchedLoad) Close() {
	w.last = w.c.Latest()
	w.Workload.Close()
}

// runWith is like run, and also returns the cluster in its final state.
func runWith(t *testing.T, s Schedule, last **Cluster) *Result {
	t.Helper()
	return run(t, s, Options{NewWorkload: func(w World) Workload {
		*last = w.c
		return NewLogLoad(w)
	}})
}

// TestATopicOnALostDiskIsDeleted creates a topic around the time at which one of the two nodes of a
// cluster loses its disk. If the topic was placed on the lost disk, no system could elect a leader for
// it, so the operator must delete it. In all other cases the topic must stay and work.
func TestATopicOnALostDiskIsDeleted(t *testing.T) {
	for name, test := range map[string]struct {
		nodes     int
		createdMs int64
		deleted   bool
	}{
		"before the loss":           {2, 1500, false}, // so the simulator omits the loss
		"while the disk is missing": {2, 2500, true},
		"after the replacement":     {2, 6000, false},
		"on three nodes":            {3, 2500, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(1)
			s.Managed, s.Replication, s.MinISR = true, 1, 1
			s.DurationNs = int64(8 * time.Second)
			create, lost := at(test.createdMs, 60_000), at(2000, 1000)
			create.Kind = CreateTopic
			lost.Kind, lost.Nodes, lost.Formatted = LostDisk, []uint64{3}, true
			s.Faults = []Fault{create, lost}
			if test.nodes == 2 {
				leave := at(100, 0)
				leave.Kind, leave.Nodes = Decommission, []uint64{2}
				s.Faults = append(s.Faults, leave)
			}
			var last *Cluster
			r := runWith(t, s, &last)
			mustPass(t, r)
			reached := r.Probes[probes.TopicLeaderless.Name()] > 0
			if made := last.operator.created; len(made) != 1 || made[0].Gone != test.deleted || reached != test.deleted {
				t.Errorf("%d topics were created, the probe was reached: %v", len(made), reached)
			}
		})
	}
}

// TestATopicThatGrewOntoALostDiskIsDeleted adds a partition to a topic while one node has no disk. The
// partition can never get a leader. The operator must delete the topic although its first partition
// works and has records.
func TestATopicThatGrewOntoALostDiskIsDeleted(t *testing.T) {
	s := Defaults(1)
	s.Managed, s.Nodes, s.Joiners, s.Replication, s.MinISR = true, 2, 1, 1, 1
	s.DurationNs = int64(10 * time.Second)
	create, join, lost, grow := at(1000, 60_000), at(2500, 0), at(6000, 1000), at(6500, 0)
	create.Kind, grow.Kind = CreateTopic, AddPartitions
	join.Kind, join.Nodes = JoinNode, []uint64{3}
	lost.Kind, lost.Nodes, lost.Formatted = LostDisk, []uint64{3}, true
	s.Faults = []Fault{create, join, lost, grow}
	var last *Cluster
	r := runWith(t, s, &last)
	mustPass(t, r)
	led := slices.ContainsFunc(last.Groups[view.MetadataGroup:], func(g *view.Group) bool { return g.Topic == last.operator.created[0].ID && g.Elected != 0 })
	if !led || !last.operator.created[0].Gone || r.Probes[probes.TopicLeaderless.Name()] != 1 {
		t.Errorf("a partition had a leader: %v; the topic: %+v; %v", led, last.operator.created[0], r.Probes)
	}
}

// TestTooFewInSyncAreCountedInManagedClusters checks a probe that needs the min ISR of a topic, which the groups of a
// managed cluster get from its metadata.
func TestTooFewInSyncAreCountedInManagedClusters(t *testing.T) {
	for minISR, want := range map[int]bool{2: false, 3: true} {
		s := Defaults(1)
		s.Managed, s.MinISR, s.DurationNs = true, minISR, int64(10*time.Second)
		crash := at(1000, 6000)
		crash.Kind, crash.Role = Crash, schedule.RoleFollower
		s.Faults = []Fault{crash}
		if r := run(t, s, Options{}); (r.Probes[probes.ISRBelowMin.Name()] > 0) != want {
			t.Errorf("min ISR %d: %v", minISR, r.Probes)
		}
	}
}
