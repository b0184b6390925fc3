package hosting_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// life returns the number with which node n registers its disk. A real node draws a new number when
// the disk is formatted (see journal.Journal.Life).
func life(n env.NodeID) uint64 { return 1000 + uint64(n) }

// cluster returns the metadata of a cluster with the active nodes 1 to n.
func cluster(t interface{ Fatal(...any) }, nodes int) *metadata.State {
	s, err := metadata.New(metadata.Genesis{Cluster: 7})
	if err != nil {
		t.Fatal(err)
	}
	for n := range env.NodeID(nodes) {
		s = after(t, s, metadata.RegisterNode{Node: n + 1, Address: "a", Disk: life(n + 1), Incarnation: 1})
	}
	return s
}

func after(t interface{ Fatal(...any) }, s *metadata.State, c metadata.Command) *metadata.State {
	next, _, err := s.Do(s.Version()+1, c)
	if err != nil {
		t.Fatal(err)
	}
	return next
}

// node is a simulated node that carries out plans as package engine does.
type node struct {
	place  hosting.Place
	hosted map[env.GroupID]hosting.Hosted
}

func (n *node) list() []hosting.Hosted {
	var out []hosting.Hosted
	for _, h := range n.hosted {
		out = append(out, h)
	}
	slices.SortFunc(out, func(a, b hosting.Hosted) int { return int(a.Group) - int(b.Group) })
	return out
}

// step makes a plan from the state s and carries it out. It reports whether anything changed.
func (n *node) step(t *rapid.T, s *metadata.State, limit int) bool {
	plan := hosting.Next(s, n.place, n.list(), limit)
	for _, b := range plan.Begin {
		if _, there := n.hosted[b.Group]; there {
			t.Fatalf("group %d begins twice", b.Group)
		}
		if b.Replica != 0 && b.Group <= n.place.Born {
			t.Fatalf("group %d begins with replica %d, and %d was born", b.Group, b.Replica, n.place.Born)
		}
		if b.Replica != 0 {
			n.place.Born = b.Group
		}
		n.hosted[b.Group] = hosting.Hosted{Group: b.Group, Vacant: b.Replica == 0}
	}
	for _, g := range plan.End {
		if h := n.hosted[g]; !h.Vacant && !h.Silent && s.Verdict(g) != metadata.Drop {
			t.Fatalf("group %d ends with a healthy replica", g)
		}
		delete(n.hosted, g)
	}
	if len(plan.Begin) > limit || len(plan.End) > limit {
		t.Fatalf("a plan of %d and %d groups, the limit is %d", len(plan.Begin), len(plan.End), limit)
	}
	return len(plan.Begin)+len(plan.End) > 0
}

// TestPlansConverge checks that a node ends up with the right groups, even if it carries out plans
// that were made from outdated states. The test creates and deletes topics and moves partitions.
// Then the node gets the newest state, and its groups add and remove members accordingly. In the
// end the node must host exactly the partitions assigned to it.
func TestPlansConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := cluster(t, 5)
		states := []*metadata.State{s}
		me := &node{place: hosting.Place{Node: 1, Life: life(1)}, hosted: map[env.GroupID]hosting.Hosted{}}
		names := []string{"a", "b", "c"}
		for range rapid.IntRange(1, 30).Draw(t, "changes") {
			which := rapid.IntRange(0, len(names)-1).Draw(t, "topic")
			name := names[which]
			var c metadata.Command
			switch topic := s.Topic(name); {
			case topic == nil:
				c = metadata.CreateTopic{Name: name, Partitions: 3, Factor: 2}
			case rapid.Bool().Draw(t, "delete"):
				c = metadata.DeleteTopic{Name: name}
				// In this test, no node reports that it has deleted the files. So the name of the
				// deleted topic stays in use, and the next topic needs another name.
				names[which] += "x"
			default:
				to := rapid.Permutation([]env.NodeID{1, 2, 3, 4, 5}).Draw(t, "nodes")[:2]
				c = metadata.Reassign{Moves: []metadata.Move{{Group: topic.Group(0), Nodes: to}}}
			}
			s = after(t, s, c)
			states = append(states, s)
			me.step(t, states[rapid.IntRange(0, len(states)-1).Draw(t, "state")], rapid.IntRange(1, 4).Draw(t, "limit"))
		}
		for range 100 {
			for g, h := range me.hosted {
				p := s.Partition(g)
				// If the node is no longer a target replica, the group's leader removes its replica.
				// There is no leader in this test, so the test itself marks the replica as removed.
				h.Vacant = p != nil && !slices.Contains(p.Targets, 1)
				me.hosted[g] = h
			}
			if !me.step(t, s, 2) {
				break
			}
		}
		for p := range s.GroupsOn(1) {
			_, there := me.hosted[p.Group]
			if isTarget := s.Verdict(p.Group) == metadata.Keep && slices.Contains(p.Targets, 1); there != isTarget {
				t.Fatalf("group %d: hosted %t, target replica %t", p.Group, there, isTarget)
			}
		}
	})
}

// TestFirstReplica checks which id a node gives to its replica of a group. When the group was created,
// the metadata chose an id for each of its first replicas. The node uses this id only if it cannot have
// been used before. Otherwise it must ask the group for a new one (id 0).
func TestFirstReplica(t *testing.T) {
	s := after(t, cluster(t, 3), metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{2, 1}}})
	for name, c := range map[string]struct {
		place hosting.Place
		want  env.ReplicaID
	}{
		"never began":           {hosting.Place{Node: 1, Life: life(1), Born: 1}, 2},
		"began, and ended":      {hosting.Place{Node: 1, Life: life(1), Born: 2}, 0},
		"began a later one":     {hosting.Place{Node: 1, Life: life(1), Born: 9}, 0},
		"another life since":    {hosting.Place{Node: 1, Life: 5, Born: 1}, 0},
		"the other one's place": {hosting.Place{Node: 2, Life: life(2), Born: 1}, 1},
	} {
		plan := hosting.Next(s, c.place, nil, 9)
		if len(plan.Begin) != 1 || plan.Begin[0].Replica != c.want {
			t.Errorf("%s: %+v, want replica %d", name, plan.Begin, c.want)
		}
	}
	if plan := hosting.Next(s, hosting.Place{Node: 3, Life: life(3)}, nil, 9); len(plan.Begin) != 0 {
		t.Errorf("a node without a part in it: %+v", plan)
	}
}

// TestUnreplicatedBegins checks that a node starts an unreplicated log only once on the same disk,
// unless the disk is formatted again. It must remove the log only after its topic was deleted.
func TestUnreplicatedBegins(t *testing.T) {
	s := after(t, cluster(t, 2), metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1}}, Unreplicated: true})
	here := []hosting.Hosted{{Group: 2}}
	for name, c := range map[string]struct {
		place hosting.Place
		has   []hosting.Hosted
		want  []hosting.Begin
	}{
		"never began":       {hosting.Place{Node: 1, Life: life(1)}, nil, []hosting.Begin{{Group: 2, Replica: hosting.Alone}}},
		"on another disk":   {hosting.Place{Node: 1, Life: 5}, nil, []hosting.Begin{{Group: 2, Replica: hosting.Alone}}},
		"is here":           {hosting.Place{Node: 1, Life: life(1), Born: 2}, here, nil},
		"began, and is not": {hosting.Place{Node: 1, Life: life(1), Born: 2}, nil, nil},
		"is elsewhere":      {hosting.Place{Node: 2, Life: life(2)}, nil, nil},
	} {
		plan := hosting.Next(s, c.place, c.has, 9)
		if !slices.Equal(plan.Begin, c.want) || len(plan.End)+len(plan.Absent) != 0 {
			t.Errorf("%s: %+v, want %+v to begin", name, plan, c.want)
		}
	}
	plan := hosting.Next(after(t, s, metadata.DeleteTopic{Name: "a"}), hosting.Place{Node: 1, Life: life(1), Born: 2}, here, 9)
	if !slices.Equal(plan.End, []env.GroupID{2}) {
		t.Errorf("its topic was deleted: %+v", plan)
	}
}

// TestAbsent checks that a node reports a replica that it has lost, if the group may still have the
// replica as a member. In this test, a partition is moving from node 1 to node 4, and node 1 gets a
// new, empty disk before the move has ended.
func TestAbsent(t *testing.T) {
	s := after(t, cluster(t, 4), metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2, 3}}})
	s = after(t, s, metadata.Reassign{Moves: []metadata.Move{{Group: 2, Nodes: []env.NodeID{2, 3, 4}}}})
	plan := hosting.Next(s, hosting.Place{Node: 1, Life: 5}, nil, 9)
	if !slices.Equal(plan.Absent, []env.GroupID{2}) || len(plan.Begin) != 0 {
		t.Errorf("%+v", plan)
	}
}

func TestMetadataTargets(t *testing.T) {
	members := func(voters int, learners ...env.NodeID) membership.State {
		var m []membership.Member
		for i := range voters {
			m = append(m, membership.Member{ID: env.ReplicaID(i + 1), Node: env.NodeID(i + 1)})
		}
		for _, n := range learners {
			m = append(m, membership.Member{ID: env.ReplicaID(n), Node: n, Learner: true})
		}
		return membership.Genesis(m)
	}
	unknown, _ := metadata.New(metadata.Genesis{Cluster: 7})
	four := cluster(t, 4)
	draining := after(t, four, metadata.DrainNode{Node: 1})
	gone := after(t, draining, metadata.RemoveNode{Node: 1})
	racks := after(t, cluster(t, 2), metadata.RegisterNode{Node: 3, Address: "a", Disk: 3, Incarnation: 1})
	racks = after(t, racks, metadata.RegisterNode{Node: 4, Address: "a", Rack: "other", Disk: 4, Incarnation: 1})
	machines, _ := metadata.New(metadata.Genesis{Cluster: 7}) // three machines with four nodes each
	for id := range env.NodeID(12) {
		machines = after(t, machines, metadata.RegisterNode{Node: id + 1, Address: "a", Rack: fmt.Sprint(id / 4), Disk: uint64(id + 1), Incarnation: 1})
	}
	for name, c := range map[string]struct {
		s                *metadata.State
		members          membership.State
		voters, learners []env.NodeID
		silent           []env.NodeID
	}{
		"nobody has registered": {unknown, members(3, 4), []env.NodeID{1, 2, 3}, []env.NodeID{4}, nil},
		"all as they were":      {four, members(3, 4), []env.NodeID{1, 2, 3}, []env.NodeID{4}, nil},
		"five of five":          {cluster(t, 5), members(3, 4, 5), []env.NodeID{1, 2, 3, 4, 5}, nil, nil},
		"one drains":            {draining, members(3, 4), []env.NodeID{2, 3, 4}, []env.NodeID{1}, nil},
		"one is gone":           {gone, members(3, 4), []env.NodeID{2, 3, 4}, nil, nil},
		"another rack":          {racks, members(2, 3, 4), []env.NodeID{1, 2, 4}, []env.NodeID{3}, nil},
		"one machine votes":     {machines, members(5, 6, 7, 8, 9, 10, 11, 12), []env.NodeID{1, 2, 5, 6, 9}, []env.NodeID{3, 4, 7, 8, 10, 11, 12}, nil},
		"a silent voter":        {four, members(3, 4), []env.NodeID{1, 3, 4}, []env.NodeID{2}, []env.NodeID{2}},
		"nobody in its place":   {four, members(3, 4), []env.NodeID{1, 2, 3}, []env.NodeID{4}, []env.NodeID{2, 4}},
		"silent, and no member": {four, members(3), []env.NodeID{1, 2, 3}, nil, []env.NodeID{4}},
		"a silent one of five":  {cluster(t, 5), members(5), []env.NodeID{1, 2, 3, 4, 5}, nil, []env.NodeID{5}},
		"it never voted":        {cluster(t, 5), members(3, 4, 5), []env.NodeID{1, 2, 3}, []env.NodeID{4, 5}, []env.NodeID{5}},
		"a second node":         {cluster(t, 2), members(1, 2), []env.NodeID{1}, []env.NodeID{2}, nil},
		"two that both vote":    {cluster(t, 2), members(2), []env.NodeID{1}, []env.NodeID{2}, nil},
		"a third, not yet up":   {cluster(t, 3), members(1, 2, 3), []env.NodeID{1}, []env.NodeID{2, 3}, []env.NodeID{3}},
	} {
		voters, learners := hosting.MetadataTargets(c.s, c.members, func(n env.NodeID) bool {
			return slices.Contains(c.silent, n)
		})
		if !slices.Equal(voters, c.voters) || !slices.Equal(learners, c.learners) {
			t.Errorf("%s: voters %v, learners %v; want %v and %v", name, voters, learners, c.voters, c.learners)
		}
	}
}

// TestMetadataTargetsSettle checks that voters do not move back and forth: after the group has followed its targets,
// MetadataTargets wants the same voters again, and also when silent nodes respond again and fall silent again.
func TestMetadataTargetsSettle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, _ := metadata.New(metadata.Genesis{Cluster: 7})
		var all []membership.Member
		var flapping []env.NodeID
		for id := range env.NodeID(rapid.IntRange(1, 12).Draw(t, "nodes")) {
			c := metadata.RegisterNode{Node: id + 1, Address: "a", Rack: rapid.SampledFrom([]string{"", "a", "b", "c", "d"}).Draw(t, "rack"), Disk: uint64(id + 1), Incarnation: 1}
			next, _, err := s.Do(s.Version()+1, c)
			if err != nil {
				t.Fatal(err)
			}
			s = next
			all = append(all, membership.Member{ID: env.ReplicaID(id + 1), Node: id + 1, Learner: id > 0 && rapid.Bool().Draw(t, "learner")})
			if rapid.IntRange(0, 3).Draw(t, "flaps") == 0 {
				flapping = append(flapping, id+1)
			}
		}
		follow := func(silent bool) (voters []env.NodeID) {
			voters, _ = hosting.MetadataTargets(s, membership.Genesis(all), func(id env.NodeID) bool {
				return silent && slices.Contains(flapping, id)
			})
			for i := range all {
				all[i].Learner = !slices.Contains(voters, all[i].Node)
			}
			return voters
		}
		for _, silent := range []bool{false, true, false, true, false} {
			if first, second := follow(silent), follow(silent); !slices.Equal(first, second) {
				t.Fatalf("the voters %v move to %v, although nothing has changed", first, second)
			}
		}
	})
}

func TestLateNodes(t *testing.T) {
	members := membership.Genesis([]membership.Member{{ID: 1, Node: 1}, {ID: 3, Node: 3}})
	silent := func(id env.NodeID) bool { return id == 5 }
	// LateNodes must leave out nodes 1 and 2, which have registered, node 3, which is a member, and
	// node 5, which is silent.
	got := hosting.LateNodes(cluster(t, 2), members, []env.NodeID{1, 2, 3, 4, 5}, silent)
	if want := []env.NodeID{4}; !slices.Equal(got, want) {
		t.Errorf("late nodes %v, want %v", got, want)
	}
}
