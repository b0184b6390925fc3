package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// transactor is one process of a transactional producer. Before each request it may die or pause, and another
// process with the same id may be started. It also gives up requests that are still on their way.
//
// Without KIP-890, the coordinator cannot tell a late request from one of the next transaction. So a process
// that uses the older protocol gets a new epoch after it has given up a request. With KIP-890 it just goes on.
type transactor struct {
	router
	id      *transactionalID
	modern  bool // the process uses KIP-890
	timeout time.Duration
	calm    bool // nothing happens to the process, and it outlives Transactions.Close
	dead    bool

	self      identity
	born      uint64 // logical time at which the process had its first epoch
	renew     bool   // the process needs a new epoch before its next transaction
	sequences []int32
}

// identity is a producer's id and epoch.
type identity struct {
	ID    int64
	Epoch int16
}

var noIdentity = identity{-1, -1}

func newTransactor(id *transactionalID) *transactor {
	q, draw := id.all, id.draw
	longest := TransactionTimeout(&q.c.Schedule().Workload)
	p := &transactor{
		router: newRouter(q, id.number, id.Name, draw), id: id, modern: draw.Chance(1, 2),
		timeout: draw.Duration(longest/4, longest), self: noIdentity, renew: true,
	}
	if draw.Chance(1, 3) {
		p.patience = draw.Duration(20*time.Millisecond, 300*time.Millisecond)
	}
	return p
}

func (p *transactor) run(t *env.Task) {
	for p.step(t) {
		if p.renew || p.abandoned && !p.modern {
			p.init(t)
		} else {
			p.transact(t)
		}
		p.q.sleep(t, p.draw.Duration(0, 300*time.Millisecond))
	}
	if p.id.newest == p {
		p.id.startAfter(p.draw.Duration(0, 2*time.Second))
	}
}

// last commits one transaction, when nothing is wrong any more. It reports whether that has succeeded.
func (p *transactor) last(t *env.Task) bool {
	p.calm, p.patience, p.timeout = true, 10*time.Second, TransactionTimeout(&p.q.c.Schedule().Workload)
	if p.init(t); p.renew {
		return false
	}
	return p.transact(t).Committed
}

// step lets something happen to the process, and reports whether it still lives.
func (p *transactor) step(t *env.Task) bool {
	if !p.calm && !p.dead && !p.q.closed {
		switch p.draw.Pick(100) {
		case 0:
			p.dead = true
		case 1:
			p.q.sleep(t, p.draw.Duration(0, 2*p.timeout))
		case 2: // a supervisor believes that the process has died
			if p.id.newest == p {
				p.id.startAfter(p.draw.Duration(0, 100*time.Millisecond))
			}
			p.q.sleep(t, p.draw.Duration(0, time.Second))
		}
	}
	return !p.dead && (p.calm || !p.q.closed)
}

// insist sends a request to a coordinator until it has a final answer, or until the process gives up. The
// result `unsure` is true if an attempt may have taken effect without an answer that says so.
func (p *transactor) insist(t *env.Task, to *groupClient, request kmsg.Request) (a kmsg.Response, code int16, unsure bool) {
	for tries := p.draw.Between(2, 30); tries > 0 && p.step(t); tries-- {
		a, code, maybe := p.tell(t, to, request)
		if unsure = unsure || maybe; code != noAnswer {
			return a, code, unsure
		}
		p.q.sleep(t, p.draw.Duration(0, coordinatorPause))
	}
	return nil, noAnswer, unsure
}

// refused handles an error after which a transaction cannot go on. The process ends if it may have been
// replaced, like Kafka's Java client, or asks for a new epoch, like franz-go.
func (p *transactor) refused(request kmsg.Request, code int16) {
	switch code {
	case noAnswer, int16(groups.IllegalGeneration), int16(groups.UnknownMemberID), int16(groups.FencedInstanceID):
	case producerFenced, int16(engine.InvalidProducerEpoch), invalidProducerIDMapping, invalidTxnState, abortable:
		p.q.History.Refused(&p.id.Program, p.born)
		p.dead, p.renew = p.dead || p.draw.Chance(1, 3), true
	default:
		p.own.conn.garbled(p.own.coordinator, request, fmt.Errorf("unexpected error code %d", code))
		p.dead = true
	}
}

// init gets the first epoch of the process, or a new one.
func (p *transactor) init(t *env.Task) {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.Version = int16(p.draw.Between(0, 5))
	request.TransactionalID = &p.id.Name
	request.TransactionTimeoutMillis = int32(p.timeout.Milliseconds())
	if request.ProducerID, request.ProducerEpoch = p.self.ID, p.self.Epoch; p.self != noIdentity {
		request.Version = max(request.Version, 3)
	}
	asked := p.q.next()
	p.renew = true
	a, code, _ := p.insist(t, &p.own, request)
	if code != 0 {
		p.refused(request, code)
		p.dead = p.dead || code != noAnswer
		return
	}
	got := a.(*kmsg.InitProducerIDResponse)
	if p.self == noIdentity {
		p.born = p.q.next()
		p.id.Births = append(p.id.Births, clientside.Birth{Asked: asked, Answered: p.born})
	} else if e := &p.q.c.Schedule().Engine; (e.TransactionalIDExpiryNs > 0 || e.MaxTransactionalIDs > 0) && got.ProducerID != p.self.ID {
		p.born = p.q.next() // the id had expired, so the process is as good as a new one
	}
	p.become(got.ProducerID, got.ProducerEpoch)
}

func (p *transactor) become(id int64, epoch int16) {
	p.self, p.sequences = identity{ID: id, Epoch: epoch}, make([]int32, len(p.leaders))
	p.renew, p.abandoned = false, false
}

// transact runs one transaction.
func (p *transactor) transact(t *env.Task) *clientside.Transaction {
	x := &clientside.Transaction{Of: &p.id.Program, Born: p.born, Producer: p.self.ID, Epoch: p.self.Epoch}
	commit := p.readOffset(t, x)
	p.dawdle(t, x)
	for range p.draw.Between(1, 4) {
		x.Batches = append(x.Batches, p.newBatch(int32(p.draw.Pick(len(p.leaders)))))
	}
	p.q.History.All = append(p.q.History.All, x)
	if !p.modern && !p.addPartitions(t, x) {
		p.renew = true // the producer does not know whether there is a transaction to abort
		return x
	}
	ok := p.produce(t, x)
	if ok && commit != nil {
		ok = p.commitOffset(t, commit)
		p.dawdle(t, x)
	}
	if !p.modern && slices.ContainsFunc(x.Batches, func(b *clientside.Batch) bool { return b.Base < 0 }) {
		p.renew = true // there may be a gap in the sequences
	}
	if ok && (p.calm || p.draw.Chance(3, 4)) {
		if p.end(t, x, true) || p.draw.Chance(1, 2) {
			return x
		}
	}
	p.end(t, x, false) // also after a commit without an answer, as programs do
	return x
}

// readOffset sometimes makes the transaction copy the next record of a partition that the process's member
// owns. It returns the request that commits the offset after that record, or nil.
func (p *transactor) readOffset(t *env.Task, x *clientside.Transaction) *kmsg.TxnOffsetCommitRequest {
	member := p.id.seat.process
	if member == nil || len(member.owned) == 0 || p.calm || p.draw.Chance(1, 4) {
		return nil
	}
	partition := member.owned[p.draw.Pick(len(member.owned))].partition
	if !member.reads(partition) {
		return nil
	}
	request := kmsg.NewPtrTxnOffsetCommitRequest()
	request.Version = int16(p.draw.Between(3, 4))
	request.TransactionalID = p.id.Name
	request.ProducerID = p.self.ID
	request.ProducerEpoch = p.self.Epoch
	request.Group, request.MemberID, request.Generation, request.InstanceID = transactionGroup, member.id, member.generation, optional(p.id.seat.instance)
	if p.modern {
		request.Version = 5
	}
	a, code, _ := p.insist(t, &p.offsets, stableOffset(partition))
	if code != 0 {
		return nil
	}
	x.Offset = &clientside.Copied{Partition: partition, From: offsetIn(a)}
	tag := fmt.Sprintf("#%d", p.q.next())
	request.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: Topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{
		{Partition: partition, Offset: x.Offset.From + 1, LeaderEpoch: -1, Metadata: &tag},
	}}}
	return request
}

// dawdle sometimes makes the process's member leave its group while the transaction copies a record, and gives
// another member time to copy the same one.
func (p *transactor) dawdle(t *env.Task, x *clientside.Transaction) {
	member := p.id.seat.process
	if x.Offset == nil || member == nil || member.paused || p.q.closed || !p.draw.Chance(1, 8) {
		return
	}
	member.leave()
	p.q.sleep(t, p.draw.Duration(p.timeout/2, p.timeout))
}

// demand sends a request of the transaction to a coordinator, and reports whether it has succeeded.
func (p *transactor) demand(t *env.Task, to *groupClient, request kmsg.Request) bool {
	_, code, _ := p.insist(t, to, request)
	if code != 0 {
		p.refused(request, code)
	}
	return code == 0
}

func (p *transactor) addPartitions(t *env.Task, x *clientside.Transaction) bool {
	request := kmsg.NewPtrAddPartitionsToTxnRequest()
	request.Version = int16(p.draw.Between(0, 3))
	request.TransactionalID = p.id.Name
	request.ProducerID = x.Producer
	request.ProducerEpoch = x.Epoch
	topic := kmsg.AddPartitionsToTxnRequestTopic{Topic: TransactionTopic}
	for _, b := range x.Batches {
		if !slices.Contains(topic.Partitions, b.Partition) {
			topic.Partitions = append(topic.Partitions, b.Partition)
		}
	}
	request.Topics = append(request.Topics, topic)
	return p.demand(t, &p.own, request)
}

func (p *transactor) commitOffset(t *env.Task, commit *kmsg.TxnOffsetCommitRequest) bool {
	if !p.modern {
		request := kmsg.NewPtrAddOffsetsToTxnRequest()
		request.Version = int16(p.draw.Between(0, 4))
		request.TransactionalID = p.id.Name
		request.Group = transactionGroup
		if request.ProducerID, request.ProducerEpoch = p.self.ID, p.self.Epoch; !p.demand(t, &p.own, request) {
			return false
		}
	}
	return p.demand(t, &p.offsets, commit)
}

// end commits or aborts the transaction, and reports whether that was acknowledged.
func (p *transactor) end(t *env.Task, x *clientside.Transaction, commit bool) bool {
	request := kmsg.NewPtrEndTxnRequest()
	request.Version = int16(p.draw.Between(0, 4))
	request.TransactionalID = p.id.Name
	request.ProducerID = x.Producer
	request.ProducerEpoch = x.Epoch
	if request.Commit = commit; p.modern {
		request.Version = 5
	}
	if commit {
		x.Asked = p.q.next()
	}
	a, code, unsure := p.insist(t, &p.own, request)
	if code != 0 {
		x.Aborted = x.Aborted || (commit && !unsure)
		p.refused(request, code)
		p.renew = true
		return false
	}
	x.Committed = commit
	x.Aborted = !commit
	if p.modern {
		got := a.(*kmsg.EndTxnResponse)
		p.become(got.ProducerID, got.ProducerEpoch)
	}
	if p.draw.Chance(1, 8) {
		p.describe(t, commit)
	}
	return true
}

// describe checks that the coordinator describes the transaction that has just ended.
func (p *transactor) describe(t *env.Task, committed bool) {
	request := kmsg.NewPtrDescribeTransactionsRequest()
	request.TransactionalIDs = []string{p.id.Name}
	a, code, _ := p.tell(t, &p.own, request)
	if code != 0 {
		return
	}
	d := &a.(*kmsg.DescribeTransactionsResponse).TransactionStates[0]
	if (identity{ID: d.ProducerID, Epoch: d.ProducerEpoch}) != p.self {
		return // the answer is about a later producer
	}
	p.q.History.JudgeDescription(&p.id.Program, committed, d.State)
}
