package metadata

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// nodeLoads counts the replicas on each active node and in each rack. Placement uses these counts.
type nodeLoads struct {
	nodes     []nodeLoad // ordered by node id
	racks     []rackLoad // ordered by the lowest node id in each rack
	weight    int        // 1 if the replicas of one topic are also counted (countTopic), otherwise 0
	useSilent bool       // whether silent nodes may get replicas of the partition that is being placed
}

// nodeLoad counts the partitions that should have a replica on an active node.
type nodeLoad struct {
	node            env.NodeID
	rack            int
	ofTopic, all    int  // replicas on the node: of the topic that is being placed, and of all topics
	leads, leadsAll int  // partitions that the node should lead: of this topic, and of all topics
	chosen          bool // whether the node has a replica of the partition that is being placed
	silent          bool // whether the node has not responded for a while, and is therefore chosen last
}

// rackLoad has the sums over the nodes of one rack.
type rackLoad struct {
	name         string
	nodes        int
	silent       int // number of silent nodes
	ofTopic, all int // replicas of the topic that is being placed, and of all topics
	used         int // replicas of the partition that is being placed
	free         int // nodes that can still get a replica of this partition
}

// Silent reports whether a node has not responded for a while, and may be dead.
type Silent func(env.NodeID) bool

// None is the Silent function to use if all nodes respond.
func None(env.NodeID) bool { return false }

// loadsOf counts the replicas on the active nodes.
func loadsOf(s *State, silent Silent) *nodeLoads {
	loads := &nodeLoads{}
	for _, r := range s.nodes.all() {
		if r.node.State == Active {
			loads.nodes = append(loads.nodes, nodeLoad{
				node: r.node.ID, rack: loads.rackOf(r.node.Rack), all: r.replicas, leadsAll: r.leaders, silent: silent(r.node.ID),
			})
		}
	}
	for i := range loads.nodes {
		k := &loads.racks[loads.nodes[i].rack]
		k.nodes++
		k.all += loads.nodes[i].all
		if loads.nodes[i].silent {
			k.silent++
		}
	}
	loads.nextPartition()
	return loads
}

// countTopic sets the counts for the topic that is being placed. The parameter `topic` is nil if
// the topic is new.
func (loads *nodeLoads) countTopic(s *State, topic *Topic) {
	loads.weight = 1
	if topic == nil {
		return
	}
	for p := range s.Partitions(topic) {
		for i, n := range p.Targets {
			if at := loads.find(n); at >= 0 {
				loads.nodes[at].ofTopic++
				loads.racks[loads.nodes[at].rack].ofTopic++
				if i == 0 {
					loads.nodes[at].leads++
				}
			}
		}
	}
}

// rackOf returns the index of a rack. It adds the rack if it is new.
func (loads *nodeLoads) rackOf(name string) int {
	at := slices.IndexFunc(loads.racks, func(k rackLoad) bool { return k.name == name })
	if at < 0 {
		at = len(loads.racks)
		loads.racks = append(loads.racks, rackLoad{name: name})
	}
	return at
}

// find returns the index of a node, or -1 if the node is not active.
func (loads *nodeLoads) find(n env.NodeID) int {
	at, ok := slices.BinarySearchFunc(loads.nodes, n, func(s nodeLoad, n env.NodeID) int { return cmp.Compare(s.node, n) })
	if !ok {
		return -1
	}
	return at
}

// add counts one more replica on a node: a replica of the partition that is being placed.
func (loads *nodeLoads) add(at int) {
	s := &loads.nodes[at]
	k := &loads.racks[s.rack]
	s.ofTopic, s.all = s.ofTopic+loads.weight, s.all+1
	k.ofTopic, k.all = k.ofTopic+loads.weight, k.all+1
	loads.choose(at)
}

// choose marks a node as having a replica of the partition that is being placed.
func (loads *nodeLoads) choose(at int) {
	s := &loads.nodes[at]
	k := &loads.racks[s.rack]
	s.chosen = true
	if k.used++; !s.silent || loads.useSilent {
		k.free--
	}
}

// remove subtracts one replica from the counts of a node.
func (loads *nodeLoads) remove(at int) {
	s := &loads.nodes[at]
	k := &loads.racks[s.rack]
	s.ofTopic, s.all, k.ofTopic, k.all = s.ofTopic-loads.weight, s.all-1, k.ofTopic-loads.weight, k.all-1
}

// allowSilent allows the remaining replicas of the current partition to be placed on silent nodes,
// which have not responded for a while. It is called when no other nodes are left.
func (loads *nodeLoads) allowSilent() {
	loads.useSilent = true
	for i := range loads.racks {
		loads.racks[i].free = loads.racks[i].nodes - loads.racks[i].used
	}
}

// nextPartition resets the counts that concern a single partition.
func (loads *nodeLoads) nextPartition() {
	loads.useSilent = false
	for i := range loads.nodes {
		loads.nodes[i].chosen = false
	}
	for i := range loads.racks {
		k := &loads.racks[i]
		k.used, k.free = 0, k.nodes-k.silent
	}
}

// pick returns the index of the node for the next replica of a partition, or -1 if no node is left.
// First it chooses the rack with the fewest replicas of the partition. Between equal racks, it
// takes the one whose nodes have the fewest replicas of the topic on average. If these averages are
// equal, the averages for all topics decide. In the chosen rack, it takes the node with the fewest
// replicas of the topic. Between equal nodes, it takes the one with the fewest replicas of all
// topics.
func (loads *nodeLoads) pick() int {
	best := -1
	for i := range loads.racks {
		if loads.racks[i].free > 0 && (best < 0 || loads.racks[i].before(&loads.racks[best])) {
			best = i
		}
	}
	if best < 0 {
		return -1
	}
	at := -1
	for i := range loads.nodes {
		if s := &loads.nodes[i]; !s.chosen && (!s.silent || loads.useSilent) && s.rack == best && (at < 0 || s.before(&loads.nodes[at])) {
			at = i
		}
	}
	return at
}

// before reports whether rack a is preferred to rack b. If neither is preferred, the method `pick`
// chooses the first one in the list.
func (a *rackLoad) before(b *rackLoad) bool {
	return cmp.Or(
		cmp.Compare(a.used, b.used),
		cmp.Compare(a.ofTopic*b.nodes, b.ofTopic*a.nodes),
		cmp.Compare(a.all*b.nodes, b.all*a.nodes),
	) < 0
}

// before reports whether node a is preferred to node b. If neither is preferred, the method `pick`
// chooses the one with the lower id.
func (a *nodeLoad) before(b *nodeLoad) bool {
	return cmp.Or(cmp.Compare(a.ofTopic, b.ofTopic), cmp.Compare(a.all, b.all)) < 0
}

// chooseLeader chooses the preferred leader among the target replicas and puts it first. It chooses
// the node that leads the fewest partitions.
func (loads *nodeLoads) chooseLeader(target []env.NodeID) {
	best := -1
	for i, n := range target {
		if best < 0 || loads.nodes[loads.find(n)].leadsBefore(&loads.nodes[loads.find(target[best])]) {
			best = i
		}
	}
	target[0], target[best] = target[best], target[0]
	first := &loads.nodes[loads.find(target[0])]
	first.leads, first.leadsAll = first.leads+loads.weight, first.leadsAll+1
}

func (a *nodeLoad) leadsBefore(b *nodeLoad) bool {
	return cmp.Or(cmp.Compare(a.leads, b.leads), cmp.Compare(a.leadsAll, b.leadsAll), cmp.Compare(a.node, b.node)) < 0
}
