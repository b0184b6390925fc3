package engine

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// need is a feature that a node must have to apply a command.
type need struct {
	feature announce.Feature
	used    bool   // the metadata already needs the feature, so older programs can no longer take part
	what    string // what the nodes have to know, for people
}

// needOf returns the feature that a command needs. The result is false if every node knows the command.
func (m *managed) needOf(c metadata.Command) (need, bool) {
	create, ok := c.(metadata.CreateTopic)
	_, enables := c.(metadata.EnableTransactions)
	switch {
	case ok && create.Groups:
		return need{announce.Groups, false, "can store consumer groups"}, true
	case enables:
		return need{announce.Transactions, m.current().HasTransactions(), "knows transactions"}, true
	case metadata.IsRevised(c):
		return need{announce.RevisedCommands, false, "can do this after the number of replicas has changed"}, true
	case metadata.IsRecovery(c):
		return need{announce.RevisedCommands, false, "can recover a partition"}, true
	case metadata.NeedsAccess(c):
		return need{announce.Access, m.current().HasAccess(), "knows users, access rules and quotas"}, true
	case metadata.NeedsGiven(c):
		return need{announce.GivenSettings, m.current().HasGiven(), "can store these values of settings"}, true
	case metadata.NeedsCompaction(c):
		return need{announce.Compaction, m.current().NeedsCompaction(), "knows the settings of compaction and segment.ms"}, true
	default:
		return need{}, false
	}
}

// mayBeUnknown reports whether another node may run an older program that does not know the command
// or its settings. Such a node would stop when it applies the command.
func (m *managed) mayBeUnknown(c metadata.Command) bool {
	one, needs := m.needOf(c)
	return needs && !one.used && !m.n.EveryNodeKnows(one.feature)
}

// shortened leaves out parts of a command that another node may not know, if older programs would do the
// same.
func (m *managed) shortened(c metadata.Command) metadata.Command {
	if metadata.NeedsGiven(c) && m.mayBeUnknown(c) && !m.n.maySoonKnow(announce.GivenSettings) {
		c = metadata.WithoutGiven(c)
	}
	if m.mayBeUnknown(c) {
		c = metadata.WithoutDefaults(c)
	}
	return c
}

// versioned chooses the version of a command that has two. The first one serves wherever it does the same, so that it
// works while a node is down or runs an older program.
func (m *managed) versioned(c metadata.Command) metadata.Command {
	revised := m.current().NeedsRevised(c) || (m.mayGoWrong(c) && m.n.EveryNodeKnows(announce.RevisedCommands))
	return metadata.WithVersion(c, revised)
}

// mayGoWrong reports whether entries that are not applied yet could make the first version of a command give new
// partitions the wrong number of replicas. The first versions of moves can only refuse too much.
func (m *managed) mayGoWrong(c metadata.Command) bool {
	_, adds := c.(metadata.AddPartitions)
	return adds && m.home.replica.Leading() && !m.home.replica.UpToDate()
}

// refuseUnknown returns an error if another node may not know the command. If the reason may only be that
// a node has started a moment ago, the client tries again after the error.
func (m *managed) refuseUnknown(c metadata.Command) *metadata.Error {
	if !m.mayBeUnknown(c) {
		return nil
	}
	one, _ := m.needOf(c)
	bad := &metadata.Error{Code: metadata.InvalidConfig, Text: fmt.Sprintf("nodes %v have not reported yet that their version %s: start those that are down, upgrade those that have an earlier version, and try again", m.n.without(one.feature), one.what)}
	switch {
	case one.feature == announce.Groups, m.n.maySoonKnow(one.feature):
		bad.Code = int16(ThrottlingQuotaExceeded)
	case one.feature == announce.Access, metadata.IsRevised(c):
		bad.Code = metadata.PolicyViolation
	}
	return bad
}

// maySoonKnow reports whether all nodes that lack a feature may announce it soon, because they or this
// node have just started.
func (n *Node) maySoonKnow(f announce.Feature) bool {
	now := n.env.Clock.Monotonic()
	missing := n.without(f)
	return len(missing) > 0 && !slices.ContainsFunc(missing, func(id env.NodeID) bool { return !n.maySoonAnnounce(id, now) })
}

// maySoonAnnounce reports whether a node has announced nothing, but may do so soon.
func (n *Node) maySoonAnnounce(id env.NodeID, now time.Duration) bool {
	since := n.clock.Began() // a node that was never heard of is not awaited for longer than this node runs
	if n.peers.WasHeard(id) {
		since = n.peers.HeardAt(id)
	}
	return n.peers.Note(id) == nil && now-since < muteAfter && !n.hasNoClock(id, now)
}
