package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// LoseNode is a kind of fault. docs/schedule.md describes it.
const LoseNode = schedule.LoseNode

func init() {
	kinds[LoseNode] = kind{begin: (*Cluster).beginLoseNode, end: (*Cluster).endLoseNode, may: (*Cluster).mayBeLost}
}

// beginLoseNode turns the targets off for good.
func (c *Cluster) beginLoseNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		if !c.mayBeLost(h) { // it could be lost alone, but not together with the targets before it
			c.countWithheld()
			continue
		}
		h.lostNs, h.leaving = c.k.Now(), true
		c.countLoss(h.powerLoss(lossModes["all"]))
		c.damaged(h, "", "machine lost", 0)
	}
}

// endLoseNode lets the operator remove the targets as lost nodes.
func (c *Cluster) endLoseNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		if h.lostNs != 0 {
			c.removeLost(h)
		}
	}
}

// removeLost removes a lost node from the cluster. The cluster may refuse that for a while, because messages of the
// node are still on their way, or because no other node is active at the moment.
func (c *Cluster) removeLost(h *host) {
	c.operator.removeLost(h.id, func(r engine.AdminResponse) {
		if r.Err != engine.None {
			c.operator.pending++ // the command counts as pending until the node is removed
			c.k.After(removeEvery, func() {
				c.operator.pending--
				c.removeLost(h)
			})
			return
		}
		c.probes.Reach(probes.LostNodeRemoved)
		c.takeAway(h)
	})
}

// mayBeLost reports whether a node may be lost for good now. Each group must keep a majority, also while it moves.
// Nobody may be taking another node out of service, because that node may be needed then. Earlier damage must have
// been repaired, because a group that is changing its members needs more of them.
func (c *Cluster) mayBeLost(h *host) bool {
	now := c.k.Now()
	gone := func(o *host) bool { return o == h || o.lostNs == now }
	s, left := c.newest(), slices.DeleteFunc(slices.Clone(c.present()), gone)
	if s == nil || h.absent || h.leaving || h.foreign || len(left) < max(c.schedule.MinISR, 2) || c.mayVoteAlone(h) || !c.mayLeave(h) ||
		slices.ContainsFunc(left, func(o *host) bool { return !slices.Contains(c.remaining(h), o) || o.damage.any() }) {
		return false
	}
	lost := func(o *host) bool { return o == h || o.lostNs != 0 } // a node that was removed may still be a voter
	return !slices.ContainsFunc(c.groups, func(g *group) bool {
		all := append(hostsOf(g.members), hostsOf(g.outgoing)...)
		if p := s.Partition(g.id); p != nil {
			for _, id := range p.Holders() {
				all = append(all, c.hosts[id-1])
			}
		}
		if g.isMetadata { // it may be growing, and give the next vote to a node whose loss it has not noticed yet
			all = append(all, slices.DeleteFunc(slices.Clone(c.present()), func(o *host) bool { return !gone(o) })...)
		}
		slices.SortFunc(all, func(a, b *host) int { return int(a.id) - int(b.id) })
		return !g.deleted && slices.ContainsFunc([][]*host{all, hostsOf(g.members), hostsOf(g.outgoing), g.targets}, func(set []*host) bool { return !mostOf(set, lost) })
	})
}

// mostOf reports whether more than half of the hosts remain. The list is sorted, or has no host twice.
func mostOf(hosts []*host, gone func(*host) bool) bool {
	hosts = slices.Compact(hosts)
	lost := len(hosts) - len(slices.DeleteFunc(slices.Clone(hosts), gone))
	return lost == 0 || 2*lost < len(hosts)
}

// unreplaced returns a partition that still has a removed node among its targets, although enough nodes are active
// to replace it, or "".
func unreplaced(s *metadata.State, p *metadata.Partition) string {
	lost, active := lostTarget(s, p)
	if lost == 0 || p.Unreplicated || active < len(p.Wish) {
		return ""
	}
	return fmt.Sprintf("it should still have a replica on node %d, which was removed", lost)
}

// lacksNodes reports whether a partition cannot get all of its replicas, because one of its targets was removed and no
// other node is left. A move to these targets does not end.
func lacksNodes(s *metadata.State, p *metadata.Partition) bool {
	lost, active := lostTarget(s, p)
	return lost != 0 && active < len(p.Wish)
}

// movesInVain reports whether a group is in a move that lacks nodes, or in the replacement of a replica on a node that was
// then removed. Its leader stays awake to continue.
func (c *Cluster) movesInVain(g *group) bool {
	s := c.latest()
	if s == nil {
		return false
	}
	p := s.Partition(g.id)
	return p != nil && (p.Moving() || len(g.members) < len(p.Wish)) && lacksNodes(s, p)
}

// lostTarget returns a removed node among the targets of a partition, or 0, and the number of active nodes.
func lostTarget(s *metadata.State, p *metadata.Partition) (lost env.NodeID, active int) {
	for n := range s.Nodes() {
		switch {
		case n.State == metadata.Active:
			active++
		case n.State == metadata.Gone && slices.Contains(p.Wish, n.ID):
			lost = n.ID
		}
	}
	return lost, active
}
