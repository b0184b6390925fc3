package cluster

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/simclients"
)

// fetchMetadata asks a random node for the whole state of the metadata group, again and again until the faults end.
// Programs that replicate a state of their own read it in this way on nodes without a replica.
func (c *Cluster) fetchMetadata() {
	draw := c.k.Rand("fetch-metadata", 0)
	var next func()
	next = func() {
		if c.healed {
			return
		}
		nodes, known := World{c}.Nodes(), c.latest()
		c.call(c.operatorClient(), nodes[draw.Pick(len(nodes))], simclients.OverheadBytes, func(n *engine.Node, reply func(int, func())) {
			n.FetchState(metadataGroup, operatorPatience, func(r engine.ProposeResponse) {
				c.judgeFetched(known, &r)
				reply(simclients.OverheadBytes+len(r.Result.Data), func() {})
			})
		}, func(error) {})
		c.k.After(draw.Duration(0, 4*time.Second), next)
	}
	next()
}

// judgeFetched checks that a fetched state can be loaded, and is not older than one that a node had before the request.
func (c *Cluster) judgeFetched(known *metadata.State, r *engine.ProposeResponse) {
	if r.Err != engine.None || known == nil || c.takenNs != 0 { // a node that continues alone may lack some changes
		return
	}
	loaded, err := metadata.Decode(r.Result.Data)
	if err != nil {
		c.rule(checker.SnapshotSafety, fmt.Sprintf("the metadata that a node has fetched from its leader cannot be loaded: %v", err))
		return
	}
	problem := ""
	if got := loaded.Version(); got < known.Version() {
		problem = fmt.Sprintf("a node has fetched version %d of the metadata from its leader, although version %d existed before", got, known.Version())
	}
	c.rule(checker.Linearizability, problem)
}
