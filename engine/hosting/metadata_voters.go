package hosting

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// InitialVoters returns how many voters the metadata group of a new cluster starts with. The parameter
// `nodes` is the number of nodes with which the cluster starts. Each node stores the result when it
// is formatted, and all nodes must store the same one. So InitialVoters must return the same result in
// every version of the program. Once the cluster runs, MetadataTargets decides which nodes vote.
func InitialVoters(nodes int) int {
	switch {
	case nodes >= 5:
		return 5
	case nodes >= 3:
		return 3
	default:
		return nodes
	}
}

// voterCount returns how many of the given number of nodes should vote. The result is odd, because
// an even number of voters tolerates no more failures than the odd number below it. It is at most
// 5, which tolerates two failures. Of two nodes only one votes: if both did, the loss of either
// would stop the cluster, so adding a second node would make the cluster less reliable.
func voterCount(nodes int) int {
	if nodes == 2 {
		return 1
	}
	return InitialVoters(nodes)
}

// candidate is a node that MetadataTargets may choose as a voter of the metadata group.
type candidate struct {
	node       env.NodeID
	rack       string
	registered bool // if not, its rack is not known yet
	votes      bool // the node is a voter at present
	silent     bool
}

// MetadataTargets decides which nodes should vote in the metadata group, and which should be learners.
//
// A voter stays a voter, except in four cases: its node is draining or removed, there are too many
// voters, its rack has at least two more voters than the rack of another node, or the node has been
// silent for too long and another node can replace it. A silent voter without a replacement stays a voter.
//
// Some members may be on nodes that have not registered yet. MetadataTargets treats the voters among them like
// all other voters, and the learners among them stay learners. LateNodes handles the nodes that are
// neither registered nor members.
//
// A silent node does not become a member until it responds.
func MetadataTargets(
	s *metadata.State, members membership.State, silent func(env.NodeID) bool,
) (voters, learners []env.NodeID) {
	var eligible []candidate
	known := func(id env.NodeID) (votes, member bool) {
		m, ok := members.OnNode(id)
		return ok && !m.Learner, ok
	}
	for _, m := range members.Members {
		if _, registered := s.Node(m.Node); !registered {
			if m.Learner {
				learners = append(learners, m.Node)
			} else {
				eligible = append(eligible, candidate{node: m.Node, votes: true, silent: silent(m.Node)})
			}
		}
	}
	for n := range s.Nodes() {
		votes, _ := known(n.ID)
		switch n.State {
		case metadata.Active:
			eligible = append(eligible,
				candidate{node: n.ID, rack: n.Rack, registered: true, votes: votes, silent: silent(n.ID)})
		case metadata.Joining, metadata.Draining:
			learners = append(learners, n.ID)
		case metadata.Gone:
		}
	}
	voters = choose(eligible)
	for _, one := range eligible {
		if !slices.Contains(voters, one.node) {
			learners = append(learners, one.node)
		}
	}
	learners = slices.DeleteFunc(learners, func(id env.NodeID) bool {
		_, member := known(id)
		return !member && silent(id)
	})
	slices.Sort(learners)
	return voters, learners
}

// LateNodes returns further learners for the metadata group, in addition to those that MetadataTargets
// returns. They are nodes with which the cluster started, but they have not registered yet. They
// are no longer members of the group either, because other nodes took their places as voters. Only
// a member can register, so they must become members again.
func LateNodes(s *metadata.State, members membership.State, first []env.NodeID, silent func(env.NodeID) bool) (learners []env.NodeID) {
	for _, id := range first {
		_, member := members.OnNode(id)
		if _, registered := s.Node(id); !member && !registered && !silent(id) {
			learners = append(learners, id)
		}
	}
	return learners
}

// choose returns the nodes that should vote. It prefers nodes that respond, then nodes that vote
// now, then nodes in racks with the fewest voters.
func choose(eligible []candidate) (voters []env.NodeID) {
	racks, count := map[string]int{}, 0
	for _, one := range eligible {
		// The number of voters depends on how many nodes could vote. A silent node that does not
		// vote cannot become a voter until it responds, so it is not counted.
		if one.votes || !one.silent {
			count++
		}
	}
	for range voterCount(count) {
		best := -1
		for i, one := range eligible {
			if !slices.Contains(voters, one.node) && (best < 0 || one.before(&eligible[best], racks)) {
				best = i
			}
		}
		voters = append(voters, eligible[best].node)
		racks[eligible[best].rack]++
	}
	spread(eligible, voters, racks)
	slices.Sort(voters)
	return voters
}

// spread replaces voters by nodes of other racks, so that the loss of a rack takes as few voters as possible.
// The first voters of a cluster may all be in one rack, because their racks were not known then. The map
// `racks` has the number of voters in each rack.
func spread(eligible []candidate, voters []env.NodeID, racks map[string]int) {
	for {
		from, to := -1, -1
		for i, one := range eligible {
			switch at := slices.Index(voters, one.node); {
			case !one.registered:
				return
			case at >= 0 && (from < 0 || racks[one.rack] >= racks[eligible[from].rack]):
				from = i
			case at < 0 && !one.silent && (to < 0 || racks[one.rack] < racks[eligible[to].rack]):
				to = i
			}
		}
		if from < 0 || to < 0 || racks[eligible[from].rack]-racks[eligible[to].rack] < 2 {
			return
		}
		voters[slices.Index(voters, eligible[from].node)] = eligible[to].node
		racks[eligible[from].rack]--
		racks[eligible[to].rack]++
	}
}

func (a *candidate) before(b *candidate, racks map[string]int) bool {
	if a.silent != b.silent {
		return b.silent
	}
	if a.votes != b.votes {
		return a.votes
	}
	return cmp.Or(cmp.Compare(racks[a.rack], racks[b.rack]), cmp.Compare(a.node, b.node)) < 0
}
