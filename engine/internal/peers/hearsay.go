package peers

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// BothHear reports whether the frames of a node arrive both here and at the node `other`.
func (t *Table) BothHear(node, other env.NodeID, now time.Duration) bool {
	its := t.Service(other)
	return its != nil && t.FramesArrive(node, now) && t.saysHeard(its, node)
}
