package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/control"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/oracles"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// metadataGroup is the raft group with the metadata of a cluster: its topics, nodes and the placement
// of replicas. Partitions get the next group ids in the order of their creation. No id is reused, so
// the list Cluster.groups only grows.
const metadataGroup env.GroupID = 1

// metadataTopic is used as the topic name of the metadata group, which has no topic.
const metadataTopic = "(metadata)"

// addMetadataGroup creates the metadata group, with a replica on each node that the cluster starts
// with.
func (c *Cluster) addMetadataGroup() {
	g := &group{id: metadataGroup, isMetadata: true, part: engine.Partition{Group: metadataGroup, Topic: metadataTopic, MinISR: 1}}
	g.differences = c.newDifferences()
	g.outage.election = stopwatch{on: true, since: -1}
	for i, h := range c.hosts[:c.schedule.Nodes] {
		r := engine.ReplicaInfo{Node: h.id, ID: env.ReplicaID(i + 1)}
		c.topology.Metadata = append(c.topology.Metadata, r)
		if i < control.Seats(c.schedule.Nodes) {
			g.members = append(g.members, &replica{group: g, host: h, id: r.ID})
		} else {
			g.others = append(g.others, &replica{group: g, host: h, id: r.ID})
		}
	}
	c.groups = append(c.groups, g)
}

// learn adds the groups that are new in the metadata to c.groups.
func (c *Cluster) learn(s *metadata.State) {
	first := env.GroupID(len(c.groups) + 1)
	for id := first; s != nil && id < s.NextGroup(); id++ {
		g := &group{id: id, outage: outage{election: stopwatch{on: true, since: -1}}}
		g.differences = c.newDifferences()
		c.groups = append(c.groups, g)
		if p := s.Partition(id); p != nil {
			c.describe(g, s, p)
			// The administrator may have chosen the nodes of its topics, perhaps in one of several requests.
			if t := s.TopicByID(p.Topic); !c.admin.Placed(&g.part) && !strings.HasPrefix(t.Name, clients.AdminTopics) && int(p.Number) == t.Partitions()-1 && t.Group(0) >= first { // all partitions are new
				c.judgePlacement(s, t)
			}
		} else {
			g.deleted = true // the partition was deleted before any node had a replica of it
		}
		known := c.checked(g)
		c.monitor.AddGroup(known)
		c.probes.AddGroup(known)
	}
}

// describe fills a new group with the metadata of its partition.
func (c *Cluster) describe(g *group, s *metadata.State, p *metadata.Partition) {
	g.part = engine.Partition{Group: g.id, Topic: s.TopicByID(p.Topic).Name, Partition: p.Number, Unreplicated: p.Unreplicated}
	if p.Unreplicated {
		g.unreplicated = new(unreplicatedLog)
	}
	g.topic, g.coordinates = p.Topic, s.TopicByID(p.Topic).Groups
	c.configure(g, s, p)
	for _, o := range p.Genesis {
		g.part.Replicas = append(g.part.Replicas, engine.ReplicaInfo{Node: o.Node, ID: o.Replica})
		g.members = append(g.members, &replica{group: g, host: c.hosts[o.Node-1], id: o.Replica})
	}
	g.sortMembers()
}

// configure copies the settings and the target nodes of a partition to its group.
func (c *Cluster) configure(g *group, s *metadata.State, p *metadata.Partition) {
	before := slices.Clone(g.targets)
	g.targets = g.targets[:0]
	for _, id := range p.Wish {
		g.targets = append(g.targets, c.hosts[id-1])
	}
	if !slices.Equal(before, g.targets) {
		c.movedNs = c.k.Now()
	}
	configs := s.ConfigsOf(p)
	get := func(k metadata.Key) int64 {
		v, _ := configs.Get(k)
		return max(v, 0) // the metadata uses -1 for "no limit", and the run uses 0
	}
	g.part.MinISR, g.lagNs = int(get(metadata.MinISR)), get(metadata.LagMs)*million
	g.part.RetentionBytes, g.part.RetentionMs = get(metadata.RetentionBytes), get(metadata.RetentionMs)
	if get(metadata.CleanupPolicy) == metadata.PolicyCompact {
		g.part.RetentionBytes, g.part.RetentionMs = 0, 0
	}
}

// follow is called regularly. If the metadata has changed, it copies the settings of all partitions
// to their groups, marks the groups of deleted partitions, and deletes topics with partitions that can
// never work.
func (c *Cluster) follow() {
	s := c.newest()
	if s == nil || s.Version() <= c.followed { // a new node may have no metadata yet
		return
	}
	for _, g := range c.groups[metadataGroup:] {
		p := s.Partition(g.id)
		switch {
		case g.id >= s.NextGroup():
			// The group is missing in this metadata only because the metadata is older than the
			// group. The node with newer metadata does not serve now, or has restarted from an
			// earlier state. So the group does not count as deleted.
		case p != nil && !s.TopicByID(p.Topic).Deleting:
			c.configure(g, s, p)
		default:
			g.deleted = true
		}
	}
	if c.deleteLeaderless(s) {
		c.followed = s.Version()
	}
}

func (g *group) sortMembers() {
	slices.SortFunc(g.members, func(a, b *replica) int { return cmp.Compare(a.host.id, b.host.id) })
}

// ensureMember returns the state of a group's replica in a process. It creates the state if
// necessary. It also adds the group and the replica to Cluster.groups if they are new. It returns nil
// if the node's metadata does not have the group yet.
func (p *process) ensureMember(id env.GroupID) *member {
	c := p.c
	if int(id) > len(c.groups) && p.node != nil {
		c.learn(p.node.Cluster())
	}
	if int(id) > len(c.groups) {
		return nil
	}
	for int(id) > len(p.members) {
		p.members = append(p.members, nil)
	}
	if p.members[id-1] == nil {
		p.members[id-1] = &member{replica: c.groups[id-1].replicaOn(p.host)}
	}
	return p.members[id-1]
}

// replicaOn returns the group's replica on a host, and adds one without a vote if
// there is none.
func (g *group) replicaOn(h *host) *replica {
	for _, r := range slices.Concat(g.members, g.others) {
		if r.host == h {
			return r
		}
	}
	r := &replica{group: g, host: h}
	g.others = append(g.others, r)
	return r
}

// reconfigure is called when a replica reports a configuration of its group. The voters become the
// group's members. A joint configuration has old and new voters, and only the new voters become
// members. An outdated configuration is ignored.
func (g *group) reconfigure(c *Cluster, e *env.Event) {
	if e.Index < g.configured {
		return
	}
	g.configured, g.joint = e.Index, len(e.Outgoing) > 0
	all := slices.Concat(g.members, g.others)
	g.outgoing = slices.DeleteFunc(slices.Clone(all), func(r *replica) bool { return !slices.Contains(e.Outgoing, r.id) })
	members := make([]*replica, 0, len(e.Voters))
	var others []*replica
	for _, r := range all {
		if slices.Contains(e.Voters, r.id) {
			members = append(members, r)
		} else {
			others = append(others, r)
		}
	}
	if slices.Equal(members, g.members) {
		return
	}
	c.probes.ReachIf(c.probes.UnderFault() && g.promotes(members), probes.LearnerPromoted)
	g.members, g.others, g.membersChangedNs = members, others, c.k.Now()
	g.sortMembers()
	g.tenure = oracles.Tenure{} // it has a watch for each member, and the members have changed
	c.reassessGroup(g)
}

// promotes reports whether a replica in the new list of members was not a member before. It must be
// called before g.members changes.
func (g *group) promotes(members []*replica) bool {
	return slices.ContainsFunc(members, func(r *replica) bool { return !slices.Contains(g.members, r) })
}

// newest returns the newest metadata of all nodes that serve, and adds its groups to
// Cluster.groups.
func (c *Cluster) newest() *metadata.State {
	newest := c.latest()
	if newest != nil {
		c.learn(newest)
	}
	return newest
}

// latest returns the newest metadata of all nodes that serve.
func (c *Cluster) latest() (newest *metadata.State) {
	for _, h := range c.hosts {
		if !h.serves() {
			continue
		}
		if s := h.process.node.Cluster(); s != nil && (newest == nil || s.Version() > newest.Version()) {
			newest = s
		}
	}
	return newest
}

func (c *Cluster) loadSettings() []metadata.Setting {
	e := &c.schedule.Engine
	settings := []metadata.Setting{
		{Key: metadata.MinISR, Value: int64(c.schedule.MinISR)},
		{Key: metadata.LagMs, Value: e.ISRLagNs / million},
		{Key: metadata.MaxMessageBytes, Value: e.MaxBatchBytes},
	}
	for _, s := range []metadata.Setting{
		{Key: metadata.SegmentBytes, Value: e.SegmentBytes},
		{Key: metadata.RetentionBytes, Value: e.RetentionBytes},
		{Key: metadata.RetentionMs, Value: e.RetentionNs / million},
	} {
		if s.Value != 0 {
			settings = append(settings, s)
		}
	}
	chosen, _ := c.chosenSettings()
	return slices.Concat(settings, chosen, compactionSettings(&c.schedule))
}

func (c *Cluster) loadTexts() []metadata.Given {
	_, given := c.chosenSettings()
	return given
}

// chosenSettings returns Schedule.TopicSettings as commands have them.
func (c *Cluster) chosenSettings() (settings []metadata.Setting, given []metadata.Given) {
	var all []metadata.Chosen
	for _, name := range slices.Sorted(maps.Keys(c.schedule.TopicSettings)) {
		one, err := metadata.Choose(name, c.schedule.TopicSettings[name])
		if err != nil {
			panic("cluster: Validate has accepted a setting that topics refuse: " + err.Error())
		}
		all = append(all, one)
	}
	return metadata.Split(all)
}

// bootDelay returns how long a node waits before its first start. If the cluster has replicated
// metadata (Schedule.Managed), some nodes start later than others.
func (c *Cluster) bootDelay(h *host) time.Duration {
	draw := c.k.Rand("boot", uint64(h.id))
	if !c.schedule.Managed || !draw.Chance(1, 4) {
		return 0
	}
	return draw.Duration(0, 1500*time.Millisecond)
}

// createLoad creates the load's topic while nodes are still starting, and waits
// until all of its partitions work.
func (c *Cluster) createLoad() bool {
	created, usual := false, c.usualFactor()
	c.operator.run(metadata.CreateTopic{
		Name: Topic, Partitions: int32(c.schedule.Partitions), Factor: c.factor(), Configs: c.loadSettings(), Given: c.loadTexts(), Token: 1,
	}, func(r engine.AdminResponse) {
		if created = r.Err == engine.None; !created {
			c.found.Violate(checker.Convergence, fmt.Sprintf("the load's topic cannot be created: %v %s", r.Err, r.Text))
		}
	})
	if !c.until(bootBudget, func() bool { return c.allServe() && c.allActive() }) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("not all nodes have registered themselves within %v", bootBudget))
		return false
	}
	if !c.until(bootBudget, func() bool { return created && c.loadWorks() }) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("the load's topic did not work within %v of its creation", bootBudget))
		return false
	}
	if c.factor() == 0 {
		c.judgeFactor(c.newest().Topic(Topic), usual)
	}
	return c.createTransacted()
}

// allActive reports whether all initial nodes have registered themselves.
func (c *Cluster) allActive() bool {
	s, active := c.newest(), 0
	if s == nil {
		return false
	}
	for n := range s.Nodes() {
		if n.State == metadata.Active {
			active++
		}
	}
	return active == c.schedule.Nodes
}

// loadWorks reports whether each group of the load's topic has a working leader. If this is true,
// it also sets c.loaded to these groups.
func (c *Cluster) loadWorks() bool {
	s := c.newest()
	if s == nil || s.Topic(Topic) == nil {
		return false
	}
	c.loaded = c.loaded[:0]
	for p := range s.Partitions(s.Topic(Topic)) {
		g := c.groups[p.Group-1]
		if !c.working(g) {
			return false
		}
		c.loaded = append(c.loaded, g)
	}
	return true
}

// unsettledState checks the metadata of the cluster after the faults. It returns the first thing
// that is not yet as it must be, or "" if the cluster has recovered. For example, an operator's
// command may still be running, or a partition may not be on its target nodes yet. Nodes and
// partitions are checked only when all nodes are healed, because a partition cannot always recover
// while a node is still broken.
func (c *Cluster) unsettledState() string {
	s := c.newest()
	if n := c.operator.pending; n > 0 {
		return fmt.Sprintf("%d commands of the operator are not finished%s", n, c.operator.lastRefusal)
	}
	if !c.wholeCore() {
		return ""
	}
	for _, h := range c.hosts {
		if h.absent {
			continue
		}
		if own := h.process.node.Cluster(); own == nil || own.Version() != s.Version() {
			return fmt.Sprintf("node %d does not have the newest state of the cluster", h.id)
		}
		if n, known := s.Node(h.id); !known || n.State == metadata.Joining || n.Incarnation != h.process.announced {
			return fmt.Sprintf("node %d has not registered itself", h.id)
		}
	}
	for t := range s.Topics() {
		if t.Deleting {
			return fmt.Sprintf("topic %d, %s, is still being deleted", t.ID, t.Name)
		}
		for p := range s.Partitions(t) {
			if problem := cmp.Or(c.unfulfilled(s, p), unreplaced(s, p), stunted(s, p), c.outdatedSettings(s, p)); problem != "" {
				return fmt.Sprintf("group %d: %s", p.Group, problem)
			}
		}
	}
	return c.orphans(s)
}

// unsettledMetadata returns why the metadata group has not recovered after its nodes were healed, or
// "".
func (c *Cluster) unsettledMetadata(g *group) string {
	if !c.working(g) {
		return "no leader is working"
	}
	at := g.leader.current().applied
	for _, r := range slices.Concat(g.members, g.others) {
		m := r.current()
		switch {
		case r.host.absent || !c.mustKeepUp(r):
		case m == nil || m.fenced:
			return fmt.Sprintf("node %d has no working replica", r.host.id)
		case m.applied != at:
			return fmt.Sprintf("node %d has applied index %d, the leader %d", r.host.id, m.applied, at)
		}
	}
	return ""
}

// unfulfilled returns how a partition's replicas differ from its target
// replicas, or "". They may differ if the cluster has too few nodes.
func (c *Cluster) unfulfilled(s *metadata.State, p *metadata.Partition) string {
	if lacksNodes(s, p) {
		return ""
	}
	g, have := c.groups[p.Group-1], []env.NodeID(nil)
	for _, r := range g.members {
		have = append(have, r.host.id)
	}
	wish := slices.Sorted(slices.Values(p.Wish))
	switch {
	case g.joint || !slices.Equal(have, wish):
		return fmt.Sprintf("its target nodes are %v, but its replicas are on %v", wish, have)
	case p.Moving():
		return "its replicas have not reported that they are on their target nodes"
	}
	return ""
}

// stunted returns a problem if a partition of the cluster's own topic has fewer replicas than it would get
// now in a cluster of three or more nodes.
func stunted(s *metadata.State, p *metadata.Partition) string {
	if nodes := len(newPlaces(s).nodes); s.TopicByID(p.Topic).Groups && len(p.Wish) < 3 && nodes >= 3 {
		return fmt.Sprintf("it stores consumer groups only on nodes %v, although the cluster has %d nodes", p.Wish, nodes)
	}
	return ""
}

// orphans looks for files of a group on a node that should have no replica of that group. It
// returns a description of the first such file, or "".
func (c *Cluster) orphans(s *metadata.State) string {
	for _, h := range c.hosts {
		if h.absent {
			continue
		}
		for _, name := range h.disk.Files() {
			id, ok := schedule.GroupOfFile(name)
			if !ok || id == metadataGroup {
				continue
			}
			if p := s.Partition(id); p == nil || !slices.Contains(p.Wish, h.id) && !lacksNodes(s, p) {
				return fmt.Sprintf("node %d still has %s", h.id, name)
			}
		}
	}
	return ""
}

// managedTick is the pause before the simulator checks again whether the load can use a new topic.
const managedTick = 200 * time.Millisecond

// compactionSettings returns the settings with which the topics of the load are compacted.
func compactionSettings(s *Schedule) []metadata.Setting {
	if !s.Workload.Compacted() {
		return nil
	}
	policy, err := metadata.ParseSetting(metadata.CleanupPolicy.String(), s.Workload.CleanupPolicy)
	if err != nil {
		panic("cluster: Validate has accepted a policy that topics refuse: " + err.Error())
	}
	settings := []metadata.Setting{policy}
	for _, o := range []metadata.Setting{
		{Key: metadata.MinDirtyRatio, Value: int64(s.Engine.MinDirtyPPM)},
		{Key: metadata.DeleteRetentionMs, Value: s.Engine.DeleteRetentionNs / million},
		{Key: metadata.SegmentMs, Value: s.Engine.SegmentNs / million},
	} {
		if o.Value != 0 {
			settings = append(settings, o)
		}
	}
	return settings
}
