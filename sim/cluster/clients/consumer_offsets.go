package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// commit sends the coordinator the offsets up to which the member has read, and then calls then().
// If `wanted` is false, if the coordinator is unknown, or if the member has read nothing since its
// last commit, the method only calls then().
func (p *consumer) commit(wanted bool, then func()) {
	q := p.seat.group.all
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Version, request.Group, request.MemberID, request.Generation = p.seat.habits.commit, p.group, p.id, p.generation
	request.InstanceID = optional(p.seat.instance)
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic = Topic
	var ops []int // indexes of the operations in the history
	for _, o := range p.owned {
		if o.offset < 0 || o.offset == o.stored {
			continue
		}
		q.tags++
		one := kmsg.NewOffsetCommitRequestTopicPartition()
		one.Partition, one.Offset, one.Metadata = o.partition, o.offset, new(fmt.Sprintf("#%d", q.tags))
		topic.Partitions = append(topic.Partitions, one)
		ops = append(ops, len(q.seen.Offsets)+len(ops))
	}
	if !wanted || p.seat.group.transacts || p.coordinator == 0 || len(ops) == 0 {
		then()
		return
	}
	request.Topics = append(request.Topics, topic)
	for i := range topic.Partitions {
		part := &topic.Partitions[i]
		q.seen.Offsets = append(q.seen.Offsets, checker.OffsetOp{
			Commit: true, Group: p.group, Place: place(part.Partition), Member: p.id, Instance: p.seat.instance, Generation: p.generation,
			Offset: part.Offset, Tag: *part.Metadata, Client: p.seat.number,
			Call: q.next(), CallNs: p.c.Scheduler().Now(), Outcome: checker.Unknown,
		})
	}
	p.askCoordinator(request, coordinatorPatience, func(r kmsg.Response) {
		codes := p.committed(q, request, r, ops)
		p.run(func() {
			for i, code := range codes {
				if o := p.position(topic.Partitions[i].Partition); code == 0 && o != nil {
					o.stored = topic.Partitions[i].Offset
				}
			}
			if i := slices.IndexFunc(codes, func(code int16) bool { return code != 0 }); i >= 0 && p.generation == request.Generation {
				p.refused(request, codes[i])
			}
			p.run(then)
		})
	})
}

// committed adds the results of a commit to the history, even if the process has ended meanwhile.
// It returns the error code of each partition.
func (g *groupClient) committed(q *Consumers, request *kmsg.OffsetCommitRequest, r kmsg.Response, ops []int) (codes []int16) {
	if r == nil {
		return nil
	}
	a := r.(*kmsg.OffsetCommitResponse)
	if len(a.Topics) != 1 || len(a.Topics[0].Partitions) != len(ops) {
		g.conn.garbled(g.coordinator, request, fmt.Errorf("%d topics in the answer to a commit for one", len(a.Topics)))
		return nil
	}
	for i := range a.Topics[0].Partitions {
		op, code := &q.seen.Offsets[ops[i]], a.Topics[0].Partitions[i].ErrorCode
		op.Return = q.next()
		op.ReturnNs = g.c.Scheduler().Now()
		op.Outcome = checker.Failed
		switch groups.Code(code) {
		case groups.OK:
			op.Outcome = checker.OK
		case groups.NotCoordinator, groups.CoordinatorNotAvailable:
			// The commit may have been replicated in spite of this error.
			op.Outcome, op.Return = checker.Unknown, 0
		default:
		}
		codes = append(codes, code)
	}
	return codes
}

// fetchOffsets asks for the committed offsets of the partitions that the member has just received. The
// member begins to read at these offsets.
func (p *consumer) fetchOffsets() {
	var partitions []int32
	for _, o := range p.owned {
		if o.offset < 0 {
			partitions = append(partitions, o.partition)
		}
	}
	who := asker{version: p.seat.habits.offsets}
	if p.assignee != nil {
		who.member, who.epoch = optional(p.id), p.generation
	}
	p.committedOffsets(p.seat.group.all, who, partitions, func(found map[int32]int64, code int16) {
		p.run(func() {
			switch groups.Code(code) {
			case groups.OK, groups.StaleMemberEpoch, groups.UnknownMemberID:
				// A node that answers with one of these codes is the right coordinator. If the member
				// is outdated, its next heartbeat shows that.
			default:
				p.coordinator = 0
			}
			for _, o := range p.owned {
				if at, ok := found[o.partition]; ok && o.offset < 0 {
					o.offset, o.stored = max(at, 0), at
				}
			}
			if len(found) == 0 {
				p.after(coordinatorPause, p.step)
				return
			}
			p.step()
		})
	})
}

// asker says how a client asks for committed offsets. Members that use the consumer protocol also
// send their id and epoch, if the version of the request has fields for them.
type asker struct {
	version int16
	member  *string // nil if the client is not a member, or uses the classic protocol
	epoch   int32
}

// committedOffsets asks the coordinator for committed offsets of the load's topic. It adds them to
// the history, and calls `done` with them. If there is no answer, it calls `done` with nil.
func (g *groupClient) committedOffsets(q *Consumers, who asker, partitions []int32, done func(found map[int32]int64, code int16)) {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Version, request.Group, request.RequireStable = who.version, g.group, g.draw.Chance(1, 2)
	topic, inGroup := kmsg.NewOffsetFetchRequestTopic(), kmsg.NewOffsetFetchRequestGroupTopic()
	topic.Topic, topic.Partitions, inGroup.Topic, inGroup.Partitions = Topic, partitions, Topic, partitions
	request.Topics = append(request.Topics, topic)
	one := kmsg.NewOffsetFetchRequestGroup()
	one.Group, one.Topics = g.group, append(one.Topics, inGroup)
	if who.member != nil {
		one.MemberID, one.MemberEpoch = who.member, who.epoch
	}
	request.Groups = append(request.Groups, one)
	call := q.next()
	callNs := g.c.Scheduler().Now()
	g.askCoordinator(request, coordinatorPatience, func(r kmsg.Response) {
		if r == nil {
			done(nil, 0)
			return
		}
		end := q.next()
		found, code := map[int32]int64{}, int16(0)
		add := func(partition int32, offset int64, tag *string, partCode int16) {
			if partCode != 0 {
				code = partCode
				return
			}
			found[partition] = offset
			op := checker.OffsetOp{
				Group: g.group, Place: place(partition), Offset: offset,
				Call: call, Return: end, CallNs: callNs, ReturnNs: g.c.Scheduler().Now(),
				Outcome: checker.OK, Client: g.conn.from,
			}
			if tag != nil {
				op.Tag = *tag
			}
			q.seen.Offsets = append(q.seen.Offsets, op)
		}
		a := r.(*kmsg.OffsetFetchResponse)
		for _, t := range a.Topics {
			for _, o := range t.Partitions {
				add(o.Partition, o.Offset, o.Metadata, o.ErrorCode)
			}
		}
		for _, o := range a.Groups {
			for _, t := range o.Topics {
				for _, o := range t.Partitions {
					add(o.Partition, o.Offset, o.Metadata, o.ErrorCode)
				}
			}
		}
		if code == 0 && len(found) != len(partitions) {
			g.conn.garbled(g.coordinator, request, fmt.Errorf("%d offsets for the partitions %v", len(found), partitions))
		}
		done(found, code)
	})
}

// auditor asks for all committed offsets of a group from time to time, as monitoring tools do.
// Unlike the members, it continues to ask a coordinator that does not answer. This tests a
// coordinator that is paused while another node replaces it. After the pause, the old coordinator
// finds requests of the auditor, and must not answer them with old offsets.
type auditor struct {
	groupClient
	all      *Consumers
	answered uint64 // logical time of the request that was answered last
	silent   bool   // the auditor sends no more requests
	assigned bool   // the coordinator assigns the partitions (consumer protocol)
}

// auditorPatience is how many requests in a row may get no answer before the auditor looks for
// another coordinator.
const auditorPatience = 4

func newAuditor(g *consumerGroup, number int) *auditor {
	c := g.all.c
	draw := c.Scheduler().Rand("auditor", uint64(number))
	conn := &kafkaConn{c: c, from: number, kafkaHabits: drawKafkaHabits(draw)}
	return &auditor{groupClient: groupClient{c: c, conn: conn, draw: draw, group: g.id, patient: auditorPatience}, all: g.all, assigned: g.assigns}
}

func (a *auditor) audit() {
	again := func() { a.c.Scheduler().After(a.draw.Duration(100*time.Millisecond, 2*time.Second), a.audit) }
	if a.silent {
		return
	}
	if a.coordinator == 0 {
		a.find(again)
		return
	}
	var partitions []int32
	for partition := range int32(a.c.Schedule().Partitions) {
		partitions = append(partitions, partition)
	}
	if a.assigned && a.draw.Chance(1, 2) {
		a.askRoster()
	}
	asked := a.all.stamp
	a.committedOffsets(a.all, asker{version: int16(a.draw.Between(1, 8))}, partitions, func(found map[int32]int64, code int16) {
		if code != 0 {
			a.coordinator = 0
		}
		if len(found) == len(partitions) {
			a.answered = asked
		}
		again()
	})
}

// last is called at the end of a run. It returns a function that reports whether the auditor has
// received the answer to a request that was sent after the call of `last`.
func (a *auditor) last() func() bool {
	now := a.all.next()
	return func() bool { return a.answered >= now }
}
