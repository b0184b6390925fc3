package groupmodel

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// World is what the model sees of a simulated cluster.
type World struct {
	Now   func() time.Duration           // the true time since the run began
	Local func(env.NodeID) time.Duration // what the monotonic clock of a node shows
	// State returns a node's replica of the groups in a partition of __consumer_offsets. It returns nil if
	// the node has none.
	State func(n env.NodeID, partition int32) *groups.State
	// Cluster returns the newest metadata of the nodes that serve. Known also counts those that stop or have ended.
	Cluster, Known func() *metadata.State
	// ClusterOn returns the metadata that a node has.
	ClusterOn func(env.NodeID) *metadata.State
	// Congested reports whether a node may refuse proposals for a partition, because too many are not committed yet
	// in this partition or on the whole node, or because disks are full.
	Congested func(n env.NodeID, partition int32) bool
	// ClockErrors returns how much too early an offset may expire because the clocks of a majority are or were
	// wrong, and how much too late because any clock is or was.
	ClockErrors func() (early, late time.Duration)
	// Rule counts a check of an oracle. If the check has found a problem, Rule reports a violation.
	Rule func(oracle, problem string)
	// Excuses counts the checks that the model skips. It may be nil.
	Excuses *excuse.Tally

	Tick      time.Duration // how long after its election a coordinator may begin the sessions of its members
	Session   time.Duration // session timeout of the consumer protocol
	Retention time.Duration // how long offsets stay after their last use
}

// Model judges the consumer groups of one run.
type Model struct {
	World
	homes   [partitions]*home
	pending []*request      // without an answer, in the order of their arrival
	shown   map[string]bool // lasting problems that were reported

	version   uint64 // of the newest metadata
	versionAt time.Duration
}

// partitions is the number of partitions of __consumer_offsets. It is part of the format, like the hash in
// homeOf, because a group must be found again after an upgrade.
const partitions = 16

// home is a partition of __consumer_offsets.
type home struct {
	number       int32
	index        uint64             // the newest entry that any replica has applied
	groups       map[string]*record // the groups after this entry
	commits      map[place][]*commit
	coordinators []*coordinator // the newest is the last
	calm         calm
}

// record is the replicated state of a group, with the true times at which something became of it.
type record struct {
	*groups.Group
	emptied time.Duration   // when the last member had gone
	uses    []time.Duration // when a coordinator accepted requests of members, at most once a second
}

// New returns a model of a cluster that has no groups yet.
func New(w World) *Model {
	m := &Model{World: w, shown: map[string]bool{}}
	for i := range m.homes {
		m.homes[i] = &home{number: int32(i), groups: map[string]*record{}, commits: map[place][]*commit{}}
	}
	return m
}

func (m *Model) homeOf(group string) *home { return m.homes[PartitionOf(group)] }

// PartitionOf returns the partition of __consumer_offsets that stores a group.
func PartitionOf(group string) int32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(group)) // writing to a hash never fails
	return int32(h.Sum32() % partitions)
}

// rule counts a check. It reports the problem unless it is "".
func (m *Model) rule(oracle, group, problem string) {
	if problem != "" {
		problem = fmt.Sprintf("group %s: %s", group, problem)
	}
	m.Rule(oracle, problem)
}

// lasting reports a problem once that the model would find again and again. A look that finds nothing overdue could
// not have failed, so it does not count as a check.
func (m *Model) lasting(oracle, group, who, problem string) {
	if key := oracle + group + who; problem != "" && !m.shown[key] {
		m.shown[key] = true
		m.rule(oracle, group, problem)
	}
}

// Applied is called when a replica of a partition has applied an entry that was proposed in the given term.
// The first replica that applies an entry shows what it has changed. The others must agree.
func (m *Model) Applied(node env.NodeID, partition int32, index, term uint64) {
	h, s := m.homes[partition], m.State(node, partition)
	if c := h.at(node); c != nil && term < c.term {
		// A new coordinator serves requests only after it has applied the entries of earlier terms. Such an entry
		// may add the static member that a waiting request names by its instance id.
		c.eachWaiting(h, c.markLeaving)
	}
	if c := h.inTerm(term); c == nil || c.node != node {
		m.catchUp(node, h)
	}
	if s == nil || index < h.index {
		return
	}
	ids := s.IDs()
	for id := range h.groups { //lockstep:unordered the list is sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	again, c := index == h.index, h.inTerm(term)
	h.index = index
	for _, id := range slices.Compact(ids) {
		was, now := h.groups[id], copyOf(s.Group(id))
		switch {
		case was != nil && reflect.DeepEqual(was.Group, now), was == nil && now == nil:
		case again:
			m.rule(checker.GroupState, id, fmt.Sprintf("node %d has applied the same entries as another node, and has another state", node))
		default:
			m.changed(h, c, id, was, now)
		}
	}
}

// catchUp is called when a node has applied an entry that it has not proposed as a coordinator. The requests that
// wait at the node are served after this entry, so they must not be judged by the state in which they arrived.
func (m *Model) catchUp(node env.NodeID, h *home) {
	for _, r := range m.pending {
		if r.node == node && !r.ended && r.group != "" && m.homeOf(r.group) == h {
			r.before = m.stored(node, r.group)
		}
	}
}

// changed judges a change of a group, and takes it over.
func (m *Model) changed(h *home, c *coordinator, id string, was *record, now *groups.Group) {
	if m.homeOf(id) != h {
		m.rule(checker.CommittedOffsets, id, fmt.Sprintf("it is stored in partition %d, where nobody looks for it", h.number))
	}
	before, next := &record{Group: &groups.Group{ID: id}}, &record{Group: now}
	if was != nil {
		before = was
	}
	if now == nil {
		next.Group = &groups.Group{ID: id}
	}
	next.emptied, next.uses = before.emptied, before.uses
	if members(next.Group) == 0 && (members(before.Group) > 0 || next.EmptySinceMs != before.EmptySinceMs) {
		next.emptied = m.Now()
	}
	if !m.skips(coordinatorUnseen, c == nil) {
		t := c.talk(id)
		if now != nil && now.Generation < before.Generation {
			m.rule(checker.GroupOwnership, id, fmt.Sprintf("its generation goes back from %d to %d", before.Generation, now.Generation))
		}
		m.judgeMembers(c, t, before.Group, next.Group)
		c.welcome(t, before.Group, next.Group)
		m.judgeOffsets(h, c, before, next)
		if now == nil {
			m.judgeDeletion(c, before)
			t.forget(before.Generation)
		}
	}
	if h.groups[id] = next; now == nil {
		delete(h.groups, id)
	}
}

// members returns how many members a group has. Those that have left may still be listed.
func members(g *groups.Group) (count int) {
	if g == nil {
		return 0
	}
	if g.Consumers != nil {
		return len(g.Consumers.Members)
	}
	return len(g.Members)
}

// copyOf returns a copy of a group. In the copy, empty lists are nil, so that equal groups are deeply equal.
func copyOf(g *groups.Group) *groups.Group {
	if g == nil {
		return nil
	}
	c := *g
	c.Offsets, c.Members = list(g.Offsets), list(g.Members)
	for i := range c.Members {
		m := &c.Members[i]
		m.Metadata, m.Assignment, m.Protocols = list(m.Metadata), list(m.Assignment), list(m.Protocols)
		for k := range m.Protocols {
			m.Protocols[k].Metadata = list(m.Protocols[k].Metadata)
		}
	}
	if g.Consumers != nil {
		all := *g.Consumers
		all.Members = list(all.Members)
		for i, m := range all.Members {
			one := *m
			one.Names, one.Target, one.Assigned = list(one.Names), list(one.Target), list(one.Assigned)
			one.Revoking, one.Since = list(one.Revoking), list(one.Since)
			all.Members[i] = &one
		}
		c.Consumers = &all
	}
	return &c
}

func list[S ~[]E, E any](s S) S {
	if len(s) == 0 {
		return nil
	}
	return slices.Clone(s)
}

// stored returns a copy of what a node's replica has of a group now. It is nil if there is nothing.
func (m *Model) stored(node env.NodeID, group string) *groups.Group {
	if s := m.State(node, m.homeOf(group).number); s != nil {
		return copyOf(s.Group(group))
	}
	return nil
}

// text returns the string that s points to, or "".
func text(s *string) string { return *cmp.Or(s, new(string)) }

// passing reports whether an error code only means that the coordinator cannot answer now.
func passing(code int16) bool {
	return code == 14 || groups.Code(code) == groups.CoordinatorNotAvailable || groups.Code(code) == groups.NotCoordinator
}

// request is a request about a consumer group that a node has received.
type request struct {
	node   env.NodeID
	at     time.Duration // the node's own time
	trueAt time.Duration
	group  string // empty if the request names several groups
	body   kmsg.Request
	before *groups.Group            // what the node had of the group when the request arrived, or after catchUp
	doomed map[string]*groups.Group // what it had at the arrival of each group that the request deletes
	newest int32                    // the newest generation that was announced at that time
	waited bool                     // only for commits: the member waited for the end of a rebalance at that time
	ended  bool                     // nobody waits for the answer any more, but the request may still take effect
	// rejoined has the static members that have asked for a new id since the request arrived.
	rejoined []string
}
