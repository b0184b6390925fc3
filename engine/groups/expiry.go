package groups

import "slices"

// forgotten is the maximum number of offsets that one command removes. It is small, so that the
// command fits into an entry even on nodes that accept only small batches. This costs little,
// because an entry can contain many commands.
const forgotten = 50

// Expire removes committed offsets that nobody has used for the time Host.Retention, offsets of deleted
// topics, and old groups without offsets. If a client has said how long an offset is kept, this time
// counts instead. If a group has members, its offsets count as unused only for topics to which no member
// subscribes. Expire must be called from time to time.
//
// The clocks of the nodes may differ, so the present time is not known exactly. The parameter nowMs
// is a lower bound for it. If nowMs is 0, the time is not known at all, and Expire removes nothing.
func (c *Coordinator) Expire(nowMs int64) {
	state := c.host.State()
	old := func(ms int64) bool { return nowMs-ms > c.host.Retention.Milliseconds() }
	ignore := func(Code) {}
	for _, id := range state.IDs() {
		if nowMs == 0 || c.flying[id] > 0 || len(state.Pending(id)) > 0 {
			continue // a new commit of this group may not be applied yet
		}
		g := state.Group(id)
		unused := (c.groups[id] == nil || len(c.groups[id].members) == 0) && c.consumers[id] == nil
		if unused && len(g.Members) > 0 {
			// The last member has left, but the entry that should say so was not replicated.
			c.replicate(id, put{&Group{ID: id, ProtocolType: g.ProtocolType, Generation: c.lastGeneration(id), EmptySinceMs: c.host.NowMs()}}, ignore)
			continue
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
			continue
		}
		for some := range slices.Chunk(gone, forgotten) {
			c.replicate(id, forget{id, some}, ignore)
		}
	}
}
