package engine

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// admit asks the program that runs this node whether the node may take part in its cluster (see
// Events.Admit). It asks only before the node takes part for the first time. No other node has
// received a message from the node's replicas by then, so the node can still be stopped without harm.
func (n *Node) admit(t *env.Task, groups []journal.Recovered) error {
	if slices.ContainsFunc(groups, n.tookPart) || len(groups) == 0 {
		n.begun = true
		return nil
	}
	if err := n.checkFormatted(groups); err != nil {
		return err
	}
	n.founds = slices.ContainsFunc(groups, func(g journal.Recovered) bool { return !g.Blank })
	if n.events.Admit != nil {
		if refused := t.AwaitError(n.events.Admit); refused != nil {
			return refused
		}
	}
	n.begun = true
	return nil
}

// Founds reports whether the node was formatted with FormatFirst and has not taken part in its
// cluster yet. The replicas of such a node have a vote from the start, unlike those of a node that
// joins later or replaces a lost disk. The result is only valid after Events.Admit has been called.
func (n *Node) Founds() bool { return n.founds && !n.begun }

// Begun reports whether the node takes part in its cluster now, or did so earlier. If it returns
// true, the groups may already depend on votes and entries of the node's replicas.
func (n *Node) Begun() bool { return n.begun }

// Unused reports whether the node takes part in its cluster, but none of its replicas has had a leader
// or waits for votes. Nothing on such a node depends on what another node has promised.
func (n *Node) Unused() bool {
	used := func(p *partition) bool { return !p.serves() || !p.replica.Unused() }
	return n.begun && n.Ready() && len(n.replicated) > 0 && !slices.ContainsFunc(n.replicated, used)
}

// tookPart reports whether a replica shows that this is not the node's first start. All replicas may be without a term
// and entries even then, if they have just been made to replace others.
func (n *Node) tookPart(g journal.Recovered) bool {
	if spoke(g) || (n.managed != nil && g.Group != metadataGroup) { // only a running node makes such a group
		return true
	}
	p := n.byGroup[g.Group]
	if g.Blank || p == nil || !p.serves() {
		return false
	}
	return p.replica.Membership().Node(g.Replica) == 0 // its group has granted it a fresh id
}

// spoke reports whether a replica may ever have sent a message. That is possible if it has a term
// or entries. A fenced replica may have lost its term and entries, so it counts as well.
func spoke(g journal.Recovered) bool {
	return !g.Blank && (g.HardState.Term != 0 || g.Last != 0 || g.Fenced != nil)
}

// checkFormatted returns an error if the topology was changed after the directory was formatted.
// Format has stored the first members of each group. If nodes disagreed about them, one group could
// have two majorities.
func (n *Node) checkFormatted(groups []journal.Recovered) error {
	for _, g := range groups {
		p := n.byGroup[g.Group]
		if g.Blank || p == nil || !p.serves() {
			continue
		}
		var was, is []env.NodeID
		for _, m := range p.replica.Membership().Members {
			was = append(was, m.Node)
		}
		for _, r := range p.spec.Replicas {
			is = append(is, r.Node)
		}
		slices.Sort(was)
		slices.Sort(is)
		if slices.Equal(was, is) {
			continue
		}
		if n.managed != nil {
			return fmt.Errorf("%w: it was formatted with the first nodes %v, and the configuration has %v", ErrTopology, was, is)
		}
		return fmt.Errorf("%w: it was formatted with %s/%d on nodes %v, and the configuration has it on nodes %v", ErrTopology, p.spec.Topic, p.spec.Partition, was, is)
	}
	return nil
}
