package metadata_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// targets returns a copy of the target replicas of all partitions.
func (c *cluster) targets() map[env.GroupID][]env.NodeID {
	out := map[env.GroupID][]env.NodeID{}
	for t := range c.Topics() {
		for p := range c.Partitions(t) {
			out[p.Group] = p.Targets
		}
	}
	return out
}

func (c *cluster) drawTopics(t *rapid.T, nodes int) {
	for i := range rapid.IntRange(1, 3).Draw(t, "topics") {
		c.do(metadata.CreateTopic{Name: string(rune('a' + i)), Partitions: rapid.Int32Range(1, 12).Draw(t, "partitions"), Factor: rapid.Int32Range(1, int32(min(3, nodes))).Draw(t, "factor")})
	}
}

// TestDrainMovesOnlyReplicasOnTheNode checks that draining a node moves only the replicas on this node.
// The limit of concurrent moves must be kept. At the end it must be possible to remove the node.
func TestDrainMovesOnlyReplicasOnTheNode(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		racks := drawRacks(t)
		c := clusterOf(t, racks)
		c.drawTopics(t, len(racks)-1)
		node := env.NodeID(rapid.IntRange(1, len(racks)).Draw(t, "node"))
		limit := rapid.IntRange(1, 5).Draw(t, "limit")
		start := c.targets()
		forced := rapid.Bool().Draw(t, "lost")
		if forced {
			c.do(metadata.RemoveNode{Node: node, Force: true})
		} else {
			c.do(metadata.DrainNode{Node: node})
		}
		for round := 0; c.Load(node).Held > 0; round++ {
			moves, stuck := c.Evacuate(limit, metadata.None)
			if moves == nil || len(stuck) > 0 || round > 100 {
				t.Fatalf("round %d: %d held, %+v, stuck %+v", round, c.Load(node).Held, moves, stuck)
			}
			c.do(*moves)
			moving := 0
			for p := range c.Moving() {
				// If the node is lost, a partition with one or two replicas has lost its quorum. Its
				// move cannot end, so it does not count towards the limit.
				if !forced || len(p.Before) > 2 {
					moving++
				}
			}
			if moving > limit {
				t.Fatalf("%d move, the limit is %d", moving, limit)
			}
			c.settle()
		}
		for g, was := range start {
			p := c.Partition(g)
			if !slices.Contains(was, node) {
				if !slices.Equal(p.Targets, was) {
					t.Fatalf("group %d moved from %v to %v for nothing", g, was, p.Targets)
				}
				continue
			}
			c.checkSpreadIf(was, p)
			if was[0] != node && !slices.Equal(p.Targets[:slices.Index(was, node)], was[:slices.Index(was, node)]) {
				t.Fatalf("group %d: the order went from %v to %v", g, was, p.Targets)
			}
			for _, n := range was {
				if n != node && !slices.Contains(p.Targets, n) {
					t.Fatalf("group %d moved from %v to %v: node %d could have stayed", g, was, p.Targets, n)
				}
			}
		}
		if moves, stuck := c.Evacuate(limit, metadata.None); moves != nil || stuck != nil {
			t.Fatalf("still %v, %v", moves, stuck)
		}
		c.do(metadata.RemoveNode{Node: node})
	})
}

// checkSpreadIf checks that a replica that has replaced another one is in the best possible rack.
// The first argument lists the target replicas before the replacement.
func (c *cluster) checkSpreadIf(was []env.NodeID, p *metadata.Partition) {
	c.t.Helper()
	fresh := env.NodeID(0)
	for _, n := range p.Targets {
		if !slices.Contains(was, n) {
			fresh = n
		}
	}
	at, _ := c.Node(fresh)
	used := c.racksOf(p.Targets)
	for n := range c.Nodes() {
		if n.State == metadata.Active && !slices.Contains(p.Targets, n.ID) && n.Rack != at.Rack &&
			used[n.Rack] < used[at.Rack]-1 {
			c.t.Fatalf("group %d went to rack %q of %v, and node %d was free in rack %q",
				p.Group, at.Rack, p.Targets, n.ID, n.Rack)
		}
	}
}

// TestRebalanceAfterANodeWasAdded checks that Rebalance makes the cluster even with as few moves as
// possible, and then plans no further moves.
func TestRebalanceAfterANodeWasAdded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := rapid.IntRange(1, 5).Draw(t, "nodes")
		c := clusterOf(t, make([]string, nodes))
		c.drawTopics(t, nodes)
		added := rapid.IntRange(1, 3).Draw(t, "added")
		for i := range added {
			c.register(nodes+i+1, "")
		}
		total := 0
		for _, load := range c.Nodes() {
			total += load.Replicas
		}
		limit := rapid.IntRange(1, 6).Draw(t, "limit")
		start := c.targets()
		c.rebalance(limit)
		if got := c.spread(replicas); got > 1 {
			t.Fatalf("replicas differ by %d", got)
		}
		moved := 0
		for g, was := range start {
			for _, n := range c.Partition(g).Targets {
				if !slices.Contains(was, n) {
					moved++
					if int(n) <= nodes {
						t.Fatalf("group %d: from %v to %v, among the old nodes", g, was, c.Partition(g).Targets)
					}
				}
			}
		}
		if most := added * ((total + nodes + added - 1) / (nodes + added)); moved > most {
			t.Fatalf("%d replicas moved, want at most %d", moved, most)
		}
	})
}

// rebalance applies the plans of Rebalance until there is nothing to do.
func (c *cluster) rebalance(limit int) {
	c.t.Helper()
	for round := 0; ; round++ {
		moves := c.Rebalance(limit)
		if moves == nil {
			return
		}
		if round > 500 {
			c.t.Fatalf("rebalancing does not end: %+v", moves)
		}
		answer := c.do(*moves)
		if m := answer.(metadata.Moved); m.Partitions != len(moves.Moves) || m.Skipped != 0 || len(moves.Moves) > limit || c.MovingCount() > limit {
			c.t.Fatalf("%+v moved %+v, %d move, the limit is %d", moves, m, c.MovingCount(), limit)
		}
		c.settle()
	}
}

// TestRebalanceEnds checks that rebalancing ends for any racks and any initial placement.
// Afterwards no partition may be in fewer racks than before. If partitions have one replica, the
// loads must be even.
func TestRebalanceEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		racks := drawRacks(t)
		c := clusterOf(t, racks)
		all := rapid.Permutation(func() (ids []env.NodeID) {
			for i := range racks {
				ids = append(ids, env.NodeID(i+1))
			}
			return ids
		}())
		factor := rapid.IntRange(1, 3).Draw(t, "factor")
		var placement [][]env.NodeID
		for range rapid.IntRange(1, 15).Draw(t, "partitions") {
			placement = append(placement, all.Draw(t, "nodes")[:factor])
		}
		c.do(metadata.CreateTopic{Name: "t", Placement: placement})
		start := c.targets()
		c.rebalance(rapid.IntRange(1, 20).Draw(t, "limit"))
		for g, was := range start {
			p := c.Partition(g)
			if len(c.racksOf(p.Targets)) < len(c.racksOf(was)) {
				t.Fatalf("group %d: from %v to %v, in fewer racks", g, was, p.Targets)
			}
		}
		if factor == 1 && (c.spread(replicas) > 1 || c.spread(leaders) > 1) {
			t.Fatalf("replicas differ by %d, leaders by %d", c.spread(replicas), c.spread(leaders))
		}
	})
}

func TestRebalanceUsesARackThatIsNew(t *testing.T) {
	c := newCluster(t, "a", "a", "b")
	c.do(metadata.CreateTopic{Name: "t", Partitions: 10, Factor: 3})
	c.register(4, "c")
	c.rebalance(3)
	for p := range c.Partitions(c.Topic("t")) {
		if len(c.racksOf(p.Targets)) != 3 {
			t.Fatalf("partition %d on %v", p.Number, p.Targets)
		}
		c.checkSpread(p)
	}
}

// TestRebalanceIntoARackConsidersLoads checks that a move to another rack takes a replica from the
// node with the most replicas, and goes to the node with the fewest in that rack.
func TestRebalanceIntoARackConsidersLoads(t *testing.T) {
	c := newCluster(t, "a", "a", "b", "b")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2}}})
	c.do(metadata.CreateTopic{Name: "other", Placement: [][]env.NodeID{{3}, {3}, {2}}})
	moves := c.Rebalance(1)
	if moves == nil || len(moves.Moves) != 1 || !slices.Equal(moves.Moves[0].Nodes, []env.NodeID{1, 4}) {
		t.Fatalf("%+v", moves)
	}
}

func TestRebalanceSpreadsLeaders(t *testing.T) {
	c := newCluster(t, "", "", "")
	var placement [][]env.NodeID
	for range 9 {
		placement = append(placement, []env.NodeID{1, 2, 3})
	}
	c.do(metadata.CreateTopic{Name: "t", Placement: placement})
	moves := c.Rebalance(2)
	if moves == nil || len(moves.Moves) != 2 {
		t.Fatalf("%+v", moves)
	}
	c.do(*moves)
	if c.MovingCount() != 0 {
		t.Fatal("another order of the same nodes counts as a move")
	}
	c.rebalance(2)
	if got := c.spread(leaders); got != 0 {
		t.Fatalf("leaders differ by %d", got)
	}
}

// TestRebalanceBesideAMoveThatCannotEnd lets a partition move to all active nodes, of which one is then lost. A
// drained node cannot take its place.
func TestRebalanceBesideAMoveThatCannotEnd(t *testing.T) {
	c := newCluster(t, "", "", "", "", "")
	c.do(metadata.DrainNode{Node: 5})
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2, 3}, {1, 2, 3}, {1, 2, 3}}})
	c.do(metadata.Reassign{Moves: []metadata.Move{{Group: c.Topic("t").Group(0), Nodes: []env.NodeID{1, 2, 3, 4}}}})
	c.do(metadata.RemoveNode{Node: 4, Force: true})
	if moves := c.Rebalance(1); moves == nil {
		t.Fatal("node 1 stays the preferred leader of all partitions")
	}
}

// TestRebalanceSpreadsLeadersStepByStep checks that preferred leaders become even although that needs two changes,
// and each plan may have only one.
func TestRebalanceSpreadsLeadersStepByStep(t *testing.T) {
	c := newCluster(t, "", "", "", "")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2}, {1, 2}, {2, 3}, {4, 3}}})
	c.do(metadata.CreateTopic{Name: "alone", Placement: [][]env.NodeID{{4}}})
	c.rebalance(1)
	if got := c.spread(leaders); got > 1 {
		t.Fatalf("leaders differ by %d", got)
	}
}

// TestRebalanceTakesFromEachTopic checks that Rebalance moves partitions of all topics to a new
// node, not only those of one topic.
func TestRebalanceTakesFromEachTopic(t *testing.T) {
	c := newCluster(t, "", "", "")
	for _, name := range []string{"a", "b", "c"} {
		c.do(metadata.CreateTopic{Name: name, Partitions: 12, Factor: 1})
	}
	c.register(4, "")
	c.rebalance(4)
	for topic := range c.Topics() {
		n := 0
		for p := range c.Partitions(topic) {
			if p.Targets[0] == 4 {
				n++
			}
		}
		if n != 3 {
			t.Errorf("topic %s gave %d of 12 partitions, want 3", topic.Name, n)
		}
	}
}

// TestRebalanceCountsPlannedMoves checks that each planned move is considered when the next one is
// chosen.
func TestRebalanceCountsPlannedMoves(t *testing.T) {
	c := newCluster(t, "")
	c.do(metadata.CreateTopic{Name: "a", Partitions: 4, Factor: 1})
	c.do(metadata.CreateTopic{Name: "b", Partitions: 4, Factor: 1})
	c.register(2, "")
	moves := c.Rebalance(10)
	count := map[metadata.TopicID]int{}
	for _, m := range moves.Moves {
		count[c.Partition(m.Group).Topic]++
	}
	if count[1] != 2 || count[2] != 2 {
		t.Fatalf("%d partitions of one topic, %d of the other: %+v", count[1], count[2], moves)
	}
}

func TestRebalanceIgnoresUnmovablePartitions(t *testing.T) {
	c := newCluster(t, "", "", "")
	c.do(metadata.CreateTopic{Name: "alone", Placement: [][]env.NodeID{{1}, {1}, {1}, {1}}, Unreplicated: true})
	if moves := c.Rebalance(10); moves != nil {
		t.Fatalf("an unreplicated partition was to move: %+v", moves)
	}
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{2}, {1}, {1}}})
	g := c.Topic("t").Group(0)
	c.do(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{1}}}})
	moves := c.Rebalance(10)
	if moves == nil {
		t.Fatal("nothing is to move")
	}
	for _, m := range moves.Moves {
		if m.Group == g {
			t.Fatalf("the plan moves a partition that is moving: %+v", moves)
		}
	}
	if moves := c.Rebalance(1); moves != nil {
		t.Fatalf("one moves already, and the limit is 1: %+v", moves)
	}
}

// TestPlanIsSkippedIfTargetsChanged checks that a plan does not replace targets that have changed
// since the plan was made.
func TestPlanIsSkippedIfTargetsChanged(t *testing.T) {
	c := newCluster(t, "", "", "")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}, {1}, {2}}})
	c.do(metadata.CreateTopic{Name: "gone", Placement: [][]env.NodeID{{1}}})
	c.do(metadata.DrainNode{Node: 1})
	plan, _ := c.Evacuate(10, metadata.None)
	first := c.Topic("t").Group(0)
	c.do(metadata.Reassign{Moves: []metadata.Move{{Group: first, Nodes: []env.NodeID{2}}}})
	c.do(metadata.DeleteTopic{Name: "gone"})
	if answer := c.do(*plan); answer != (metadata.Moved{Partitions: 1, Skipped: 2}) {
		t.Fatalf("%+v", answer)
	}
	if got := c.Partition(first).Targets; !slices.Equal(got, []env.NodeID{2}) {
		t.Fatalf("the plan overrode the user's move: %v", got)
	}
}

func TestEvacuateReportsStuckPartitions(t *testing.T) {
	c := newCluster(t, "", "", "")
	c.do(metadata.CreateTopic{Name: "alone", Placement: [][]env.NodeID{{1}}, Unreplicated: true})
	c.do(metadata.CreateTopic{Name: "wide", Partitions: 1, Factor: 3})
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2}}})
	c.do(metadata.RemoveNode{Node: 1, Force: true})
	moves, stuck := c.Evacuate(10, metadata.None)
	if moves == nil || len(moves.Moves) != 1 || len(stuck) != 2 {
		t.Fatalf("%+v, stuck %+v", moves, stuck)
	}
	for i, name := range []string{"alone", "wide"} {
		if got := c.TopicByID(stuck[i].Partition.Topic).Name; got != name || stuck[i].Why == "" {
			t.Errorf("stuck: %s, want %s: %s", got, name, stuck[i].Why)
		}
	}
}

// TestEvacuateSpreadsLeaders checks which replica becomes the preferred leader if the old one
// leaves: among the remaining replicas, the one whose node leads the fewest partitions. It must not
// be the new replica.
func TestEvacuateSpreadsLeaders(t *testing.T) {
	c := newCluster(t, "", "", "", "")
	var placement [][]env.NodeID
	for range 6 {
		placement = append(placement, []env.NodeID{1, 2, 3})
	}
	c.do(metadata.CreateTopic{Name: "t", Placement: placement})
	c.do(metadata.DrainNode{Node: 1})
	moves, _ := c.Evacuate(10, metadata.None)
	c.do(*moves)
	if got := c.spread(leaders); got != 0 {
		t.Fatalf("leaders differ by %d", got)
	}
}

// TestStuckPartitionUsesNoPlaces checks a partition that cannot move, because too few nodes are left.
// The planner may choose a node for it before it notices this. That node must not count as having one
// more replica. Otherwise the other partitions would move to the wrong nodes.
func TestStuckPartitionUsesNoPlaces(t *testing.T) {
	c := newCluster(t, "", "", "", "")
	c.do(metadata.CreateTopic{Name: "wide", Placement: [][]env.NodeID{{1, 2, 3}}})
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}})
	c.do(metadata.RemoveNode{Node: 1, Force: true})
	c.do(metadata.RemoveNode{Node: 2, Force: true})
	moves, stuck := c.Evacuate(10, metadata.None)
	if len(stuck) != 1 || moves == nil || !slices.Equal(moves.Moves[0].Nodes, []env.NodeID{4}) {
		t.Fatalf("%+v, stuck %+v", moves, stuck)
	}
}

func TestEvacuateLeavesDeletedTopicsAlone(t *testing.T) {
	c := newCluster(t, "", "")
	c.do(metadata.CreateTopic{Name: "old", Placement: [][]env.NodeID{{1}}})
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}})
	c.do(metadata.DeleteTopic{Name: "old"})
	c.do(metadata.DrainNode{Node: 1})
	if moves, stuck := c.Evacuate(10, metadata.None); moves == nil || len(moves.Moves) != 1 || moves.Moves[0].Group != 3 || stuck != nil {
		t.Fatalf("%+v, stuck %+v", moves, stuck)
	}
}

// TestEvacuateRedirectsMoves checks that partitions get other targets if a node is drained while
// they are moving to it. The limit on simultaneous moves must not prevent this, because these
// partitions are moving already.
func TestEvacuateRedirectsMoves(t *testing.T) {
	c := newCluster(t, "", "", "")
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}, {1}}})
	g := c.Topic("t").Group(0)
	c.do(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{2}}}})
	c.do(metadata.DrainNode{Node: 2})
	moves, _ := c.Evacuate(1, metadata.None)
	if moves == nil {
		t.Fatal("nothing is to move")
	}
	c.do(*moves)
	p := c.Partition(g)
	if p.Targets[0] != 3 || !slices.Equal(p.Before, []env.NodeID{1}) || !slices.Equal(p.Tried, []env.NodeID{2}) ||
		c.Load(2).Held != 1 {
		t.Fatalf("%+v", p)
	}
	c.settle()
	if c.Load(2).Held != 0 || c.Load(1).Held != 1 {
		t.Fatalf("held: %d, %d", c.Load(2).Held, c.Load(1).Held)
	}
}

// TestLostPartitionsDoNotCountTowardsLimit checks the limit on simultaneous moves. Partitions that
// have lost their quorum for good must not count towards it, because their moves never end.
func TestLostPartitionsDoNotCountTowardsLimit(t *testing.T) {
	c := newCluster(t, "", "", "", "")
	lost := make([][]env.NodeID, 10)
	for i := range lost {
		lost[i] = []env.NodeID{3}
	}
	c.do(metadata.CreateTopic{Name: "lost", Placement: lost})
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2, 3}}})
	c.do(metadata.RemoveNode{Node: 3, Force: true})
	for range 2 {
		if moves, _ := c.Evacuate(2, metadata.None); moves != nil {
			c.do(*moves)
		}
	}
	if p := c.Partition(c.Topic("t").Group(0)); !slices.Equal(p.Targets, []env.NodeID{1, 2, 4}) {
		t.Fatalf("%+v", p)
	}
}

// TestNodesThatMovesNeed checks for which nodes NeededForMoves returns an error while a replica of
// t/0 has to leave another node.
func TestNodesThatMovesNeed(t *testing.T) {
	on := func(nodes ...env.NodeID) metadata.Command {
		return metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{nodes}}
	}
	for name, c := range map[string]struct {
		nodes   int
		changes []metadata.Command
		want    []env.NodeID
	}{
		"no replica has to leave":        {3, []metadata.Command{on(1, 2)}, nil},
		"one node drains":                {3, []metadata.Command{on(1, 2), metadata.DrainNode{Node: 1}}, []env.NodeID{2, 3}},
		"one node is lost":               {4, []metadata.Command{on(1, 2, 3), metadata.RemoveNode{Node: 1, Force: true}}, []env.NodeID{2, 3, 4}},
		"one node drains, one is spare":  {4, []metadata.Command{on(1, 2), metadata.DrainNode{Node: 1}}, nil},
		"too few nodes are active":       {3, []metadata.Command{on(1, 2, 3), metadata.RemoveNode{Node: 1, Force: true}}, nil},
		"the topic was deleted":          {3, []metadata.Command{on(1, 2), metadata.DrainNode{Node: 1}, metadata.DeleteTopic{Name: "t"}}, nil},
		"the replica has a new place":    {3, []metadata.Command{on(1, 2), metadata.DrainNode{Node: 1}, metadata.Reassign{Moves: []metadata.Move{{Group: 2, Nodes: []env.NodeID{2, 3}}}}}, nil},
		"the draining of the node ended": {3, []metadata.Command{on(1, 2), metadata.DrainNode{Node: 1}, metadata.UndrainNode{Node: 1}}, nil},
	} {
		s := newCluster(t, make([]string, c.nodes)...)
		for _, command := range c.changes {
			s.do(command)
		}
		var needed []env.NodeID
		for n := range s.Nodes() {
			if s.NeededForMoves(n.ID) != nil {
				needed = append(needed, n.ID)
			}
		}
		if !slices.Equal(needed, c.want) {
			t.Errorf("%s: the moves need nodes %v, want %v", name, needed, c.want)
		}
	}
}

// TestMovesWithoutRoom checks that RoomForMoves returns an error only if a new replica would keep
// another one from leaving its node.
func TestMovesWithoutRoom(t *testing.T) {
	for name, c := range map[string]struct {
		nodes  int
		moveTo []env.NodeID
		room   bool
	}{
		"all nodes, one of them draining":       {3, []env.NodeID{1, 2, 3}, false},
		"as many replicas as before":            {3, []env.NodeID{2, 3}, true},
		"the old nodes":                         {3, []env.NodeID{1, 2}, true},
		"a fourth node can take the replica":    {4, []env.NodeID{1, 2, 3}, true},
		"more replicas, all on active nodes":    {4, []env.NodeID{2, 3, 4}, true},
		"a partition that the cluster has lost": {3, nil, true},
	} {
		s := newCluster(t, make([]string, c.nodes)...)
		s.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2}}})
		s.do(metadata.DrainNode{Node: 1})
		move := metadata.Move{Group: s.Topic("t").Group(0), Nodes: c.moveTo}
		if c.moveTo == nil {
			move = metadata.Move{Group: 99, Nodes: []env.NodeID{1, 2, 3}}
		}
		if bad := s.RoomForMoves(metadata.Reassign{Moves: []metadata.Move{move}}); (bad == nil) != c.room {
			t.Errorf("%s: %v", name, bad)
		}
	}
}

// TestCancelledMovesWithoutRoom checks that a move to fewer nodes cannot be cancelled if this would bring
// a replica back to a node that drains, and no other node has room for it.
func TestCancelledMovesWithoutRoom(t *testing.T) {
	s := newCluster(t, make([]string, 3)...)
	s.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2, 3}}})
	group := s.Topic("t").Group(0)
	cancel := metadata.CancelReassign{Groups: []env.GroupID{group}}
	if s.Grows(cancel) {
		t.Error("there is nothing to cancel")
	}
	s.do(metadata.Reassign{Moves: []metadata.Move{{Group: group, Nodes: []env.NodeID{2, 3}}}})
	if bad := s.RoomForMoves(cancel); bad != nil || !s.Grows(cancel) {
		t.Errorf("no node drains: %v", bad)
	}
	s.do(metadata.DrainNode{Node: 1})
	if s.RoomForMoves(cancel) == nil {
		t.Error("node 1 drains, but would get its replica back")
	}
}
