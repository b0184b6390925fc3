package controller

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// expectPlans ticks for a while, and checks how many plans have been proposed in all.
func (c *cluster) expectPlans(d time.Duration, want int, when string) {
	c.t.Helper()
	if c.run(d); len(c.proposals) != want {
		c.t.Fatalf("%s, there are %d plans, want %d", when, len(c.proposals), want)
	}
}

func TestTheLeaderProposesOnePlanAtATimeAndRepeatsOneThatFailed(t *testing.T) {
	c := newCluster(t, 2, nil)
	c.apply(metadata.CreateTopic{Name: "t", Placement: slices.Repeat([][]env.NodeID{{2}}, 10)})
	c.expectPlans(time.Minute, 0, "while no node drains")
	c.follows = true
	c.apply(metadata.DrainNode{Node: 2})
	c.expectPlans(time.Minute, 0, "on a follower")
	c.follows = false
	c.expectPlans(time.Second, 1, "on the leader")
	if moves := c.proposals[0].cmd.(metadata.Reassign).Moves; len(moves) != c.cfg.MovesAtOnce {
		t.Errorf("the moves are %v", moves)
	}
	c.join(3)
	c.expectPlans(time.Minute, 1, "while the plan has no result")
	c.proposals[0].done(false)
	c.expectPlans(time.Second, 2, "after a failure")
	c.proposals[1].done(false)
	c.expectPlans(time.Second, 3, "after a failure without a change of the metadata")
}

func TestRebalancingWaitsForASilentNode(t *testing.T) {
	c := newCluster(t, 3, func(cfg *Config) { cfg.Rebalance = true })
	c.apply(metadata.CreateTopic{Name: "t", Placement: slices.Repeat([][]env.NodeID{{1}}, 6)})
	c.silentSince[3] = -time.Hour
	c.expectPlans(time.Minute, 0, "while a node is silent")
	delete(c.silentSince, 3)
	c.expectPlans(replanEvery, 1, "once it is heard again")
}

func TestTheTopicOfGroupsGrowsWithTheThirdNode(t *testing.T) {
	c := newCluster(t, 2, nil)
	create := placed(groupTopic, 1)
	create.Groups = true
	c.apply(create)
	c.expectPlans(time.Minute, 0, "with two nodes")
	c.join(3)
	c.expectPlans(time.Second, 1, "with three nodes")
}

func TestReplicasThatAnOperatorTookAwayReturnOnlyAfterAWhile(t *testing.T) {
	c := newCluster(t, 3, func(cfg *Config) { cfg.StateTopic = "states" })
	c.apply(placed("states", 1, 2, 3))
	g := c.state.Topic("states").Group(0)
	one := []env.NodeID{1}
	c.apply(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: one}}})
	c.apply(metadata.Settled{Group: g, Nodes: one, ConfigIndex: 9, TargetsVersion: c.state.Partition(g).TargetsVersion})
	c.expectPlans(shrinkWithin-time.Second, 0, "while the operator may drain a node")
	c.expectPlans(replanEvery, 1, "afterwards")
}
