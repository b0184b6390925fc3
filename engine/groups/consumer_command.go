package groups

import "slices"

// reshape changes a group of the consumer protocol, or creates one. It contains only the
// differences from the result of the previous change, whose id is `after`. If the group's last
// change has another id, the reshape has no effect. This happens if a change was reported to the
// coordinator as failed, but was replicated nevertheless. After each reshape, the coordinator
// checks whether the group's last change has the id of the reshape. If not, the reshape had no
// effect.
type reshape struct {
	group        string
	id           uint64 // a random number other than 0
	after        uint64 // id of the change that must precede this one; 0 if this is the first
	epoch        int32
	topics       uint64
	emptySinceMs int64
	members      []difference
}

// difference has the parts of a member that have changed.
type difference struct {
	parts  byte
	member *Consumer
}

// The flags in difference.parts say which parts of the member have changed.
const (
	newSubscription = 1 << iota
	newTarget
	newCurrent
	gone // the member is removed
)

// compareMembers returns the difference between two states of a member. The parameter `was` is nil if
// the member is new.
func compareMembers(was, now *Consumer) difference {
	d := difference{member: now}
	if was == nil {
		was = &Consumer{}
		d.parts = newSubscription // without a difference, the command would omit the new member
	}
	if !now.Subscription.equal(&was.Subscription) {
		d.parts |= newSubscription
	}
	if !slices.Equal(now.Target, was.Target) {
		d.parts |= newTarget
	}
	if !now.Current.equal(&was.Current) {
		d.parts |= newCurrent
	}
	return d
}

func (c *reshape) apply(s *State) {
	g := s.groups[c.group]
	if g == nil {
		g = &Group{ID: c.group}
	}
	if g.Consumers.last() != c.after {
		return
	}
	if g.Consumers == nil {
		g = &Group{ID: c.group, ProtocolType: consumerType, Offsets: g.Offsets, Consumers: &Consumers{}}
	}
	s.set(g)
	g.Generation, g.EmptySinceMs = c.epoch, c.emptySinceMs
	all := g.Consumers
	all.Change, all.Topics = c.id, c.topics
	for i := range c.members {
		d := &c.members[i]
		if d.parts&gone != 0 {
			all.remove(d.member.ID)
			continue
		}
		next := Consumer{ID: d.member.ID}
		if was := all.Find(next.ID); was != nil {
			next = *was
		}
		if d.parts&newSubscription != 0 {
			next.Subscription = d.member.Subscription
		}
		if d.parts&newTarget != 0 {
			next.Target = d.member.Target
		}
		if d.parts&newCurrent != 0 {
			next.Current = d.member.Current
		}
		all.set(&next)
	}
}

// last returns the id of the last change, or 0 for a group of the classic protocol.
func (c *Consumers) last() uint64 {
	if c == nil {
		return 0
	}
	return c.Change
}

func (c *reshape) write(w *writer) {
	w.b = append(w.b, kindReshape)
	w.text(c.group)
	w.number(int64(c.id))
	w.number(int64(c.after))
	w.number(int64(c.epoch))
	w.number(int64(c.topics))
	w.number(c.emptySinceMs)
	w.count(len(c.members))
	for i := range c.members {
		w.difference(&c.members[i])
	}
}

func (r *reader) reshape() *reshape {
	c := &reshape{group: r.text(), id: uint64(r.Varint()), after: uint64(r.Varint()), epoch: int32(r.Varint()), topics: uint64(r.Varint()), emptySinceMs: r.Varint()}
	for range r.count() {
		c.members = append(c.members, r.difference())
	}
	if c.id == 0 { // in a saved state, 0 marks a classic group; no release has ever proposed this id
		r.Fail()
	}
	return c
}

func (w *writer) difference(d *difference) {
	m := d.member
	w.b = append(w.b, d.parts)
	w.text(m.ID)
	if d.parts&newSubscription != 0 {
		for _, s := range []string{m.Instance, m.Rack, m.ClientID, m.Host, m.Pattern, m.Assignor} {
			w.text(s)
		}
		w.number(int64(m.RebalanceMs))
		w.count(len(m.Names))
		for _, name := range m.Names {
			w.text(name)
		}
	}
	if d.parts&newTarget != 0 {
		w.partitions(m.Target)
	}
	if d.parts&newCurrent != 0 {
		w.number(int64(m.Epoch))
		w.number(int64(m.Previous))
		w.partitions(m.Assigned)
		w.partitions(m.Revoking)
		for _, epoch := range m.Since {
			w.number(int64(m.Epoch - epoch))
		}
	}
}

func (r *reader) difference() difference {
	d := difference{parts: r.Byte(), member: &Consumer{ID: r.text()}}
	m := d.member
	if d.parts&newSubscription != 0 {
		m.Instance, m.Rack, m.ClientID, m.Host, m.Pattern, m.Assignor = r.text(), r.text(), r.text(), r.text(), r.text(), r.text()
		m.RebalanceMs = int32(r.Varint())
		for range r.count() {
			m.Names = append(m.Names, r.text())
		}
	}
	if d.parts&newTarget != 0 {
		m.Target = r.partitions()
	}
	if d.parts&newCurrent != 0 {
		m.Epoch, m.Previous = int32(r.Varint()), int32(r.Varint())
		m.Assigned, m.Revoking = r.partitions(), r.partitions()
		for range len(m.Assigned) + len(m.Revoking) {
			m.Since = append(m.Since, m.Epoch-int32(r.Varint()))
		}
	}
	return d
}

// partitions encodes a set of partitions. It encodes each topic id as the difference from the one
// before, which takes fewer bytes.
func (w *writer) partitions(all Partitions) {
	w.count(len(all))
	last := uint64(0)
	for _, p := range all {
		w.number(int64(p.Topic - last))
		w.number(int64(p.Number))
		last = p.Topic
	}
}

func (r *reader) partitions() (all Partitions) {
	last := uint64(0)
	for range r.count() {
		last += uint64(r.Varint())
		all = append(all, Partition{last, int32(r.Varint())})
	}
	return all
}

// consumers encodes the members of a group as part of a State. For a group of the classic protocol,
// it only writes the number 0.
func (w *writer) consumers(c *Consumers) {
	if c == nil {
		w.number(0)
		return
	}
	w.number(int64(c.Change))
	w.number(int64(c.Topics))
	w.count(len(c.Members))
	for _, m := range c.Members {
		w.difference(&difference{newSubscription | newTarget | newCurrent, m})
	}
}

func (r *reader) consumers() *Consumers {
	c := &Consumers{Change: uint64(r.Varint())}
	if c.Change == 0 {
		return nil
	}
	c.Topics = uint64(r.Varint())
	for range r.count() {
		c.Members = append(c.Members, r.difference().member)
	}
	return c
}
