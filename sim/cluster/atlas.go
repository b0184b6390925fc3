package cluster

import (
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// The fault atlas is a set of rules for damage to disks. They allow no more damage than the
// protocol tolerates: in every raft group, fewer than half of the replicas may be damaged. If
// Schedule.Managed is set, replicas move between machines, so only one machine may be damaged. The
// rules do not limit crashes, power losses and network faults, because these do not destroy durable
// data. An unreplicated partition may lose its only copy, but it must report the loss. If
// Schedule.Beyond is set, the rules do not apply.
//
// The rules assume that a partition does not get fewer replicas after the damage. So a schedule
// must not reassign a partition to one or two nodes while one of these nodes has undetected damage.
// The metadata group shrinks, too, when an operator takes nodes out of service: see mayLeave.

// allowsDamage reports whether a file on a host's disk may be damaged. An empty
// name means the whole disk.
func (c *Cluster) allowsDamage(h *host, name string) bool {
	return c.schedule.Beyond || c.guests != nil || c.tolerates(h, name)
}

// tolerates is like allowsDamage, but ignores Schedule.Beyond.
func (c *Cluster) tolerates(h *host, name string) bool {
	if c.schedule.Managed && !h.damage.any() && slices.ContainsFunc(c.hosts, func(o *host) bool { return o.damage.any() }) {
		c.countWithheld()
		return false // replicas move between machines, so one group could get several damaged replicas
	}
	_, only := schedule.AreaOf(name)
	if c.schedule.Managed && (only == 0 || only == metadataGroup) && c.mayVoteAlone(h) {
		c.countWithheld()
		return false
	}
	for _, g := range c.groups {
		if g.unreplicated == nil && !g.deleted && (only == 0 || only == g.id) {
			if !c.canLose(g, h) {
				c.countWithheld()
				return false
			}
		}
	}
	return true
}

func (c *Cluster) countWithheld() {
	c.count.withheld++
	c.probes.Reach(probes.DamageWithheld)
}

// canLose reports whether a fault is allowed to damage the host's replica of a group. The condition
// is that fewer than half of the group's voters are damaged afterwards. If the voters are changing,
// the condition applies to the old voters and to the new ones. If the partition is moving, the
// condition also applies to the target nodes, as if they were voters already. A target node might
// notice the damage only after it has become a voter.
func (c *Cluster) canLose(g *group, h *host) bool {
	return g.mostStay(hostsOf(g.members), h) && g.mostStay(hostsOf(g.outgoing), h) && g.mostStay(g.targets, h)
}

func hostsOf(replicas []*replica) []*host {
	hosts := make([]*host, len(replicas))
	for i, r := range replicas {
		hosts[i] = r.host
	}
	return hosts
}

// mostStay reports whether a majority of the voters would stay undamaged if the host were damaged
// now. If the host is not a voter, the result is true. New damage counts even if the host was
// damaged before, because the host may have got a new, intact replica since then.
func (g *group) mostStay(voters []*host, h *host) bool {
	hurt := 1
	for _, o := range voters {
		if o != h && o.damage.affects(g.id) {
			hurt++
		}
	}
	return !slices.Contains(voters, h) || hurt <= (len(voters)-1)/2
}

// mayLeave reports whether an operator may take a node out of service. If at most two nodes remain,
// the metadata group gets a single voter. If the disk of this voter already has damage that was not
// noticed yet, the group could be lost. So the result is false if a node that may become this voter
// has such damage.
func (c *Cluster) mayLeave(h *host) bool {
	return c.schedule.Beyond || !slices.ContainsFunc(c.heirs(h), (*host).hidesDamage)
}

// mayVoteAlone reports whether the host may soon become the only voter of the metadata group. There
// are two cases: the group shrinks to one voter, or its only voter leaves and another node takes
// its place. Until the host is the only voter, allowsDamage uses this function to protect the host
// from damage. After that, canLose protects the host.
func (c *Cluster) mayVoteAlone(h *host) bool {
	heirs, voters := c.heirs(nil), c.groups[metadataGroup-1].members
	stays := len(voters) == 1 && slices.Contains(c.remaining(nil), voters[0].host)
	return !stays && slices.Contains(heirs, h)
}

// heirs returns the nodes that may become the only voter of the metadata group when the host
// `leaver` is out of service. If more than two nodes remain in service, the group keeps several
// voters, and the result is nil. If no node remains, the result is all nodes that may return to
// service, because the first one that returns becomes the only voter.
func (c *Cluster) heirs(leaver *host) []*host {
	switch left := c.remaining(leaver); {
	case len(left) > 2:
		return nil
	case len(left) > 0:
		return left
	}
	return slices.DeleteFunc(slices.Clone(c.present()), func(h *host) bool { return h == leaver || h.leaving })
}

// hidesDamage reports whether the disk has damage that may cost the node its vote in the metadata group.
func (h *host) hidesDamage() bool {
	return slices.ContainsFunc(h.disk.Damaged(), func(d diskmodel.Damage) bool {
		area, id := schedule.AreaOf(d.Name)
		return area == AreaJournal || id == metadataGroup
	})
}

// remaining returns the nodes of a managed cluster that are in service and that no operator is
// taking out of service. It omits the host `leaver`, which may be nil.
func (c *Cluster) remaining(leaver *host) []*host {
	s := c.latest()
	return slices.DeleteFunc(slices.Clone(c.present()), func(h *host) bool {
		active := true
		if s != nil {
			n, known := s.Node(h.id)
			active = !known || n.State == metadata.Active
		}
		return h == leaver || h.leaving || h.drains > 0 || !active
	})
}
