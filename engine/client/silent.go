package client

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// silentNodes lists the nodes that have not answered their last request in time. An operation that knows no leader begins
// with another node. Otherwise one produce after the other could wait for the same dead node, and end with an unknown outcome.
type silentNodes []env.NodeID

func (s *silentNodes) add(node env.NodeID) {
	if !slices.Contains(*s, node) {
		*s = append(*s, node)
	}
}

func (s *silentNodes) remove(node env.NodeID) {
	*s = slices.DeleteFunc(*s, func(n env.NodeID) bool { return n == node })
}

// operationFailed gives the silent nodes their turns again, unless the operation has only found one more of them.
// Operations with few retries or little time might otherwise never reach a node that is back.
func (s *silentNodes) operationFailed(o *Outcome) {
	if o.Attempts > 1 || (o.Attempts == 1 && !slices.Contains(*s, o.Node)) {
		*s = nil
	}
}

// skip returns the index of the first node that is not silent, searching in a circle from the index turn.
// If all are silent, it returns turn.
func (s *silentNodes) skip(nodes []env.NodeID, turn int) int {
	for i := range nodes {
		if next := (turn + i) % len(nodes); !slices.Contains(*s, nodes[next]) {
			return next
		}
	}
	return turn
}
