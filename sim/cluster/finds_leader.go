package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// oracleFindsLeader is the oracle for the client library. A partition that works is of no use to a client that asks only
// other nodes.
var oracleFindsLeader = checker.Declare(checker.Oracle{
	Name: "finds-leader", About: "after a few failed attempts, a client asks the leader of the partition",
	Meaning: "A client asked the wrong nodes again and again, so its requests failed although the partition had a leader.",
})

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
func (g *group) noteClaim(from *host, code engine.Code) {
	claims := code == engine.NotEnoughReplicas || code == engine.NotEnoughReplicasAfterAppend || code == engine.ThrottlingQuotaExceeded
	if claims && from != g.leaderHost() {
		g.claim = claim{from.id, from.c.k.Now()}
	}
}

// judgeSearch is called when a produce has ended. A client that does not know the leader asks all nodes in turn, and
// follows their hints, so it reaches the leader within two attempts for each node.
func (c *Cluster) judgeSearch(op *checker.Op, g *group) {
	key, leader := clientAnd[env.GroupID]{op.Client, g.id}, g.leaderHost()
	asked := func(node env.NodeID) bool { return c.askedNs[clientAnd[env.NodeID]{op.Client, node}] >= op.CallNs }
	if !engine.Code(op.Code).Transient() || leader == nil || !slices.Contains(c.present(), leader) || leader.leaving ||
		asked(leader.id) || g.claim.atNs >= op.CallNs && asked(g.claim.node) {
		delete(c.searches, key)
		return
	}
	s := c.searches[key]
	switch {
	case s.term != g.term || s.endedNs == 0:
		s = search{term: g.term, endedNs: op.ReturnNs} // this operation may have begun before the election
	case op.CallNs >= s.endedNs: // otherwise the client could not have learnt from the one before
		s.attempts, s.endedNs = s.attempts+op.Attempts, op.ReturnNs
	}
	problem := ""
	if s.attempts > 2*len(c.hosts)+2 {
		problem = fmt.Sprintf("group %d: client %d has made %d attempts in vain, the last at node %d, but none at node %d, which leads in term %d",
			g.id, op.Client, s.attempts, op.Node, leader.id, g.term)
		s = search{}
	}
	c.searches[key] = s
	c.found.Rule(oracleFindsLeader, problem)
}
