package clients

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
)

// groupOperator does with a group what happens rarely: what operators and their tools do, and what goes wrong in
// programs that consume. It ignores the answers, because the model of package groupmodel judges them at the nodes.
type groupOperator struct {
	groupClient
	g      *consumerGroup
	simple groupClient // of a group without members, whose consumers choose their partitions themselves
}

func newGroupOperator(g *consumerGroup) *groupOperator {
	a := &groupOperator{groupClient: g.auditor.groupClient, g: g}
	a.draw = a.c.Scheduler().Rand("administrator", uint64(a.conn.from))
	a.simple = a.groupClient
	a.simple.group += "-simple"
	return a
}

// work lets something happen at random times until the load ends.
func (a *groupOperator) work() {
	rate := a.c.Schedule().Workload.GroupActsPerMinute
	if rate == 0 {
		return
	}
	every := time.Minute / time.Duration(rate)
	a.c.Scheduler().After(a.draw.Duration(every/2, every*3/2), func() {
		if !a.g.all.closed {
			a.act()
			a.work()
		}
	})
}

func (a *groupOperator) act() {
	acts := []func(){
		a.hang, a.hang, a.resubscribe, a.resubscribe, a.joinInVain, a.removeMember, a.commitWrongly, a.commitWrongly,
		a.commitSimple, a.commitSimple, a.commitSimple, a.describe, a.describe, a.fetchAll, a.deleteOffsets, a.deleteGroup, a.redeploy,
		a.replaceTopic,
	}
	acts[a.draw.Pick(len(acts))]()
}

// send sends a request to a coordinator. If the coordinator is not known, send only looks for it.
func (g *groupClient) send(request kmsg.Request, done func(kmsg.Response)) {
	if g.coordinator == 0 {
		g.find(func() {})
		return
	}
	g.askCoordinator(request, coordinatorPatience, done)
	if g.draw.Chance(1, 4) {
		g.coordinator = 0 // it may have changed
	}
}

func ignore(kmsg.Response) {}

// member returns a member that runs, or nil.
func (a *groupOperator) member() *consumer {
	return a.g.seats[a.draw.Pick(len(a.g.seats))].process
}

// hang makes a member busy with its records for a while, sometimes longer than its rebalance timeout.
func (a *groupOperator) hang() {
	if p := a.member(); p != nil {
		p.hangs = a.c.Scheduler().Now() + sim.Time(a.draw.Duration(time.Second, 3*p.seat.habits.rebalance))
	}
}

// resubscribe makes a member subscribe to other topics, besides the one that it reads.
func (a *groupOperator) resubscribe() {
	p := a.member()
	switch {
	case p == nil:
	case p.assignee == nil:
		p.topics = []string{Topic, fmt.Sprintf("t%d", a.draw.Pick(3))}[:1+a.draw.Pick(2)]
		p.rejoin = true
	case p.assignee.version == 0:
		p.assignee.names, p.assignee.full = []string{Topic, "t1"}[:1+a.draw.Pick(2)], true
	default:
		p.assignee.names, p.assignee.pattern, p.assignee.full = []string{}, new(patterns[a.draw.Pick(len(patterns))]), true
	}
}

// joinInVain is what a program does that dies while it joins.
func (a *groupOperator) joinInVain() {
	p := newConsumer(a.g.seats[a.draw.Pick(len(a.g.seats))])
	p.over = true
	if p.assignee != nil {
		request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		request.Version, request.Group, request.MemberID, request.SubscribedTopicNames = p.assignee.version, a.group, p.id, []string{Topic}
		request.RebalanceTimeoutMillis, request.Topics = int32(p.seat.habits.rebalance.Milliseconds()), byTopic(nil)
		a.send(request, ignore)
		return
	}
	request := kmsg.NewPtrJoinGroupRequest()
	request.Version, request.Group, request.ProtocolType, request.Protocols = int16(a.draw.Between(0, 9)), a.group, "consumer", p.protocols()
	request.SessionTimeoutMillis = int32(p.seat.habits.session.Milliseconds())
	request.RebalanceTimeoutMillis = int32(p.seat.habits.rebalance.Milliseconds())
	a.send(request, ignore)
}

// removeMember removes a member from the group, as kafka-consumer-groups and Kafka's streams do.
func (a *groupOperator) removeMember() {
	p := a.member()
	if p == nil || p.id == "" {
		return
	}
	request := kmsg.NewPtrLeaveGroupRequest()
	request.Version, request.Group = int16(a.draw.Between(3, 5)), a.group
	m := kmsg.NewLeaveGroupRequestMember()
	if m.InstanceID = optional(p.seat.instance); m.InstanceID == nil {
		m.MemberID = p.id
	}
	request.Members = append(request.Members, m)
	a.send(request, ignore)
}

// commitWrongly commits an offset for a member in a generation that may be over, or for nobody.
func (a *groupOperator) commitWrongly() {
	request, q := kmsg.NewPtrOffsetCommitRequest(), a.g.all
	request.Version, request.Group, request.Generation = 9, a.group, -1
	fences := int32(-1) // members of earlier generations cannot commit after this commit
	if p := a.member(); p != nil && a.draw.Chance(3, 4) {
		request.MemberID, request.Generation = p.id, max(p.generation-int32(a.draw.Pick(3)), 0)
		// In the consumer protocol, the partition may belong to another member, whose earlier epoch is still valid.
		if p.assignee == nil {
			fences = request.Generation
		}
	}
	q.tags++
	at, tag := int32(a.draw.Pick(a.c.Schedule().Partitions)), fmt.Sprintf("#%d", q.tags)
	request.Topics = []kmsg.OffsetCommitRequestTopic{commitOf(Topic, at, int64(a.draw.Pick(100)), tag)}
	if a.coordinator != 0 {
		q.seen.Offsets = append(q.seen.Offsets, checker.OffsetOp{
			Commit: true, Group: a.group, Place: place(at), Member: request.MemberID, Generation: fences,
			Offset: request.Topics[0].Partitions[0].Offset, Tag: tag, Client: a.conn.from,
			Call: q.next(), CallNs: a.c.Scheduler().Now(), Outcome: checker.Unknown,
		})
	}
	op := len(q.seen.Offsets) - 1
	a.send(request, func(r kmsg.Response) { a.committed(q, request, r, []int{op}) })
}

func commitOf(topic string, partition int32, offset int64, tag string) kmsg.OffsetCommitRequestTopic {
	t, p := kmsg.NewOffsetCommitRequestTopic(), kmsg.NewOffsetCommitRequestTopicPartition()
	p.Partition, p.Offset, p.Metadata = partition, offset, new(tag)
	t.Topic, t.Partitions = topic, append(t.Partitions, p)
	return t
}

// commitSimple commits offsets without a group protocol. Some requests say how long the offsets are kept, name a
// topic that does not exist, or have texts of the largest size or beyond.
func (a *groupOperator) commitSimple() {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Version, request.Group, request.Generation = int16(a.draw.Between(2, 9)), a.simple.group, -1
	if a.draw.Chance(1, 2) {
		request.RetentionTimeMillis = a.draw.Between(0, 60_000)
	}
	a.g.all.tags++
	tag := fmt.Sprintf("#%d", a.g.all.tags)
	if a.draw.Chance(1, 8) {
		tag += strings.Repeat("x", 4096+a.draw.Pick(2)-len(tag))
	}
	if a.draw.Chance(1, 4) {
		request.Topics = append(request.Topics, commitOf("absent", 0, 1, tag))
	}
	request.Topics = append(request.Topics, commitOf(Topic, int32(a.draw.Pick(a.c.Schedule().Partitions)), a.draw.Between(0, 1000), tag))
	a.simple.send(request, ignore)
}

// replaceTopic commits an offset for a topic, and creates another topic under the same name. The offset must be gone then.
func (a *groupOperator) replaceTopic() {
	name := AdminTopics + "of-" + a.group
	create, remove := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewPtrDeleteTopicsRequest()
	create.Version, create.TimeoutMillis = 4, adminTimeoutMs
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: 1, ReplicationFactor: -1}}
	remove.Version, remove.TimeoutMillis, remove.TopicNames = 3, adminTimeoutMs, []string{name}
	a.g.all.tags++
	commit, fetch := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewPtrOffsetFetchRequest()
	commit.Version, commit.Group, commit.Generation = 7, a.simple.group, -1
	commit.Topics = []kmsg.OffsetCommitRequestTopic{commitOf(name, 0, a.draw.Between(0, 1000), fmt.Sprintf("#%d", a.g.all.tags))}
	fetch.Version, fetch.Group = int16(a.draw.Between(1, 7)), a.simple.group
	fetch.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: name, Partitions: []int32{0}}}
	a.simple.find(func() { a.inTurn(create, commit, remove, create, fetch) })
}

// inTurn sends requests to the coordinator of the group without members, each after the answer to the one before.
func (a *groupOperator) inTurn(all ...kmsg.Request) {
	if len(all) > 0 && a.simple.coordinator != 0 && !a.g.all.closed {
		a.ask(a.simple.coordinator, all[0], adminPatience, func(kmsg.Response) { a.inTurn(all[1:]...) })
	}
}

// either returns the client of one of the two groups.
func (a *groupOperator) either() *groupClient {
	if a.draw.Chance(1, 2) {
		return &a.simple
	}
	return &a.groupClient
}

func (a *groupOperator) describe() {
	g := a.either()
	switch a.draw.Pick(3) {
	case 0:
		request := kmsg.NewPtrDescribeGroupsRequest()
		request.Version, request.Groups = int16(a.draw.Between(0, 5)), []string{g.group}
		g.send(request, ignore)
	case 1:
		request := kmsg.NewPtrConsumerGroupDescribeRequest()
		request.Version, request.Groups = int16(a.draw.Pick(2)), []string{g.group}
		g.send(request, ignore)
	default:
		request := kmsg.NewPtrListGroupsRequest()
		request.Version = int16(a.draw.Between(0, 5))
		g.send(request, ignore)
	}
}

// fetchAll asks for the offsets of all topics.
func (a *groupOperator) fetchAll() {
	g, request := a.either(), kmsg.NewPtrOffsetFetchRequest()
	request.Version, request.Group = int16(a.draw.Between(2, 9)), g.group
	one := kmsg.NewOffsetFetchRequestGroup()
	one.Group = g.group
	request.Groups = append(request.Groups, one)
	g.send(request, ignore)
}

func (a *groupOperator) deleteOffsets() {
	g, request, t := a.either(), kmsg.NewPtrOffsetDeleteRequest(), kmsg.NewOffsetDeleteRequestTopic()
	t.Topic = Topic
	for partition := range a.c.Schedule().Partitions {
		if a.draw.Chance(1, 2) {
			p := kmsg.NewOffsetDeleteRequestTopicPartition()
			p.Partition = int32(partition)
			t.Partitions = append(t.Partitions, p)
		}
	}
	request.Group, request.Topics = g.group, append(request.Topics, t)
	g.send(request, ignore)
}

// deleteGroup deletes a group. The nodes refuse that while it has members.
func (a *groupOperator) deleteGroup() {
	g, request := a.either(), kmsg.NewPtrDeleteGroupsRequest()
	request.Version, request.Groups = int16(a.draw.Pick(3)), []string{g.group}
	a.g.deleted = a.g.deleted || g == &a.groupClient
	g.send(request, ignore)
}

// redeploy ends all members. Their next version comes after a while, and may use another group protocol or other
// assignors.
func (a *groupOperator) redeploy() {
	a.g.assigns, a.g.cooperative = a.draw.Chance(1, 2), a.draw.Chance(1, 2)
	a.g.auditor.assigned = a.g.assigns
	for _, s := range a.g.seats {
		if s.stray != nil {
			s.stray.end()
		}
		if s.process != nil && a.draw.Chance(1, 2) {
			s.process.leave()
		} else if s.process != nil {
			s.process.end()
		}
		s.adapt()
		a.c.Scheduler().After(a.draw.Duration(0, 12*time.Second), s.comeBack)
	}
}
