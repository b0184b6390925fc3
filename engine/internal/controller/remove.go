package controller

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// checkNotNeeded refuses to drain or remove a node that the cluster needs. That is so if no other node is active, or
// if replicas that have to leave other nodes would find no place without it. A lost node cannot take those anyway.
func (c *Controller) checkNotNeeded(node env.NodeID, lost bool) *metadata.Error {
	s := c.env.State()
	if s == nil || !c.leading() {
		return nil // only the controller knows all nodes that take part
	}
	one, known := s.Node(node)
	switch {
	case !known || (one.State != metadata.Active && one.State != metadata.Draining):
		return nil
	case !c.upToDate():
		return notUpToDate() // an earlier command may be about to drain or remove another node
	case !anyActive(s, func(other env.NodeID) bool { return other != node }):
		return refusal(metadata.InvalidRequest,
			"node %d is the only one that takes part in the cluster: undrain another, or add one first", node)
	case lost:
		return c.checkNotLastHeard(s, node)
	default:
		return s.NeededForMoves(node)
	}
}

// checkNotLastHeard refuses to remove the controller itself by force while all other active nodes are silent. They may
// be lost, and a removed node serves no client and cannot be recovered.
func (c *Controller) checkNotLastHeard(s *metadata.State, node env.NodeID) *metadata.Error {
	now := c.env.Clock.Monotonic()
	heard := func(other env.NodeID) bool { return other != node && c.env.Peers.FramesGoBothWays(other, now) }
	if node != c.cfg.Self || anyActive(s, heard) {
		return nil
	}
	return refusal(metadata.InvalidRequest,
		"no other active node answers, so the cluster would stop without node %d: start or add one first", node)
}

// checkNoVote refuses to remove a voter of the metadata group without force. An operator may stop a node as soon as
// its removal is acknowledged, and the group must still have a quorum after that.
func (c *Controller) checkNoVote(remove metadata.RemoveNode) *metadata.Error {
	if remove.Force || !c.leading() {
		return nil
	}
	members := c.env.Replica().Membership()
	votes := func(m membership.Member) bool { return m.Node == remove.Node && !m.Learner }
	if !slices.ContainsFunc(members.Members, votes) && !slices.ContainsFunc(members.Outgoing, votes) {
		return nil
	}
	if node, _ := c.env.State().Node(remove.Node); node.State == metadata.Draining {
		return &metadata.Error{Code: throttlingQuotaExceeded} // it will soon have no vote
	}
	return refusal(metadata.InvalidRequest,
		"node %d has a vote in the metadata group: drain it first, or force the removal if it is lost", remove.Node)
}

// MustCheckLost reports whether CheckLost has to pass before a node is removed as lost. That is needless if the removal
// will be refused anyway, or if the node has never run or was removed already.
func (c *Controller) MustCheckLost(node env.NodeID) bool {
	if !c.leading() || c.checkNotNeeded(node, true) != nil {
		return false
	}
	known, _ := c.env.State().Node(node)
	return known.Disk != 0 && known.State != metadata.Gone
}

// CheckLost waits for two election timeouts, but no longer than limit. If the node is heard in this time, CheckLost
// refuses its removal, and names the partitions that would be lost with it.
func (c *Controller) CheckLost(t *env.Task, node env.NodeID, limit time.Duration) *metadata.Error {
	if node != c.cfg.Self && !c.awaitFrame(t, node, limit) {
		return nil
	}
	s := c.env.State()
	only := s.OnlyOn(node, func(p *metadata.Partition, other env.NodeID) bool {
		isr := c.env.InSync(s, p)
		return !c.offline(other) && (len(isr) == 0 || slices.Contains(isr, other))
	})
	return &metadata.Error{Code: metadata.InvalidRequest, Text: s.StillThere(node, only)}
}

// awaitFrame reports whether a frame of the node arrives in time. Those of the first two ticks do not count, because
// the node may have sent them before it crashed.
func (c *Controller) awaitFrame(t *env.Task, node env.NodeID, limit time.Duration) bool {
	clock := c.env.Clock
	late := clock.Monotonic() + 2*c.cfg.Tick
	end := clock.Monotonic() + min(2*time.Duration(c.cfg.ElectionTicks)*c.cfg.Tick, limit)
	for clock.Monotonic() < end {
		t.Sleep(clock, c.cfg.Tick)
		if c.env.Peers.HeardAt(node) > late {
			return true
		}
	}
	return false
}
