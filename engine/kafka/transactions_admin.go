package kafka

import (
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// transactionalIDNotFound is Kafka's error code TRANSACTIONAL_ID_NOT_FOUND.
const transactionalIDNotFound = 105

func (s *Server) describeTransactions(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.DescribeTransactionsRequest)
	out := failed(request, 0).(*kmsg.DescribeTransactionsResponse)
	one := countdown(len(request.TransactionalIDs), func() { done(out) })
	for i, id := range request.TransactionalIDs {
		d := &out.TransactionStates[i]
		if id == "" {
			d.ErrorCode = metadata.InvalidRequest
			one()
			continue
		}
		s.node.DescribeTransaction(id, func(t *transactions.Transaction, code transactions.Code) {
			switch {
			case code != transactions.OK:
				d.ErrorCode = int16(code)
			case t == nil:
				d.ErrorCode = transactionalIDNotFound
			default:
				d.State, d.TimeoutMillis, d.StartTimestamp = t.Phase.String(), t.TimeoutMs, t.StartMs
				d.ProducerID, d.ProducerEpoch, d.Topics = t.Producer.ID, t.Producer.Epoch, topicsOf(s.node.Cluster(), t)
			}
			one()
		})
	}
}

// topicsOf returns the partitions of a transaction by their names, without those that were deleted.
func topicsOf(state *metadata.State, t *transactions.Transaction) (all []kmsg.DescribeTransactionsResponseTransactionStateTopic) {
	for _, p := range t.Partitions {
		topic, placed := state.TopicByID(metadata.TopicID(p.Topic)), state.Partition(p.Group)
		if topic == nil || topic.Deleting || placed == nil {
			continue
		}
		if len(all) == 0 || all[len(all)-1].Topic != topic.Name {
			all = append(all, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: topic.Name})
		}
		last := &all[len(all)-1]
		last.Partitions = append(last.Partitions, placed.Number)
	}
	return all
}

// kafkaPhases has the names by which clients may filter transactions. The last two never occur here.
var kafkaPhases = []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "PrepareEpochFence", "Dead"}

// listTransactions answers with the transactional ids that this node coordinates, like listGroups.
func (s *Server) listTransactions(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.ListTransactionsRequest)
	out := request.ResponseKind().(*kmsg.ListTransactionsResponse)
	coordinators := s.node.TransactionCoordinators()
	pattern, err := wholeMatch(value(request.TransactionalIDPattern))
	switch {
	case err != nil:
		out.ErrorCode, coordinators = int16(groups.InvalidRegularExpression), nil
	case len(coordinators) < s.ledGroupPartitions():
		out.ErrorCode, coordinators = int16(loading), nil
	}
	states, producers := slices.Sorted(slices.Values(request.StateFilters)), slices.Sorted(slices.Values(request.ProducerIDFilters))
	states = slices.Compact(states)
	out.UnknownStateFilters = slices.DeleteFunc(slices.Clone(states), func(name string) bool { return slices.Contains(kafkaPhases, name) })
	for _, c := range coordinators {
		nowMs := c.NowMs()
		for _, id := range c.State().IDs() {
			t := c.State().Find(id)
			_, inState := slices.BinarySearch(states, t.Phase.String())
			_, byProducer := slices.BinarySearch(producers, t.Producer.ID)
			young := r.Version >= 1 && request.DurationFilterMillis >= 0 && nowMs-t.StartMs <= request.DurationFilterMillis
			if (inState || len(states) == 0) && (byProducer || len(producers) == 0) && !young && (pattern == nil || pattern.MatchString(id)) {
				out.TransactionStates = append(out.TransactionStates, kmsg.ListTransactionsResponseTransactionState{
					TransactionalID: id, ProducerID: t.Producer.ID, TransactionState: t.Phase.String(),
				})
			}
		}
	}
	slices.SortFunc(out.TransactionStates, func(a, b kmsg.ListTransactionsResponseTransactionState) int {
		return strings.Compare(a.TransactionalID, b.TransactionalID)
	})
	done(out)
}

// wholeMatch compiles a pattern that must match a whole name. The result is nil for an empty pattern.
func wholeMatch(pattern string) (*regexp.Regexp, error) {
	if pattern == "" {
		return nil, nil
	}
	if _, err := regexp.Compile(pattern); err != nil { // the brackets below could make "a)(b" valid
		return nil, err
	}
	return regexp.Compile("^(?:" + pattern + ")$")
}

func (s *Server) describeProducers(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.DescribeProducersRequest)
	out, total := failed(request, 0).(*kmsg.DescribeProducersResponse), 0
	for i := range out.Topics {
		total += len(out.Topics[i].Partitions)
	}
	allowed := out.Topics // `done` adds the topics that the access rules forbid, and may be called at once
	one := countdown(total, func() { done(out) })
	for _, topic := range allowed {
		for k := range topic.Partitions {
			p := &topic.Partitions[k]
			s.node.Producers(topic.Topic, p.Partition, func(all []engine.ActiveProducer, code engine.Code) {
				p.ErrorCode = int16(code)
				for _, a := range all {
					p.ActiveProducers = append(p.ActiveProducers, kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
						ProducerID: a.ID, ProducerEpoch: int32(a.Epoch), LastSequence: a.LastSequence, LastTimestamp: a.LastTimeMs,
						CoordinatorEpoch: -1, CurrentTxnStartOffset: a.TransactionStart,
					})
				}
				one()
			})
		}
	}
}

// writeMarkers aborts transactions for an operator. Coordinators do not use this request, so it cannot commit
// one.
func (s *Server) writeMarkers(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.WriteTxnMarkersRequest)
	out := failed(request, metadata.InvalidRequest).(*kmsg.WriteTxnMarkersResponse)
	var aborts []func(then func())
	for i := range request.Markers {
		m := &request.Markers[i]
		if m.Committed {
			continue
		}
		for _, topic := range out.Markers[i].Topics {
			for k := range topic.Partitions {
				p := &topic.Partitions[k]
				aborts = append(aborts, func(then func()) {
					s.node.AbortTransaction(topic.Topic, p.Partition, m.ProducerID, m.ProducerEpoch,
						func(code engine.Code) {
							p.ErrorCode = int16(code)
							then()
						})
				})
			}
		}
	}
	one := countdown(len(aborts), func() { done(out) })
	for _, abort := range aborts {
		abort(one)
	}
}
