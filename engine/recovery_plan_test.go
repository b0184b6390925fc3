package engine_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// reportOf returns the report of a node that knows the given partitions.
func reportOf(node env.NodeID, partitions ...engine.PartitionStatus) engine.Report {
	known := engine.MetadataResponse{Controller: 1, Partitions: partitions}
	return engine.Report{Node: node, Answers: true, Metadata: known}
}

func TestThePlanListsAPartitionWhoseTargetsAreGone(t *testing.T) {
	p := engine.PartitionStatus{Group: 2, Replicas: []env.NodeID{3, 1}, Leaving: []env.NodeID{1}}
	if plan := engine.PlanRecovery([]engine.Report{reportOf(1, p)}); len(plan.Partitions) != 1 {
		t.Errorf("the plan is %+v", plan)
	}
}

func TestThePlanWaitsForANodeThatDoesNotKnowThePartition(t *testing.T) {
	p := engine.PartitionStatus{Group: 2, Replicas: []env.NodeID{1, 2}, Leaving: []env.NodeID{2}}
	target := reportOf(1, p)
	target.Copies = []engine.Copy{{Group: 2, Node: 1, Targets: []env.NodeID{1}, Others: []env.NodeID{2}}}
	for want, first := range []engine.Report{reportOf(2), reportOf(2, p)} {
		if plan := engine.PlanRecovery([]engine.Report{target, first}); len(plan.Partitions) != want {
			t.Errorf("the plan is %+v, want %d partitions", plan, want)
		}
	}
}

func TestThePlanPrefersAVoterToALearner(t *testing.T) {
	p := engine.PartitionStatus{Group: 2, Replicas: []env.NodeID{1, 2, 3}}
	members := membership.State{
		Members: []membership.Member{{ID: 1, Node: 1, Learner: true}, {ID: 2, Node: 2}, {ID: 3, Node: 3}},
	}
	reports := []engine.Report{reportOf(1, p), reportOf(2, p)}
	for i := range reports {
		r := &reports[i]
		r.Copies = []engine.Copy{{Group: 2, Node: r.Node, Replica: env.ReplicaID(r.Node), Members: members, Last: 9}}
	}
	if plan := engine.PlanRecovery(reports); len(plan.Partitions) != 1 || plan.Partitions[0].Copy.Node != 2 {
		t.Errorf("the plan is %+v", plan)
	}
}

// TestOneOfTwoVotersIsRecoveredBeforeALearner gives the learner a longer log, and also later members.
func TestOneOfTwoVotersIsRecoveredBeforeALearner(t *testing.T) {
	members := membership.State{Index: 5, Next: 4, Members: []membership.Member{
		{ID: 1, Node: 1}, {ID: 2, Node: 2}, {ID: 3, Node: 3, Learner: true},
	}}
	for learnersIndex, want := range map[uint64]env.NodeID{5: 1, 8: 3} {
		voter := engine.Copy{Group: 1, Node: 1, Replica: 1, Members: members, LastTerm: 1, Last: 7}
		learner := engine.Copy{Group: 1, Node: 3, Replica: 3, Members: members, LastTerm: 1, Last: 9}
		learner.Members.Index = learnersIndex
		known := engine.MetadataResponse{Partitions: []engine.PartitionStatus{{Topic: "t", Group: 1}}}
		plan := engine.PlanRecovery([]engine.Report{
			{Node: 1, Answers: true, Metadata: known, Copies: []engine.Copy{voter}},
			{Node: 3, Answers: true, Metadata: known, Copies: []engine.Copy{learner}},
		})
		if len(plan.Partitions) != 1 || plan.Partitions[0].Copy.Node != want {
			t.Errorf("with the learner's members of entry %d, the plan is %+v", learnersIndex, plan)
		}
	}
}
