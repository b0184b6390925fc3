package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// permits has the permits with which the leader of a partition opens transactions. It is not replicated, and
// nothing depends on it but the order of a producer's batches and the number of questions to coordinators: the
// log checks each permit when it applies the batch.
type permits struct {
	byProducer map[int64]*permit
	waiting    int             // number of batches that wait for a permit
	questions  []*permitAnswer // the callbacks of the open questions to coordinators, also those for offsets
}

type permitAnswer func(producer.Permit, TransactionCode)

// whileLeading returns a callback for the answer of a coordinator. It calls done, unless endQuestions has done that.
func (s *permits) whileLeading(done permitAnswer) permitAnswer {
	s.questions = append(s.questions, &done)
	return func(given producer.Permit, code TransactionCode) {
		if i := slices.Index(s.questions, &done); i >= 0 {
			s.questions = slices.Delete(s.questions, i, i+1)
			done(given, code)
		}
	}
}

// endQuestions is called when this node may have stopped leading the partition. A leader that was cut off would
// otherwise keep its clients until the coordinator's answer is overdue.
func (p *partition) endQuestions() {
	for s := &p.permits; len(s.questions) > 0 && !p.leads() && !p.node.stopped; {
		done := *s.questions[0]
		s.questions = slices.Delete(s.questions, 0, 1)
		done(producer.Permit{}, transactions.CoordinatorNotAvailable)
	}
}

// permit is kept from the question to the coordinator until all batches that carry it have a result.
type permit struct {
	epoch   int16
	given   producer.Permit // zero until the coordinator has answered
	waiting []parked        // in the order of their arrival
	users   int             // number of proposed batches that carry the permit
}

// parked is a produce request that waits for a permit.
type parked struct {
	request  ProduceRequest
	epoch    int16
	deadline time.Duration
	done     func(ProduceResponse)
}

func (s *permits) drop(producerID int64, one *permit) {
	if s.byProducer[producerID] == one {
		delete(s.byProducer, producerID)
	}
}

// refuseTransaction returns an error code if the partition cannot take a batch of a transaction now.
func (p *partition) refuseTransaction(r *ProduceRequest, h *record.Header) Code {
	_, replicatedLog := p.machine.(*wal.Log)
	switch {
	case r.TransactionalID == "" || !replicatedLog || p.node.managed == nil || h.ProducerID < 0 || h.ProducerEpoch < 0:
		return InvalidRecord
	case p.placed == nil:
		return NotLeaderOrFollower
	case p.permits.waiting >= p.node.cfg.MaxWaiters:
		return ThrottlingQuotaExceeded
	default:
		return codeOf(p.checkLeader())
	}
}

// permitFor returns the permit that a batch of a transaction has to carry, which is nil if it needs none. If
// the result `ready` is false, the request waits for the coordinator, and then begins again.
func (p *partition) permitFor(r *ProduceRequest, h *record.Header, done func(ProduceResponse)) (_ *permit, ready bool) {
	n, s, id := p.node, &p.permits, h.ProducerID
	one := s.byProducer[id]
	asked := one != nil && one.given == producer.Permit{}
	if !asked {
		if one != nil && one.epoch == h.ProducerEpoch {
			return one, true
		}
		if open, is := p.machine.(*wal.Log).Transaction(id); is && open.Epoch >= h.ProducerEpoch {
			return nil, true
		}
		if one = (&permit{epoch: h.ProducerEpoch}); s.byProducer == nil {
			s.byProducer = map[int64]*permit{}
		}
		s.byProducer[id] = one
	}
	timeout := min(orDefault(r.Timeout, n.cfg.ProduceTimeout), maxWait)
	one.waiting = append(one.waiting, parked{*r, h.ProducerEpoch, n.env.Clock.Monotonic() + timeout, done})
	s.waiting++
	if !asked {
		n.Permit(PermitRequest{
			TransactionalID: r.TransactionalID, Producer: transactions.Producer{ID: id, Epoch: h.ProducerEpoch},
			Partition: transactions.Partition{Topic: uint64(p.placed.Topic), Group: p.spec.Group}, Add: r.AddsPartition, Timeout: timeout,
		}, func(given producer.Permit, code transactions.Code) { p.permitted(id, one, given, code) })
	}
	return nil, false
}

// permitted continues the requests that have waited for the answer of a coordinator.
func (p *partition) permitted(producerID int64, one *permit, given producer.Permit, code transactions.Code) {
	n, waiting := p.node, one.waiting
	one.given, one.waiting = given, nil
	p.permits.waiting -= len(waiting)
	if code != transactions.OK {
		p.permits.drop(producerID, one)
	}
	one.users++
	for i := range waiting {
		w := &waiting[i]
		if code != transactions.OK && w.epoch == one.epoch && p.leads() { // otherwise the client learns who leads
			w.done(p.produced(permitCode(code), -1))
			continue
		}
		w.request.Timeout = max(w.deadline-n.env.Clock.Monotonic(), time.Millisecond)
		if again, code := n.find(w.request.Topic, w.request.Partition); code != None {
			w.done(n.notProduced(&w.request, code))
		} else {
			again.produce(w.request, w.done) // it was admitted before it began to wait
		}
	}
	p.release(producerID, one)
}

func (p *partition) release(producerID int64, one *permit) {
	if one.users--; one.users == 0 {
		p.permits.drop(producerID, one)
	}
}

// permitCode returns the code for a batch whose coordinator has given no permit. As in Kafka, all passing
// failures become NotEnoughReplicas, after which every client sends the batch again.
func permitCode(code transactions.Code) Code {
	switch code {
	case transactions.ProducerFenced:
		return InvalidProducerEpoch
	case transactions.InvalidTxnState:
		return InvalidTxnState
	case transactions.InvalidProducerIDMapping:
		return InvalidProducerIDMapping
	default:
		return NotEnoughReplicas
	}
}

// produceInTransaction is like appendBatch, for a batch of a transaction. `one` may be nil.
func (p *partition) produceInTransaction(one *permit, batch []byte, header record.Header, corrected bool, timeout time.Duration, answer produced) {
	if one == nil {
		one = new(permit)
	}
	one.users++
	p.raiseBatchLimit(len(batch))
	command := p.node.commands.take(len(batch) + producer.PermitBytes + 2)
	command = wal.AppendTransactionalCommand(replica.AppendCommand(command), one.given, batch)
	p.proposeBatch(command, len(batch), header, corrected, timeout, func(code Code, unknown bool, base int64) {
		if code != None {
			p.permits.drop(header.ProducerID, one) // the permit may be too old
		}
		p.release(header.ProducerID, one)
		answer(code, unknown, base)
	})
}
