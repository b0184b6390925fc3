package metadata

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
)

// sample returns a state with two topics. Topic t has groups 2 and 3 on nodes 1 and 2, and group 2
// is moving. Topic old has group 4 and is being deleted.
func sample(t *testing.T) *State {
	t.Helper()
	s, err := New(Genesis{Cluster: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []Command{
		RegisterNode{Node: 1, Disk: 1, Incarnation: 1},
		RegisterNode{Node: 2, Disk: 2, Incarnation: 1},
		RegisterNode{Node: 3, Disk: 3, Incarnation: 1},
		CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2}, {2, 1}}, Configs: []Setting{{MinISR, 1}}},
		CreateTopic{Name: "old", Placement: [][]env.NodeID{{1, 2}}},
		DeleteTopic{Name: "old"},
		Reassign{Moves: []Move{{Group: 2, Nodes: []env.NodeID{1, 3}}}},
	} {
		if s, _, err = s.Do(s.Version()+1, c); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// TestDecodeRefusesContradictions checks that Decode refuses a state that is encoded correctly but
// breaks an invariant, and that the error gives the reason.
func TestDecodeRefusesContradictions(t *testing.T) {
	partition := func(g env.GroupID, change func(p *Partition)) func(s *State, e *edit) {
		return func(s *State, e *edit) {
			p := *s.Partition(g)
			change(&p)
			s.groups.set(e, uint64(g), &p)
		}
	}
	topic := func(id TopicID, change func(t *Topic)) func(s *State, e *edit) {
		return func(s *State, e *edit) {
			t := *s.TopicByID(id)
			change(&t)
			s.topics.set(e, uint64(id), &t)
		}
	}
	node := func(change func(n *Node)) func(s *State, e *edit) {
		return func(s *State, e *edit) {
			r, _ := s.nodes.get(2)
			own := *r
			change(&own.node)
			s.nodes.set(e, 2, &own)
		}
	}
	for says, change := range map[string]func(s *State, e *edit){
		"cluster 0":                            func(s *State, _ *edit) { s.cluster = 0 },
		"batches of 60":                        func(s *State, _ *edit) { s.maxMessage = 60 },
		"a counter is 0":                       func(s *State, _ *edit) { s.nextTopic = 0 },
		"no default of retention.ms":           func(s *State, _ *edit) { s.defaults = s.defaults.with(nil, []Key{RetentionMs}) },
		"a default of segment.ms":              func(s *State, _ *edit) { s.defaults = s.defaults.with([]Setting{SegmentMs.Default()}, nil) },
		"min.insync.replicas is 10":            func(s *State, _ *edit) { s.defaults.values[MinISR] = 10 },
		"node 1 follows 1":                     node(func(n *Node) { n.ID = 1 }),
		"state 5":                              node(func(n *Node) { n.State = 5 }),
		"node 2 is active without a disk":      node(func(n *Node) { n.Disk, n.Incarnation = 0, 0 }),
		"topic 1 follows 1":                    topic(2, func(t *Topic) { t.ID = 1 }),
		"the next is 3":                        topic(2, func(t *Topic) { t.ID = 3 }),
		"topic t is there twice":               topic(2, func(t *Topic) { t.Name, t.Deleting = "t", false }),
		"topic t: the replication factor is 0": topic(1, func(t *Topic) { t.FirstFactor = 0 }),
		"topic t is unreplicated":              topic(1, func(t *Topic) { t.Unreplicated = true }),
		"is unreplicated, and moves":           topic(2, func(t *Topic) { t.Unreplicated = true; t.FirstFactor = 1 }),
		"groups out of order":                  topic(1, func(t *Topic) { t.runs = []run{{2, 1}, {3, 1}} }),
		"groups beyond the next, 5":            topic(1, func(t *Topic) { t.runs = []run{{2, 4}} }),
		"topic t has no partitions":            topic(1, func(t *Topic) { t.runs = nil }),
		"group 3 is there twice":               topic(2, func(t *Topic) { t.runs = []run{{3, 1}} }),
		"t/1 is gone":                          func(s *State, e *edit) { s.groups.remove(e, 3) },
		"topic old has no partition left":      func(s *State, e *edit) { s.groups.remove(e, 4) },
		"group 3: node 9 is unknown":           partition(3, func(p *Partition) { p.Targets = []env.NodeID{9, 1} }),
		"group 3: node 2 is unknown or nam":    partition(3, func(p *Partition) { p.Targets = []env.NodeID{2, 2} }),
		"group 3: 0 and 0 replicas":            partition(3, func(p *Partition) { p.Targets = nil }),
		"group 3 tried nodes without":          partition(3, func(p *Partition) { p.Tried = []env.NodeID{3} }),
		"group 2: node 1 is in two":            partition(2, func(p *Partition) { p.Tried = []env.NodeID{1} }),
		"group 4: nodes out of order":          partition(4, func(p *Partition) { p.Dropped = []env.NodeID{2, 1} }),
		"group 4: all nodes have dropped":      partition(4, func(p *Partition) { p.Dropped = []env.NodeID{1, 2} }),
		"group 4: node 3 cannot have":          partition(4, func(p *Partition) { p.Dropped = []env.NodeID{3} }),
		"group 3: node 1 cannot have":          partition(3, func(p *Partition) { p.Dropped = []env.NodeID{1} }),
		"group 3 has no origin":                partition(3, func(p *Partition) { p.Genesis = nil }),
	} {
		s := *sample(t)
		change(&s, new(edit))
		if got, err := Decode(s.Append(nil)); !errors.Is(err, ErrMalformed) || got != nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want %q", err, says)
		}
	}
	if _, err := Decode(sample(t).Append(nil)); err != nil {
		t.Errorf("unchanged: %v", err)
	}
}

// TestDecodeRefusesUnorderedSettings checks that equal states have equal encodings: Decode refuses
// settings in another order.
func TestDecodeRefusesUnorderedSettings(t *testing.T) {
	s := sample(t)
	ordered := s.defaults.List()
	reversed := slices.Clone(ordered)
	slices.Reverse(reversed)
	b := bytes.Replace(s.Append(nil), appendSettings(nil, ordered), appendSettings(nil, reversed), 1)
	if _, err := Decode(b); !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), "out of order") {
		t.Errorf("%v", err)
	}
}

// TestMinISRAboveTheReplicas checks that a state loads in which a partition has fewer replicas than
// min.insync.replicas, and that the setting is in force as far as the replicas allow.
func TestMinISRAboveTheReplicas(t *testing.T) {
	s := sample(t)
	do := func(c Command) {
		t.Helper()
		next, _, err := s.Do(s.Version()+1, c)
		if err == nil {
			s, err = Decode(next.Append(nil))
		}
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
	}
	all := []env.NodeID{1, 2, 3}
	grow := func(g env.GroupID) {
		do(Reassign{Moves: []Move{{Group: g, Nodes: all}}})
		do(Settled{Group: g, Nodes: all, ConfigIndex: 9, TargetsVersion: s.Version()})
	}
	inForce := func(g env.GroupID) int64 { return s.ConfigsOf(s.Partition(g)).values[MinISR] }
	do(CreateTopic{Name: "grown", Partitions: 1, Factor: 1})
	grow(5)
	do(AlterTopic{Name: "grown", Set: []Setting{{MinISR, 2}}})
	do(AddPartitions{Name: "grown", Total: 2})
	if inForce(5) != 2 || inForce(6) != 1 {
		t.Fatalf("%d is in force with three replicas, and %d with one", inForce(5), inForce(6))
	}
	if grow(6); inForce(6) != 2 {
		t.Errorf("%d is in force after the partition has got three replicas", inForce(6))
	}
}
