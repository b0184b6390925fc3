package judge

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestNewTopicsAreSpreadEvenly checks that the oracle accepts all topics that the metadata places, for any racks.
func TestNewTopicsAreSpreadEvenly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, err := metadata.New(metadata.Genesis{Cluster: 1})
		do := func(c metadata.Command) {
			if err == nil {
				s, _, err = s.Do(s.Version()+1, c)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		racks := rapid.SliceOfN(rapid.IntRange(0, 4), 1, 8).Draw(t, "racks")
		for i, rack := range racks {
			do(metadata.RegisterNode{Node: env.NodeID(i + 1), Rack: fmt.Sprint(rack), Disk: uint64(i + 1), Incarnation: 1})
		}
		for i := range 3 {
			name := fmt.Sprint("t", i)
			do(metadata.CreateTopic{Name: name, Partitions: rapid.Int32Range(1, 20).Draw(t, "partitions"), Factor: rapid.Int32Range(1, int32(min(len(racks), 5))).Draw(t, "factor")})
			at := newPlaces(s)
			for p := range s.Partitions(s.Topic(name)) {
				at.add(p.Targets)
			}
			if problem := at.uneven(); problem != "" {
				t.Fatalf("%s: %s", name, problem)
			}
		}
	})
}

// TestRebalancedTopicsAreSpreadEvenly checks that the oracle accepts what State.Rebalance makes of any placement.
func TestRebalancedTopicsAreSpreadEvenly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, err := metadata.New(metadata.Genesis{Cluster: 1})
		do := func(c metadata.Command) {
			if err == nil {
				s, _, err = s.Do(s.Version()+1, c)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		var all []env.NodeID
		for i, rack := range rapid.SliceOfN(rapid.IntRange(0, 4), 1, 8).Draw(t, "racks") {
			all = append(all, env.NodeID(i+1))
			do(metadata.RegisterNode{Node: env.NodeID(i + 1), Rack: fmt.Sprint(rack), Disk: uint64(i + 1), Incarnation: 1})
		}
		for i := range rapid.IntRange(1, 3).Draw(t, "topics") {
			factor := rapid.IntRange(1, min(len(all), 5)).Draw(t, "factor")
			var placement [][]env.NodeID
			for range rapid.IntRange(1, 12).Draw(t, "partitions") {
				placement = append(placement, rapid.Permutation(all).Draw(t, "nodes")[:factor])
			}
			do(metadata.CreateTopic{Name: fmt.Sprint("t", i), Placement: placement})
		}
		limit := rapid.IntRange(1, 8).Draw(t, "limit")
		for round := 0; ; round++ {
			moves := s.Rebalance(limit)
			if moves == nil {
				break
			}
			if do(*moves); round > 500 {
				t.Fatal("it never ends")
			}
			for _, m := range moves.Moves {
				if p := s.Partition(m.Group); p.Moving() {
					do(metadata.Settled{
						Group: p.Group, Nodes: p.Targets, ConfigIndex: p.Settled + 1, TargetsVersion: p.TargetsVersion,
					})
				}
			}
		}
		if problem := unbalanced(s); problem != "" {
			t.Fatal(problem)
		}
	})
}

// TestUnevenPlacesAreFound checks that the oracle objects to partitions that could be spread better.
func TestUnevenPlacesAreFound(t *testing.T) {
	s, err := metadata.New(metadata.Genesis{Cluster: 1})
	for i, rack := range []string{"a", "a", "b", "b"} {
		if err == nil {
			s, _, err = s.Do(s.Version()+1, metadata.RegisterNode{Node: env.NodeID(i + 1), Rack: rack, Disk: uint64(i + 1), Incarnation: 1})
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		uneven bool
		nodes  [][]env.NodeID
	}{
		"even":                     {false, [][]env.NodeID{{1, 3}, {4, 2}}},
		"two in one rack":          {true, [][]env.NodeID{{1, 2}}},
		"two nodes have nothing":   {true, [][]env.NodeID{{1, 3}, {3, 1}}},
		"two nodes lead nothing":   {true, [][]env.NodeID{{1, 3}, {1, 4}, {2, 4}, {2, 3}, {1, 4}, {1, 3}, {2, 4}, {2, 3}}},
		"a replica is there twice": {true, [][]env.NodeID{{1, 1}}},
	} {
		at := newPlaces(s)
		for _, nodes := range c.nodes {
			at.add(nodes)
		}
		if problem := at.uneven(); (problem != "") != c.uneven {
			t.Errorf("%s: %q", name, problem)
		}
	}
}
