package kafka

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/access"
)

// refuseTransaction does the work of refuseAll for requests about transactions. The result `handled` is
// false for other requests.
func refuseTransaction(c *access.Caller, body kmsg.Request) (refusal kmsg.Response, handled bool) {
	unless := func(allowed bool, code int16) kmsg.Response {
		if allowed {
			return nil
		}
		return failed(body, code)
	}
	writes := func(id string) kmsg.Response {
		return unless(c.May(access.Write, access.TransactionalID, id), transactionalIDAuthFailed)
	}
	commits := func(id, group string) kmsg.Response {
		if refusal := writes(id); refusal != nil {
			return refusal
		}
		return unless(c.May(access.Read, access.Group, group), groupDenied)
	}
	switch q := body.(type) {
	case *kmsg.AddPartitionsToTxnRequest:
		if refusal := writes(q.TransactionalID); refusal != nil {
			return refusal, true
		}
		return refuseAdding(c, q), true
	case *kmsg.AddOffsetsToTxnRequest:
		return commits(q.TransactionalID, q.Group), true
	case *kmsg.TxnOffsetCommitRequest:
		return commits(q.TransactionalID, q.Group), true
	case *kmsg.EndTxnRequest:
		return writes(q.TransactionalID), true
	case *kmsg.WriteTxnMarkersRequest:
		return unless(c.MayOnCluster(access.Alter) || c.MayOnCluster(access.ClusterAction), clusterDenied), true
	case *kmsg.DescribeProducersRequest, *kmsg.DescribeTransactionsRequest, *kmsg.ListTransactionsRequest:
		return nil, true
	}
	return nil, false
}

// refuseAdding returns an error response if the caller may not write to one of the topics.
func refuseAdding(c *access.Caller, q *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	denied := false
	out := addedPartitions(q, func(topic string, _ int32) int16 {
		if c.May(access.Write, access.Topic, topic) {
			return 0
		}
		denied = true
		return topicDenied
	})
	if !denied {
		return nil
	}
	return out
}

// refuseTransactions does the work of refuseSome for requests about transactions.
func refuseTransactions(c *access.Caller, r *Request) func(kmsg.Response) {
	switch q := r.Body.(type) {
	case *kmsg.ProduceRequest:
		r.noTransaction = q.TransactionID != nil && !c.May(access.Write, access.TransactionalID, *q.TransactionID)
	case *kmsg.TxnOffsetCommitRequest:
		mayRead := func(t *kmsg.TxnOffsetCommitRequestTopic) bool { return c.May(access.Read, access.Topic, t.Topic) }
		refused := *q
		refused.Topics = split(&q.Topics, mayRead, same)
		return func(a kmsg.Response) {
			out := a.(*kmsg.TxnOffsetCommitResponse)
			out.Topics = append(out.Topics, failed(&refused, topicDenied).(*kmsg.TxnOffsetCommitResponse).Topics...)
		}
	case *kmsg.DescribeProducersRequest:
		mayRead := func(t *kmsg.DescribeProducersRequestTopic) bool { return c.May(access.Read, access.Topic, t.Topic) }
		refused := *q
		refused.Topics = split(&q.Topics, mayRead, same)
		return func(a kmsg.Response) {
			out := a.(*kmsg.DescribeProducersResponse)
			out.Topics = append(out.Topics, failed(&refused, topicDenied).(*kmsg.DescribeProducersResponse).Topics...)
		}
	case *kmsg.DescribeTransactionsRequest:
		refused := *q
		refused.TransactionalIDs = split(&q.TransactionalIDs, func(id *string) bool { return c.May(access.Describe, access.TransactionalID, *id) }, same)
		return func(a kmsg.Response) {
			out := a.(*kmsg.DescribeTransactionsResponse)
			for i := range out.TransactionStates {
				d := &out.TransactionStates[i]
				d.Topics = slices.DeleteFunc(d.Topics, func(t kmsg.DescribeTransactionsResponseTransactionStateTopic) bool {
					return !c.May(access.Describe, access.Topic, t.Topic)
				})
			}
			out.TransactionStates = append(out.TransactionStates, failed(&refused, transactionalIDAuthFailed).(*kmsg.DescribeTransactionsResponse).TransactionStates...)
		}
	case *kmsg.ListTransactionsRequest:
		return func(a kmsg.Response) {
			out := a.(*kmsg.ListTransactionsResponse)
			out.TransactionStates = slices.DeleteFunc(out.TransactionStates, func(t kmsg.ListTransactionsResponseTransactionState) bool {
				return !c.May(access.Describe, access.TransactionalID, t.TransactionalID)
			})
		}
	}
	return nil
}

func same[T any](v *T) T { return *v }

// failedTransaction does the work of the function `failed` for requests about transactions. It returns nil
// for other requests.
func failedTransaction(body kmsg.Request, code int16) kmsg.Response {
	out := body.ResponseKind()
	switch a := out.(type) {
	case *kmsg.AddPartitionsToTxnResponse:
		return addedPartitions(body.(*kmsg.AddPartitionsToTxnRequest), func(string, int32) int16 { return code })
	case *kmsg.TxnOffsetCommitResponse:
		q := body.(*kmsg.TxnOffsetCommitRequest)
		return committedInTransaction(q, refusedCommits(plainTopics(q), code))
	case *kmsg.AddOffsetsToTxnResponse:
		a.ErrorCode = code
	case *kmsg.EndTxnResponse:
		a.ErrorCode, a.ProducerID, a.ProducerEpoch = code, -1, -1
	case *kmsg.ListTransactionsResponse:
		a.ErrorCode = code
	case *kmsg.DescribeTransactionsResponse:
		for _, id := range body.(*kmsg.DescribeTransactionsRequest).TransactionalIDs {
			a.TransactionStates = append(a.TransactionStates, kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id, ErrorCode: code})
		}
	case *kmsg.DescribeProducersResponse:
		for _, in := range body.(*kmsg.DescribeProducersRequest).Topics {
			topic := kmsg.DescribeProducersResponseTopic{Topic: in.Topic}
			for _, number := range in.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.DescribeProducersResponseTopicPartition{Partition: number, ErrorCode: code})
			}
			a.Topics = append(a.Topics, topic)
		}
	case *kmsg.WriteTxnMarkersResponse:
		for _, m := range body.(*kmsg.WriteTxnMarkersRequest).Markers {
			marker := kmsg.WriteTxnMarkersResponseMarker{ProducerID: m.ProducerID}
			for _, in := range m.Topics {
				topic := kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: in.Topic}
				for _, number := range in.Partitions {
					topic.Partitions = append(topic.Partitions, kmsg.WriteTxnMarkersResponseMarkerTopicPartition{Partition: number, ErrorCode: code})
				}
				marker.Topics = append(marker.Topics, topic)
			}
			a.Markers = append(a.Markers, marker)
		}
	default:
		return nil
	}
	return out
}
