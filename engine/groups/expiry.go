package groups

import (
	"maps"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/internal/ordered"
)

// forgotten is the maximum number of offsets that one command removes. It is small, so that the
// command fits into an entry even on nodes that accept only small batches. This costs little,
// because an entry can contain many commands.
const forgotten = 50

// mostReviewed limits the groups and offsets that one call of Expire looks at because they are due, and again
// those of a sweep. The others wait for the next call.
const mostReviewed = 10_000

// reviews says at which groups Expire has to look. It is not replicated.
type reviews struct {
	due    ordered.Queue   // groups, by the time from which they may have something to remove
	lastMs int64           // the time in the last call of Expire
	topics map[uint64]bool // the topics of the offsets that Expire has seen
	// A sweep looks at all groups, because the coordinator is new, a topic was deleted, or the time has gone back.
	unswept []string // what is left of the present sweep
	swept   bool     // no further sweep is needed
}

// Expire removes committed offsets that nobody has used for the time Host.Retention, offsets of deleted
// topics, and old groups without offsets. If a client has said how long an offset is kept, this time
// counts instead. If a group has members, its offsets count as unused only for topics to which no member
// subscribes. Expire must be called from time to time. Groups that rest cost nothing until they are due.
//
// The clocks of the nodes may differ, so the present time is not known exactly. The parameter nowMs
// is a lower bound for it. If nowMs is 0, the time is not known at all, and Expire removes nothing.
func (c *Coordinator) Expire(nowMs int64) {
	if nowMs == 0 {
		return
	}
	r := &c.reviews
	c.planSweep(nowMs)
	r.lastMs = nowMs
	for left := mostReviewed; left > 0; {
		id, found := r.due.TakeBefore(nowMs)
		if !found {
			break
		}
		left -= c.review(id, nowMs)
	}
	for left := mostReviewed; left > 0 && len(r.unswept) > 0; r.unswept = r.unswept[1:] {
		left -= c.review(r.unswept[0], nowMs)
	}
}

// planSweep begins a sweep if one is needed, and none is under way.
func (c *Coordinator) planSweep(nowMs int64) {
	r := &c.reviews
	r.swept = r.swept && nowMs >= r.lastMs
	for topic := range r.topics { //lockstep:unordered the topics do not depend on each other
		if c.host.Deleted(topic) {
			delete(r.topics, topic)
			r.swept = false
		}
	}
	if len(r.unswept) > 0 {
		return
	}
	r.unswept = nil
	if state := c.host.State(); !r.swept {
		r.unswept, r.swept = state.ids.All(), true
		for _, id := range slices.Sorted(maps.Keys(state.pending.byGroup)) { // a marker may create these groups
			r.changed(id)
		}
	}
}

// changed makes the next call of Expire look at a group.
func (r *reviews) changed(id string) { r.due.Lower(id, r.lastMs-1) }

// review removes what has expired of a group, and plans the next look at it. It returns the size of this work.
func (c *Coordinator) review(id string, nowMs int64) (work int) {
	r, state := &c.reviews, c.host.State()
	g := state.Group(id)
	switch {
	case c.flying[id] > 0 || len(state.Pending(id)) > 0: // a new commit of this group may not be applied yet
		r.due.Set(id, nowMs)
		return 1
	case g == nil:
		return 1
	}
	nextMs := int64(math.MaxInt64) // the last time at which nothing has expired
	switch {
	case len(g.Members) > 0:
		nextMs = nowMs
	case len(g.Offsets) == 0:
		nextMs = g.EmptySinceMs + c.host.Retention.Milliseconds()
	}
	for i := range g.Offsets {
		o := &g.Offsets[i]
		if r.topics[o.TopicID] = true; o.ExpiresMs != 0 {
			nextMs = min(nextMs, o.ExpiresMs-1)
		} else {
			nextMs = min(nextMs, max(o.CommittedMs, g.EmptySinceMs)+c.host.Retention.Milliseconds())
		}
	}
	r.due.Set(id, max(nextMs, nowMs))
	c.expireGroup(g, nowMs)
	return 1 + len(g.Offsets)
}

// expireGroup proposes to remove the offsets of a group that have expired, or the whole group.
func (c *Coordinator) expireGroup(g *Group, nowMs int64) {
	id := g.ID
	old := func(ms int64) bool { return nowMs-ms > c.host.Retention.Milliseconds() }
	ignore := func(Code) {}
	c.noticeLateMembers(id)
	unused := (c.groups[id] == nil || len(c.groups[id].members) == 0) && c.consumers[id] == nil
	if unused && len(g.Members) > 0 {
		c.repeatEmptying(g)
		return
	}
	reads, known := c.readTopics(id)
	var gone []Offset
	outlived := old(g.EmptySinceMs)
	for i := range g.Offsets {
		o := &g.Offsets[i]
		expired := old(max(o.CommittedMs, g.EmptySinceMs))
		if o.ExpiresMs != 0 {
			expired = nowMs >= o.ExpiresMs
			outlived = outlived || expired
		}
		if c.host.Deleted(o.TopicID) || expired && known && !reads(o.Topic) {
			gone = append(gone, Offset{Topic: o.Topic, Partition: o.Partition})
		}
	}
	if unused && len(gone) == len(g.Offsets) && outlived {
		c.replicate(id, remove{id}, ignore)
		return
	}
	for some := range slices.Chunk(gone, forgotten) {
		c.replicate(id, forget{id, some}, ignore)
	}
}

// repeatEmptying is called if the last member has left a group, but the entry that should say so was not replicated.
func (c *Coordinator) repeatEmptying(g *Group) {
	if c.flying[g.ID] > 0 || c.inDoubt() {
		return // an entry with a newer generation may be under way
	}
	empty := &Group{
		ID: g.ID, ProtocolType: g.ProtocolType, Generation: c.lastGeneration(g.ID), EmptySinceMs: c.host.NowMs(),
	}
	c.replicate(g.ID, put{empty}, func(Code) {})
}

// mayResume reports whether another coordinator would let members of the classic protocol go on. The group may be nil.
func (g *Group) mayResume() bool {
	return g != nil && slices.ContainsFunc(g.Members, func(m Member) bool { return m.SessionMs > 0 })
}
