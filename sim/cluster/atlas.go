package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// atlas is the fault atlas, a set of rules for damage to disks. They allow no more damage than the
// protocol tolerates: in every raft group, fewer than half of the replicas may be damaged, except
// that one of two may lose its disk. A group may get fewer replicas at any time afterwards. If
// Schedule.Managed is set, replicas move between machines, so only one machine may be damaged. The
// rules do not limit crashes, power losses and network faults, because these do not destroy durable
// data. An unreplicated partition may lose its only copy, but it must report the loss. If
// Schedule.Beyond is set, the rules do not apply.
type atlas struct {
	c *Cluster

	// For each group, the index of its configuration when chooseCore chose a quorum, and that of its last entry shortly afterwards.
	configured, logEnds []uint64
}

// Allows reports whether a file on a machine's disk may be damaged. An empty name means the whole disk.
func (at *atlas) Allows(m *world.Machine, name string) bool {
	return at.c.Schedule.Beyond || at.tolerates(at.c.Hosts[m.ID-1], name, name == "")
}

// tolerates is like Allows, but ignores Schedule.Beyond. If `lost` is set, the node gets an empty disk.
func (at *atlas) tolerates(h *view.Host, name string, lost bool) bool {
	c := at.c
	if c.Schedule.Managed && !h.Damage.Any() && slices.ContainsFunc(c.Hosts, func(o *view.Host) bool { return o.Damage.Any() }) {
		at.countWithheld()
		return false // replicas move between machines, so one group could get several damaged replicas
	}
	_, only := schedule.AreaOf(name)
	if c.Schedule.Managed && (only == 0 || only == view.MetadataGroup) && at.mayVoteAlone(h) {
		at.countWithheld()
		return false
	}
	for _, g := range c.Groups {
		if g.Unreplicated == nil && !g.Deleted && (only == 0 || only == g.ID) {
			if !at.canLose(g, h) && (!lost || !at.outlived(g, h)) {
				at.countWithheld()
				return false
			}
		}
	}
	return true
}

func (at *atlas) countWithheld() {
	at.c.count.withheld++
	at.c.probes.Reach(probes.DamageWithheld)
}

// canLose reports whether a fault is allowed to damage the host's replica of a group. The condition
// is that fewer than half of the group's voters are damaged afterwards. If the voters are changing,
// the condition applies to the old voters and to the new ones. If the partition is moving, the
// condition also applies to the target nodes, as if they were voters already. A target node might
// notice the damage only after it has become a voter. The same holds for the targets of a move that
// was cancelled (Group.FormerTargets).
func (at *atlas) canLose(g *view.Group, h *view.Host) bool {
	return !slices.ContainsFunc(voterSets(g), func(voters []*view.Host) bool { return !mostStay(g, voters, h) })
}

// voterSets returns each set of hosts whose majority a group needs, or may need soon.
func voterSets(g *view.Group) [][]*view.Host {
	return append([][]*view.Host{hostsOf(g.Members), hostsOf(g.Outgoing), g.Targets}, g.FormerTargets...)
}

func hostsOf(replicas []*view.Replica) []*view.Host {
	hosts := make([]*view.Host, len(replicas))
	for i, r := range replicas {
		hosts[i] = r.Host
	}
	return hosts
}

// mostStay reports whether a majority of the voters would stay undamaged if the host were damaged
// now. If the host is not a voter, the result is true. New damage counts even if the host was
// damaged before, because the host may have got a new, intact replica since then.
func mostStay(g *view.Group, voters []*view.Host, h *view.Host) bool {
	hurt := 1
	for _, o := range voters {
		if o != h && o.Damage.Affects(g.ID) {
			hurt++
		}
	}
	return !slices.Contains(voters, h) || hurt <= (len(voters)-1)/2
}

// outlived reports whether a partition has two voters, and the other one goes on by itself if the host loses its disk.
// For that, the members must stand still, the other one must know so even after a power loss, and a third node must be
// able to confirm that it is no old copy.
func (at *atlas) outlived(g *view.Group, h *view.Host) bool {
	c := at.c
	voters := hostsOf(g.Members)
	if g.IsMetadata || len(voters) != 2 || !slices.Contains(voters, h) || len(at.remaining(nil)) < 3 {
		return false
	}
	if c.Schedule.Managed {
		s := c.Latest()
		if s == nil || s.Partition(g.ID) == nil || s.Partition(g.ID).Moving() || c.operator.pending > 0 {
			return false
		}
	}
	other := g.Members[1-slices.Index(voters, h)]
	return other.Saved > g.Configured && !g.Joint &&
		!slices.ContainsFunc(c.Hosts, func(o *view.Host) bool { return o.Damage.Any() })
}

// mayVoteAlone reports whether the host may soon become the only voter of the metadata group. There
// are two cases: the group shrinks to one voter, or its only voter leaves and another node takes
// its place. Until the host is the only voter, Allows uses this function to protect the host
// from damage. After that, canLose protects the host.
func (at *atlas) mayVoteAlone(h *view.Host) bool {
	heirs := at.heirs()
	voters := at.c.Groups[view.MetadataGroup-1].Members
	stays := len(voters) == 1 && slices.Contains(at.remaining(nil), voters[0].Host)
	return !stays && slices.Contains(heirs, h)
}

// heirs returns the nodes that may become the only voter of the metadata group.
// If more than two nodes remain in service, the group keeps several
// voters, and the result is nil. If no node remains, the result is all nodes that may return to
// service, because the first one that returns becomes the only voter.
func (at *atlas) heirs() []*view.Host {
	switch left := at.remaining(nil); {
	case len(left) > 2:
		return nil
	case len(left) > 0:
		return left
	}
	return slices.DeleteFunc(slices.Clone(at.c.Present()), func(h *view.Host) bool { return h.Leaving })
}

// remaining returns the nodes of a managed cluster that are in service and that no operator is
// taking out of service. It omits the host `leaver`, which may be nil.
func (at *atlas) remaining(leaver *view.Host) []*view.Host {
	s := at.c.Latest()
	return slices.DeleteFunc(slices.Clone(at.c.Present()), func(h *view.Host) bool {
		active := true
		if s != nil {
			n, known := s.Node(h.ID)
			active = !known || n.State == metadata.Active
		}
		return h == leaver || h.Leaving || at.c.host(h.ID).drains > 0 || !active
	})
}

// mayRetire reports whether an operator may take a node out of service. Lost nodes have to be removed first, because
// the cluster may still count on them.
func (at *atlas) mayRetire(*view.Host) bool {
	return !slices.ContainsFunc(at.c.Present(), func(o *view.Host) bool { return o.LostNs() != 0 })
}

// mayBeLost reports whether a node may be lost for good now. Each group must keep a majority, also while it moves.
// Nobody may be taking another node out of service, because that node may be needed then. Earlier damage must have
// been repaired, because a group that is changing its members needs more of them.
func (at *atlas) mayBeLost(h *view.Host) bool {
	c := at.c
	now := c.Now()
	gone := func(o *view.Host) bool { return o == h || o.LostNs() == now }
	s, left := c.newest(), slices.DeleteFunc(slices.Clone(c.Present()), gone)
	if s == nil || h.Absent() || h.Leaving || h.Foreign() ||
		len(left) < max(c.Schedule.MinISR, 2) || at.mayVoteAlone(h) ||
		slices.ContainsFunc(left, func(o *view.Host) bool { return !slices.Contains(at.remaining(h), o) || o.Damage.Any() }) {
		return false
	}
	lost := func(o *view.Host) bool { return o == h || o.LostNs() != 0 } // a node that was removed may still be a voter
	return !slices.ContainsFunc(c.Groups, func(g *view.Group) bool {
		all := append(hostsOf(g.Members), hostsOf(g.Outgoing)...)
		if p := s.Partition(g.ID); p != nil {
			for _, id := range p.Holders() {
				all = append(all, c.Hosts[id-1])
			}
		}
		if g.IsMetadata { // it may be growing, and give the next vote to a node whose loss it has not noticed yet
			all = append(all, slices.DeleteFunc(slices.Clone(c.Present()), func(o *view.Host) bool { return !gone(o) })...)
		}
		slices.SortFunc(all, func(a, b *view.Host) int { return int(a.ID) - int(b.ID) })
		tooFew := func(set []*view.Host) bool { return !mostOf(set, lost) }
		return !g.Deleted && slices.ContainsFunc(append(voterSets(g), all), tooFew)
	})
}

// mostOf reports whether more than half of the hosts remain. The list is sorted, or has no host twice.
func mostOf(hosts []*view.Host, gone func(*view.Host) bool) bool {
	hosts = slices.Compact(hosts)
	lost := len(hosts) - len(slices.DeleteFunc(slices.Clone(hosts), gone))
	return lost == 0 || 2*lost < len(hosts)
}

// mayGoBack reports whether the disk of a host may be copied now, or be restored from a copy. Only other nodes can
// detect an old copy. So the host must have no log that it can serve without them, even with Schedule.Beyond.
func (at *atlas) mayGoBack(h *view.Host) bool {
	alone := func(g *view.Group) bool { return g.Unreplicated != nil && g.Members[0].Host == h }
	return !h.Absent() && !h.Blank && !h.Foreign() && h.LostNs() == 0 && !h.Damage.Any() &&
		!slices.ContainsFunc(at.c.Groups, alone) && at.tolerates(h, "", false)
}

// chooseCore chooses the nodes that are healed when the time for faults is over. Without
// HealQuorum, these are all nodes. With HealQuorum, they are a random selection that still holds a
// quorum of every group. Damaged replicas do not count towards a quorum. If a group has no quorum
// without its damaged replicas, all nodes are healed. The selected nodes must also accept records
// with correct timestamps. Nodes with wrong clocks may refuse such records (see canTellTime).
func (at *atlas) chooseCore() []*view.Host {
	c := at.c
	core := slices.Clone(c.Present())
	if c.Schedule.Heal != schedule.HealQuorum || !at.holdsQuorums(core) {
		return core
	}
	at.logEnds = make([]uint64, len(c.Groups))
	for _, g := range c.Groups {
		at.configured = append(at.configured, g.Configured)
	}
	at.noteLogEnds()
	c.k.After(lossNoticed, at.noteLogEnds)
	draw := sim.NewRand(c.Schedule.Seed, "core", 0)
	order := slices.Clone(core)
	draw.Shuffle(len(order), func(i, k int) { order[i], order[k] = order[k], order[i] })
	leave := 1 + draw.Pick(len(order))
	for _, h := range order {
		without := slices.DeleteFunc(slices.Clone(core), func(o *view.Host) bool { return o == h })
		if leave > 0 && at.holdsQuorums(without) && at.canTellTime(without) {
			core = without
			leave--
		}
	}
	return core
}

// holdsQuorums reports whether the nodes hold a quorum of undamaged replicas of
// every raft group.
func (at *atlas) holdsQuorums(nodes []*view.Host) bool {
	return !slices.ContainsFunc(at.c.Groups, func(g *view.Group) bool { return lacksQuorum(g, nodes) })
}

func lacksQuorum(g *view.Group, nodes []*view.Host) bool {
	if g.Unreplicated != nil || g.Deleted {
		return false
	}
	// In a joint configuration, the old voters have to agree, too.
	return undamaged(g.Members, nodes) < g.Quorum() || (len(g.Outgoing) > 0 && 2*undamaged(g.Outgoing, nodes) <= len(g.Outgoing))
}

// lossNoticed is how long a leader may take a node for healthy that has just been lost: two election timeouts.
const lossNoticed = time.Second

func (at *atlas) noteLogEnds() {
	for i, g := range at.c.Groups[:len(at.logEnds)] {
		for _, r := range slices.Concat(g.Members, g.Others) {
			at.logEnds[i] = max(at.logEnds[i], r.Truth.End)
		}
	}
}

// coreOvertaken reports whether the healed nodes lack the quorum of a group for a reason that no engine can prevent. Either
// a change of its members was in some log before a leader could notice the lost nodes, and nobody can take it back. Or the group
// was created afterwards: the controller may place it before it can know which nodes stay away.
func (at *atlas) coreOvertaken() bool {
	if len(at.logEnds) == 0 {
		return false
	}
	for i, g := range at.c.Groups {
		overtakes := i >= len(at.logEnds) || (g.Configured <= at.logEnds[i] && g.Configured > at.configured[i])
		if overtakes && lacksQuorum(g, at.c.Core()) {
			return true
		}
	}
	return false
}

// canTellTime reports whether the nodes accept records with correct timestamps even if they receive
// nothing from other nodes. The result is true if the nodes are a majority of the cluster, or if
// the wall clock of at least one of them is not far behind. The reason: in a minority, a restarted
// node compares timestamps with a single clock: of all clocks that the node knows, the one that is
// furthest ahead (see engine/clocks). If even that clock is far behind, a correct timestamp seems
// to be in the future. The node then refuses the record until it knows the clocks of a majority.
func (at *atlas) canTellTime(nodes []*view.Host) bool {
	now := at.c.Now()
	return 2*len(nodes) > len(at.c.Present()) || slices.ContainsFunc(nodes, func(h *view.Host) bool {
		return h.Clock().Wall(now) >= world.EpochNs+now-int64(time.Hour)/2
	})
}

// undamaged returns how many of the replicas are undamaged, and on the given nodes.
func undamaged(replicas []*view.Replica, nodes []*view.Host) int {
	n := 0
	for _, r := range replicas {
		if slices.Contains(nodes, r.Host) && !r.Damaged() {
			n++
		}
	}
	return n
}
