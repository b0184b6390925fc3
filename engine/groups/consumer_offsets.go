package groups

// mayCommitConsumer returns an error code if the sender of a request may not commit offsets of a
// group of the consumer protocol. A member is allowed to send an earlier epoch, because the
// response with its newest epoch may still be on the way. The method `outdated` then checks each
// offset.
func (c *Coordinator) mayCommitConsumer(r *CommitRequest) Code {
	c.noticeLateMembers(r.Group)
	members := c.consumerState(r.Group)
	if r.Generation < 0 && len(members.Members) == 0 {
		if len(c.replicatedConsumers(r.Group).Members) > 0 {
			return CoordinatorNotAvailable // the last member is just leaving, and that may still fail
		}
		return OK
	}
	m := members.Find(r.Member)
	switch {
	case m == nil:
		return UnknownMemberID
	case !r.KnowsEpochs:
		return UnsupportedVersion
	case r.Generation > m.Epoch, r.Generation < 0:
		return StaleMemberEpoch
	}
	return OK
}

// outdated reports whether a member commits an offset with an earlier epoch, but has not had the
// partition all the time since that epoch. Another member may have read the partition in between
// (KIP-1251).
func (c *Coordinator) outdated(r *CommitRequest, o *Offset) bool {
	m := c.consumerState(r.Group).Find(r.Member)
	if m == nil || r.Generation == m.Epoch {
		return false
	}
	since, reads := m.since(Partition{o.TopicID, o.Partition})
	return !reads || since > r.Generation
}

// consumerState returns the members of a group of the consumer protocol, including changes that are
// not replicated yet.
func (c *Coordinator) consumerState(id string) *Consumers {
	if g := c.consumers[id]; g != nil {
		return &g.now
	}
	return &Consumers{}
}

// replicatedConsumers is like consumerState, but without the changes that are not replicated yet.
func (c *Coordinator) replicatedConsumers(id string) *Consumers {
	if g := c.host.State().Group(id); g != nil && g.Consumers != nil {
		return g.Consumers
	}
	return &Consumers{}
}

// MayFetch returns an error code if the sender may not read the committed offsets of a group.
// Tools, and consumers that do not use a group protocol, send no member id. They may read the
// offsets of every group.
func (c *Coordinator) MayFetch(id, member string, epoch int32) Code {
	stored := c.host.State().Group(c.stored(id))
	if member == "" && epoch < 0 || stored == nil || stored.Consumers == nil {
		return OK
	}
	switch m := stored.Consumers.Find(member); {
	case m == nil:
		return UnknownMemberID
	case m.Epoch != epoch:
		return StaleMemberEpoch
	}
	return OK
}

// refuseClassic returns the error code for a member of the classic protocol that wants to join this
// group. If the last member is just leaving, the code makes the client try again.
func (g *consumerGroup) refuseClassic() Code {
	if len(g.now.Members) > 0 {
		return InconsistentGroupProtocol
	}
	return CoordinatorNotAvailable
}
