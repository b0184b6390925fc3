package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/view"
	"github.com/lockstep-log/lockstep/sim"
)

// oracleFindsLeader is the oracle for the client library. A partition that works is of no use to a client that asks only
// other nodes.
var oracleFindsLeader = checker.Declare(checker.Oracle{
	Name: "finds-leader", About: "after a few failed attempts, a client asks the leader of the partition",
	Meaning: "A client asked the wrong nodes again and again, so its requests failed although the partition had a leader.",
})

// Searches is the state of the oracle finds-leader.
type Searches struct {
	*Judge
	askedNs  map[clientAnd[env.NodeID]]sim.Time // when each client has last sent a request to each node
	searches map[clientAnd[env.GroupID]]search
	claims   perGroup[claim]
}

func newSearches(c *Judge) *Searches {
	return &Searches{Judge: c, askedNs: map[clientAnd[env.NodeID]]sim.Time{}, searches: map[clientAnd[env.GroupID]]search{}}
}

// Asks is called when a client sends a request to a node.
func (c *Searches) Asks(client int, node env.NodeID) {
	c.askedNs[clientAnd[env.NodeID]{client, node}] = c.Now()
}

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
	if !engine.Code(op.Code).Transient() || leader == nil || !slices.Contains(c.Present(), leader) || leader.Leaving ||
		asked(leader.ID) || c.claims.of(g).atNs >= op.CallNs && asked(c.claims.of(g).node) {
		delete(c.searches, key)
		return
	}
	s := c.searches[key]
	switch {
	case s.term != g.Term || s.endedNs == 0:
		s = search{term: g.Term, endedNs: op.ReturnNs} // this operation may have begun before the election
	case op.CallNs >= s.endedNs: // otherwise the client could not have learnt from the one before
		s.attempts, s.endedNs = s.attempts+op.Attempts, op.ReturnNs
	}
	problem := ""
	if s.attempts > 2*len(c.Hosts)+2 {
		problem = fmt.Sprintf("group %d: client %d has made %d attempts in vain, the last at node %d, but none at node %d, which leads in term %d",
			g.ID, op.Client, s.attempts, op.Node, leader.ID, g.Term)
		s = search{}
	}
	c.searches[key] = s
	c.found.Rule(oracleFindsLeader, problem)
}
