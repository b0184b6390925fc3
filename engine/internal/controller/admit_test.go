package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func TestCommandsThatTheNodesCannotCarryOutAreRefused(t *testing.T) {
	c := newCluster(t, 3, func(cfg *Config) { cfg.StateTopic = "states" })
	c.apply(placed("t", 1, 2))
	set := func(key metadata.Key, value int64) metadata.Command {
		return metadata.AlterTopic{Name: "t", Set: []metadata.Setting{{Key: key, Value: value}}}
	}
	c.expect(set(metadata.LagMs, 199), metadata.InvalidConfig, "below 200")
	c.expect(set(metadata.LagMs, 200), 0, "")
	c.expect(set(metadata.MaxMessageBytes, batchLimit+1), metadata.InvalidConfig, "node 2 accepts")
	c.expect(set(metadata.MaxMessageBytes, batchLimit), 0, "")
	c.expect(placed(strings.Repeat("a", 1000), 1), metadata.PolicyViolation, "in several steps")
	c.expect(placed(groupTopic, 1), metadata.InvalidTopic, "stores consumer groups")
	c.expect(metadata.DeleteTopic{Name: "states"}, metadata.PolicyViolation, "would lose everything")
	c.expect(metadata.AddPartitions{Name: "states", Total: 2}, metadata.PolicyViolation, "in the wrong state")
	c.expect(metadata.DeleteTopic{Name: "t"}, 0, "")
}

func TestCommandsWaitForNodesWithAnOlderProgram(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.apply(placed("t", 1, 2))
	fewer := metadata.Reassign{Moves: []metadata.Move{{Group: c.state.Topic("t").Group(0), Nodes: []env.NodeID{1}}}}
	c.expect(fewer, 0, "")
	c.old = []env.NodeID{2}
	c.expect(fewer, metadata.InvalidReplicaAssignment, "node 2 has an earlier version")
	c.behind = true
	c.expect(metadata.AddPartitions{Name: "t", Total: 2}, throttlingQuotaExceeded, "not applied all changes")
}

func TestAShortageOfNodesIsFinalOnlyWhenAllIsApplied(t *testing.T) {
	c := newCluster(t, 2, func(cfg *Config) { cfg.FirstNodes = []env.NodeID{1, 2, 3} })
	create := metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3}
	c.expect(create, metadata.InvalidReplicationFactor, "not registered yet")
	c.behind = true
	c.expect(create, throttlingQuotaExceeded, "not registered yet")
}

func TestARepeatedCreationIsNotRefusedIfItsFirstAttemptMaySucceed(t *testing.T) {
	c := newCluster(t, 3, nil)
	create := placed("t", 1)
	create.Token = 7
	c.expect(create, 0, "")
	c.cfg.MaxCommandBytes = 1 // from now on, the command would be refused
	c.behind = true
	c.expect(create, throttlingQuotaExceeded, "")
	c.follows = true
	c.expect(create, notController, "")
	c.follows = false
	c.apply(create)
	c.behind = false
	c.expect(create, 0, "")
	create.Token++
	c.expect(create, metadata.PolicyViolation, "")
}

func TestANewTopicGetsTheDefaultsAndAvoidsOfflineNodes(t *testing.T) {
	c := newCluster(t, 4, func(cfg *Config) { cfg.NewTopics = []metadata.Setting{{Key: metadata.LagMs, Value: 1}} })
	c.silentSince[2] = -time.Hour
	before := c.state
	s, _, err := c.DryRun(metadata.CreateTopic{Name: "t", Partitions: 8})
	if err != nil || c.state != before || len(c.proposals) > 0 {
		t.Fatalf("the dry run has failed or changed something: %v", err)
	}
	for p := range s.Partitions(s.Topic("t")) {
		if nodes := p.Holders(); len(nodes) != 3 || slices.Contains(nodes, 2) {
			t.Errorf("a partition is on the nodes %v", nodes)
		}
	}
	create := c.Complete(placed("t", 1)).(metadata.CreateTopic)
	if want := []metadata.Setting{{Key: metadata.LagMs, Value: 200}}; !slices.Equal(create.Configs, want) {
		t.Errorf("the settings are %v, want %v", create.Configs, want)
	}
}

func TestAVoterIsDrainedBeforeItIsRemoved(t *testing.T) {
	c := newCluster(t, 3, nil)
	remove := metadata.RemoveNode{Node: 3}
	c.members.Outgoing = []membership.Member{{ID: 3, Node: 3}}
	c.expect(remove, metadata.InvalidRequest, "drain it first")
	c.expect(metadata.RemoveNode{Node: 3, Force: true}, 0, "")
	c.apply(metadata.DrainNode{Node: 3})
	c.expect(remove, throttlingQuotaExceeded, "")
	c.members = membership.State{Members: []membership.Member{{ID: 3, Node: 3, Learner: true}}}
	c.expect(remove, 0, "")
}

func TestTheLastNodeThatWorksStays(t *testing.T) {
	c := newCluster(t, 2, nil)
	force := metadata.RemoveNode{Node: 1, Force: true}
	c.expect(force, 0, "")
	c.silentSince[2] = -time.Hour
	c.expect(force, metadata.InvalidRequest, "no other active node answers")
	c.apply(metadata.DrainNode{Node: 2})
	c.expect(metadata.DrainNode{Node: 1}, metadata.InvalidRequest, "the only one that takes part")
	c.behind = true
	c.expect(metadata.DrainNode{Node: 1}, throttlingQuotaExceeded, "")
}

func TestOnlyANodeThatStaysSilentIsLost(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.apply(placed("only-there", 2))
	if !c.MustCheckLost(2) || c.MustCheckLost(9) {
		t.Error("the check must be made for the nodes that have run, and for no others")
	}
	c.silentSince[3] = tick // a frame that was sent before the crash
	c.inTask(func(task *env.Task) {
		if bad := c.CheckLost(task, 3, time.Minute); bad != nil || c.loop.Monotonic() != 20*tick {
			t.Errorf("after %v, the verdict on the silent node is %v", c.loop.Monotonic(), bad)
		}
		if bad := c.CheckLost(task, 2, time.Minute); bad == nil || !strings.Contains(bad.Text, "only-there") {
			t.Errorf("the verdict on the node that answers is %v", bad)
		}
	})
}
