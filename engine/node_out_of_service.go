package engine

import (
	"errors"
	"fmt"
)

// OutOfService returns why a replica of this node will not serve again while the process runs, for example because
// its state machine has panicked or cannot load its checkpoint. It returns nil if there is no such replica. Damaged
// replicas do not count, because the node repairs or replaces them.
func (n *Node) OutOfService() error {
	if !n.Ready() {
		return nil
	}
	for _, p := range n.replicated {
		// After ErrOutdated, the node ends itself.
		if p.phase == phaseAbandoned || p.phase == phaseFenced && !replaceable(p.why) && !errors.Is(p.why, ErrOutdated) {
			return fmt.Errorf("the copy of %s/%d is out of service: %w", p.spec.Topic, p.spec.Partition, p.why)
		}
	}
	return nil
}

// AwaitsChoice reports whether a replica of this node has stopped until an operator calls ChooseReplica.
func (n *Node) AwaitsChoice() bool {
	for _, p := range n.replicated {
		if p.phase == phaseDiffers {
			return true
		}
	}
	return false
}
