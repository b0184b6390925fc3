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

// need is a feature that a node must have to apply a command.
type need struct {
	feature announce.Feature
	used    bool   // the metadata already needs the feature, so older programs can no longer take part
	what    string // what the nodes have to know, for people
}

// needOf returns the feature that a command needs. The result is false if every node knows the command.
func (c *Controller) needOf(cmd metadata.Command) (need, bool) {
	s := c.env.State()
	create, ok := cmd.(metadata.CreateTopic)
	_, enables := cmd.(metadata.EnableTransactions)
	switch {
	case ok && create.Groups:
		return need{announce.Groups, false, "can store consumer groups"}, true
	case enables:
		return need{announce.Transactions, s.HasTransactions(), "knows transactions"}, true
	case metadata.IsRevised(cmd):
		return need{announce.RevisedCommands, false, "can do this after the number of replicas has changed"}, true
	case metadata.IsRecovery(cmd):
		return need{announce.RevisedCommands, false, "can recover a partition"}, true
	case metadata.NeedsAccess(cmd):
		return need{announce.Access, s.HasAccess(), "knows users, access rules and quotas"}, true
	case metadata.NeedsGiven(cmd):
		return need{announce.GivenSettings, s.HasGiven(), "can store these values of settings"}, true
	case metadata.NeedsCompaction(cmd):
		return need{announce.Compaction, s.NeedsCompaction(), "knows the settings of compaction and segment.ms"}, true
	default:
		return need{}, false
	}
}

// mayBeUnknown reports whether another node may run an older program that does not know the command
// or its settings. Such a node would stop when it applies the command.
func (c *Controller) mayBeUnknown(cmd metadata.Command) bool {
	one, needs := c.needOf(cmd)
	return needs && !one.used && !c.env.Features.AllKnow(one.feature)
}

// shortened leaves out parts of a command that another node may not know, if older programs would do the
// same.
func (c *Controller) shortened(cmd metadata.Command) metadata.Command {
	if metadata.NeedsGiven(cmd) && c.mayBeUnknown(cmd) && !c.env.Features.MaySoonKnow(announce.GivenSettings) {
		cmd = metadata.WithoutGiven(cmd)
	}
	if c.mayBeUnknown(cmd) {
		cmd = metadata.WithoutDefaults(cmd)
	}
	return cmd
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

// checkKnown refuses a command that another node may not know. If the reason may only be that a node has started a
// moment ago, the client tries again after the error.
func (c *Controller) checkKnown(cmd metadata.Command) *metadata.Error {
	if !c.mayBeUnknown(cmd) {
		return nil
	}
	one, _ := c.needOf(cmd)
	bad := refusal(metadata.InvalidConfig, "nodes %v have not reported yet that their version %s: "+
		"start those that are down, upgrade those that have an earlier version, and try again",
		c.env.Features.Without(one.feature), one.what)
	switch {
	case one.feature == announce.Groups, c.env.Features.MaySoonKnow(one.feature):
		bad.Code = throttlingQuotaExceeded
	case one.feature == announce.Access, metadata.IsRevised(cmd):
		bad.Code = metadata.PolicyViolation
	}
	return bad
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
