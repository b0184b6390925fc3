package groupmodel

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// calm is a time in which a partition of __consumer_offsets has the same coordinator, and no fault is in force.
// During this time everything must happen in time.
type calm struct {
	leader env.NodeID
	from   time.Duration // the true time at which it began; 0 if the partition is not calm now
	local  time.Duration // the same on the clock of the leader
}

// Watch is called at regular times for each partition. The parameter `calm` says that the leader works, and that no
// fault is in force.
func (m *Model) Watch(partition int32, leader env.NodeID, calm bool) {
	h := m.homes[partition]
	c := h.at(leader)
	switch {
	case m.skips(disturbed, !calm && len(h.groups) > 0), !calm, c == nil || c != h.coordinators[len(h.coordinators)-1]:
		h.calm.from = 0
		return
	case h.calm.from == 0:
		h.calm.leader, h.calm.from, h.calm.local = leader, m.Now(), m.Local(leader)
	}
	for _, r := range m.pending {
		if r.node == leader && !r.ended && r.group != "" && m.homeOf(r.group) == h {
			m.lasting(checker.GroupProgress, r.group, fmt.Sprintf("%p", r), c.unanswered(h, r))
		}
	}
	s := m.State(leader, partition)
	if s == nil {
		return
	}
	for _, id := range s.IDs() {
		g := h.groups[id]
		if g == nil {
			continue
		}
		who, problem := c.stays(h, g)
		m.lasting(checker.GroupProgress, id, who, problem)
		who, problem = m.overdueOffset(h, g, h.calm.from)
		m.lasting(checker.CommittedOffsets, id, "offset "+who, problem)
		m.lasting(checker.GroupProgress, id, "target", m.unassigned(h, g))
	}
}

// unanswered returns a problem if a request has waited too long. Members that join a group or want their partitions
// wait until a rebalance ends, which takes no longer than the longest rebalance timeout of the members.
func (c *coordinator) unanswered(h *home, r *request) string {
	limit := replicationTakes
	switch r.body.(type) {
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest:
		limit = max(limit, c.longestRebalance(h, r.group))
	}
	if waited := c.m.Local(c.node) - max(r.at, h.calm.local); !c.m.allows(checker.GroupProgress, answerTime, waited, limit-replicationTakes) {
		return fmt.Sprintf("node %d has not answered a request (%s) for %v, although it had to after %v", c.node, kmsg.NameForKey(r.body.Key()), waited, limit)
	}
	return ""
}

// longestRebalance returns the longest rebalance timeout of those who may have been members since the newest generation.
// As in Kafka, a rebalance keeps its deadline if the member with the longest timeout leaves.
func (c *coordinator) longestRebalance(h *home, group string) (longest time.Duration) {
	if g := h.groups[group]; g != nil {
		for i := range g.Members {
			longest = max(longest, rebalanceOf(&g.Members[i]))
		}
	}
	joining := func(q *kmsg.JoinGroupRequest) {
		timeout := q.RebalanceTimeoutMillis
		if timeout <= 0 {
			timeout = q.SessionTimeoutMillis
		}
		longest = max(longest, time.Duration(timeout)*time.Millisecond)
	}
	for _, r := range c.m.pending {
		if q, ok := r.body.(*kmsg.JoinGroupRequest); ok && r.group == group {
			joining(q)
		}
	}
	t := c.talk(group)
	for r := range t.causes { //lockstep:unordered the largest value does not depend on the order
		if q, ok := r.body.(*kmsg.JoinGroupRequest); ok {
			joining(q)
		}
	}
	if d := t.rounds[t.newest]; d != nil {
		for _, id := range d.listed {
			for _, q := range t.member(id).joins {
				joining(q)
			}
		}
	}
	return longest
}

// stays returns a member that should have been removed, or "". A member has to go if it is silent for its session
// timeout, and in the consumer protocol also if it does not give up partitions within its rebalance timeout.
func (c *coordinator) stays(h *home, g *record) (who, problem string) {
	t, now := c.talk(g.ID), c.m.Local(c.node)
	if g.Consumers == nil {
		return c.classicStays(h, t, g)
	}
	// What was proposed before the calm began may still fail.
	overdue := func(since, timeout time.Duration) (time.Duration, bool) {
		since = max(since, h.calm.local)
		late := now - since - timeout
		return late, c.m.overdue(checker.GroupProgress, removalTime, late, max(h.calm.local+replicationTakes-since, 0))
	}
	for _, s := range g.Consumers.Members {
		e := t.member(s.ID)
		if late, over := overdue(max(e.asked, e.heard), c.m.Session); over {
			return s.ID, fmt.Sprintf("member %s is still there %v after its session", s.ID, late)
		}
		if len(s.Revoking) == 0 {
			continue
		}
		if late, over := overdue(e.revoked, time.Duration(s.RebalanceMs)*time.Millisecond); over {
			return s.ID, fmt.Sprintf("member %s still has partitions that it had to give up %v ago", s.ID, late)
		}
	}
	return "", ""
}

// classicStays is the part of stays for the classic protocol. While a new generation is announced and not stored, the
// stored one is outdated. But this does not go on for ever.
func (c *coordinator) classicStays(h *home, t *talk, g *record) (who, problem string) {
	now := c.m.Local(c.node)
	for i := range g.Members {
		s := &g.Members[i]
		if c.waits(g.ID, s.ID) || s.SessionMs == 0 {
			continue
		}
		end := max(h.calm.local, t.member(s.ID).asked, t.member(s.ID).heard) + time.Duration(s.SessionMs)*time.Millisecond
		rebalances := time.Duration(0)
		if t.newest > g.Generation || c.unrestSince(t, g.Group) < now {
			end, rebalances = max(end, t.abandoned(g.Generation)), 3*c.longestRebalance(h, g.ID)
		}
		if c.m.overdue(checker.GroupProgress, removalTime, now-end, rebalances) {
			return s.ID, fmt.Sprintf("member %s is still there %v after its session", s.ID, now-end)
		}
	}
	return "", ""
}

// abandoned returns when the last generation was announced whose leader has sent no assignments, or 0 if there is none
// after the stored one. The coordinator cannot store such a generation.
func (t *talk) abandoned(stored int32) time.Duration {
	for generation := t.newest; generation > stored; generation-- {
		if d := t.rounds[generation]; d != nil && len(d.assignments) == 0 {
			return d.at
		}
	}
	return 0
}

// unassigned returns a problem if a group of the consumer protocol does not assign a partition that its members read.
// After one session in calm, every member has sent a heartbeat or is gone, so the coordinator knows everything.
func (m *Model) unassigned(h *home, g *record) string {
	state := m.Cluster()
	if g.Consumers == nil || len(g.Consumers.Members) == 0 || m.allows(checker.GroupProgress, assignmentTime, m.Now()-max(h.calm.from, m.topicsChanged()), m.Session) {
		return ""
	}
	m.rule(checker.GroupProgress, g.ID, "")
	sizes, alike := []int{}, true
	for _, s := range g.Consumers.Members {
		sizes = append(sizes, len(s.Target))
		alike = alike && s.Pattern == g.Consumers.Members[0].Pattern && slices.Equal(s.Names, g.Consumers.Members[0].Names)
	}
	for t := range state.Topics() {
		if t.Groups || t.Deleting || !reads(g.Group, t.Name) {
			continue
		}
		for number := range int32(t.Partitions()) {
			p := groups.Partition{Topic: uint64(t.ID), Number: number}
			i := slices.IndexFunc(g.Consumers.Members, func(s *groups.Consumer) bool { return slices.Contains(s.Target, p) })
			if i < 0 || !subscribes(g.Consumers.Members[i], t.Name) {
				return fmt.Sprintf("no member that reads %s should get partition %d", t.Name, number)
			}
		}
	}
	if alike && g.Consumers.Assignor() == groups.Assignors()[0] && slices.Max(sizes)-slices.Min(sizes) > 1 {
		return fmt.Sprintf("the members have the same subscription, but should get %v partitions", sizes)
	}
	return ""
}

// topicsChanged returns when the topics last changed.
func (m *Model) topicsChanged() time.Duration {
	if v := m.Cluster().Version(); v != m.version {
		m.version, m.versionAt = v, m.Now()
	}
	return m.versionAt
}
