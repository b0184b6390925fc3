package cluster

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// targets returns the machines that have the role of a fault.
func (c *Cluster) targets(f *Fault) []*world.Machine { return c.machinesOf(c.inRole(f)) }

func (c *Cluster) inRole(f *Fault) []*view.Host {
	g := c.groupOfFault(f)
	leader := g.LeaderHost()
	count := max(f.Count, 1)
	switch f.Role {
	case schedule.RoleFollower:
		return first(count, c.followers(g, leader, uint64(f.AtNs)))
	case schedule.RoleISRFollower:
		return first(count, c.inSyncFollowers(g, leader, uint64(f.AtNs)))
	case schedule.RoleLongestLog:
		return first(count, byLog(g, func(a, b *view.Replica) int { return cmp.Compare(b.Truth.End, a.Truth.End) }))
	case schedule.RoleShortestLog:
		return first(count, byLog(g, func(a, b *view.Replica) int { return cmp.Compare(a.Truth.End, b.Truth.End) }))
	}
	if leader == nil {
		return nil
	}
	return append([]*view.Host{leader}, first(count-1, c.followers(g, leader, uint64(f.AtNs)))...)
}

// groupOfFault returns the group that Fault.Group selects. If the load has n partitions, the values
// 1 to n select the groups of these partitions. In a cluster with a metadata group, the value n+1
// selects that group.
func (c *Cluster) groupOfFault(f *Fault) *view.Group {
	if at := int(max(f.Group, 1)) - 1; at < len(c.Loaded) {
		return c.Loaded[at]
	}
	return c.Groups[view.MetadataGroup-1]
}

func first(n int, hosts []*view.Host) []*view.Host { return hosts[:min(n, len(hosts))] }

// inSyncFollowers returns the followers that the leader reports as in sync.
func (c *Cluster) inSyncFollowers(g *view.Group, leader *view.Host, key uint64) []*view.Host {
	if leader == nil {
		return nil
	}
	set := leader.Status(g.ID).ISR
	return slices.DeleteFunc(c.followers(g, leader, key), func(h *view.Host) bool { return !slices.Contains(set, h.ID) })
}

// byLog returns the hosts of the members that are up, in the order of their logs. The function
// `order` compares two logs. Hosts with equal logs keep the order of the topology.
func byLog(g *view.Group, order func(a, b *view.Replica) int) []*view.Host {
	var hosts []*view.Host
	for _, r := range slices.SortedStableFunc(slices.Values(g.Members), order) {
		if r.Host.Process != nil {
			hosts = append(hosts, r.Host)
		}
	}
	return hosts
}

// followers returns the hosts of the members that are up, except the leader, in a random order. The
// order depends only on the schedule's seed and on `key`. It does not change when other faults are
// added or removed.
func (c *Cluster) followers(g *view.Group, leader *view.Host, key uint64) []*view.Host {
	var up []*view.Host
	for _, m := range g.Members {
		if m.Host != leader && m.Host.Process != nil {
			up = append(up, m.Host)
		}
	}
	draw := sim.NewRand(c.Schedule.Seed, "fault", key)
	draw.Shuffle(len(up), func(i, j int) { up[i], up[j] = up[j], up[i] })
	return up
}

// stepped is called after each operation that changes the disk, while faults wait for events on the host.
func (h *host) stepped(s diskmodel.Step) {
	if strings.HasPrefix(path.Base(s.Name), ship.Prefix) {
		h.machine.Trigger(schedule.OnStageIO)
	}
	if h.process != nil && len(h.process.staged) > 0 {
		h.machine.Trigger(schedule.OnInstallIO)
	}
}

// changed is called after each operation that changes the disk, before a fault strikes at it.
func (h *host) changed(s diskmodel.Step) {
	h.c.judge.Events.MeasureJournal(h.Host, s)
	if p := h.process; p != nil {
		h.c.judge.Files.Changed(p.Process, &s)
	}
}

// followSnapshot updates the list of groups for which the process has fetched a snapshot that it has
// not installed yet.
func (p *process) followSnapshot(e *env.Event) {
	switch e.Kind {
	case env.EventSnapshotStaged:
		if !slices.Contains(p.staged, e.Group) {
			p.staged = append(p.staged, e.Group)
		}
	case env.EventSnapshot, env.EventSnapshotFailed, env.EventFenced:
		p.staged = without(p.staged, e.Group)
	default: // other events are not about fetched snapshots
	}
}

// without removes one occurrence of an element from a list.
func without[T comparable](list []T, one T) []T {
	if i := slices.Index(list, one); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}
