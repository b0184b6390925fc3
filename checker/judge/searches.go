package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// oracleFindsLeader is the oracle for the client library. A partition that works is of no use to a client that asks only
// other nodes.
var oracleFindsLeader = checker.Declare(checker.Oracle{
	Name: "finds-leader", About: "after a few failed attempts, a client asks the leader of the partition",
	Meaning: "A client asked the wrong nodes again and again, so its requests failed although the partition had a leader.",
	Minor:   true,
})

var (
	stillSearching = excuse.Declare(excuse.Excuse{
		Name: "still-searching", Oracles: []string{oracleFindsLeader}, When: "the client has made only a few attempts since the election",
		UpTo: 2, Unit: "attempts", Plus: "two for each node",
	})
	leaderLeaves = excuse.Declare(excuse.Excuse{
		Name: "leader-leaves", Oracles: []string{oracleFindsLeader},
		When: "the leader is being removed from the cluster, so clients may not know it", Until: "another node leads",
	})
	formerLeaderClaims = excuse.Declare(excuse.Excuse{
		Name: "former-leader-claims", Oracles: []string{oracleFindsLeader},
		When: "the client has asked a former leader that answers as if it still led", Until: "the next operation",
	})
)

// Searches is the state of the oracle finds-leader.
type Searches struct {
	*Judge
	askedNs   map[clientAnd[env.NodeID]]sim.Time // when each client has last sent a request to each node
	searches  map[clientAnd[env.GroupID]]search
	claims    perGroup[claim]
	electedNs perGroup[sim.Time]
}

func newSearches(c *Judge) *Searches {
	return &Searches{Judge: c, askedNs: map[clientAnd[env.NodeID]]sim.Time{}, searches: map[clientAnd[env.GroupID]]search{}}
}

// Asks is called when a client sends a request to a node.
func (c *Searches) Asks(client int, node env.NodeID) {
	c.askedNs[clientAnd[env.NodeID]{client, node}] = c.Now()
}

func (c *Searches) elected(g *view.Group) { *c.electedNs.of(g) = c.Now() }

// search is a client's unsuccessful search for the leader of a partition.
type search struct {
	term     uint64
	attempts int      // of operations that have failed one after the other, without any request to the leader
	endedNs  sim.Time // when the last of them ended
}

// clientAnd identifies a client together with a node, or with a group.
type clientAnd[T env.NodeID | env.GroupID] struct {
	client int
	other  T
}

// claim is the last answer of a former leader that still took itself for the leader.
type claim struct {
	node env.NodeID
	atNs sim.Time
}

// noteClaim is called for each answer of a node. Some refusals come only from a node that takes itself for the leader.
// A client that gets them cannot know better.
func (c *Searches) noteClaim(g *view.Group, from *view.Host, code engine.Code) {
	claims := code == engine.NotEnoughReplicas || code == engine.NotEnoughReplicasAfterAppend || code == engine.ThrottlingQuotaExceeded
	if claims && from != g.LeaderHost() {
		*c.claims.of(g) = claim{from.ID, c.Now()}
	}
}

// judgeSearch is called when a produce has ended. A client that does not know the leader asks all nodes in turn, and
// follows their hints, so it reaches the leader within two attempts for each node.
func (c *Searches) judgeSearch(op *checker.Op, g *view.Group) {
	key, leader := clientAnd[env.GroupID]{op.Client, g.ID}, g.LeaderHost()
	asked := func(node env.NodeID) bool { return c.askedNs[clientAnd[env.NodeID]{op.Client, node}] >= op.CallNs }
	s, f := c.searches[key], c.found
	delete(c.searches, key)
	failed, searched := engine.Code(op.Code).Transient(), op.Attempts > 1 || s.attempts > 0
	if leader == nil || !failed && !searched || f.Excuses(oracleFindsLeader, leaderLeaves, leader.Absent() || leader.Leaving) {
		return
	}
	if asked(leader.ID) {
		askedOthers := s.attempts > 0 || slices.ContainsFunc(c.Hosts, func(h *view.Host) bool { return h != leader && asked(h.ID) })
		if op.Outcome == checker.OK && askedOthers { // the search is over
			f.Count(oracleFindsLeader, 1)
		}
		return
	}
	if claim := c.claims.of(g); !failed || f.Excuses(oracleFindsLeader, formerLeaderClaims, claim.atNs >= op.CallNs && asked(claim.node)) {
		return
	}
	if s.term != g.Term || s.endedNs == 0 {
		s = search{term: g.Term, endedNs: op.ReturnNs}
		if op.CallNs > *c.electedNs.of(g) {
			s.attempts = op.Attempts
		}
	} else if op.CallNs >= s.endedNs { // otherwise the client could not have learnt from the one before
		s.attempts, s.endedNs = s.attempts+op.Attempts, op.ReturnNs
	}
	if f.Allows(oracleFindsLeader, stillSearching, int64(s.attempts), 2*int64(len(c.Hosts))) {
		c.searches[key] = s
		return
	}
	f.Rule(oracleFindsLeader, fmt.Sprintf("group %d: client %d has made %d attempts in vain, the last at node %d, but none at node %d, which leads in term %d",
		g.ID, op.Client, s.attempts, op.Node, leader.ID, g.Term))
}
