package metadata_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// fit reports whether a command may name these nodes for a partition. The second argument lists the
// nodes that already have a replica of the partition.
func (m *model) fit(nodes, has []env.NodeID) bool {
	seen := map[env.NodeID]bool{}
	for _, id := range nodes {
		n, ok := m.nodes[id]
		if !ok || seen[id] || n.State == metadata.Gone || n.State != metadata.Active && !slices.Contains(has, id) {
			return false
		}
		seen[id] = true
	}
	return true
}

func validSettings(list []metadata.Setting) bool {
	for _, s := range list {
		least, most := int64(1), int64(1000)
		switch s.Key {
		case metadata.MinISR:
			most = 9
		case metadata.CleanupPolicy:
			most = 3
		case metadata.MinCompactionLagMs:
			least = 0
		case metadata.RetentionMs:
			if s.Value == -1 {
				continue
			}
		default:
			return false
		}
		if s.Value < least || s.Value > most {
			return false
		}
	}
	return true
}

// compacted reports whether the cleanup policy includes compact, which only replicated topics may
// have.
func (t *mTopic) compacted() bool { return t.configs[metadata.CleanupPolicy] >= 2 }

// factorNow returns the number of replicas that a new partition should get.
func (t *mTopic) factorNow() int {
	if t.deleting {
		return 0
	}
	return len(t.parts[0].target)
}

// inForce returns the topic's min.insync.replicas, as far as the partition has the replicas for it.
func (t *mTopic) inForce(p *mPart) int {
	least := min(int(t.configs[metadata.MinISR]), len(p.target))
	if p.before != nil {
		return min(least, len(p.before))
	}
	return least
}

// taken reports whether the name of this topic is taken, so that no new topic may have it. A topic
// that is being deleted keeps its name while one of its partitions may still be served. A partition
// may be served while the nodes that have not dropped it could be a quorum.
func (t *mTopic) taken() bool {
	return !t.deleting || slices.ContainsFunc(t.parts, func(p *mPart) bool {
		least := 2
		if p != nil && (p.before != nil || len(p.target) == 1) {
			least = 1
		}
		return p != nil && len(p.holders()) >= least
	})
}

func (m *model) create(index uint64, c metadata.CreateTopic, after *metadata.State) int16 {
	partitions, factor := int(c.Partitions), int(c.Factor)
	if metadata.ValidateTopicName(c.Name) != nil {
		return metadata.InvalidTopic
	}
	for _, t := range m.topics {
		if t.taken() && strings.ReplaceAll(t.name, ".", "_") == strings.ReplaceAll(c.Name, ".", "_") {
			if t.name == c.Name {
				return metadata.TopicAlreadyExists
			}
			return metadata.InvalidTopic
		}
	}
	if c.Placement != nil {
		partitions, factor = len(c.Placement), len(c.Placement[0])
	}
	switch {
	case partitions < 1:
		return metadata.InvalidPartitions
	case factor < 1 || factor > 9 || c.Unreplicated && factor != 1:
		return metadata.InvalidReplicationFactor
	case c.Placement == nil && factor > len(m.active()):
		return metadata.InvalidReplicationFactor
	}
	for _, nodes := range c.Placement {
		if len(nodes) != factor || !m.fit(nodes, nil) {
			return metadata.InvalidReplicaAssignment
		}
	}
	t := &mTopic{id: m.nextTopic, created: index, configured: index, name: c.Name, alone: c.Unreplicated, factor: factor, configs: map[metadata.Key]int64{}}
	for _, s := range c.Configs {
		t.configs[s.Key] = s.Value
	}
	if !validSettings(c.Configs) || t.configs[metadata.MinISR] > int64(factor) || t.alone && t.compacted() {
		return metadata.InvalidConfig
	}
	m.nextTopic++
	m.topics[t.id] = t
	m.extend(index, t, partitions, factor, c.Placement, after)
	return 0
}

// extend adds partitions to a topic. If the command names no nodes for them, extend copies the
// nodes that the state under test has chosen.
func (m *model) extend(index uint64, t *mTopic, count, factor int, placement [][]env.NodeID, after *metadata.State) {
	for i := range count {
		p := &mPart{group: m.nextGroup, targetVersion: index}
		if placement != nil {
			p.target = placement[i]
		} else {
			p.target = after.Partition(env.GroupID(p.group)).Targets
			if len(p.target) != factor || !m.fit(p.target, nil) {
				panic(fmt.Sprintf("placed on %v", p.target))
			}
		}
		for j, n := range p.target {
			p.genesis = append(p.genesis, metadata.Origin{Node: n, Replica: env.ReplicaID(j + 1), Disk: m.nodes[n].Disk})
		}
		m.nextGroup++
		t.parts = append(t.parts, p)
	}
}

func (m *model) find(name string, id metadata.TopicID) *mTopic {
	t := m.named(name)
	if t != nil && id != 0 && t.id != uint64(id) {
		return nil
	}
	return t
}

func (m *model) remove(c metadata.DeleteTopic) int16 {
	if was := m.topics[uint64(c.ID)]; c.ID != 0 && uint64(c.ID) < m.nextTopic && (was == nil || was.deleting) {
		return 0
	}
	t := m.find(c.Name, c.ID)
	if t == nil {
		return metadata.UnknownTopicOrPartition
	}
	t.deleting = true
	return 0
}

func (m *model) dropped(c metadata.ReportDropped) int16 {
	if _, ok := m.nodes[c.Node]; !ok {
		return metadata.BrokerIDNotRegistered
	}
	if c.Group < 2 || uint64(c.Group) >= m.nextGroup {
		return metadata.UnknownTopicOrPartition
	}
	t, p := m.part(c.Group)
	if t == nil {
		return 0
	}
	if !t.deleting {
		return metadata.InvalidRequest
	}
	if slices.Contains(p.holders(), c.Node) {
		p.dropped = append(p.dropped, c.Node)
		slices.Sort(p.dropped)
	}
	return 0
}

func (m *model) alter(index uint64, c metadata.AlterTopic) int16 {
	t := m.find(c.Name, c.ID)
	if t == nil {
		return metadata.UnknownTopicOrPartition
	}
	if !validSettings(c.Set) {
		return metadata.InvalidConfig
	}
	next := maps.Clone(t.configs)
	for _, s := range c.Set {
		next[s.Key] = s.Value
	}
	for _, k := range c.Unset {
		if slices.ContainsFunc(c.Set, func(s metadata.Setting) bool { return s.Key == k }) {
			return metadata.InvalidRequest
		}
		delete(next, k)
	}
	for _, p := range t.parts {
		v := next[metadata.MinISR]
		if v > t.configs[metadata.MinISR] && (v > int64(len(p.target)) || p.before != nil && v > int64(len(p.before))) {
			return metadata.InvalidConfig
		}
	}
	if t.alone && (&mTopic{configs: next}).compacted() {
		return metadata.InvalidConfig
	}
	if !maps.Equal(next, t.configs) {
		t.configs, t.configured = next, index
	}
	return 0
}

func (m *model) grow(index uint64, c metadata.AddPartitions, after *metadata.State) int16 {
	t := m.find(c.Name, c.ID)
	if t == nil {
		return metadata.UnknownTopicOrPartition
	}
	more := int(c.Total) - len(t.parts)
	factor := t.factor
	if c.Revised {
		factor = t.factorNow()
	}
	switch {
	case more < 1:
		return metadata.InvalidPartitions
	case c.Placement == nil && factor > len(m.active()):
		return metadata.InvalidReplicationFactor
	case c.Placement != nil && len(c.Placement) != more:
		return metadata.InvalidReplicaAssignment
	}
	for _, nodes := range c.Placement {
		if len(nodes) != factor || !m.fit(nodes, nil) {
			return metadata.InvalidReplicaAssignment
		}
	}
	if c.Revised && t.configs[metadata.MinISR] > int64(factor) {
		return metadata.InvalidReplicationFactor
	}
	m.extend(index, t, more, factor, c.Placement, after)
	return 0
}

func (m *model) movable(g env.GroupID, nodes []env.NodeID, revised bool) (p *mPart, code int16) {
	t, p := m.part(g)
	switch {
	case t == nil || t.deleting:
		return nil, metadata.UnknownTopicOrPartition
	case nodes == nil:
		return p, 0
	case t.alone && !slices.Equal(nodes, p.target), len(nodes) > 9,
		!revised && int64(len(nodes)) < t.configs[metadata.MinISR],
		!m.fit(nodes, slices.Concat(p.target, p.before)):
		return nil, metadata.InvalidReplicaAssignment
	}
	return p, 0
}

func (p *mPart) retarget(nodes []env.NodeID, index uint64) {
	if slices.Equal(p.target, nodes) {
		return
	}
	held := p.holders()
	same := func(a, b env.NodeID) int { return cmp.Compare(a, b) }
	if !slices.Equal(slices.SortedFunc(slices.Values(p.target), same), slices.SortedFunc(slices.Values(nodes), same)) {
		if p.before == nil {
			p.before = p.target
		}
		p.tried = nil
		for _, n := range held {
			if !slices.Contains(nodes, n) && !slices.Contains(p.before, n) {
				p.tried = append(p.tried, n)
			}
		}
	}
	p.target, p.targetVersion = nodes, index
}

func (m *model) reassign(index uint64, c metadata.Reassign) int16 {
	if len(c.Moves) == 0 {
		return metadata.InvalidRequest
	}
	var todo []func()
	seen := map[env.GroupID]bool{}
	weakens := false
	for _, mv := range c.Moves {
		if seen[mv.Group] {
			return metadata.InvalidRequest
		}
		seen[mv.Group] = true
		p, code := m.movable(mv.Group, nil, c.Revised)
		if mv.Replaces != 0 && (code != 0 || p.targetVersion != mv.Replaces) {
			continue
		}
		if code == 0 && len(mv.Nodes) == 0 {
			return metadata.InvalidReplicaAssignment
		}
		if p, code = m.movable(mv.Group, mv.Nodes, c.Revised); code != 0 {
			return code
		}
		t, _ := m.part(mv.Group)
		weakens = weakens || len(mv.Nodes) < t.inForce(p)
		todo = append(todo, func() { p.retarget(mv.Nodes, index) })
	}
	if weakens {
		return metadata.InvalidReplicaAssignment
	}
	for _, f := range todo {
		f()
	}
	return 0
}

func (m *model) cancel(index uint64, c metadata.CancelReassign) int16 {
	var todo []func()
	for _, g := range c.Groups {
		p, code := m.movable(g, nil, c.Revised)
		if code != 0 {
			return code
		}
		if p.before == nil {
			continue
		}
		if _, code := m.movable(g, p.before, c.Revised); code != 0 {
			return code
		}
		todo = append(todo, func() { p.retarget(p.before, index) })
	}
	switch {
	case len(c.Groups) == 0:
		return metadata.InvalidRequest
	case len(todo) == 0:
		return metadata.NoReassignmentInProgress
	}
	for _, f := range todo {
		f()
	}
	return 0
}

func (m *model) settled(c metadata.Settled) int16 {
	t, p := m.part(c.Group)
	switch {
	case c.Group < 2 || uint64(c.Group) >= m.nextGroup:
		return metadata.UnknownTopicOrPartition
	case t == nil || t.deleting || c.TargetsVersion != p.targetVersion || c.ConfigIndex < p.settled:
		return 0
	case !slices.Equal(slices.Sorted(slices.Values(c.Nodes)), slices.Sorted(slices.Values(p.target))):
		return metadata.InvalidRequest
	}
	p.before, p.tried, p.settled = nil, nil, c.ConfigIndex
	return 0
}
