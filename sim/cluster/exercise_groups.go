package cluster

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
)

// This file has the consumer groups and the transactions of an exercise. Each group commits one offset, and each
// transactional id has one transaction, so that the ledger can tell what must be left of them.

// newName returns a name that no group and no transactional id has had.
func (x *exercise) newName() string {
	x.groups++
	return fmt.Sprintf("g%d", x.groups)
}

// newGroupIn returns a new group that a partition stores, or "" if the node puts no groups there.
func (x *exercise) newGroupIn(n *engine.Node, p *metadata.Partition) string {
	for range 1000 {
		name := x.newName()
		if home, _ := n.OffsetsPartition(name); home.Group == p.Group {
			return name
		}
	}
	return ""
}

// commit is like write, for a partition that stores groups. A partition that can get no offset counts as working.
func (x *exercise) commit(p *metadata.Partition, then func(engine.Code)) {
	leader := x.leader(p.Group)
	if leader == nil {
		return
	}
	logs := x.logs()
	group := x.newGroupIn(leader.process.node, p)
	if len(logs) == 0 || group == "" {
		then(engine.None)
		return
	}
	c := x.ledger.Commits(x.book(p), group, x.state.TopicByID(logs[x.groups%len(logs)].Topic))
	request := groups.CommitRequest{Group: group, Generation: -1, Offsets: []groups.Offset{c.Offset}}
	x.call(0, leader.ID, clients.OverheadBytes, func(n *engine.Node, reply func(int, func())) {
		answer := func(codes []groups.Code) {
			if codes[0] == groups.OK {
				c.Acknowledged()
			}
			reply(clients.OverheadBytes, func() { then(engine.Code(codes[0])) })
		}
		if coordinator := n.Coordinator(group); coordinator != nil {
			coordinator.Commit(request, answer)
		} else {
			answer([]groups.Code{groups.NotCoordinator})
		}
	}, func(error) {})
}

// readOffsets is like read, for a partition that stores groups.
func (x *exercise) readOffsets(leader *site, b *judge.Book) judge.Reading {
	all := b.Offsets()
	read, _ := ask(x, leader, func(n *engine.Node, done func(judge.Reading)) {
		n.GroupBarrier(all[0].Group, operatorPatience, func(code groups.Code) {
			read := judge.Reading{}
			for _, c := range all {
				coordinator := n.Coordinator(c.Group)
				if code != groups.OK || coordinator == nil || coordinator.Committed(c.Group) == nil {
					continue
				}
				for _, o := range coordinator.Committed(c.Group).Offsets {
					read.Add(o.Offset, []byte(o.Metadata))
				}
			}
			done(read)
		})
	})
	return read
}

// askCoordinator sends a request of Kafka's protocol to the coordinator of a group or a transactional id, which `find`
// looks for. It returns nil if no answer comes.
func (x *exercise) askCoordinator(
	find func(*engine.Node, string, time.Duration, func(env.NodeID)), key string, request kmsg.Request,
) kmsg.Response {
	at, _ := ask(x, oneOf(x.draw, x.members()...), func(n *engine.Node, done func(env.NodeID)) {
		find(n, key, operatorPatience, done)
	})
	if at == 0 || !x.sites[at-1].member {
		return nil
	}
	response, _ := ask(x, x.sites[at-1], func(n *engine.Node, done func(kmsg.Response)) {
		r, err := kafka.ReadRequest(new(kmsg.RequestFormatter).AppendRequest(nil, request, 1)[4:])
		if err != nil {
			x.found.Violate(clientside.OracleKafka, "a node cannot read the operator's request: "+err.Error())
			return
		}
		kafka.NewServer(n, n.Guide()).Handle(r, func(a *kafka.Response) { done(a.Body) })
	})
	x.tell("has sent %s for %s: %+v", kmsg.NameForKey(request.Key()), key, response)
	return response
}

// deleteOffset deletes a group or its offset. The group may not exist.
func (x *exercise) deleteOffset() {
	group := x.newName()
	topic := x.topic().Name
	if p := oneOf(x.draw, x.partitions()...); x.storesGroups(p) {
		for _, c := range some(x.draw, x.book(p).Offsets(), 1) {
			c.Deletes()
			group = c.Group
			topic = c.Offset.Topic
		}
	}
	x.askCoordinator((*engine.Node).FindCoordinator, group, oneOf[kmsg.Request](x.draw,
		&kmsg.DeleteGroupsRequest{Groups: []string{group}},
		&kmsg.OffsetDeleteRequest{Group: group, Topics: []kmsg.OffsetDeleteRequestTopic{
			{Topic: topic, Partitions: make([]kmsg.OffsetDeleteRequestTopicPartition, 1)},
		}},
	))
}

// transaction is one that has begun.
type transaction struct {
	*judge.Transaction
	id       string
	producer int64
	epoch    int16
	whole    bool // all its records were acknowledged
}

// enlist makes a record the first one of the transaction in its partition.
func (t *transaction) enlist(r *judge.Record, request *engine.ProduceRequest) {
	t.Add(r)
	request.TransactionalID = t.id
	request.AddsPartition = true
	record.SetProducer(request.Batch, t.producer, t.epoch, 0)
	record.SetTransactional(request.Batch)
}

// transact ends the open transaction, or begins one. So other steps may come in between.
func (x *exercise) transact() {
	if x.open == nil {
		x.open = x.beginTransaction()
		if x.open == nil || x.draw.Chance(1, 2) {
			return
		}
	}
	t := x.open
	x.open = nil
	end := &kmsg.EndTxnRequest{Version: 5, TransactionalID: t.id, ProducerID: t.producer, ProducerEpoch: t.epoch}
	switch x.draw.Pick(8) {
	case 0: // the producer has died, so the transaction must time out
	case 1:
		x.initProducer(t.id) // that is how Kafka's tools terminate a transaction
	default:
		if end.Commit = t.whole && x.draw.Chance(3, 4); end.Commit {
			t.Commits()
		}
		a, _ := x.askCoordinator((*engine.Node).FindTransactionCoordinator, t.id, end).(*kmsg.EndTxnResponse)
		if a != nil && a.ErrorCode == 0 && end.Commit {
			t.Committed()
		}
	}
}

// initProducer gives a transactional id a new epoch. It returns nil if that fails.
func (x *exercise) initProducer(id string) *kmsg.InitProducerIDResponse {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID = &id
	request.TransactionTimeoutMillis = int32(clients.TransactionTimeout(&x.Schedule.Workload).Milliseconds())
	a, _ := x.askCoordinator((*engine.Node).FindTransactionCoordinator, id, request).(*kmsg.InitProducerIDResponse)
	if a == nil || a.ErrorCode != 0 {
		return nil
	}
	return a
}

// beginTransaction writes to some partitions in a new transaction. It returns nil if it gets no producer id.
func (x *exercise) beginTransaction() *transaction {
	id := x.newName()
	a := x.initProducer(id)
	if a == nil {
		return nil
	}
	t := &transaction{x.ledger.Begins(a.ProducerID), id, a.ProducerID, a.ProducerEpoch, true}
	for _, p := range some(x.draw, x.logs(), 1+x.draw.Pick(3)) {
		t.whole = t.whole && x.leader(p.Group) != nil && x.probe(p, t) == engine.None
	}
	return t
}

// abortTransaction aborts open transactions without their coordinator, whether or not they hang.
func (x *exercise) abortTransaction() {
	x.abortIn(oneOf(x.draw, x.partitions()...), func(int64) bool { return true })
}

// abortHanging aborts the transactions that a recovery may have left without an end, as the manual says.
func (x *exercise) abortHanging() {
	for _, p := range x.logs() {
		x.abortIn(p, x.ledger.MayHang)
	}
}

// abortIn aborts the open transactions of some producers in a partition.
func (x *exercise) abortIn(p *metadata.Partition, chosen func(producer int64) bool) {
	leader := x.leader(p.Group)
	b := x.book(p)
	if leader == nil || b == nil {
		return
	}
	all, _ := ask(x, leader, func(n *engine.Node, done func([]engine.ActiveProducer)) {
		n.Producers(b.Topic, b.Partition, func(all []engine.ActiveProducer, _ engine.Code) { done(all) })
	})
	for _, one := range all {
		if one.TransactionStart < 0 || !chosen(one.ID) {
			continue
		}
		x.ledger.Aborts(one.ID)
		code, _ := ask(x, leader, func(n *engine.Node, done func(engine.Code)) {
			n.AbortTransaction(b.Topic, b.Partition, one.ID, one.Epoch, done)
		})
		x.tell("has aborted the transaction of producer %d in %v: %v", one.ID, b, code)
	}
}
