package metadata

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// transaction applies one command. It changes a copy of the state. If the command is rejected, the
// copy is dropped.
type transaction struct {
	State
	edit    *edit
	index   uint64
	changed bool
	touched []env.GroupID // the partitions whose replicas or settings were changed
	// unjudged exempts the command from judge. It is for versions of commands that were accepted without it, and for
	// commands that record what has happened already.
	unjudged bool
}

// Do applies a command from the entry at the given index, which must be larger than s.Version(). It
// returns the next state, or s itself if the command changes nothing. If the command is rejected,
// the error is an *Error and nothing changes. To find out what a command would do, call Do and drop
// the result.
func (s *State) Do(index uint64, c Command) (*State, Answer, error) {
	if index <= s.version {
		panic("metadata: an entry was applied twice")
	}
	t := &transaction{State: *s, edit: new(edit), index: index}
	answer, bad := c.apply(t)
	if bad == nil && !t.unjudged {
		bad = t.judge(s)
	}
	if bad != nil {
		return s, nil, bad
	}
	if !t.changed {
		return s, answer, nil
	}
	t.version = index
	next := t.State
	return &next, answer, nil
}

// resident returns the entry of a node, or nil if the node is unknown. The caller may change the
// entry, because no other State shares it.
func (t *transaction) resident(id env.NodeID) *resident {
	r, ok := t.nodes.get(uint64(id))
	if !ok || r.owner == t.edit {
		return r
	}
	own := *r
	own.owner = t.edit
	t.nodes.set(t.edit, uint64(id), &own)
	return &own
}

// putNode adds a node or replaces its fields. It does not change the list of the node's partitions.
func (t *transaction) putNode(n Node) {
	t.changed = true
	if r := t.resident(n.ID); r != nil {
		r.node = n
		return
	}
	t.nodes.set(t.edit, uint64(n.ID), &resident{owner: t.edit, node: n})
}

// putTopic stores a topic. The index of names stays as it is.
func (t *transaction) putTopic(topic *Topic) {
	t.changed = true
	if was := t.TopicByID(topic.ID); was != nil && was.Configs != topic.Configs {
		for _, g := range topic.numbered {
			t.touched = append(t.touched, g)
		}
	}
	t.topics.set(t.edit, uint64(topic.ID), topic)
}

// nameTopic marks the name of a topic as taken if `named` is true, and as free otherwise.
func (t *transaction) nameTopic(topic *Topic, named bool) {
	t.changed = true
	key := bucket(topic.Name)
	was, _ := t.names.get(key)
	ids := make([]TopicID, 0, len(was)+1)
	for _, id := range was {
		if id != topic.ID {
			ids = append(ids, id)
		}
	}
	if named {
		ids = append(ids, topic.ID)
	}
	if len(ids) == 0 {
		t.names.remove(t.edit, key)
		return
	}
	slices.Sort(ids)
	t.names.set(t.edit, key, ids)
}

// putPartition stores the partition p. The parameter `was` is the version that p replaces, or nil
// if the partition is new. putPartition must not be called if the topic is being deleted. The loads
// of the nodes must not count the partitions of a deleted topic, and the index `moving` must not
// contain them.
func (t *transaction) putPartition(was, p *Partition) {
	t.changed = true
	t.touched = append(t.touched, p.Group)
	if topic := t.TopicByID(p.Topic); p.Number == 0 && topic.Factor != len(p.Targets) {
		next := *topic
		next.Factor = len(p.Targets)
		t.putTopic(&next)
	}
	t.count(was, -1)
	t.count(p, +1)
	t.updateHolders(was, p)
	if p.Moving() {
		t.moving.set(t.edit, uint64(p.Group), struct{}{})
	} else {
		t.moving.remove(t.edit, uint64(p.Group))
	}
	t.groups.set(t.edit, uint64(p.Group), p)
}

// count adds a partition to the loads of its target nodes if sign is 1, and subtracts it if sign is
// -1.
func (t *transaction) count(p *Partition, sign int) {
	if p == nil {
		return
	}
	for i, n := range p.Targets {
		r := t.resident(n)
		r.replicas += sign
		if i == 0 {
			r.leaders += sign
		}
	}
}

// updateHolders updates the index of partitions by node. The arguments are the partition before and
// after a change.
func (t *transaction) updateHolders(was, p *Partition) {
	var before []env.NodeID
	if was != nil {
		before = was.Holders()
	}
	after := p.Holders()
	for _, n := range after {
		if !slices.Contains(before, n) {
			t.resident(n).groups.set(t.edit, uint64(p.Group), struct{}{})
		}
	}
	for _, n := range before {
		if !slices.Contains(after, n) {
			t.resident(n).groups.remove(t.edit, uint64(p.Group))
		}
	}
}

// stopCounting removes a partition from the loads of its nodes, because its topic is being deleted.
func (t *transaction) stopCounting(p *Partition) {
	t.count(p, -1)
	if p.Moving() {
		t.moving.remove(t.edit, uint64(p.Group))
	}
}

// drop is called for a partition whose topic is being deleted, when a node has deleted its replica
// or was removed from the cluster. If no other node can still have a replica, drop removes the
// partition. If the topic then has no partition left, drop removes the topic, too. The topic's name
// becomes free earlier: as soon as no partition of the topic can be served any more
// (Partition.alive).
func (t *transaction) drop(p *Partition, n env.NodeID) {
	if !slices.Contains(p.Holders(), n) {
		return
	}
	t.changed = true
	next := *p
	next.Dropped = append(slices.Clone(p.Dropped), n)
	slices.Sort(next.Dropped)
	t.updateHolders(p, &next)
	topic := *t.TopicByID(p.Topic)
	if p.alive() && !next.alive() {
		if topic.alive--; topic.alive == 0 {
			t.nameTopic(&topic, false)
		}
	}
	if len(next.Holders()) > 0 {
		t.groups.set(t.edit, uint64(p.Group), &next)
	} else {
		t.groups.remove(t.edit, uint64(p.Group))
		topic.left--
	}
	if topic.left > 0 {
		t.putTopic(&topic)
	} else {
		t.topics.remove(t.edit, uint64(topic.ID))
	}
}
