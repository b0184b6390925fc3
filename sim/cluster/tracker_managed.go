package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// metadataTopic is used as the topic name of the metadata group, which has no topic.
const metadataTopic = "(metadata)"

// addMetadataGroup creates the metadata group, with a replica on each node that the cluster starts
// with.
func (t *tracker) addMetadataGroup() {
	c := t.c
	g := t.newGroup(view.MetadataGroup)
	g.IsMetadata, g.Part = true, engine.Partition{Group: g.ID, Topic: metadataTopic, MinISR: 1}
	for i, h := range c.Hosts[:c.Schedule.Nodes] {
		r := engine.ReplicaInfo{Node: h.ID, ID: env.ReplicaID(i + 1)}
		c.topology.Metadata = append(c.topology.Metadata, r)
		if i < hosting.InitialVoters(c.Schedule.Nodes) {
			g.Members = append(g.Members, &view.Replica{Group: g, Host: h, ID: r.ID})
		} else {
			g.Others = append(g.Others, &view.Replica{Group: g, Host: h, ID: r.ID})
		}
	}
	c.Groups = append(c.Groups, g)
}

// learn adds the groups that are new in the metadata to c.Groups.
func (t *tracker) learn(s *metadata.State) {
	c := t.c
	first := env.GroupID(len(c.Groups) + 1)
	for id := first; s != nil && id < s.NextGroup(); id++ {
		g := t.newGroup(id)
		c.Groups = append(c.Groups, g)
		if p := s.Partition(id); p != nil {
			t.describe(g, s, p)
			c.judge.Placement.JudgeAdded(s, p)
			// The administrator may have chosen the nodes of its topics, perhaps in one of several requests.
			if topic := s.TopicByID(p.Topic); !c.admin.Placed(&g.Part) && !strings.HasPrefix(topic.Name, clients.AdminTopics) && int(p.Number) == topic.Partitions()-1 && topic.Group(0) >= first { // all partitions are new
				c.judge.Placement.JudgePlacement(s, topic)
			}
		} else {
			g.Deleted = true // the partition was deleted before any node had a replica of it
		}
		c.judge.AddGroup(g)
		c.probes.SetMinISR(uint64(id), g.Part.MinISR)
	}
}

// describe fills a new group with the metadata of its partition.
func (t *tracker) describe(g *view.Group, s *metadata.State, p *metadata.Partition) {
	g.Part = engine.Partition{Group: g.ID, Topic: s.TopicByID(p.Topic).Name, Partition: p.Number, Unreplicated: p.Unreplicated}
	if p.Unreplicated {
		g.Unreplicated = new(view.UnreplicatedLog)
	}
	g.Topic, g.Coordinates = p.Topic, s.TopicByID(p.Topic).Groups
	t.configure(g, s, p)
	for _, o := range p.Genesis {
		g.Part.Replicas = append(g.Part.Replicas, engine.ReplicaInfo{Node: o.Node, ID: o.Replica})
		g.Members = append(g.Members, &view.Replica{Group: g, Host: t.c.Hosts[o.Node-1], ID: o.Replica})
	}
	sortMembers(g)
}

// configure copies the settings and the target nodes of a partition to its group.
func (t *tracker) configure(g *view.Group, s *metadata.State, p *metadata.Partition) {
	c := t.c
	before := slices.Clone(g.Targets)
	g.Targets = g.Targets[:0]
	g.TargetsVersion = p.TargetsVersion
	for _, id := range p.Targets {
		g.Targets = append(g.Targets, c.Hosts[id-1])
	}
	if !slices.Equal(before, g.Targets) {
		c.MovedNs = c.Now()
		g.FormerTargets = append(g.FormerTargets, before)
	}
	get := func(k metadata.Key) int64 { return view.SettingOf(s, p, k) }
	g.Part.MinISR, g.LagNs = int(get(metadata.MinISR)), get(metadata.LagMs)*million
	g.Part.RetentionBytes, g.Part.RetentionMs = get(metadata.RetentionBytes), get(metadata.RetentionMs)
	if get(metadata.CleanupPolicy) == metadata.PolicyCompact {
		g.Part.RetentionBytes, g.Part.RetentionMs = 0, 0
	}
}

// follow is called regularly. If the metadata has changed, it copies the settings of all partitions
// to their groups, marks the groups of deleted partitions, and deletes topics with partitions that can
// never work.
func (t *tracker) follow() {
	c := t.c
	s := c.newest()
	if s == nil || s.Version() <= t.followed { // a new node may have no metadata yet
		return
	}
	for _, g := range c.Groups[view.MetadataGroup:] {
		p := s.Partition(g.ID)
		switch {
		case g.ID >= s.NextGroup():
			// The group is missing in this metadata only because the metadata is older than the
			// group. The node with newer metadata does not serve now, or has restarted from an
			// earlier state. So the group does not count as deleted.
		case p != nil && !s.TopicByID(p.Topic).Deleting:
			minISR := g.Part.MinISR
			t.configure(g, s, p)
			if g.Part.MinISR != minISR {
				c.judge.Outages.ReassessGroup(g) // too few replicas may be left for a failover
			}
			c.probes.SetMinISR(uint64(g.ID), g.Part.MinISR)
		default:
			g.Deleted = true
		}
	}
	if c.operator.deleteLeaderless(s) {
		t.followed = s.Version()
	}
}

// reconfigure is called when a replica reports a configuration of its group. The voters become the
// group's members. A joint configuration has old and new voters, and only the new voters become
// members. An outdated configuration is ignored.
func (t *tracker) reconfigure(g *view.Group, e *env.Event) {
	c := t.c
	if e.Index < g.Configured {
		return
	}
	isNew := e.Index > g.Configured
	g.Configured, g.Joint = e.Index, len(e.Outgoing) > 0
	all := slices.Concat(g.Members, g.Others)
	g.Outgoing = slices.DeleteFunc(slices.Clone(all), func(r *view.Replica) bool { return !slices.Contains(e.Outgoing, r.ID) })
	members := make([]*view.Replica, 0, len(e.Voters))
	var others []*view.Replica
	for _, r := range all {
		if slices.Contains(e.Voters, r.ID) {
			members = append(members, r)
		} else {
			others = append(others, r)
		}
	}
	if isNew && !g.Joint && len(e.Learners) == 0 && areTargets(g, members) {
		g.FormerTargets = nil
	}
	if slices.Equal(members, g.Members) {
		return
	}
	c.probes.ReachIf(c.probes.UnderFault() && promotes(g, members), probes.LearnerPromoted)
	g.Members, g.Others, g.MembersChangedNs = members, others, c.Now()
	sortMembers(g)
	c.judge.InSync.MembersChanged(g)
	c.judge.Outages.ReassessGroup(g)
}

// areTargets reports whether the replicas are on exactly the target nodes of their group.
func areTargets(g *view.Group, replicas []*view.Replica) bool {
	elsewhere := func(r *view.Replica) bool { return !slices.Contains(g.Targets, r.Host) }
	return len(replicas) == len(g.Targets) && !slices.ContainsFunc(replicas, elsewhere)
}

func sortMembers(g *view.Group) {
	slices.SortFunc(g.Members, func(a, b *view.Replica) int { return cmp.Compare(a.Host.ID, b.Host.ID) })
}

// replicaOn returns the group's replica on a host, and adds one without a vote if
// there is none.
func replicaOn(g *view.Group, h *view.Host) *view.Replica {
	for _, r := range slices.Concat(g.Members, g.Others) {
		if r.Host == h {
			return r
		}
	}
	r := &view.Replica{Group: g, Host: h}
	g.Others = append(g.Others, r)
	return r
}

// promotes reports whether a replica in the new list of members was not a member before. It must be
// called before g.members changes.
func promotes(g *view.Group, members []*view.Replica) bool {
	return slices.ContainsFunc(members, func(r *view.Replica) bool { return !slices.Contains(g.Members, r) })
}
