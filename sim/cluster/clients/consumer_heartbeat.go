package clients

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/sim"
)

// A member that uses the consumer protocol leaves its group by sending one of these values instead
// of its epoch.
const (
	epochLeaves = -1
	epochStops  = -2 // a static member stops, and will come back
)

// assignee is the part of a consumer that only the consumer protocol (KIP-848) needs. In this
// protocol, the coordinator assigns the partitions, and members join, stay in and leave the group
// with a single kind of request, the heartbeat. The member epoch is in consumer.generation.
type assignee struct {
	version  int16
	names    []string // topics to which the member subscribes by name; nil if there are none
	pattern  *string  // regular expression for names of topics; nil if there is none
	assignor *string  // nil if the member has no preference

	topic   [16]byte // id of the load's topic; zero if the member does not know it yet
	waits   bool     // a heartbeat has no answer yet
	full    bool     // the next heartbeat has all fields, because the coordinator may not know them
	report  bool     // the next heartbeat says which partitions the member has
	has     []topicPartition
	given   []topicPartition // the newest assignment; the member has carried it out once `has` is equal
	tenures []held           // partitions that the member has received and not given up
}

// topicPartition identifies a partition by its number and the id of its topic.
type topicPartition struct {
	topic     [16]byte
	partition int32
}

// held is a partition that a member has, with the index of its entry in checker.Consumers.Tenures.
type held struct {
	topicPartition
	index int
}

// patterns are regular expressions that match the load's topic. Some of them also match the topics
// that an operator creates.
var patterns = []string{Topic, "l.*", "(log|t[0-9]+)", ".*"}

func drawAssignee(draw *sim.Rand) *assignee {
	a := &assignee{version: int16(draw.Pick(2)), full: true}
	if a.names = []string{Topic}; a.version > 0 && draw.Chance(1, 2) {
		a.names, a.pattern = nil, new(patterns[draw.Pick(len(patterns))])
	}
	if i := draw.Pick(3); i < len(groups.Assignors()) {
		a.assignor = new(groups.Assignors()[i])
	}
	return a
}

// identify asks for the id of the topic that the clients use, because heartbeats have ids instead
// of names.
func (p *consumer) identify() {
	request := kmsg.NewPtrMetadataRequest()
	request.Version = int16(p.draw.Between(10, 12))
	topic := kmsg.NewMetadataRequestTopic()
	topic.Topic = new(Topic)
	request.Topics = append(request.Topics, topic)
	node := anyNode(p.c, p.draw)
	p.ask(node, request, coordinatorPatience, func(r kmsg.Response) {
		p.run(func() {
			if r != nil && len(r.(*kmsg.MetadataResponse).Topics) == 1 {
				p.assignee.topic = r.(*kmsg.MetadataResponse).Topics[0].TopicID
			}
			p.after(coordinatorPause, p.step)
		})
	})
}

// stepAssignee handles the steps that exist only in the consumer protocol. If the member's next
// step is one of them, stepAssignee takes it and returns true. Otherwise it returns false, and
// consumer.step has to take the next step.
func (p *consumer) stepAssignee() bool {
	a := p.assignee
	switch {
	case a.topic == [16]byte{}:
		p.identify()
	case !p.joined:
		p.heartbeat()
		p.after(coordinatorPause, p.step)
	case !slices.Equal(a.has, a.given):
		p.commit(p.draw.Chance(1, 2), func() {
			p.follow()
			p.after(coordinatorPause, p.step)
		})
	default:
		return false
	}
	return true
}

// follow makes the member read exactly the partitions of the newest assignment. It then reports
// this to the coordinator.
func (p *consumer) follow() {
	a := p.assignee
	a.has = a.given
	var owned []*position
	for _, t := range a.has {
		if t.topic != a.topic {
			continue // the member's pattern also matches other topics, but the member only reads a.topic
		}
		o := p.position(t.partition)
		if o == nil {
			o = &position{partition: t.partition, offset: -1, stored: -1}
		}
		owned = append(owned, o)
	}
	p.owned, a.report = owned, true
	p.heartbeat()
}

// heartbeat sends a heartbeat to the coordinator, unless the member still waits for the answer to
// the last one.
func (p *consumer) heartbeat() {
	a, s := p.assignee, p.seat
	if p.coordinator == 0 || a.waits || a.topic == [16]byte{} {
		return
	}
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Version, request.Group, request.MemberID, request.MemberEpoch = a.version, p.group, p.id, max(p.generation, 0)
	request.InstanceID = optional(s.instance)
	if a.full {
		request.RebalanceTimeoutMillis = int32(s.habits.rebalance.Milliseconds())
		request.SubscribedTopicNames, request.SubscribedTopicRegex, request.ServerAssignor = a.names, a.pattern, a.assignor
	}
	if a.full || a.report {
		request.Topics = byTopic(a.has)
		p.giveUp(a.has)
	}
	a.waits, a.full, a.report = true, false, false
	sent, still := p.seat.group.all.next(), slices.Clone(a.tenures)
	sentNs := p.c.Scheduler().Now()
	p.askCoordinator(request, coordinatorPatience, func(r kmsg.Response) {
		// The member may have lost its partitions since it sent the request.
		current := request.MemberEpoch == max(p.generation, 0)
		if r != nil && !p.over && current {
			p.record(r.(*kmsg.ConsumerGroupHeartbeatResponse), still, sent, sentNs)
		}
		p.run(func() {
			if a.waits = false; r == nil || request.MemberEpoch != max(p.generation, 0) {
				a.full = true
				return
			}
			p.answered(request, r.(*kmsg.ConsumerGroupHeartbeatResponse))
		})
	})
}

// byTopic groups the partitions by topic, as a heartbeat request needs them. If there are none, the
// list is empty and not nil, because nil would mean that nothing has changed.
func byTopic(all []topicPartition) []kmsg.ConsumerGroupHeartbeatRequestTopic {
	topics := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, t := range all {
		i := slices.IndexFunc(topics, func(o kmsg.ConsumerGroupHeartbeatRequestTopic) bool { return o.TopicID == t.topic })
		if i < 0 {
			i = len(topics)
			topic := kmsg.NewConsumerGroupHeartbeatRequestTopic()
			topic.TopicID = t.topic
			topics = append(topics, topic)
		}
		topics[i].Partitions = append(topics[i].Partitions, t.partition)
	}
	return topics
}

// giveUp records that the member has no partitions any more except the given ones.
func (p *consumer) giveUp(except []topicPartition) {
	a := p.assignee
	a.tenures = slices.DeleteFunc(a.tenures, func(t held) bool { return !slices.Contains(except, t.topicPartition) })
}

// record is called when the answer to a heartbeat arrives, even if the process is paused. It adds
// the answer to the history. The parameter `still` lists the partitions that the member had not
// given up when it sent the heartbeat.
func (p *consumer) record(r *kmsg.ConsumerGroupHeartbeatResponse, still []held, sent uint64, sentNs sim.Time) {
	if r.ErrorCode != 0 {
		return
	}
	q, a := p.seat.group.all, p.assignee
	for _, t := range still {
		last := &q.seen.Tenures[t.index]
		last.Last, last.LastNs = sent, sentNs
	}
	now := q.next()
	nowNs := p.c.Scheduler().Now()
	for _, t := range partitionsOf(r) {
		if slices.ContainsFunc(a.tenures, func(o held) bool { return o.topicPartition == t }) {
			continue
		}
		a.tenures = append(a.tenures, held{t, len(q.seen.Tenures)})
		q.seen.Tenures = append(q.seen.Tenures, checker.Tenure{
			Group: p.group, Place: a.place(t), Member: *r.MemberID, Instance: p.seat.instance, Epoch: r.MemberEpoch,
			Asked: sent, First: now, Last: now, FirstNs: nowNs, LastNs: nowNs,
		})
	}
}

// place returns a partition with the name of its topic, as the history needs it. Heartbeats contain
// only the ids of topics. The load's topic gets the name in the constant Topic. Any other topic
// gets a name that is made from its id.
func (a *assignee) place(t topicPartition) checker.Place {
	if t.topic == a.topic {
		return place(t.partition)
	}
	return checker.Place{Topic: fmt.Sprintf("topic %x", t.topic[8:]), Partition: t.partition}
}

func partitionsOf(r *kmsg.ConsumerGroupHeartbeatResponse) (all []topicPartition) {
	if r.Assignment == nil {
		return nil
	}
	for _, t := range r.Assignment.Topics {
		for _, partition := range t.Partitions {
			all = append(all, topicPartition{t.TopicID, partition})
		}
	}
	return all
}

func (p *consumer) answered(request *kmsg.ConsumerGroupHeartbeatRequest, r *kmsg.ConsumerGroupHeartbeatResponse) {
	a := p.assignee
	if r.ErrorCode != 0 {
		a.full = true
		p.refused(request, r.ErrorCode)
		return
	}
	if r.MemberID == nil || *r.MemberID == "" || p.id != "" && *r.MemberID != p.id || r.MemberEpoch < max(p.generation, 1) || r.HeartbeatIntervalMillis <= 0 {
		p.conn.garbled(p.coordinator, request, fmt.Errorf("epoch %d of a member in epoch %d", r.MemberEpoch, p.generation))
		return
	}
	p.id, p.generation, p.joined = *r.MemberID, r.MemberEpoch, true
	if r.Assignment != nil {
		a.given = partitionsOf(r)
	}
}

// loseAll makes the member join the group again without partitions, because the coordinator has
// removed it.
func (a *assignee) loseAll() { a.has, a.given, a.tenures, a.full = nil, nil, nil, true }

// leaveAssignee tells the coordinator that the member leaves its group. A static member may announce
// that it will come back, and then keeps its partitions for some time.
func (p *consumer) leaveAssignee() {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Version, request.Group, request.MemberID, request.MemberEpoch = p.assignee.version, p.group, p.id, epochLeaves
	if request.InstanceID = optional(p.seat.instance); request.InstanceID != nil && p.draw.Chance(2, 3) {
		request.MemberEpoch = epochStops
	}
	p.askCoordinator(request, coordinatorPatience, func(kmsg.Response) {})
}

// askRoster asks which members the group has, and which partitions each of them has, as monitoring
// tools do. The group must use the consumer protocol.
func (a *auditor) askRoster() {
	request := kmsg.NewPtrConsumerGroupDescribeRequest()
	request.Version, request.Groups = int16(a.draw.Pick(2)), []string{a.group}
	a.askCoordinator(request, coordinatorPatience, func(r kmsg.Response) {
		if r == nil {
			return
		}
		all := r.(*kmsg.ConsumerGroupDescribeResponse).Groups
		if len(all) != 1 || all[0].Group != a.group {
			a.conn.garbled(a.coordinator, request, fmt.Errorf("%d groups", len(all)))
			return
		}
		seen := checker.Roster{AtNs: a.c.Scheduler().Now(), Group: a.group, Epoch: all[0].Epoch}
		for i := range all[0].Members {
			m := checker.RosterMember{Member: all[0].Members[i].MemberID}
			if one := &all[0].Members[i]; len(one.SubscribedTopics) == 0 && text(one.SubscribedTopicRegex) == "" {
				a.conn.garbled(a.coordinator, request, fmt.Errorf("member %s without a subscription", m.Member))
			}
			for _, t := range all[0].Members[i].Assignment.TopicPartitions {
				for _, partition := range t.Partitions {
					m.Places = append(m.Places, checker.Place{Topic: t.Topic, Partition: partition})
				}
			}
			seen.Members = append(seen.Members, m)
		}
		a.all.seen.Rosters = append(a.all.seen.Rosters, seen)
	})
}
