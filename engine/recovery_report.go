package engine

import (
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Report is what one node contributes to PlanRecovery.
type Report struct {
	Node     env.NodeID
	Answers  bool // if false, nothing is known of the node's replicas
	Metadata MetadataResponse
	// Busy lists the groups whose replica on this node leads, follows a leader, or may soon do so without help. Copies
	// describes all other replicas of the node, and the unreplicated logs that wait for a recovery.
	Busy   []env.GroupID
	Copies []Copy
}

// Copy is what a node has of a group for which it knows no leader.
type Copy struct {
	Group env.GroupID
	Node  env.NodeID
	// Replica is the id under which the copy can vote. It is 0 if the copy has lost its vote. It then has at most the
	// state of its last checkpoint. It is also 0 while the log does not open.
	Replica        env.ReplicaID
	Members        membership.State // only set if the copy can vote
	Term           uint64           // the newest term that the copy knows
	LastTerm, Last uint64           // the term and the index of its last entry
	// Start and End are the offsets of the records that are known to be committed. They are -1 if the state machine
	// is no log, or if the offsets are not known.
	Start, End int64
	// Targets are the nodes that should have a replica, and Others are all other nodes that may have one. Both are
	// empty if the partition is unreplicated.
	Targets, Others []env.NodeID
}

// Report describes this node's replicas for PlanRecovery.
func (n *Node) Report() Report {
	r := Report{Node: n.cfg.Node, Answers: n.Ready(), Metadata: n.Metadata(nil)}
	if r.Answers {
		r.Busy, r.Copies = n.Copies()
	}
	return r
}

// Copies returns the fields Busy and Copies of Report. The node must be ready.
func (n *Node) Copies() (busy []env.GroupID, copies []Copy) {
	for _, p := range n.replicated {
		if c, ok := p.leaderlessCopy(); ok && p.rescue == nil {
			copies = append(copies, c)
		} else if !p.ended {
			busy = append(busy, p.spec.Group)
		}
	}
	for _, p := range n.unreplicated {
		if u, ok := p.kind.(*unreplicated); ok {
			if c, ok := u.fencedCopy(); ok {
				copies = append(copies, c)
			}
		}
	}
	if m := n.managed; m != nil && m.state != nil {
		place := hosting.Place{Node: n.cfg.Node, Life: n.journal.Life(), Born: n.journal.Born()}
		for _, g := range hosting.Next(m.state, place, m.hosted(), math.MaxInt).Begin {
			busy = append(busy, g.Group) // the node is about to create its replica
		}
	}
	return busy, copies
}

// leaderlessCopy describes the replica. The result is false if the replica has a leader, or is changing its state by
// itself.
func (p *partition) leaderlessCopy() (Copy, bool) {
	n := p.node
	r := p.replica
	if p.ended || p.survival.running {
		return Copy{}, false
	}
	c := Copy{Group: p.spec.Group, Node: n.cfg.Node, Start: -1, End: -1}
	rec := n.journal.Group(c.Group)
	switch {
	case p.serves() && p.missesLeader():
		c.Replica = r.Self()
		c.Members = r.Membership()
		c.LastTerm = max(rec.LastTerm, rec.CheckpointTerm)
		c.Last = rec.Last
		if p.log != nil {
			c.Start = p.log.StartOffset()
			c.End = p.log.EndOffset()
		}
	case p.phase == phaseAsking:
		kept := p.replacement.kept
		c.LastTerm = kept.Term
		c.Last = kept.Index
		c.Start = kept.start
		c.End = kept.end
		if kept.leftovers {
			c.LastTerm = 1 // better than no copy, and worse than any other
		}
	case p.lostForGood() && !p.replacement.running:
		c.LastTerm = rec.CheckpointTerm
		c.Last = rec.CheckpointIndex
	case p.phase == phaseRepairing && slices.ContainsFunc(p.repair.files, func(f damagedFile) bool { return f.lost }):
		c.Start = 0
		c.End = 0
		if log, ok := p.machine.(*wal.Log); ok { // a recovery opens it without the file
			c.LastTerm = max(rec.LastTerm, rec.CheckpointTerm)
			c.Last = rec.Last
			c.Start, c.End = log.Offsets()
		}
	default:
		return Copy{}, false
	}
	c.Term = max(r.Term(), rec.HardState.Term, c.LastTerm)
	c.Targets = p.targetNodes()
	c.Others = p.others()
	return c, true
}

// missesLeader reports whether a serving replica has no leader. A learner never campaigns, so it does not forget its
// leader.
func (p *partition) missesLeader() bool {
	return p.leader() == 0 || (p.learns() && !p.leads() && p.replica.LeaderSilentFor() > p.node.transferTimeout())
}

// targetNodes returns the nodes that create a replica of the group by themselves if they have none.
func (p *partition) targetNodes() (nodes []env.NodeID) {
	if p.placed != nil {
		return p.placed.Targets
	}
	for _, r := range p.spec.Replicas {
		nodes = append(nodes, r.Node)
	}
	return nodes
}
