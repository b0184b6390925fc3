package groups

import (
	"maps"
	"slices"
	"time"
)

// consumerHeartbeat is the longest time between two heartbeats of a member. It is the default of Kafka's
// setting group.consumer.heartbeat.interval.ms.
const consumerHeartbeat = 5 * time.Second

// heartbeatEvery returns how often members must send a heartbeat. They can lose two heartbeats in a row
// before their session ends.
func (c *Coordinator) heartbeatEvery() time.Duration { return min(consumerHeartbeat, c.host.Session/3) }

// consumerType is the protocol type of groups whose members are consumers.
const consumerType = "consumer"

// mostTogether is the largest number of requests in a batch. All requests of a batch share one
// change of the group. If that change would not fit into an entry of the log, the coordinator makes
// smaller batches.
const mostTogether = 1000

// retryAfter is how long the coordinator waits after it has failed to replicate the removal of a
// member. Then it tries again.
const retryAfter = 5 * time.Second

// consumerGroup is a group of the consumer protocol while this node coordinates it.
//
// Requests are answered in batches. A batch first changes the group in memory. The difference from
// the replicated state becomes one command, and the requests of the batch are answered when this
// command is applied. Requests that arrive in the meantime are in the next batch. If the command
// fails, the group in memory is replaced by the replicated state.
type consumerGroup struct {
	c  *Coordinator
	id string

	epoch   int32
	now     Consumers            // the members, with the changes of the current batch
	owners  map[Partition]string // for each partition, the member that still reads it
	touched []string             // members that the current batch has changed or removed
	timers  map[string]*consumerTimer
	rights  rights
	version uint64 // version of the topics at the last assignment; 0 if the topics must be checked again
	partial bool   // at the last assignment, it was not known which topics some members may describe

	queue    []*heartbeat
	posted   bool // the method `run` is posted to the event loop and was not called yet
	flying   bool // a change of the group was proposed and has no outcome yet
	together int  // how many requests the next batch may have
	unsure   bool // the last change has failed, but may still be replicated
}

// consumerTimer has the deadlines of a member.
type consumerTimer struct {
	session time.Duration // when the member is removed if it sends no request
	revoke  time.Duration // when the member must have given up partitions; 0 if it need not give up any
	retry   time.Duration // when to try again to remove the member, after its removal was not replicated
}

func (t *consumerTimer) due() time.Duration {
	at := t.session
	if t.revoke > 0 {
		at = min(at, t.revoke)
	}
	return max(at, t.retry)
}

func (t *consumerTimer) expired(now time.Duration) bool {
	return t.session <= now || t.revoke > 0 && t.revoke <= now
}

// consumerGroup returns a group of the consumer protocol. If the group does not exist, the result
// has no members.
func (c *Coordinator) consumerGroup(id string) *consumerGroup {
	g := c.consumers[id]
	if g == nil {
		g = &consumerGroup{c: c, id: id, timers: map[string]*consumerTimer{}, rights: rights{}, together: mostTogether}
		g.load()
		c.consumers[id] = g
	}
	return g
}

// noticeLateMembers gives sessions to members whose entry was applied after their request to join had failed. If they
// do not try again, they would otherwise stay for ever.
func (c *Coordinator) noticeLateMembers(id string) {
	if c.consumers[id] == nil && len(c.replicatedConsumers(id).Members) > 0 {
		c.consumerGroup(id)
		c.arm()
	}
}

// load replaces the group in memory by the replicated state. Members that this coordinator did not
// know get a new session.
func (g *consumerGroup) load() {
	g.now, g.epoch, g.version, g.touched, g.owners = Consumers{}, g.c.lastGeneration(g.id), 0, nil, map[Partition]string{}
	if stored := g.c.host.State().Group(g.id); stored != nil {
		if stored.Consumers != nil {
			g.now = *stored.Consumers
			g.now.Members = slices.Clone(g.now.Members)
		}
	}
	timers := map[string]*consumerTimer{}
	for _, m := range g.now.Members {
		g.own(m)
		t := g.timers[m.ID]
		if t == nil {
			t = &consumerTimer{session: g.c.now() + g.c.host.Session}
		}
		timers[m.ID] = t
		g.limitRevocation(m, t)
	}
	g.timers = timers
}

// own records a member as the owner of its partitions.
func (g *consumerGroup) own(m *Consumer) {
	for _, p := range slices.Concat(m.Assigned, m.Revoking) {
		g.owners[p] = m.ID
	}
}

// set adds or replaces a member.
func (g *consumerGroup) set(m *Consumer) {
	g.disown(m.ID)
	g.own(m)
	g.now.set(m)
	g.touched = append(g.touched, m.ID)
}

func (g *consumerGroup) disown(id string) {
	if m := g.now.Find(id); m != nil {
		for _, p := range slices.Concat(m.Assigned, m.Revoking) {
			delete(g.owners, p)
		}
	}
}

func (g *consumerGroup) remove(id string) {
	g.disown(id)
	g.now.remove(id)
	delete(g.timers, id)
	delete(g.rights, id)
	g.touched = append(g.touched, id)
}

// post makes the event loop call the method `run`, if there are requests and no change is under
// way.
func (g *consumerGroup) post() {
	if !g.posted && !g.flying && len(g.queue) > 0 {
		g.posted = true
		g.c.host.Clock.Post(g.run)
	}
}

// run answers the next batch of requests.
func (g *consumerGroup) run() {
	g.posted = false
	if g.c.closed {
		return
	}
	n := min(len(g.queue), g.together)
	batch := slices.Clone(g.queue[:n])
	g.queue = slices.Clone(g.queue[n:])
	subscribed := false
	for _, h := range batch {
		subscribed = g.enter(h) || subscribed
	}
	g.assign(subscribed)
	for _, h := range batch {
		g.settle(h)
	}
	for _, h := range batch {
		g.respond(h)
	}
	change := g.difference()
	if change == nil && slices.ContainsFunc(batch, g.mustConfirm) {
		change = g.change(nil)
	}
	if change == nil {
		g.answer(batch)
		return
	}
	g.flying = true
	g.c.replicate(g.id, change, func(code Code) { g.replicated(change, batch, code) })
	g.c.arm()
}

// mustConfirm reports whether a request must wait until an entry is replicated, even if the group has
// not changed. The entry proves that this node still coordinates the group, and that no earlier change
// can still take effect. Without this proof, a member could read partitions that were taken away from
// it.
func (g *consumerGroup) mustConfirm(h *heartbeat) bool {
	return !h.refused && (g.unsure || h.response.Assigned)
}

// difference returns the command that makes the replicated state equal to the group in memory, or
// nil if they are equal.
func (g *consumerGroup) difference() *reshape {
	var stored Group
	if s := g.c.host.State().Group(g.id); s != nil {
		stored = *s
	}
	var members []difference
	slices.Sort(g.touched)
	for _, id := range slices.Compact(g.touched) {
		was, now := stored.Consumers.Find(id), g.now.Find(id)
		switch {
		case now != nil:
			if d := compareMembers(was, now); d.parts != 0 {
				members = append(members, d)
			}
		case was != nil:
			members = append(members, difference{gone, &Consumer{ID: id}})
		}
	}
	g.touched = nil
	if len(members) == 0 && g.epoch == stored.Generation {
		return nil
	}
	return g.change(members)
}

// change returns a command that changes the given members.
func (g *consumerGroup) change(members []difference) *reshape {
	change := &reshape{
		group: g.id, id: max(g.c.host.Entropy.Uint64(), 1), after: g.now.Change, epoch: g.epoch, topics: g.now.Topics, members: members,
	}
	if len(g.now.Members) == 0 {
		change.emptySinceMs = g.c.host.NowMs()
	}
	g.now.Change = change.id
	return change
}

// replicated is called with the outcome of a change.
func (g *consumerGroup) replicated(change *reshape, batch []*heartbeat, code Code) {
	g.flying, g.unsure = false, code != OK
	if s := g.c.host.State().Group(g.id); code == OK && (s == nil || s.Consumers.last() != change.id) {
		code = CoordinatorNotAvailable // an earlier change was applied late, so this one had no effect
	}
	if code == OK {
		g.together = min(2*g.together, mostTogether)
		g.answer(batch)
		return
	}
	removed := g.removedBy(batch)
	g.load()
	g.retryRemoval(removed)
	g.c.arm()
	if code == MessageTooLarge && len(batch) > 1 {
		g.together = len(batch) / 2
		for _, h := range batch {
			h.restart()
		}
		g.queue = append(batch, g.queue...)
		g.post()
		return
	}
	for _, h := range batch {
		switch {
		case code != MessageTooLarge:
			h.refuse(code, "the change could not be replicated")
		case h.Epoch == 0:
			h.refuse(GroupMaxSizeReached, "the assignment of the group would be too large for an entry of the log")
		default:
			h.refuse(CoordinatorNotAvailable, "the assignment of the group is too large for an entry of the log")
		}
	}
	g.answer(batch)
}

// removedBy returns the ids of the members that a batch of requests has removed from the group.
// When a member leaves, it sends a request to be removed. The coordinator itself makes such a
// request if a member's session has ended, or if a member did not give up partitions in time.
func (g *consumerGroup) removedBy(batch []*heartbeat) (ids []string) {
	for _, h := range batch {
		if h.Epoch == leaves && g.now.Find(h.Member) == nil {
			ids = append(ids, h.Member)
		}
	}
	return ids
}

// retryRemoval is called when the removal of members could not be replicated. The coordinator then tries
// again after a short pause. It does not wait for another session timeout, because nobody reads the
// partitions of these members in the meantime. A member that has already sent another request may
// stay.
func (g *consumerGroup) retryRemoval(removed []string) {
	for _, id := range removed {
		back := func(h *heartbeat) bool { return h.Member == id && h.Epoch >= 0 }
		if t := g.timers[id]; t != nil && !slices.ContainsFunc(g.queue, back) {
			t.session, t.retry = g.c.now(), g.c.now()+retryAfter
		}
	}
}

// answer sends the responses to the requests of a batch, and begins the next batch.
func (g *consumerGroup) answer(batch []*heartbeat) {
	for _, h := range batch {
		if h.done != nil {
			h.done(h.response)
		}
	}
	if g.c.closed {
		g.refuseAll()
		return
	}
	g.post()
	if len(g.now.Members) == 0 && !g.busy() && g.c.consumers[g.id] == g {
		delete(g.c.consumers, g.id)
	}
}

// busy reports whether requests or changes of the group have no outcome yet.
func (g *consumerGroup) busy() bool { return g.posted || g.flying || len(g.queue) > 0 }

// refuseAll answers all waiting requests with an error, after which the clients look for the new
// coordinator.
func (g *consumerGroup) refuseAll() {
	batch := g.queue
	g.queue = nil
	for _, h := range batch {
		if h.done != nil {
			h.refuse(NotCoordinator, "")
			h.done(h.response)
		}
	}
}

// consumersDue returns the earliest deadline of all groups of the consumer protocol, or 0 if there is
// none.
func (c *Coordinator) consumersDue() (at time.Duration) {
	for _, g := range c.consumers { //lockstep:unordered the smallest value does not depend on the order
		for _, t := range g.timers { //lockstep:unordered the smallest value does not depend on the order
			if d := t.due(); at == 0 || d < at {
				at = d
			}
		}
	}
	return at
}

// expireConsumers removes members whose session has ended, and members that did not give up
// partitions in time.
func (c *Coordinator) expireConsumers(now time.Duration) {
	for _, id := range slices.Sorted(maps.Keys(c.consumers)) {
		g := c.consumers[id]
		for _, m := range g.now.Members {
			if t := g.timers[m.ID]; t != nil && t.due() <= now {
				t.retry = now + retryAfter
				g.queue = append(g.queue, &heartbeat{ConsumerRequest: ConsumerRequest{Member: m.ID, Epoch: leaves}, expired: true})
			}
		}
		g.post()
	}
}

// closeConsumers is called when the coordinator closes. It refuses all waiting requests.
func (c *Coordinator) closeConsumers() {
	for _, id := range slices.Sorted(maps.Keys(c.consumers)) {
		c.consumers[id].refuseAll()
	}
}
