package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
)

func (s *Server) fetch(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.FetchRequest)
	request.MaxBytes = s.fetchLimit(r, request.MaxBytes)
	out := request.ResponseKind().(*kmsg.FetchResponse)
	total := 0
	for i := range request.Topics {
		topic := kmsg.NewFetchResponseTopic()
		topic.Topic = request.Topics[i].Topic
		topic.Partitions = make([]kmsg.FetchResponseTopicPartition, len(request.Topics[i].Partitions))
		total += len(topic.Partitions)
		out.Topics = append(out.Topics, topic)
	}
	one := countdown(total, func() {
		limit(out, int(request.MaxBytes))
		done(out)
	})
	committed := request.IsolationLevel == readCommitted
	together := &engine.FetchGroup{}
	minBytes, maxWait := int(min(request.MinBytes, request.MaxBytes)), milliseconds(request.MaxWaitMillis)
	if minBytes <= 0 {
		maxWait = 0
	}
	for i := range request.Topics {
		for k := range request.Topics[i].Partitions {
			in, p := &request.Topics[i].Partitions[k], &out.Topics[i].Partitions[k]
			*p = kmsg.NewFetchResponseTopicPartition()
			p.Partition, p.RecordBatches = in.Partition, []byte{}
			s.node.Fetch(engine.FetchRequest{
				Topic: request.Topics[i].Topic, Partition: in.Partition, Offset: in.FetchOffset, LeaderEpoch: in.CurrentLeaderEpoch,
				MaxBytes: int(max(1, min(in.PartitionMaxBytes, request.MaxBytes))), MinBytes: minBytes, MaxWait: maxWait,
				Group: together, ReadCommitted: committed,
			}, func(a engine.FetchResponse) {
				if s.transactions == nil {
					a.LastStable = a.HighWatermark
				}
				fetched(p, &a, committed)
				if a.Release != nil {
					r.release = append(r.release, a.Release)
				}
				one()
			})
		}
	}
}

// readCommitted is the isolation level of clients that read only committed records.
const readCommitted = 1

func fetched(p *kmsg.FetchResponseTopicPartition, a *engine.FetchResponse, committed bool) {
	p.ErrorCode, p.HighWatermark, p.LogStartOffset = int16(a.Err), a.HighWatermark, a.LogStart
	p.LastStableOffset = a.LastStable
	if committed && a.Err == engine.None {
		p.AbortedTransactions = make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(a.Aborted))
		for i, one := range a.Aborted {
			p.AbortedTransactions[i].ProducerID, p.AbortedTransactions[i].FirstOffset = one.ProducerID, one.First
		}
	}
	if len(a.Batches) > 0 {
		p.RecordBatches = a.Batches
	}
}

// limit removes the records of a partition from the response if they no longer fit into maxBytes.
// The first partition with records always keeps them, so that the client makes progress.
func limit(out *kmsg.FetchResponse, maxBytes int) {
	sum := 0
	for i := range out.Topics {
		for k := range out.Topics[i].Partitions {
			p := &out.Topics[i].Partitions[k]
			if sum > 0 && sum+len(p.RecordBatches) > maxBytes {
				p.RecordBatches, p.AbortedTransactions = []byte{}, p.AbortedTransactions[:0]
			}
			sum += len(p.RecordBatches)
		}
	}
}
