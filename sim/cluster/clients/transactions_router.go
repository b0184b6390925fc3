package clients

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/sim"
)

// router sends the requests of a process to coordinators and leaders. Its methods wait for the answer.
type router struct {
	q         *Transactions
	draw      *sim.Rand
	own       groupClient // for the coordinator of the transactional id
	offsets   groupClient // for the coordinator of the consumer group
	leaders   []env.NodeID
	patience  time.Duration // how long the process waits for an answer
	abandoned bool          // a request got no answer, so it may still arrive
}

func newRouter(q *Transactions, number int, id string, draw *sim.Rand) router {
	conn := &kafkaConn{c: q.c, from: number}
	return router{
		q: q, draw: draw, leaders: make([]env.NodeID, q.c.Schedule().Partitions), patience: coordinatorPatience,
		own:     groupClient{c: q.c, conn: conn, draw: draw, group: id, transactional: true},
		offsets: groupClient{c: q.c, conn: conn, draw: draw, group: transactionGroup},
	}
}

// send sends a request, and calls done with the response, or with nil if there is none in time.
func (r *router) send(node env.NodeID, request kmsg.Request, done func(kmsg.Response)) {
	r.own.ask(node, request, r.patience, func(a kmsg.Response) {
		r.abandoned = r.abandoned || a == nil
		done(a)
	})
}

func (r *router) call(t *env.Task, node env.NodeID, request kmsg.Request) (answer kmsg.Response) {
	t.Await(func(done func()) { r.send(node, request, func(a kmsg.Response) { answer = a; done() }) })
	return answer
}

// leader returns the leader of a partition of TransactionTopic, or any node if none is known.
func (r *router) leader(t *env.Task, partition int32) env.NodeID {
	if r.leaders[partition] != 0 {
		return r.leaders[partition]
	}
	request := kmsg.NewPtrMetadataRequest()
	request.Version, request.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: new(TransactionTopic)}}
	t.Await(func(done func()) {
		r.own.ask(anyNode(r.q.c, r.draw), request, coordinatorPatience, func(a kmsg.Response) {
			if a, ok := a.(*kmsg.MetadataResponse); ok && len(a.Topics) == 1 {
				for _, p := range a.Topics[0].Partitions {
					r.leaders[p.Partition], _ = leaderIn(p.Leader, 0)
				}
			}
			done()
		})
	})
	if r.leaders[partition] == 0 {
		return anyNode(r.q.c, r.draw)
	}
	return r.leaders[partition]
}

// noAnswer stands for the error code if a request has no final answer.
const noAnswer = -2

// These are Kafka's error codes for transactions.
const (
	invalidTxnState          = 48
	invalidProducerIDMapping = 49
	concurrentTransactions   = 51
	unstableOffsets          = 88
	producerFenced           = 90
	abortable                = 120
)

// tell sends a request to a coordinator once. The code is noAnswer if the request should be repeated. The
// result `unsure` is true if it may take effect nevertheless.
func (r *router) tell(t *env.Task, to *groupClient, request kmsg.Request) (a kmsg.Response, code int16, unsure bool) {
	if to.coordinator == 0 {
		if t.Await(to.find); to.coordinator == 0 {
			return nil, noAnswer, false
		}
	}
	a = r.call(t, to.coordinator, request)
	switch code = codeIn(a); code {
	case noAnswer, int16(groups.NotCoordinator), int16(groups.CoordinatorNotAvailable):
		to.coordinator = 0
		return nil, noAnswer, true
	case int16(groups.CoordinatorLoadInProgress), concurrentTransactions, unstableOffsets, unknownTopic:
		return nil, noAnswer, false
	default:
		return a, code, false
	}
}

// codeIn returns the error code in a response about transactions. Of several, it returns one that says why the
// request has failed.
func codeIn(response kmsg.Response) (code int16) {
	const notAttempted = 55
	switch a := response.(type) {
	case nil:
		return noAnswer
	case *kmsg.InitProducerIDResponse:
		return a.ErrorCode
	case *kmsg.AddOffsetsToTxnResponse:
		return a.ErrorCode
	case *kmsg.EndTxnResponse:
		return a.ErrorCode
	case *kmsg.AddPartitionsToTxnResponse:
		for _, p := range a.Topics[0].Partitions {
			if p.ErrorCode != 0 && p.ErrorCode != notAttempted {
				code = p.ErrorCode
			}
		}
	case *kmsg.TxnOffsetCommitResponse:
		return a.Topics[0].Partitions[0].ErrorCode
	case *kmsg.OffsetFetchResponse:
		if len(a.Topics) > 0 {
			return a.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.DescribeTransactionsResponse:
		return a.TransactionStates[0].ErrorCode
	}
	return code
}

// stableOffset returns the request for the group's offset of a partition, which fails while an open
// transaction may change that offset.
func stableOffset(partition int32) *kmsg.OffsetFetchRequest {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Version, request.Group, request.RequireStable = 7, transactionGroup, true
	request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: Topic, Partitions: []int32{partition}}}
	return request
}

// offsetIn returns the offset in the answer to stableOffset. Without a commit it is 0.
func offsetIn(a kmsg.Response) int64 {
	return max(0, a.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset)
}
