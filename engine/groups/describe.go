package groups

import "slices"

// Description is what tools show of a group.
type Description struct {
	Group
	Phase string // Kafka's name of the state, such as Stable
}

// Type returns Kafka's name of the protocol that the group uses.
func (d *Description) Type() string {
	if d.Consumers != nil {
		return "consumer"
	}
	return "classic"
}

// Describe returns a group. If the group does not exist, the phase of the result is Dead, as in
// Kafka.
func (c *Coordinator) Describe(id string) Description {
	id = c.stored(id)
	stored := c.host.State().Group(id)
	g := c.groups[id]
	switch {
	case g != nil && g.phase != empty:
		return Description{*g.stored(), g.phase.String()}
	case stored != nil && stored.Consumers != nil:
		return Description{*stored, stored.Consumers.phase(stored.Generation)}
	case stored != nil:
		return Description{*stored, empty.String()}
	case g != nil:
		return Description{Group{ID: id}, empty.String()}
	default:
		return Description{Group{ID: id}, "Dead"}
	}
}

// phase returns Kafka's name of the state of a group. The parameter `epoch` is the present epoch of
// the group.
func (c *Consumers) phase(epoch int32) string {
	switch {
	case len(c.Members) == 0:
		return "Empty"
	case slices.ContainsFunc(c.Members, func(m *Consumer) bool { return !m.Settled(epoch) }):
		return "Reconciling"
	default:
		return "Stable"
	}
}

// List returns all groups, ordered by id.
func (c *Coordinator) List() (all []Description) {
	ids := append(c.host.State().IDs(), c.running()...)
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		all = append(all, c.Describe(id))
	}
	return all
}

// Committed returns the replicated offsets of a group, or nil if there is no such group. The caller
// must not change them.
func (c *Coordinator) Committed(id string) *Group { return c.host.State().Group(c.stored(id)) }

// Forget removes committed offsets. If a member subscribes to the topic of an offset, the offset
// stays. The function `done` gets one code for each offset, and one for the group.
func (c *Coordinator) Forget(id string, offsets []Offset, done func([]Code, Code)) {
	id = c.stored(id)
	if c.host.State().Group(id) == nil {
		done(nil, GroupIDNotFound)
		return
	}
	if c.inDoubt() {
		done(nil, CoordinatorNotAvailable)
		return
	}
	c.noticeLateMembers(id)
	reads, known := c.readTopics(id)
	if !known {
		done(nil, NonEmptyGroup)
		return
	}
	codes := make([]Code, len(offsets))
	var gone []Offset
	for i := range offsets {
		if reads(offsets[i].Topic) {
			codes[i] = GroupSubscribedToTopic
			continue
		}
		gone = append(gone, offsets[i])
	}
	c.replicate(id, forget{id, gone}, func(code Code) { done(codes, code) })
}
