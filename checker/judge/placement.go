package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// oraclePlacement is the oracle for the nodes on which partitions are.
var oraclePlacement = runs.Declare(runs.Managed, checker.Oracle{
	Name: "even-placement", About: "the replicas of a new partition are in as many racks as possible, and those of a new topic and its preferred leaders are spread evenly over the nodes that respond; a cluster that rebalances itself becomes even, and then moves nothing more",
	Meaning: "Some nodes have more replicas of a new topic than others, a partition has several replicas in one rack or on one node without need, or rebalancing does not end or left the cluster uneven.",
})

// Placement has the oracles for topics, and for the nodes on which their partitions are.
type Placement struct{ *Judge }

var (
	// recentlySilent lasts as long as the controller may avoid a node that was silent.
	recentlySilent = excuse.Declare(excuse.Excuse{
		Name: "recently-silent", Oracles: []string{oraclePlacement},
		When: "a fault was in force, or a node joined or left, before a topic was created", For: 20 * time.Second,
	})
	nodeLeaves = excuse.Declare(excuse.Excuse{
		Name: "node-leaves", Oracles: []string{oraclePlacement, oracleFactor},
		When: "a node began to leave the cluster while a topic was created; the topic must have as many replicas as the other nodes allow", Until: "the next topic is created",
	})
)

// JudgePlacement checks where the partitions of a new topic are. It must be called before any of them moves.
func (c *Placement) JudgePlacement(s *metadata.State, t *metadata.Topic) {
	if t == nil || t.Deleting || t.Unreplicated {
		return
	}
	if !c.found.Allows(oraclePlacement, recentlySilent, c.Now()-cmp.Or(c.Deadlines.steadySince, c.Now()), 0) {
		c.JudgeSpread(s, t)
	}
}

// calmFor is how long a balanced cluster must leave its partitions where they are. The controller plans moves every
// second if the metadata has changed.
const calmFor = sim.Time(3 * time.Second)

// Balanced reports whether the controller has spread all partitions evenly and moves none any more. If it has not, and
// the deadline has passed, that is a violation. The wait for this has begun at the given time.
func (c *Placement) Balanced(s *metadata.State, begun, deadline sim.Time) bool {
	problem := unbalanced(s)
	if problem == "" && c.Now()-c.MovedNs >= calmFor {
		c.found.Rule(oraclePlacement, "")
		return true
	}
	if c.Now() >= deadline {
		c.found.Rule(oraclePlacement, fmt.Sprintf("the controller has not rebalanced the cluster within %v: %s",
			time.Duration(deadline-begun), cmp.Or(problem, "it still moves partitions, although they are spread evenly")))
	}
	return false
}

// unbalanced returns how the partitions of the cluster could be spread more evenly, or "".
func unbalanced(s *metadata.State) string {
	at := newPlaces(s)
	at.across = true
	for t := range s.Topics() {
		for p := range s.Partitions(t) {
			at.count(p.Targets)
			inactive := func(id env.NodeID) bool { n, _ := s.Node(id); return n.State != metadata.Active }
			if !p.Unreplicated && !slices.ContainsFunc(p.Targets, inactive) {
				at.partitions = append(at.partitions, p.Targets)
			}
		}
	}
	return at.uneven()
}

// JudgeSpread checks the partitions of a topic that was created while all nodes responded.
func (c *Placement) JudgeSpread(s *metadata.State, t *metadata.Topic) {
	at := newPlaces(s)
	for p := range s.Partitions(t) {
		var nodes []env.NodeID
		for _, o := range p.Genesis {
			if n, _ := s.Node(o.Node); c.found.Excuses(oraclePlacement, nodeLeaves, n.State != metadata.Active) {
				return // the node was active a moment ago
			}
			nodes = append(nodes, o.Node)
		}
		at.add(nodes)
	}
	problem := at.uneven()
	if problem != "" {
		problem = fmt.Sprintf("topic %s with %d partitions: %s", t.Name, t.Partitions(), problem)
	} else if t.Partitions() == 1 && t.FirstFactor >= len(at.nodes) {
		return // the controller had no choice
	}
	c.found.Rule(oraclePlacement, problem)
}

// places says on which nodes some partitions are.
type places struct {
	nodes      []metadata.Node // the active nodes
	partitions [][]env.NodeID  // the nodes of each partition, the preferred leader first
	replicas   map[env.NodeID]int
	leaders    map[env.NodeID]int
	racks      map[env.NodeID]string
	across     bool // whether replicas must be spread evenly over all nodes, and not only over those of each rack
}

func newPlaces(s *metadata.State) *places {
	at := &places{replicas: map[env.NodeID]int{}, leaders: map[env.NodeID]int{}, racks: map[env.NodeID]string{}}
	for n := range s.Nodes() {
		if at.racks[n.ID] = n.Rack; n.State == metadata.Active {
			at.nodes = append(at.nodes, n)
		}
	}
	at.across = at.equalRacks()
	return at
}

// equalRacks reports whether all racks have the same number of active nodes. Otherwise, the nodes of small racks
// get more replicas of a new topic, because the replicas of each partition are in as many racks as possible.
func (at *places) equalRacks() bool {
	size := map[string]int{}
	for _, n := range at.nodes {
		size[n.Rack]++
	}
	return !slices.ContainsFunc(at.nodes, func(n metadata.Node) bool { return size[n.Rack] != size[at.nodes[0].Rack] })
}

func (at *places) add(nodes []env.NodeID) {
	at.partitions = append(at.partitions, nodes)
	at.count(nodes)
}

// count adds a partition to the numbers of leaders and replicas.
func (at *places) count(nodes []env.NodeID) {
	at.leaders[nodes[0]]++
	for _, n := range nodes {
		at.replicas[n]++
	}
}

// uneven returns a change that would spread the partitions more evenly, or "". It tries to move each single
// replica to each other node, and to give each partition another preferred leader.
func (at *places) uneven() string {
	for _, nodes := range at.partitions {
		for i, from := range nodes {
			if slices.Contains(nodes[:i], from) {
				return fmt.Sprintf("a partition is on nodes %v", nodes)
			}
			for _, to := range at.nodes {
				if problem := at.better(nodes, i, to.ID); problem != "" {
					return problem
				}
			}
		}
	}
	return ""
}

// better returns why replica i of a partition should be on another node, or "".
func (at *places) better(nodes []env.NodeID, i int, to env.NodeID) string {
	from := nodes[i]
	if slices.Contains(nodes, to) {
		if i == 0 && at.leaders[from]-at.leaders[to] > 1 {
			return fmt.Sprintf("node %d leads %d partitions, and node %d, which could lead one of them, only %d", from, at.leaders[from], to, at.leaders[to])
		}
		return ""
	}
	moved := slices.Clone(nodes)
	moved[i] = to
	switch now, then := at.together(nodes), at.together(moved); {
	case then < now:
		return fmt.Sprintf("a partition is on nodes %v, but fewer of its replicas would share a rack on nodes %v", nodes, moved)
	case then == now && at.replicas[from]-at.replicas[to] > 1 && (at.across || at.racks[from] == at.racks[to]):
		return fmt.Sprintf("node %d has %d replicas, and node %d, to which one could move, only %d", from, at.replicas[from], to, at.replicas[to])
	}
	return ""
}

// together counts the pairs of nodes that are in the same rack.
func (at *places) together(nodes []env.NodeID) (pairs int) {
	for i, a := range nodes {
		for _, b := range nodes[:i] {
			if at.racks[a] == at.racks[b] {
				pairs++
			}
		}
	}
	return pairs
}
