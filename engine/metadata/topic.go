package metadata

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// TopicID identifies a topic. If a topic is deleted and created again under the same name, it has
// another id. 0 means no topic.
type TopicID uint64

// Topic is a named set of partitions. It must not be modified, because several States may share it.
type Topic struct {
	ID   TopicID
	Name string
	// Deleting means that the topic is being deleted. Clients must not use it any more.
	Deleting bool
	Created  uint64 // index of the entry that created it
	Token    uint64 // token of the command that created it, or 0
	// Factor is the number of target replicas of partition 0, which new partitions get, too. Other partitions may have
	// been reassigned to another number. It is not stored, and is 0 once the topic is being deleted.
	Factor int
	// FirstFactor is the replication factor with which the topic was created.
	FirstFactor  int
	Unreplicated bool // its partitions are logs without raft, see package direct
	Groups       bool // its partitions store consumer groups, see package groups
	// Configs has the values that this topic sets itself. State.ConfigsOf also includes the
	// defaults.
	Configs Configs
	// Given has the settings whose values in Configs do not show what was given, ordered by name. It
	// also has the settings that are not in Configs. State.Describe combines both.
	Given []Given
	// ConfigVersion is the index of the entry that changed Configs or Given last.
	ConfigVersion uint64

	runs []run // the raft groups of the partitions, ordered by partition number
	// left is the number of partitions that still exist on at least one node. It is less than
	// Partitions only if the topic is being deleted.
	left int
	// alive is used only if the topic is being deleted. It is the number of partitions that nodes
	// may still serve, because they do not know of the deletion. The name stays taken until alive
	// is 0.
	alive int
}

// run is a range of raft groups with consecutive ids.
type run struct {
	first env.GroupID
	count int // number of groups, at least 1
}

// end returns the group after the last group of the run.
func (r run) end() env.GroupID { return r.first + env.GroupID(r.count) }

// Partitions returns the number of partitions.
func (t *Topic) Partitions() (count int) {
	for _, r := range t.runs {
		count += r.count
	}
	return count
}

// minISR returns the topic's own min.insync.replicas, or 0 if it has none.
func (t *Topic) minISR() int { return int(t.Configs.values[MinISR]) }

// Group returns the group of the partition with the given number, or 0 if there is no such
// partition.
func (t *Topic) Group(number int32) env.GroupID {
	if number < 0 {
		return 0
	}
	n := int(number)
	for _, r := range t.runs {
		if n < r.count {
			return r.first + env.GroupID(n)
		}
		n -= r.count
	}
	return 0
}

// numbered yields the number and the raft group of each partition.
func (t *Topic) numbered(yield func(int32, env.GroupID) bool) {
	number := int32(0)
	for _, r := range t.runs {
		for i := range r.count {
			if !yield(number, r.first+env.GroupID(i)) {
				return
			}
			number++
		}
	}
}

// grown returns a copy of the topic with `count` more partitions. The group ids of the new
// partitions are consecutive and begin with `first`.
func (t *Topic) grown(first env.GroupID, count int) *Topic {
	next := *t
	next.left += count
	next.runs = slices.Clone(t.runs)
	if last := len(next.runs) - 1; last >= 0 && next.runs[last].end() == first {
		next.runs[last].count += count
	} else {
		next.runs = append(next.runs, run{first, count})
	}
	return &next
}
