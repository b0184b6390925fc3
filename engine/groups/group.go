package groups

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// phase is what the members of a group do now.
type phase uint8

const (
	empty   phase = iota // there are no members
	joining              // members join, until all have joined or the deadline has passed
	syncing              // the members wait for the assignment, which the leader sends
	stable               // every member has its assignment
)

// String returns Kafka's name of the phase.
func (p phase) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[p]
}

// group is a group of the classic protocol while this node coordinates it.
type group struct {
	c  *Coordinator
	id string

	phase        phase
	protocolType string
	protocol     string
	generation   int32
	leader       string
	members      []*member // in the order in which they joined

	// proposed has the members with which the group was last proposed. The replicated state may not have them yet.
	proposed []Member

	// pending has members that were given an id and must join again with it.
	pending []pendingMember
	// deadline is when the group stops waiting for its members. In the phase `joining`, the
	// rebalance then continues without the members that have not joined. In the phase `syncing`, a
	// new rebalance begins.
	deadline time.Duration
	// first is true in the first rebalance of an empty group. This rebalance waits for more
	// members, at most until the time `latest`.
	first  bool
	latest time.Duration
	// storing is true while the assignments of this generation are being replicated.
	storing bool
}

type pendingMember struct {
	id       string
	deadline time.Duration
}

type member struct {
	id, instance, clientID, host string
	session, rebalance           time.Duration
	protocols                    []Protocol
	assignment                   []byte
	deadline                     time.Duration // when the member is removed if it sends no request

	join func(JoinResponse) // answers the member's waiting request to join; nil if none waits
	sync func(SyncResponse) // answers the member's waiting request for its assignment; nil if none waits
}

// Protocol is an assignor that a member supports. Metadata is the subscription of the member, in
// the format of this assignor.
type Protocol struct {
	Name     string
	Metadata []byte
}

// resume returns a group in the state that the last coordinator has replicated.
func (c *Coordinator) resume(stored *Group) *group {
	g := &group{
		c: c, id: stored.ID, phase: stable, protocolType: stored.ProtocolType, protocol: stored.Protocol,
		generation: stored.Generation, leader: varints.UTF8(stored.Leader),
	}
	for i := range stored.Members {
		s := &stored.Members[i]
		m := &member{
			// A member that joined under an earlier version may have an id that is not UTF-8. Its requests now
			// have the id in this form.
			id: varints.UTF8(s.ID), instance: varints.UTF8(s.Instance), clientID: varints.UTF8(s.ClientID), host: s.Host, assignment: s.Assignment,
			session: time.Duration(s.SessionMs) * time.Millisecond, rebalance: time.Duration(s.RebalMs) * time.Millisecond,
			protocols: s.Protocols,
		}
		g.members = append(g.members, m)
		g.heard(m)
	}
	return g
}

// find returns a member by its id. If the member is static, the method also checks that no newer
// process has taken its place.
func (g *group) find(id, instance string) (*member, Code) {
	if instance != "" {
		i := slices.IndexFunc(g.members, func(m *member) bool { return m.instance == instance })
		switch {
		case i < 0:
			return nil, UnknownMemberID
		case g.members[i].id != id:
			return nil, FencedInstanceID
		}
		return g.members[i], OK
	}
	i := slices.IndexFunc(g.members, func(m *member) bool { return m.id == id })
	if i < 0 {
		return nil, UnknownMemberID
	}
	return g.members[i], OK
}

// heard restarts the session timeout of a member. It is called when the member has sent a request,
// and when the coordinator answers a waiting request of the member. It is also called for all
// members when this node becomes the coordinator, and after the process stood still (see
// renewSessions).
func (g *group) heard(m *member) { m.deadline = g.c.now() + m.session }

// waits reports whether a request of the member waits for its answer. The session of such a member
// must not end, because many clients send no heartbeats while they wait.
func (m *member) waits() bool { return m.join != nil || m.sync != nil }

// due returns the earliest deadline of the group, or 0 if there is none.
func (g *group) due() (at time.Duration) {
	earlier := func(d time.Duration) {
		if d > 0 && (at == 0 || d < at) {
			at = d
		}
	}
	earlier(g.deadline)
	for _, m := range g.members {
		if !m.waits() {
			earlier(m.deadline)
		}
	}
	for _, p := range g.pending {
		earlier(p.deadline)
	}
	return at
}

// expire removes members whose session has ended, and ends the phase if its deadline has passed.
func (g *group) expire(now time.Duration) {
	g.pending = slices.DeleteFunc(g.pending, func(p pendingMember) bool { return p.deadline <= now })
	for _, m := range slices.Clone(g.members) {
		if !m.waits() && m.deadline <= now {
			g.leave(m, func(Code) {})
		}
	}
	if g.deadline == 0 || g.deadline > now {
		g.maybeComplete()
		g.tidy()
		return
	}
	switch g.phase {
	case joining:
		g.complete()
	case syncing:
		// Members that have not asked for their assignment in time are removed.
		g.members = slices.DeleteFunc(g.members, func(m *member) bool { return m.sync == nil })
		g.prepare()
	case empty, stable:
	}
}

// tidy removes the group from the coordinator if it has no members and expects none. A group with a change that is
// not applied yet stays, because the replicated state does not have its newest generation.
func (g *group) tidy() {
	if g.unused() && g.c.flying[g.id] == 0 && g.c.groups[g.id] == g {
		delete(g.c.groups, g.id)
	}
}

// unused reports whether the group has no members and expects none.
func (g *group) unused() bool { return len(g.members)+len(g.pending) == 0 }

// leave removes a member, and starts a rebalance. The removal is replicated, so that the group's
// next coordinator knows of it, too. After that, the function `done` is called with the outcome.
func (g *group) leave(m *member, done func(Code)) {
	g.members = slices.DeleteFunc(g.members, func(o *member) bool { return o == m })
	if m.instance != "" {
		// A static member that has restarted has a new id, which is replicated only at the end of the rebalance. An
		// older id of it may be in the replicated group, and another one on its way there.
		known, departed := g.proposed, []string{m.id}
		if stored := g.c.host.State().Group(g.id); stored != nil {
			known = slices.Concat(stored.Members, known)
		}
		for _, s := range known {
			if varints.UTF8(s.Instance) == m.instance && !slices.Contains(departed, s.ID) {
				departed = append(departed, s.ID)
				g.c.replicate(g.id, depart{g.id, s.ID}, func(Code) {})
			}
		}
	}
	g.c.replicate(g.id, depart{g.id, m.id}, done)
	m.answer(UnknownMemberID)
	switch g.phase {
	case stable, syncing:
		g.prepare()
	case joining:
		g.maybeComplete()
	case empty:
	}
}

// answer answers the waiting requests of a member with an error code.
func (m *member) answer(code Code) {
	if join := m.join; join != nil {
		m.join = nil
		join(JoinResponse{Code: code, Member: m.id, Generation: -1})
	}
	if sync := m.sync; sync != nil {
		m.sync = nil
		sync(SyncResponse{Code: code})
	}
}

// answerSyncs answers all members that wait for their assignment.
func (g *group) answerSyncs(response func(*member) SyncResponse) {
	var answers []func()
	for _, m := range g.members {
		if sync := m.sync; sync != nil {
			m.sync = nil
			g.heard(m)
			r := response(m)
			answers = append(answers, func() { sync(r) })
		}
	}
	for _, answer := range answers { // only now, because an answer may change the group
		answer()
	}
}

func (g *group) answerAll(code Code) {
	for _, m := range slices.Clone(g.members) {
		m.answer(code)
	}
}

// stored returns the replicated form of the group.
func (g *group) stored() *Group {
	s := &Group{ID: g.id, ProtocolType: g.protocolType, Protocol: g.protocol, Generation: g.generation, Leader: g.leader}
	for _, m := range g.members {
		s.Members = append(s.Members, Member{
			ID: m.id, Instance: m.instance, ClientID: m.clientID, Host: m.host,
			SessionMs: int32(m.session.Milliseconds()), RebalMs: int32(m.rebalance.Milliseconds()),
			Protocols: g.needed(m), Metadata: metadata(m.protocols, g.protocol), Assignment: m.assignment,
		})
	}
	if len(s.Members) == 0 {
		s.EmptySinceMs = g.c.host.NowMs()
	}
	return s
}

// needed returns the assignors of a member, with only those subscriptions that the next coordinator
// needs. Normally, the subscription for the chosen assignor is enough, because the members join
// again and send all subscriptions before the group changes its assignor. But a static member may
// be away when the group changes its assignor. So all subscriptions of a static member are needed.
func (g *group) needed(m *member) []Protocol {
	if m.instance != "" {
		return m.protocols
	}
	some := slices.Clone(m.protocols)
	for i := range some {
		if some[i].Name != g.protocol {
			some[i].Metadata = nil
		}
	}
	return some
}

// metadata returns the subscription that a member has sent for the assignor with the given name, or
// nil if there is none.
func metadata(protocols []Protocol, name string) []byte {
	for _, p := range protocols {
		if p.Name == name {
			return p.Metadata
		}
	}
	return nil
}
