package kafka

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
)

// Transactions is the part of Node that serves transactions.
type Transactions interface {
	FindTransactionCoordinator(id string, timeout time.Duration, done func(env.NodeID))
	Transact(c transactions.Command, done func(transactions.Answer))
	Permit(r engine.PermitRequest, done func(producer.Permit, transactions.Code))
	OffsetsPartition(group string) (transactions.Partition, bool)
	DescribeTransaction(id string, done func(*transactions.Transaction, transactions.Code))
	TransactionCoordinators() []*transactions.Coordinator
	Producers(topic string, number int32, done func([]engine.ActiveProducer, engine.Code))
	AbortTransaction(topic string, number int32, producerID int64, epoch int16, done func(engine.Code))
}

// From these versions on, each transaction has an epoch of its own, and the client does not add partitions
// to it (KIP-890).
const (
	firstAddingProduce = 12
	firstAddingCommit  = 5
	firstNewEpoch      = 5
)

// operationNotAttempted is Kafka's code for the parts of a request that are not executed because another
// part has failed.
const operationNotAttempted = 55

// fencedFor returns a code as a client knows it. Older clients get INVALID_PRODUCER_EPOCH if they are
// fenced (KIP-588).
func fencedFor(knowsFenced bool, code transactions.Code) int16 {
	if code == transactions.ProducerFenced && !knowsFenced {
		return int16(engine.InvalidProducerEpoch)
	}
	return int16(code)
}

// abortableFor is for a request that writes to a partition which its transaction does not include. Newer
// clients learn that they only have to abort the transaction (KIP-890).
func abortableFor(knowsAbortable bool, code int16) int16 {
	const transactionAbortable = 120
	if code == int16(transactions.InvalidTxnState) && knowsAbortable {
		return transactionAbortable
	}
	return code
}

// initTransactions answers InitProducerId with a transactional id.
func (s *Server) initTransactions(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.InitProducerIDRequest)
	was := transactions.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch}
	if r.Version < 3 {
		was = transactions.Nobody
	}
	answer := func(a transactions.Answer) {
		out := request.ResponseKind().(*kmsg.InitProducerIDResponse)
		out.ErrorCode, out.ProducerID, out.ProducerEpoch = fencedFor(r.Version >= 4, a.Code), a.Producer.ID, a.Producer.Epoch
		done(out)
	}
	if (was.ID == -1) != (was.Epoch == -1) {
		answer(transactions.Refused(transactions.InvalidRequest))
		return
	}
	s.node.Transact(transactions.Command{
		Kind: transactions.Init, ID: *request.TransactionalID, Producer: was, TimeoutMs: request.TransactionTimeoutMillis,
	}, answer)
}

// addToTransaction adds all partitions of the request to a transaction, or none of them.
func (s *Server) addToTransaction(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.AddPartitionsToTxnRequest)
	state := s.node.Cluster()
	if state == nil {
		done(failed(request, int16(transactions.NotCoordinator)))
		return
	}
	c := transactions.Command{
		Kind: transactions.Add, ID: request.TransactionalID, Producer: transactions.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch},
	}
	refused := false
	out := addedPartitions(request, func(topic string, number int32) int16 {
		p, code := joining(state, topic, number)
		c.Partitions, refused = append(c.Partitions, p), refused || code != 0
		return code
	})
	if refused {
		done(out)
		return
	}
	s.node.Transact(c, func(a transactions.Answer) { done(failed(request, fencedFor(r.Version >= 2, a.Code))) })
}

// joining returns a partition that is to join a transaction, or the reason why it cannot.
func joining(state *metadata.State, topic string, number int32) (transactions.Partition, int16) {
	switch t := state.Topic(topic); {
	case t == nil || t.Group(number) == 0:
		return transactions.Partition{}, int16(engine.UnknownTopicOrPartition) // clients try again
	case t.Groups:
		return transactions.Partition{}, metadata.InvalidTopic
	case t.Unreplicated:
		return transactions.Partition{}, metadata.PolicyViolation
	default:
		return transactions.Partition{Topic: uint64(t.ID), Group: t.Group(number)}, 0
	}
}

// addedPartitions returns a response with a code for each partition. If some have an error, the others were
// not added either.
func addedPartitions(request *kmsg.AddPartitionsToTxnRequest, codeOf func(topic string, number int32) int16) kmsg.Response {
	out, refused := request.ResponseKind().(*kmsg.AddPartitionsToTxnResponse), false
	for _, in := range request.Topics {
		topic := kmsg.AddPartitionsToTxnResponseTopic{Topic: in.Topic}
		for _, number := range in.Partitions {
			code := codeOf(in.Topic, number)
			refused = refused || code != 0
			topic.Partitions = append(topic.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: number, ErrorCode: code})
		}
		out.Topics = append(out.Topics, topic)
	}
	for _, topic := range out.Topics {
		for k := range topic.Partitions {
			if p := &topic.Partitions[k]; refused && p.ErrorCode == 0 {
				p.ErrorCode = operationNotAttempted
			}
		}
	}
	return out
}

func (s *Server) addOffsets(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.AddOffsetsToTxnRequest)
	p, known := s.node.OffsetsPartition(request.Group)
	if !known {
		done(failed(request, int16(transactions.NotCoordinator)))
		return
	}
	s.node.Transact(transactions.Command{
		Kind: transactions.Add, ID: request.TransactionalID, Producer: transactions.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch},
		Partitions: []transactions.Partition{p},
	}, func(a transactions.Answer) { done(failed(request, fencedFor(r.Version >= 2, a.Code))) })
}

func (s *Server) endTransaction(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.EndTxnRequest)
	s.node.Transact(transactions.Command{
		Kind: transactions.End, ID: request.TransactionalID, Producer: transactions.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch},
		Commit: request.Commit, NewEpoch: r.Version >= firstNewEpoch,
	}, func(a transactions.Answer) {
		out := request.ResponseKind().(*kmsg.EndTxnResponse)
		out.ErrorCode, out.ProducerID, out.ProducerEpoch = fencedFor(r.Version >= 2, a.Code), a.Producer.ID, a.Producer.Epoch
		done(out)
	})
}

// commitInTransaction answers TxnOffsetCommit. It first gets a permit from the transaction's coordinator.
// Only then does it check the member, because the group may change in the meantime.
func (s *Server) commitInTransaction(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.TxnOffsetCommitRequest)
	p, known := s.node.OffsetsPartition(request.Group)
	if !known || s.node.Coordinator(request.Group) == nil {
		done(failed(request, int16(groups.NotCoordinator)))
		return
	}
	by := transactions.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch}
	ask := engine.PermitRequest{TransactionalID: request.TransactionalID, Producer: by, Partition: p, Add: r.Version >= firstAddingCommit}
	s.node.Permit(ask, func(permit producer.Permit, code transactions.Code) {
		switch code {
		case transactions.OK:
		case transactions.CoordinatorNotAvailable, transactions.ConcurrentTransactions:
			done(failed(request, int16(loading))) // the client has found the right coordinator of the group
			return
		default:
			done(failed(request, abortableFor(r.Version >= 4, fencedFor(false, code))))
			return
		}
		commit := groups.CommitRequest{
			Group: request.Group, Member: request.MemberID, Instance: value(request.InstanceID), Generation: request.Generation,
			Transaction: &groups.Transactional{ProducerID: by.ID, Epoch: by.Epoch, Permit: permit},
		}
		s.commit(commit, plainTopics(request), func(topics []kmsg.OffsetCommitResponseTopic) { done(committedInTransaction(request, topics)) })
	})
}

// plainTopics returns the offsets of a request as an OffsetCommit would have them.
func plainTopics(request *kmsg.TxnOffsetCommitRequest) (all []kmsg.OffsetCommitRequestTopic) {
	for i := range request.Topics {
		topic := kmsg.OffsetCommitRequestTopic{Topic: request.Topics[i].Topic}
		for _, p := range request.Topics[i].Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{
				Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: p.Metadata,
			})
		}
		all = append(all, topic)
	}
	return all
}

// committedInTransaction turns the answer to an OffsetCommit into that to a TxnOffsetCommit, whose clients
// know only one code for an outdated member.
func committedInTransaction(request *kmsg.TxnOffsetCommitRequest, topics []kmsg.OffsetCommitResponseTopic) *kmsg.TxnOffsetCommitResponse {
	out := request.ResponseKind().(*kmsg.TxnOffsetCommitResponse)
	for i := range topics {
		topic := kmsg.TxnOffsetCommitResponseTopic{Topic: topics[i].Topic}
		for _, p := range topics[i].Partitions {
			if code := groups.Code(p.ErrorCode); code == groups.StaleMemberEpoch || code == groups.GroupIDNotFound {
				p.ErrorCode = int16(groups.IllegalGeneration)
			}
			topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: p.ErrorCode})
		}
		out.Topics = append(out.Topics, topic)
	}
	return out
}
