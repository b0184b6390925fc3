package clients

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// committedReader reads TransactionTopic with the isolation level read_committed. The library franz-go decides
// which records of an answer a program gets. The reader also sends the requests of Kafka's tools.
type committedReader struct {
	router
	nearby    nearby
	codec     kgo.Decompressor
	positions []int64
	rewound   bool // the last reading, which begins at offset 0, has begun
}

func newCommittedReader(q *Transactions, number int) *committedReader {
	r := &committedReader{
		router: newRouter(q, number, "", q.c.Scheduler().Rand("committed-reader", 0)),
		codec:  kgo.DefaultDecompressor(),
	}
	r.nearby = newNearby(q.c.Schedule(), number)
	for range r.leaders {
		r.positions = append(r.positions, 0)
		q.History.Reads = append(q.History.Reads, map[int64]clientside.Reading{})
	}
	return r
}

func (r *committedReader) run(t *env.Task) {
	for !r.q.closed {
		partition := int32(r.draw.Pick(len(r.positions)))
		switch r.draw.Pick(10) {
		case 0:
			r.askLeader(t, partition)
		case 1, 2, 3: // go back, perhaps into the middle of a transaction
			r.positions[partition] = r.draw.Between(0, r.positions[partition])
			fallthrough
		default:
			r.fetch(t, partition, int32(r.draw.Pick(2)*300))
		}
		r.q.sleep(t, r.draw.Duration(0, 200*time.Millisecond))
	}
}

// fetch reads once. It reports whether the reader has reached the end of the log.
func (r *committedReader) fetch(t *env.Task, partition, waitMs int32) (atEnd bool) {
	request, part := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	request.Version, request.IsolationLevel, request.MinBytes, request.MaxWaitMillis = int16(r.draw.Between(5, 12)), 1, 1, waitMs
	part.Partition, part.FetchOffset, part.PartitionMaxBytes = partition, r.positions[partition], 1<<r.draw.Between(7, 14)
	request.Topics = []kmsg.FetchRequestTopic{{Topic: TransactionTopic, Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	r.nearby.name(request)
	node, follower := r.nearby.route(r.leader(t, partition), TransactionTopic, partition)
	response, ok := r.call(t, node, request).(*kmsg.FetchResponse)
	if !ok {
		r.leaders[partition] = 0
		return false
	}
	a := &response.Topics[0].Partitions[0]
	r.nearby.learn(target{node, TransactionTopic, partition}, follower, a)
	switch engine.Code(a.ErrorCode) {
	case engine.None:
	case engine.OffsetOutOfRange:
		r.positions[partition] = max(a.LogStartOffset, 0)
		return false
	default:
		r.leaders[partition] = 0
		return false
	}
	options := kgo.ProcessFetchPartitionOpts{Offset: part.FetchOffset, Topic: TransactionTopic, Partition: partition}
	all, _ := kgo.ProcessFetchPartition(options, a, r.codec, nil)
	options.IsolationLevel = kgo.ReadCommitted()
	taken, next := kgo.ProcessFetchPartition(options, a, r.codec, nil)
	if taken.Err != nil || len(a.RecordBatches) > 0 && next > a.LastStableOffset {
		r.own.conn.garbled(node, request, fmt.Errorf("records up to offset %d with the last stable offset %d, error %w", next, a.LastStableOffset, taken.Err))
	}
	r.note(partition, all.Records, taken.Records)
	r.positions[partition] = next
	return next >= a.HighWatermark
}

// note remembers which of the records in an answer the reader has taken.
func (r *committedReader) note(partition int32, all, taken []*kgo.Record) {
	now := r.q.next()
	for _, one := range all {
		read := r.q.History.Reads[partition][one.Offset]
		if len(taken) == 0 || taken[0].Offset != one.Offset {
			read.Skipped = true
		} else if taken = taken[1:]; read.Taken == 0 {
			read.Taken = now
		}
		r.q.History.Reads[partition][one.Offset] = read
	}
}

// askLeader sends a request that must change nothing. The model of the log judges the offsets in the answers.
func (r *committedReader) askLeader(t *env.Task, partition int32) {
	node := r.leader(t, partition)
	switch r.draw.Pick(4) {
	case 0, 1:
		request, part := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
		request.Version, request.IsolationLevel, part.Partition, part.Timestamp = int16(r.draw.Between(2, 7)), 1, partition, engine.Latest
		if r.draw.Chance(1, 2) {
			part.Timestamp = r.q.c.Clock().Wall()/int64(time.Millisecond) - r.draw.Between(0, 3000)
		}
		request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: TransactionTopic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{part}}}
		r.call(t, node, request)
	default: // an operator tries to abort a transaction, and names an epoch that it does not have
		for _, p := range r.producers(t, node, partition) {
			if p.CurrentTxnStartOffset >= 0 {
				request := kmsg.NewPtrWriteTxnMarkersRequest()
				request.Version, request.Markers = 1, []kmsg.WriteTxnMarkersRequestMarker{{
					ProducerID: p.ProducerID, ProducerEpoch: int16(p.ProducerEpoch + 10_000),
					Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: TransactionTopic, Partitions: []int32{partition}}},
				}}
				r.call(t, node, request)
			}
		}
	}
}

// producers returns the producers of a partition, or nil if the node does not tell them.
func (r *committedReader) producers(t *env.Task, node env.NodeID, partition int32) []kmsg.DescribeProducersResponseTopicPartitionActiveProducer {
	request := kmsg.NewPtrDescribeProducersRequest()
	request.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: TransactionTopic, Partitions: []int32{partition}}}
	if a, ok := r.call(t, node, request).(*kmsg.DescribeProducersResponse); ok {
		return a.Topics[0].Partitions[0].ActiveProducers
	}
	return nil
}

// last reads all records and the group's offsets, when all producers have ended. It reports whether that has
// succeeded, and whether no node lists a transaction that has not ended. After a failure, the next call continues
// where this one has stopped, because a long log can hardly be read without the loss of a message.
func (r *committedReader) last(t *env.Task) bool {
	if !r.rewound {
		r.patience, r.rewound = 10*time.Second, true
		r.nearby = nearby{} // only the leader knows where the log ends
		clear(r.positions)
	}
	var offsets []int64
	for partition := range int32(len(r.positions)) {
		for before := int64(-1); !r.fetch(t, partition, 0); before = r.positions[partition] {
			if r.positions[partition] == before {
				return false
			}
		}
		a, code, _ := r.tell(t, &r.offsets, stableOffset(partition))
		if code != 0 {
			return false
		}
		offsets = append(offsets, offsetIn(a))
	}
	for _, node := range r.q.c.Nodes() {
		request := kmsg.NewPtrListTransactionsRequest()
		request.Version, request.StateFilters = int16(r.draw.Between(0, 2)), []string{"Ongoing", "PrepareCommit", "PrepareAbort"}
		if a, ok := r.call(t, node, request).(*kmsg.ListTransactionsResponse); ok && len(a.TransactionStates) > 0 {
			return false
		}
	}
	r.q.History.Final = offsets
	return true
}
