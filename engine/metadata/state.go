package metadata

import (
	"iter"

	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/quota"
)

// firstGroup is the lowest group id of a partition. Group 1 is the metadata group itself.
const firstGroup env.GroupID = 2

// State is the cluster's metadata after a certain entry of the metadata log. A State never changes.
// Applying a command returns another State, which shares all unchanged parts.
type State struct {
	cluster    uint64
	version    uint64
	defaults   Configs
	maxMessage int64

	nextGroup    env.GroupID
	nextTopic    TopicID
	nextProducer uint64

	nodes  trie[*resident]
	topics trie[*Topic]     // by id
	groups trie[*Partition] // by group id; without partitions whose replicas are all deleted

	users  access.Users
	rules  access.Rules
	quotas quota.Quotas

	transactions bool // see EnableTransactions

	// The fields below are indexes. They are computed from the fields above. A topic that is being
	// deleted stays in the index `names` until a new topic may get its name.
	names  trie[[]TopicID] // topics by a hash of their name (see bucket), except those whose name is free again
	moving trie[struct{}]  // groups of moving partitions whose topic is not being deleted
}

// Cluster returns the cluster's id.
func (s *State) Cluster() uint64 { return s.cluster }

// Version returns the index of the entry that last changed the state, or 0 if no entry has changed
// it.
func (s *State) Version() uint64 { return s.version }

// NextGroup returns the id that the next group will get. All groups so far have smaller ids.
func (s *State) NextGroup() env.GroupID { return s.nextGroup }

// MaxMessageBytes returns the cluster's limit for max.message.bytes. No topic may set a higher
// value.
func (s *State) MaxMessageBytes() int64 { return s.maxMessage }

// Defaults returns the cluster's own defaults. They apply to settings that a topic does not set.
// Settings that were added after the first release are not in the result, because their defaults
// are the same in every cluster. State.Default returns the default of any setting.
func (s *State) Defaults() Configs { return s.defaults }

// Default returns the setting with its default value in this cluster, which applies to topics that
// do not set another value.
func (s *State) Default(k Key) Setting {
	if v, ok := s.defaults.Get(k); ok {
		return Setting{k, v}
	}
	return k.Default()
}

// Node returns a node and whether it is known. Removed nodes are known, too.
func (s *State) Node(id env.NodeID) (Node, bool) {
	r, ok := s.nodes.get(uint64(id))
	if !ok {
		return Node{}, false
	}
	return r.node, true
}

// Nodes iterates over all nodes, ordered by id. It includes removed nodes.
func (s *State) Nodes() iter.Seq2[Node, Load] {
	return func(yield func(Node, Load) bool) {
		for _, r := range s.nodes.all() {
			if !yield(r.node, r.load()) {
				return
			}
		}
	}
}

// Load returns the load of a node. The load of an unknown node is zero.
func (s *State) Load(id env.NodeID) Load {
	r, ok := s.nodes.get(uint64(id))
	if !ok {
		return Load{}
	}
	return r.load()
}

// Topic returns the topic with the given name. It returns nil if there is none or if the topic is
// being deleted.
func (s *State) Topic(name string) *Topic {
	if t := s.colliding(name); t != nil && t.Name == name && !t.Deleting {
		return t
	}
	return nil
}

// Deleted reports whether the topic with the given id has existed and was deleted. It returns false
// for a topic that the state does not have yet.
func (s *State) Deleted(id TopicID) bool {
	t := s.TopicByID(id)
	return id != 0 && id < s.nextTopic && (t == nil || t.Deleting)
}

// colliding returns the topic whose name is equal to the given name if '.' and '_' count as the
// same character. It returns nil if there is no such topic. The topic may be one that is being
// deleted.
func (s *State) colliding(name string) *Topic {
	ids, _ := s.names.get(bucket(name))
	for _, id := range ids {
		if t, _ := s.topics.get(uint64(id)); collides(t.Name, name) {
			return t
		}
	}
	return nil
}

// TopicByID returns the topic with the given id, or nil if there is none. The topic may be one that
// is being deleted.
func (s *State) TopicByID(id TopicID) *Topic {
	t, _ := s.topics.get(uint64(id))
	return t
}

// Topics iterates over all topics, ordered by id. It includes topics that are being deleted.
func (s *State) Topics() iter.Seq[*Topic] {
	return func(yield func(*Topic) bool) {
		for _, t := range s.topics.all() {
			if !yield(t) {
				return
			}
		}
	}
}

// AlteredSince iterates over the topics of an older state whose settings have changed since, ordered by id. It is
// quick if few topics have changed.
func (s *State) AlteredSince(old *State) iter.Seq[*Topic] {
	return func(yield func(*Topic) bool) {
		for _, t := range s.topics.since(&old.topics) {
			if was := old.TopicByID(t.ID); was != nil && was.ConfigVersion != t.ConfigVersion && !yield(t) {
				return
			}
		}
	}
}

// Partition returns the partition of a group, or nil if there is none. Its topic may be one that is
// being deleted.
func (s *State) Partition(g env.GroupID) *Partition {
	p, _ := s.groups.get(uint64(g))
	return p
}

// Partitions iterates over the partitions of a topic, ordered by number. If the topic is being
// deleted, it leaves out partitions that all nodes have dropped.
func (s *State) Partitions(t *Topic) iter.Seq[*Partition] {
	return func(yield func(*Partition) bool) {
		for _, g := range t.numbered {
			if p := s.Partition(g); p != nil && !yield(p) {
				return
			}
		}
	}
}

// PartitionCount returns the number of partitions, including those that are being deleted.
func (s *State) PartitionCount() int { return s.groups.size }

// GroupsOn iterates over the partitions that may have a replica on the node, ordered by group.
func (s *State) GroupsOn(id env.NodeID) iter.Seq[*Partition] {
	return func(yield func(*Partition) bool) {
		r, ok := s.nodes.get(uint64(id))
		if !ok {
			return
		}
		for g := range r.groups.all() {
			if !yield(s.Partition(env.GroupID(g))) {
				return
			}
		}
	}
}

// Moving iterates over the partitions that are moving, ordered by group. It leaves out topics that
// are being deleted.
func (s *State) Moving() iter.Seq[*Partition] {
	return func(yield func(*Partition) bool) {
		for g := range s.moving.all() {
			if !yield(s.Partition(env.GroupID(g))) {
				return
			}
		}
	}
}

// MovingCount returns the number of partitions that Moving iterates over.
func (s *State) MovingCount() int { return s.moving.size }

// ConfigsOf returns the settings that apply to a partition: those of its topic, and the cluster's
// defaults for the others. Settings that were added after the first release have no cluster
// default. They are in the result only if the topic sets them. Configs.Compaction reads these
// settings, and uses the built-in defaults for the missing ones. If min.insync.replicas is larger
// than the number of replicas, it is lowered to that number. If cleanup.policy is empty, the topic
// keeps its records for ever, whatever their age and size.
func (s *State) ConfigsOf(p *Partition) Configs {
	c := s.defaults
	if t := s.TopicByID(p.Topic); t != nil {
		c = t.Configs.over(c)
		if policy, ok := t.text(CleanupPolicy.String()); ok && policy == "" {
			c.values[RetentionMs], c.values[RetentionBytes] = Forever, Forever
		}
	}
	c.values[MinISR] = min(c.values[MinISR], int64(p.fewestReplicas()))
	return c
}

// Verdict is what a node must do with its files of a group.
type Verdict uint8

// These are the possible verdicts on a group of which a node has files.
const (
	// Keep: the group exists. Only the group's own configuration shows whether this node is a
	// member.
	Keep Verdict = iota
	// Drop: the group's topic was deleted. The node must delete its replica and then report that.
	Drop
	// Wait: the group is newer than this state. Only a later state can show whether the group still
	// exists.
	Wait
)

// Verdict returns what a node must do with its files of a group. A group whose verdict is Drop
// never gets another verdict.
func (s *State) Verdict(g env.GroupID) Verdict {
	p := s.Partition(g)
	switch {
	case g >= s.nextGroup:
		return Wait
	case g < firstGroup:
		return Keep
	case p == nil || s.TopicByID(p.Topic).Deleting:
		return Drop
	default:
		return Keep
	}
}

// Counters has the ids that will be given out next. No id is given out twice.
type Counters struct {
	Group    uint64
	Topic    uint64
	Producer uint64
}

// Counters returns the next ids.
func (s *State) Counters() Counters {
	return Counters{uint64(s.nextGroup), uint64(s.nextTopic), s.nextProducer}
}
