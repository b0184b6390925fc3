package controller

import (
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Features tells a Controller what the programs of the other nodes can do.
type Features struct {
	// AllKnow reports whether commands may use a feature.
	AllKnow func(announce.Feature) bool
	// Without returns the nodes that have not announced a feature.
	Without func(announce.Feature) []env.NodeID
	// MaySoonKnow reports whether all of those may announce it soon, because they or this node have just started.
	MaySoonKnow func(announce.Feature) bool
	// Has reports whether a node has announced its features, and whether the given one is among them.
	Has func(env.NodeID, announce.Feature) (has, announced bool)
}

// versioned chooses the version of a command that has two. The first one serves wherever it does the same, so that it
// works while a node is down or runs an older program.
func (c *Controller) versioned(cmd metadata.Command) metadata.Command {
	revised := c.env.State().NeedsRevised(cmd) ||
		(c.mayGoWrong(cmd) && c.env.Features.AllKnow(announce.RevisedCommands))
	return metadata.WithVersion(cmd, revised)
}

// mayGoWrong reports whether entries that are not applied yet could make the first version of a command give new
// partitions the wrong number of replicas. The first versions of moves can only refuse too much.
func (c *Controller) mayGoWrong(cmd metadata.Command) bool {
	_, adds := cmd.(metadata.AddPartitions)
	return adds && c.leading() && !c.upToDate()
}

// checkKnown refuses a command that another node may not know, because that node would stop when it applies it. If the
// reason may only be that a node has started a moment ago, the client tries again after the error.
func (c *Controller) checkKnown(cmd metadata.Command) *metadata.Error {
	var what string
	var code int16
	switch {
	case metadata.IsRevised(cmd):
		what = "can do this after the number of replicas has changed"
		code = metadata.PolicyViolation
	case metadata.IsRecovery(cmd):
		what = "can recover a partition"
		code = metadata.InvalidConfig
	default:
		return nil
	}
	if c.env.Features.AllKnow(announce.RevisedCommands) {
		return nil
	}
	if c.env.Features.MaySoonKnow(announce.RevisedCommands) {
		code = throttlingQuotaExceeded
	}
	return refusal(code, "nodes %v have not reported yet that their version %s: "+
		"start those that are down, upgrade those that have an earlier version, and try again",
		c.env.Features.Without(announce.RevisedCommands), what)
}

// checkVerifiable refuses a move to fewer replicas while one of the present ones has an earlier version. As the
// leader, it would remove the others without verifying anything.
func (c *Controller) checkVerifiable(cmd metadata.Command) *metadata.Error {
	if !c.leading() {
		return nil
	}
	s := c.env.State()
	for _, p := range shrunkBy(cmd, s) {
		for _, node := range p.Holders() {
			knows, announced := c.env.Features.Has(node, announce.RevisedCommands)
			if one, _ := s.Node(node); node != c.cfg.Self && announced && !knows && one.State != metadata.Gone {
				return refusal(metadata.InvalidReplicaAssignment,
					"%s cannot get fewer replicas yet, because node %d has an earlier version, which would not "+
						"verify the copies that stay: upgrade it first, or remove it if it is lost",
					s.Names([]*metadata.Partition{p}), node)
			}
		}
	}
	return nil
}

// shrunkBy returns the partitions to which a command gives fewer target replicas.
func shrunkBy(cmd metadata.Command, s *metadata.State) (shrunk []*metadata.Partition) {
	switch cmd := cmd.(type) {
	case metadata.Reassign:
		for _, move := range cmd.Moves {
			if p := s.Partition(move.Group); p != nil && len(move.Nodes) < len(p.Targets) {
				shrunk = append(shrunk, p)
			}
		}
	case metadata.CancelReassign:
		for _, g := range cmd.Groups {
			if p := s.Partition(g); p != nil && p.Moving() && len(p.Before) < len(p.Targets) {
				shrunk = append(shrunk, p)
			}
		}
	}
	return shrunk
}
