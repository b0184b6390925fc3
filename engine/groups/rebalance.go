package groups

import (
	"slices"
	"time"
)

// JoinRequest asks to take part in the next generation of a group.
type JoinRequest struct {
	Group, Member, Instance string
	ClientID, Host          string
	SessionMs, RebalanceMs  int32
	ProtocolType            string
	Protocols               []Protocol // the preferred one first
	// KnowsIDs is true if the client can join in two steps (KIP-394): it first gets an id, and then
	// joins with this id. A client that gives up after the first step is then not a member of the
	// group.
	KnowsIDs bool
}

// JoinResponse tells a member its generation. The group's leader is the member that assigns the
// partitions, so it also gets the subscriptions of all members.
type JoinResponse struct {
	Code         Code
	Member       string
	Generation   int32 // -1 after an error
	ProtocolType string
	Protocol     string
	Leader       string
	Members      []Member // only for the leader; without assignments
	// SkipAssignment tells the leader that it need not assign the partitions, because this
	// generation already has an assignment.
	SkipAssignment bool
}

// Join adds a member to a group, or lets a member join again. The function `done` is normally called
// when the next generation begins. It is called earlier if the request is refused, or if the member
// continues in the present generation.
func (c *Coordinator) Join(r JoinRequest, done func(JoinResponse)) {
	r.Group = c.stored(r.Group)
	refuse := func(code Code, member string) { done(JoinResponse{Code: code, Member: member, Generation: -1}) }
	session := time.Duration(r.SessionMs) * time.Millisecond
	c.noticeLateMembers(r.Group)
	switch {
	case r.Group == "":
		refuse(InvalidGroupID, r.Member)
		return
	case session < minSession || session > maxSession:
		refuse(InvalidSessionTimeout, r.Member)
		return
	case c.consumers[r.Group] != nil:
		refuse(c.consumers[r.Group].refuseClassic(), r.Member)
		return
	}
	g := c.groups[r.Group]
	if g == nil {
		if r.Member != "" {
			refuse(UnknownMemberID, r.Member)
			return
		}
		if c.inDoubt() { // a member of the consumer protocol may still appear
			refuse(CoordinatorNotAvailable, r.Member)
			return
		}
		g = &group{c: c, id: r.Group, generation: c.lastGeneration(r.Group)}
	}
	if !g.understands(&r) {
		refuse(InconsistentGroupProtocol, r.Member)
		return
	}
	c.groups[r.Group] = g
	g.admit(&r, done)
	c.arm()
}

// lastGeneration returns the newest generation of a group without members.
func (c *Coordinator) lastGeneration(id string) int32 {
	if was := c.host.State().Group(id); was != nil {
		return max(was.Generation, c.unsure[id])
	}
	return c.unsure[id]
}

// understands reports whether the sender of a request has the same protocol type as the other
// members, and an assignor that all of them support.
func (g *group) understands(r *JoinRequest) bool {
	others := slices.DeleteFunc(slices.Clone(g.members), func(m *member) bool {
		return m.id == r.Member || r.Instance != "" && m.instance == r.Instance
	})
	if r.ProtocolType == "" || len(r.Protocols) == 0 || len(others) > 0 && r.ProtocolType != g.protocolType {
		return false
	}
	return slices.ContainsFunc(r.Protocols, func(p Protocol) bool { return supported(others, p.Name) })
}

// supported reports whether all members support an assignor.
func supported(members []*member, protocol string) bool {
	return !slices.ContainsFunc(members, func(m *member) bool {
		return !slices.ContainsFunc(m.protocols, func(p Protocol) bool { return p.Name == protocol })
	})
}

// admit handles a request to join. The member may be new, may have restarted, or may join again.
func (g *group) admit(r *JoinRequest, done func(JoinResponse)) {
	refuse := func(code Code, member string) { done(JoinResponse{Code: code, Member: member, Generation: -1}) }
	at := slices.IndexFunc(g.members, func(m *member) bool { return r.Instance != "" && m.instance == r.Instance })
	if at >= 0 && r.Member == "" {
		g.replace(g.members[at], r, done)
		return
	}
	if r.Member == "" {
		id := g.c.newMemberID(r.prefix())
		switch {
		case len(g.members)+len(g.pending) >= mostMembers:
			refuse(GroupMaxSizeReached, "")
		case r.Instance == "" && r.KnowsIDs:
			g.pending = append(g.pending, pendingMember{id, g.c.now() + time.Duration(r.SessionMs)*time.Millisecond})
			refuse(MemberIDRequired, id)
		default:
			g.add(id, r, done)
		}
		return
	}
	if i := slices.IndexFunc(g.pending, func(p pendingMember) bool { return p.id == r.Member }); i >= 0 {
		g.pending = slices.Delete(g.pending, i, i+1)
		g.add(r.Member, r, done)
		return
	}
	m, code := g.find(r.Member, r.Instance)
	if code != OK {
		refuse(code, r.Member)
		return
	}
	g.rejoin(m, r, done)
}

func (r *JoinRequest) prefix() string {
	if r.Instance != "" {
		return r.Instance
	}
	return r.ClientID
}

// add adds a new member, which starts a rebalance.
func (g *group) add(id string, r *JoinRequest, done func(JoinResponse)) {
	m := &member{id: id, instance: r.Instance}
	g.members = append(g.members, m)
	g.protocolType = r.ProtocolType
	m.update(r, done)
	g.heard(m)
	if g.phase != joining {
		g.first = g.phase == empty
		g.prepare()
		return
	}
	if g.first {
		// More members may come soon, for example when a program with many consumers starts.
		g.deadline = min(g.c.now()+initialDelay, g.latest)
		return
	}
	g.maybeComplete()
}

func (m *member) update(r *JoinRequest, done func(JoinResponse)) {
	m.clientID, m.host, m.protocols = r.ClientID, r.Host, r.Protocols
	m.session = time.Duration(r.SessionMs) * time.Millisecond
	m.rebalance = time.Duration(r.RebalanceMs) * time.Millisecond
	if m.rebalance <= 0 {
		m.rebalance = m.session
	}
	was := m.join
	if m.join = done; was != nil { // the client has given up its earlier request
		was(JoinResponse{Code: RebalanceInProgress, Member: m.id, Generation: -1})
	}
}

// replace handles a static member that has restarted. The member gets a new id, and keeps its place
// in the group.
func (g *group) replace(m *member, r *JoinRequest, done func(JoinResponse)) {
	m.answer(FencedInstanceID)
	id := g.c.newMemberID(r.prefix())
	if g.leader == m.id {
		g.leader = id
	}
	m.id = id
	// Perhaps the old process still had to give up partitions and join again. That join would have
	// started the rebalance in which other members get these partitions. The new process does not
	// know that, so in this case the coordinator starts the rebalance itself.
	unfinished := g.protocolType == consumerType && givesUp(metadata(m.protocols, g.protocol), m.assignment)
	m.update(r, done)
	g.heard(m)
	switch {
	case g.phase == joining:
		g.maybeComplete()
		return
	case g.phase == syncing || g.vote() != g.protocol || unfinished:
		g.prepare()
		return
	}
	// The member keeps its assignment, so there is no rebalance. As in Kafka, a changed
	// subscription is no reason for a rebalance here, because the subscription changes whenever a
	// consumer restarts: it contains the generation that the consumer knows.
	g.c.replicate(g.id, put{g.stored()}, func(code Code) {
		join := m.join
		if join == nil || m.id != id || g.phase != stable {
			return // the member was replaced once more, or a new rebalance will answer the join
		}
		m.join = nil
		g.heard(m)
		answer := JoinResponse{Code: code, Generation: -1}
		if code == OK {
			answer = g.joined(m)
			answer.SkipAssignment = g.leader == id
		}
		g.c.arm()
		join(answer)
	})
}

// same reports whether a member supports the same assignors as before, and has the same
// subscription for the assignor that the group uses. It does not compare the subscriptions for
// other assignors, because this coordinator may not know them (see the method `needed`).
func (g *group) same(was, now []Protocol) bool {
	return slices.EqualFunc(was, now, func(a, b Protocol) bool {
		return a.Name == b.Name && (a.Name != g.protocol || string(a.Metadata) == string(b.Metadata))
	})
}

// rejoin handles a member that joins again. This starts a rebalance, unless the member only repeats
// its last request because it got no answer.
func (g *group) rejoin(m *member, r *JoinRequest, done func(JoinResponse)) {
	same := g.same(m.protocols, r.Protocols)
	g.heard(m)
	switch {
	case g.phase == joining:
		m.update(r, done)
		g.maybeComplete()
	case same && g.phase == syncing, same && g.phase == stable && m.id != g.leader:
		// The member repeats a request whose answer was lost, so it gets that answer again.
		done(g.joined(m))
	default:
		m.update(r, done)
		g.prepare()
	}
}

// prepare starts a rebalance: all members have to join again.
func (g *group) prepare() {
	g.phase = joining
	g.latest = g.c.now() + g.longestRebalance()
	g.deadline = g.latest
	if g.first {
		g.deadline = min(g.c.now()+initialDelay, g.latest)
	}
	g.answerSyncs(func(*member) SyncResponse { return SyncResponse{Code: RebalanceInProgress} })
	g.maybeComplete()
	g.c.arm()
}

func (g *group) longestRebalance() (longest time.Duration) {
	for _, m := range g.members {
		longest = max(longest, m.rebalance)
	}
	return longest
}

// maybeComplete ends the phase `joining` once every member has joined. In the first rebalance of an
// empty group, this phase always lasts until its deadline, because more members may come.
func (g *group) maybeComplete() {
	missing := func(m *member) bool { return m.join == nil }
	if g.phase == joining && (len(g.members) == 0 || !g.first && len(g.pending) == 0 && !slices.ContainsFunc(g.members, missing)) {
		g.complete()
	}
}

// complete begins a new generation with the members that have joined.
func (g *group) complete() {
	for _, m := range slices.Clone(g.members) {
		// Members that have not joined again are removed from the group. But static members stay
		// until their sessions end, because they may be restarting.
		if m.join == nil && m.instance == "" {
			g.members = slices.DeleteFunc(g.members, func(o *member) bool { return o == m })
		}
	}
	here := func(m *member) bool { return m.join != nil }
	g.first = false
	// Dynamic members that have not joined again are removed now. So if none of the remaining
	// members has joined again, all of them are static. They may be restarting, so the group waits
	// for them.
	if len(g.members) > 0 && !slices.ContainsFunc(g.members, here) {
		g.deadline = g.c.now() + g.longestRebalance()
		return
	}
	g.storing, g.deadline = false, 0
	g.generation++
	if len(g.members) == 0 {
		g.phase, g.protocol, g.leader = empty, "", ""
		generation := g.generation
		g.c.replicate(g.id, put{g.stored()}, func(code Code) {
			if delete(g.c.unsure, g.id); code != OK { // Expire tries again
				g.c.unsure[g.id] = generation
			}
		})
		g.tidy()
		return
	}
	g.protocol = g.vote()
	if !slices.ContainsFunc(g.members, func(m *member) bool { return m.id == g.leader && m.join != nil }) {
		g.leader = g.members[slices.IndexFunc(g.members, here)].id
	}
	g.phase, g.deadline = syncing, g.c.now()+g.longestRebalance()
	for _, m := range g.members {
		m.assignment = nil
	}
	for _, m := range slices.Clone(g.members) { // a callback may change the list
		if join := m.join; join != nil {
			m.join = nil
			g.heard(m)
			join(g.joined(m))
		}
	}
	g.c.arm()
}

// vote returns the assignor that most members prefer, among the assignors that every member
// supports.
func (g *group) vote() (chosen string) {
	var shared []string // the assignors that all members support, in the first member's order
	for _, p := range g.members[0].protocols {
		if supported(g.members, p.Name) {
			shared = append(shared, p.Name)
		}
	}
	votes := make([]int, len(shared))
	for _, m := range g.members {
		for _, p := range m.protocols {
			if i := slices.Index(shared, p.Name); i >= 0 {
				votes[i]++
				break
			}
		}
	}
	most := 0
	for i, name := range shared {
		if votes[i] > most {
			chosen, most = name, votes[i]
		}
	}
	return chosen
}

// joined returns the answer for a member of the present generation.
func (g *group) joined(m *member) JoinResponse {
	r := JoinResponse{Member: m.id, Generation: g.generation, ProtocolType: g.protocolType, Protocol: g.protocol, Leader: g.leader}
	if m.id == g.leader {
		r.Members = g.stored().Members
	}
	return r
}

// SyncRequest asks for a member's assignment. The leader's request has the assignments of all members.
type SyncRequest struct {
	Group, Member, Instance string
	Generation              int32
	ProtocolType, Protocol  string // empty if the client does not send them
	Assignments             []Member
}

// SyncResponse has the assignment of a member.
type SyncResponse struct {
	Code                   Code
	ProtocolType, Protocol string
	Assignment             []byte
}

// Sync gives a member its assignment, as soon as the group's leader has sent the assignments and
// they are replicated.
func (c *Coordinator) Sync(r SyncRequest, done func(SyncResponse)) {
	g := c.groups[c.stored(r.Group)]
	if g == nil {
		done(SyncResponse{Code: UnknownMemberID})
		return
	}
	m, code := g.find(r.Member, r.Instance)
	switch {
	case code != OK:
	case r.Generation != g.generation:
		code = IllegalGeneration
	case r.ProtocolType != "" && r.ProtocolType != g.protocolType, r.Protocol != "" && r.Protocol != g.protocol:
		code = InconsistentGroupProtocol
	case g.phase == joining:
		code = RebalanceInProgress
	}
	if code != OK {
		done(SyncResponse{Code: code})
		return
	}
	g.heard(m)
	if g.phase == stable {
		done(g.assigned(m))
		return
	}
	was := m.sync
	m.sync = done
	if m.id == g.leader && !g.storing {
		g.assign(r.Assignments)
	}
	c.arm()
	if was != nil { // the client has given up its earlier request
		was(SyncResponse{Code: RebalanceInProgress})
	}
}

func (g *group) assigned(m *member) SyncResponse {
	return SyncResponse{ProtocolType: g.protocolType, Protocol: g.protocol, Assignment: m.assignment}
}

// assign replicates the assignments that the leader has sent, and then answers the members that
// wait for them.
func (g *group) assign(all []Member) {
	assignments := make(map[string][]byte, len(all))
	for _, a := range all {
		assignments[a.ID] = a.Assignment
	}
	for _, m := range g.members {
		m.assignment = assignments[m.id] // nil if the leader has sent none for the member
	}
	generation := g.generation
	g.storing = true
	g.c.replicate(g.id, put{g.stored()}, func(code Code) {
		if g.generation != generation || g.phase != syncing {
			return // another rebalance has begun, and has answered the members
		}
		g.storing = false
		if code == OK {
			g.phase, g.deadline = stable, 0
			g.answerSyncs(g.assigned)
		} else {
			g.answerSyncs(func(*member) SyncResponse { return SyncResponse{Code: code} })
		}
		g.c.arm()
	})
}

// Heartbeat records that a member is alive. If the result is RebalanceInProgress, the member has to
// join again.
func (c *Coordinator) Heartbeat(group, member, instance string, generation int32) Code {
	g := c.groups[c.stored(group)]
	if g == nil {
		return UnknownMemberID
	}
	m, code := g.find(member, instance)
	switch {
	case code != OK:
		return code
	case generation != g.generation:
		return IllegalGeneration
	}
	g.heard(m)
	if g.phase == joining {
		return RebalanceInProgress
	}
	return OK
}

// Leave removes a member from its group at once. A static member may be named by its instance id
// alone. If another node may already coordinate the group, `done` gets NotCoordinator, and the client
// has to repeat the request there.
func (c *Coordinator) Leave(group, id, instance string, done func(Code)) {
	g := c.groups[c.stored(group)]
	if g == nil {
		done(UnknownMemberID)
		return
	}
	if instance != "" && id == "" {
		if i := slices.IndexFunc(g.members, func(m *member) bool { return m.instance == instance }); i >= 0 {
			id = g.members[i].id
		}
	}
	if i := slices.IndexFunc(g.pending, func(p pendingMember) bool { return p.id == id }); i >= 0 {
		g.pending = slices.Delete(g.pending, i, i+1)
		g.maybeComplete()
		g.tidy()
		done(OK)
		return
	}
	m, code := g.find(id, instance)
	if code != OK {
		done(code)
		return
	}
	g.leave(m, func(code Code) {
		if code != NotCoordinator {
			code = OK // the member has left, even if this could not be replicated
		}
		done(code)
	})
	c.arm()
}
