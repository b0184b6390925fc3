package groupmodel

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// coordinator is a node while it leads a partition of __consumer_offsets in one term. All its times are those
// of the node's own monotonic clock, which also measures the timeouts.
type coordinator struct {
	m     *Model
	node  env.NodeID
	term  uint64
	began time.Duration
	talks map[string]*talk

	paused time.Duration // when the node began to stand still; 0 if it does not
}

// talk is what a coordinator has heard from the members of a group, and has told them.
type talk struct {
	members map[string]*member
	rounds  map[int32]*round // generations of the classic protocol that were announced to members
	newest  int32            // the newest of them
	// causes has the requests that may have begun a rebalance since the newest round, with their times.
	causes map[*request]time.Duration
	// ousted counts, for each instance id, the requests that remove or replace whichever member has it. A join
	// counts until it has succeeded.
	ousted map[string]int
}

// member is what a coordinator knows about a member from its requests.
type member struct {
	heard    time.Duration // when the coordinator last accepted a request of the member, or ended its wait
	asked    time.Duration // when its last request arrived, accepted or not
	leaves   time.Duration // when it has asked to leave, or another process has asked for its place; 0 if nobody has
	leavesBy *request      // the request that has asked
	revokes  time.Duration // when at the earliest it was asked to give up partitions (consumer protocol)
	revoked  time.Duration // when this was replicated
	instance string
	joins    []*kmsg.JoinGroupRequest
	told     []int32 // the epochs in the answers to its heartbeats of the consumer protocol
}

// round is a generation of the classic protocol, as the coordinator has announced it.
type round struct {
	leader, protocol string
	members          map[string]bool
	listed           []string            // those of whom the leader was told, also static members that have not joined
	assignments      []map[string][]byte // what the leader has sent, once for each of its requests
	unrest, at       time.Duration       // when the rebalance before it began and ended
	told             bool                // a member has got its partitions
}

// Elected is called when a node has become the leader of a partition, and has committed an entry in its term.
// Members get new sessions, because the new coordinator does not know when they were last heard.
func (m *Model) Elected(node env.NodeID, partition int32, term uint64) {
	h := m.homes[partition]
	c := &coordinator{m: m, node: node, term: term, began: m.Local(node), talks: map[string]*talk{}}
	h.coordinators, h.calm = append(h.coordinators, c), calm{}
	c.eachWaiting(h, c.hear) // a node that was just elected lets requests wait until it can serve them
}

// eachWaiting calls f for each request about a single group in h that the node has not answered yet.
func (c *coordinator) eachWaiting(h *home, f func(*request)) {
	for _, r := range c.m.pending {
		if r.node == c.node && !r.ended && r.group != "" && c.m.homeOf(r.group) == h {
			f(r)
		}
	}
}

// Ended is called when the process of a node has ended. Its requests get no answers any more, but what they
// have caused may still be in the log.
func (m *Model) Ended(node env.NodeID) {
	m.pending = slices.DeleteFunc(m.pending, func(r *request) bool { return r.ended && m.Now()-r.trueAt > time.Duration(failedChange.Limit(0)) })
	for _, r := range m.pending {
		r.ended = r.ended || r.node == node
	}
}

// Paused is called when a node begins to stand still.
func (m *Model) Paused(node env.NodeID) {
	for _, h := range m.homes {
		if c := h.at(node); c != nil {
			c.paused = max(m.Local(node), 1)
		}
	}
}

// Resumed is called when a paused node continues. If a session has ended during the pause, more than a second ago,
// the coordinator cannot know whether the member was silent, and begins a new session.
func (m *Model) Resumed(node env.NodeID) {
	now := m.Local(node)
	for _, h := range m.homes {
		c := h.at(node)
		if c == nil || c.paused == 0 {
			continue // the end of all faults also resumes nodes that run
		}
		for id, t := range c.talks { //lockstep:unordered the members do not depend on each other
			if r := h.groups[id]; r != nil {
				c.renew(t, r.Group, now)
			}
		}
		c.paused = 0
	}
}

const standstill = time.Second

func (c *coordinator) renew(t *talk, g *groups.Group, now time.Duration) {
	renew := func(id string, end time.Duration) {
		e := t.member(id)
		latest := end + max(0, e.asked-max(c.began, e.heard)) // if refused requests have extended the session
		// The node makes its coordinator at the first tick after the election.
		if e.heard <= c.began {
			latest += c.m.Tick
		}
		if c.paused <= end && latest < now-standstill {
			e.heard = now
		}
	}
	for i := range g.Members {
		if s := &g.Members[i]; s.SessionMs > 0 {
			renew(s.ID, c.sessionEnd(t, g.ID, s))
		}
	}
	if g.Consumers == nil {
		return
	}
	for _, s := range g.Consumers.Members {
		renew(s.ID, c.consumerEnd(t, s))
	}
}

// inTerm returns the coordinator of a term, or nil if the term had none.
func (h *home) inTerm(term uint64) *coordinator {
	if i := slices.IndexFunc(h.coordinators, func(c *coordinator) bool { return c.term == term }); i >= 0 {
		return h.coordinators[i]
	}
	return nil
}

// at returns the last time in which a node coordinated the partition, or nil if it never did.
func (h *home) at(node env.NodeID) *coordinator {
	for _, c := range slices.Backward(h.coordinators) {
		if c.node == node {
			return c
		}
	}
	return nil
}

func (c *coordinator) talk(group string) *talk {
	t := c.talks[group]
	if t == nil {
		t = &talk{members: map[string]*member{}, rounds: map[int32]*round{}, causes: map[*request]time.Duration{}, ousted: map[string]int{}}
		c.talks[group] = t
	}
	return t
}

func (t *talk) member(id string) *member {
	e := t.members[id]
	if e == nil {
		e = &member{}
		t.members[id] = e
	}
	return e
}

// oustedUnseen reports whether a static member has not been told its id, and a request other than its own has named
// its instance id. The model could not mark the member as leaving then, if its entry was not replicated yet.
func (t *talk) oustedUnseen(s *groups.Member) bool {
	return s.Instance != "" && t.member(s.ID).heard == 0 && t.ousted[s.Instance] > 1
}

// forget is called when the group was deleted. Its next generations begin anew.
func (t *talk) forget(generation int32) {
	if t.newest <= generation {
		t.rounds, t.newest = map[int32]*round{}, 0
	}
}

// hear is called when a request about a single group arrives.
func (c *coordinator) hear(r *request) {
	t, now := c.talk(r.group), c.m.Local(c.node)
	switch q := r.body.(type) {
	case *kmsg.JoinGroupRequest:
		t.causes[r] = now
		if q.MemberID != "" {
			t.member(q.MemberID).joins = append(t.member(q.MemberID).joins, q)
		}
	case *kmsg.LeaveGroupRequest:
		t.causes[r] = now
	case *kmsg.SyncGroupRequest:
		c.assigned(t, q)
	}
	c.markLeaving(r)
	if id := senderOf(r.body); id != "" {
		t.member(id).asked = now
	}
}

// markLeaving marks the members that a request removes or replaces.
func (c *coordinator) markLeaving(r *request) {
	t := c.talk(r.group)
	leaves := func(id, instance string) {
		if id == "" {
			t.ousted[instance]++
		}
		for _, one := range c.named(t, r.group, id, instance) {
			t.member(one).leaves = max(c.m.Local(c.node), 1)
			t.member(one).leavesBy = r
		}
	}
	switch q := r.body.(type) {
	case *kmsg.JoinGroupRequest:
		if q.MemberID == "" && q.InstanceID != nil {
			leaves("", *q.InstanceID) // the new process takes the place of the old one
		}
	case *kmsg.LeaveGroupRequest:
		if q.Version < 3 {
			leaves(q.MemberID, "")
		}
		for i := range q.Members {
			leaves(q.Members[i].MemberID, text(q.Members[i].InstanceID))
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		switch {
		case q.MemberEpoch == -1:
			leaves(q.MemberID, "")
		case q.MemberEpoch == 0 && q.InstanceID != nil:
			leaves("", *q.InstanceID)
		}
	}
}

// assigned keeps the assignments that a member has sent.
func (c *coordinator) assigned(t *talk, q *kmsg.SyncGroupRequest) {
	if d := t.rounds[q.Generation]; d != nil && d.leader == q.MemberID {
		all := map[string][]byte{}
		for i := range q.GroupAssignment {
			all[q.GroupAssignment[i].MemberID] = q.GroupAssignment[i].MemberAssignment
		}
		d.assignments = append(d.assignments, all)
	}
}

// named returns the members that a request may mean by an id, by an instance id, or by both.
func (c *coordinator) named(t *talk, group, id, instance string) (ids []string) {
	if id != "" {
		return []string{id}
	}
	for one, e := range t.members { //lockstep:unordered all of them are marked
		if e.instance == instance {
			ids = append(ids, one)
		}
	}
	g := c.m.stored(c.node, group)
	if g == nil {
		return ids
	}
	for i := range g.Members {
		if g.Members[i].Instance == instance {
			ids = append(ids, g.Members[i].ID)
		}
	}
	if g.Consumers != nil {
		for _, s := range g.Consumers.Members {
			if s.Instance == instance {
				ids = append(ids, s.ID)
			}
		}
	}
	return ids
}

// senderOf returns the id of the member that has sent a request, or "".
func senderOf(body kmsg.Request) string {
	switch q := body.(type) {
	case *kmsg.JoinGroupRequest:
		return q.MemberID
	case *kmsg.SyncGroupRequest:
		return q.MemberID
	case *kmsg.HeartbeatRequest:
		return q.MemberID
	case *kmsg.OffsetCommitRequest:
		return q.MemberID
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if q.MemberEpoch >= 0 {
			return q.MemberID
		}
	}
	return ""
}

// waits reports whether a member waits for the end of a rebalance. Its session does not end meanwhile.
func (c *coordinator) waits(group, id string) bool {
	return slices.ContainsFunc(c.m.pending, func(r *request) bool {
		if r.node != c.node || r.ended || r.group != group {
			return false
		}
		switch q := r.body.(type) {
		case *kmsg.JoinGroupRequest:
			return q.MemberID == id
		case *kmsg.SyncGroupRequest:
			return q.MemberID == id
		}
		return false
	})
}

const never = time.Duration(1) << 62

// sessionEnd returns when the session of a member of the classic protocol ends.
func (c *coordinator) sessionEnd(t *talk, group string, s *groups.Member) time.Duration {
	if s.SessionMs > 0 && c.waits(group, s.ID) {
		return never
	}
	return max(c.began, t.member(s.ID).heard) + time.Duration(s.SessionMs)*time.Millisecond
}

// consumerEnd returns when the session of a member of the consumer protocol ends.
func (c *coordinator) consumerEnd(t *talk, s *groups.Consumer) time.Duration {
	return max(c.began, t.member(s.ID).heard) + c.m.Session
}

// unrestSince returns since when the group may be rebalancing, or `never` if nothing has disturbed it. A
// rebalance begins if a member joins or leaves, or if its session ends. It goes on until a member gets its partitions in
// the new generation. It is not enough that this generation is stored, because the coordinator may have given up
// waiting for that, and have asked the members to join again.
func (c *coordinator) unrestSince(t *talk, g *groups.Group) time.Duration {
	since, now := never, c.m.Local(c.node)
	if d := t.rounds[t.newest]; d != nil && !d.told {
		since = min(d.unrest, d.at)
	}
	for _, at := range t.causes { //lockstep:unordered the smallest value does not depend on the order
		since = min(since, at)
	}
	for i := range g.Members {
		if end := c.sessionEnd(t, g.ID, &g.Members[i]); end <= now {
			since = min(since, end)
		}
	}
	return since
}
