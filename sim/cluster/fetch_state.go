package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/sim"
)

// fetchStates asks for the whole state of the metadata or of consumer groups, again and again until the faults end.
// Programs that replicate a state of their own read it in this way on nodes without a replica.
func (c *Cluster) fetchStates(draw *sim.Rand) {
	if c.healed {
		return
	}
	c.k.After(draw.Duration(0, 3*time.Second), func() { c.fetchStates(draw) })
	g, nodes := c.groups[metadataGroup-1], World{c}.Nodes()
	if others := slices.DeleteFunc(slices.Clone(c.groups), func(g *group) bool { return !g.coordinates || g.deleted }); len(others) > 0 && draw.Chance(2, 3) {
		g = others[draw.Pick(len(others))]
	}
	if !c.working(g) {
		return
	}
	node, applied := nodes[draw.Pick(len(nodes))], g.leader.current().applied
	if g.isMetadata {
		node = g.leader.host.id // other nodes do not pass on requests for this group
	}
	c.call(c.operatorClient(), node, clients.OverheadBytes, func(n *engine.Node, reply func(int, func())) {
		n.FetchState(g.id, operatorPatience, func(r engine.ProposeResponse) {
			c.judgeFetched(g, applied, &r)
			reply(clients.OverheadBytes+len(r.Result.Data), func() {})
		})
	}, func(error) {})
}

// judgeFetched checks that a fetched state can be loaded, and has what the leader had applied before the request.
func (c *Cluster) judgeFetched(g *group, applied uint64, r *engine.ProposeResponse) {
	if r.Err != engine.None || c.takenNs != 0 { // a node that continues alone may lack some entries
		return
	}
	var err error
	if g.isMetadata {
		_, err = metadata.Decode(r.Result.Data)
	} else {
		err = groups.NewState().Load(r.Result.Data)
	}
	problem := ""
	switch {
	case err != nil:
		problem = fmt.Sprintf("group %d: a fetched state cannot be loaded: %v", g.id, err)
	case r.Index < applied:
		problem = fmt.Sprintf("group %d: a fetched state ends at index %d, although the leader had applied index %d before", g.id, r.Index, applied)
	}
	c.found.Rule(checker.SnapshotSafety, problem)
}
