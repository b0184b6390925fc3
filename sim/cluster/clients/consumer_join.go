package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/sim"
)

// The assignors of the simulated members. All members of a group have one of them in common.
const (
	assignorRange       = "range"
	assignorRoundRobin  = "roundrobin"
	assignorCooperative = "cooperative-sticky"
)

// protocols returns the assignors that the member supports, each with the member's subscription.
func (p *consumer) protocols() (all []kmsg.JoinGroupRequestProtocol) {
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Version, subscription.Topics, subscription.Generation = 3, p.topics, p.since
	names := []string{assignorRange}
	if p.seat.group.cooperative {
		names = []string{assignorCooperative}
	} else if p.seat.number%2 == 0 {
		names = []string{assignorRoundRobin, assignorRange}
	}
	if len(p.owned) > 0 {
		owned := kmsg.NewConsumerMemberMetadataOwnedPartition()
		owned.Topic = Topic
		for _, o := range p.owned {
			owned.Partitions = append(owned.Partitions, o.partition)
		}
		subscription.OwnedPartitions = append(subscription.OwnedPartitions, owned)
	}
	for _, name := range names {
		one := kmsg.NewJoinGroupRequestProtocol()
		one.Name, one.Metadata = name, subscription.AppendTo(nil)
		all = append(all, one)
	}
	return all
}

// join takes part in the next generation of the group.
func (p *consumer) join() {
	if p.coordinator == 0 {
		p.step()
		return
	}
	if !p.seat.group.cooperative {
		p.owned, p.since = nil, -1
	}
	p.joined, p.rejoin, p.joining = false, false, true
	request := kmsg.NewPtrJoinGroupRequest()
	request.Version, request.Group, request.MemberID, request.InstanceID = p.seat.habits.join, p.group, p.id, optional(p.seat.instance)
	request.SessionTimeoutMillis = int32(p.seat.habits.session.Milliseconds())
	request.RebalanceTimeoutMillis = int32(p.seat.habits.rebalance.Milliseconds())
	request.ProtocolType, request.Protocols = "consumer", p.protocols()
	p.tell(request, p.patience(), func(r kmsg.Response) {
		p.joining = false
		if r == nil {
			p.after(coordinatorPause, p.step)
			return
		}
		p.answeredJoin(request, r.(*kmsg.JoinGroupResponse))
	})
}

// patience returns how long the member waits for the answer to a JoinGroup or SyncGroup request. The
// coordinator may take as long as the rebalance timeout. Old versions of JoinGroup do not have this
// timeout, and the coordinator then uses the session timeout.
func (p *consumer) patience() time.Duration {
	return max(p.seat.habits.rebalance, p.seat.habits.session) + joinLapse
}

func (p *consumer) answeredJoin(request *kmsg.JoinGroupRequest, r *kmsg.JoinGroupResponse) {
	switch {
	case r.ErrorCode == int16(groups.MemberIDRequired) && p.id == "" && r.MemberID != "":
		p.id = r.MemberID
		p.step()
		return
	case r.ErrorCode != 0:
		p.refused(request, r.ErrorCode)
		p.after(coordinatorPause, p.step)
		return
	case r.Generation < 1 || r.MemberID == "" || p.id != "" && r.MemberID != p.id || r.Protocol == nil ||
		!slices.ContainsFunc(request.Protocols, func(o kmsg.JoinGroupRequestProtocol) bool { return o.Name == *r.Protocol }):
		p.conn.garbled(p.coordinator, request, fmt.Errorf("generation %d of member %q, who joined as %q", r.Generation, r.MemberID, p.id))
	}
	p.id, p.generation = r.MemberID, r.Generation
	var all []kmsg.SyncGroupRequestGroupAssignment
	if r.LeaderID == r.MemberID && !r.SkipAssignment {
		all = p.assign(request, r.Members)
	}
	p.sync(r.Protocol, all)
}

// sync asks for the member's assignment. If the member is the group's leader, it also sends the
// assignments of all members.
func (p *consumer) sync(protocol *string, all []kmsg.SyncGroupRequestGroupAssignment) {
	request := kmsg.NewPtrSyncGroupRequest()
	request.Version, request.Group, request.MemberID, request.Generation = p.seat.habits.sync, p.group, p.id, p.generation
	request.InstanceID, request.ProtocolType, request.Protocol = optional(p.seat.instance), new("consumer"), protocol
	request.GroupAssignment = all
	asked := p.seat.group.all.next()
	p.tell(request, p.patience(), func(r kmsg.Response) {
		if r == nil || p.generation != request.Generation || p.id != request.MemberID {
			p.after(coordinatorPause, p.step)
			return
		}
		a := r.(*kmsg.SyncGroupResponse)
		if a.ErrorCode != 0 {
			p.refused(request, a.ErrorCode)
			p.after(coordinatorPause, p.step)
			return
		}
		// Since version 5 (KIP-559), the response repeats the type and the name of the protocol, so
		// that proxies can read the assignment.
		if request.Version >= 5 && (text(a.ProtocolType) != text(request.ProtocolType) || text(a.Protocol) != text(protocol)) {
			p.conn.garbled(p.coordinator, request, fmt.Errorf("an assignment of protocol %q, type %q", text(a.Protocol), text(a.ProtocolType)))
		}
		p.assigned(request, asked, a.MemberAssignment)
		p.step()
	})
}

// text returns the string that s points to, or "" if s is nil.
func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// assigned is called when the member has received its partitions. The parameter `asked` is the
// logical time of the request.
func (p *consumer) assigned(request *kmsg.SyncGroupRequest, asked uint64, b []byte) {
	q := p.seat.group.all
	seen := checker.Assignment{
		AtNs: p.c.Scheduler().Now(), Asked: asked, Stamp: q.next(),
		Group: p.group, Member: p.id, Instance: p.seat.instance, Generation: p.generation, ClaimedIn: p.since,
	}
	var owned []*position
	for _, partition := range p.partitionsIn(request, b) {
		seen.Places = append(seen.Places, place(partition))
		o := p.position(partition)
		if o == nil {
			o = &position{partition: partition, offset: -1, stored: -1}
		}
		owned = append(owned, o)
	}
	for _, o := range p.owned {
		seen.Claimed = append(seen.Claimed, place(o.partition))
		// If this member gives up a partition, it must join again: only then can another member
		// receive the partition.
		p.rejoin = p.rejoin || !slices.Contains(owned, o)
	}
	q.seen.Assignments = append(q.seen.Assignments, seen)
	p.owned, p.joined, p.since = owned, true, p.generation
}

// partitionsIn returns the partitions in the assignment of a member. The assignment is empty if the
// group's leader did not know the member.
func (p *consumer) partitionsIn(request kmsg.Request, b []byte) (all []int32) {
	if len(b) == 0 {
		return nil
	}
	var a kmsg.ConsumerMemberAssignment
	if err := a.ReadFrom(b); err != nil {
		p.conn.garbled(p.coordinator, request, fmt.Errorf("an assignment that no member has made: %w", err))
		return nil
	}
	for _, t := range a.Topics {
		all = append(all, t.Partitions...)
	}
	return all
}

// candidate is a member for which the leader chooses partitions.
type candidate struct {
	id    string
	since int32
	kept  []int32
	gets  []int32
}

// assign chooses the partitions of all members at random. No member gets many more than another. If
// the group lets members keep their partitions during a rebalance, a member loses some only if it
// has too many. If a member has to give up a partition, this partition has no owner in the present
// generation.
func (p *consumer) assign(request kmsg.Request, members []kmsg.JoinGroupResponseMember) (all []kmsg.SyncGroupRequestGroupAssignment) {
	var candidates []*candidate
	for i := range members {
		var s kmsg.ConsumerMemberMetadata
		err := s.ReadFrom(members[i].ProtocolMetadata)
		if err == nil && !slices.Contains(s.Topics, Topic) {
			err = fmt.Errorf("its topics are %q", s.Topics)
		}
		if err != nil {
			p.conn.garbled(p.coordinator, request, fmt.Errorf("a subscription that no member has sent: %w", err))
			continue
		}
		m := &candidate{id: members[i].MemberID, since: s.Generation}
		for _, o := range s.OwnedPartitions {
			m.kept = append(m.kept, o.Partitions...)
		}
		candidates = append(candidates, m)
	}
	if len(candidates) == 0 {
		p.conn.garbled(p.coordinator, request, fmt.Errorf("the leader receives no members"))
		return nil
	}
	share(candidates, p.c.Schedule().Partitions, p.draw)
	for _, m := range candidates {
		topic := kmsg.NewConsumerMemberAssignmentTopic()
		topic.Topic, topic.Partitions = Topic, m.gets
		a := kmsg.NewConsumerMemberAssignment()
		a.Topics = append(a.Topics, topic)
		one := kmsg.NewSyncGroupRequestGroupAssignment()
		one.MemberID, one.MemberAssignment = m.id, a.AppendTo(nil)
		all = append(all, one)
	}
	return all
}

// share chooses a member for each partition. A partition stays with the member that already has it.
// If this member has too many partitions, nobody gets the partition for now. If a partition belongs
// to no member, it goes to a member with few partitions.
func share(all []*candidate, partitions int, draw *sim.Rand) {
	draw.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	most := (partitions + len(all) - 1) / len(all)
	for partition := range int32(partitions) {
		var keeper *candidate
		for _, m := range all {
			// If several members claim a partition, the one that received it last is right.
			if slices.Contains(m.kept, partition) && (keeper == nil || m.since > keeper.since) {
				keeper = m
			}
		}
		if keeper != nil {
			if len(keeper.gets) < most {
				keeper.gets = append(keeper.gets, partition)
			}
			continue
		}
		least := slices.MinFunc(all, func(a, b *candidate) int { return len(a.gets) + len(a.kept) - len(b.gets) - len(b.kept) })
		least.gets = append(least.gets, partition)
	}
}
