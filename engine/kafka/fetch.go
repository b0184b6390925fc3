package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// largestFetch limits the records in a response, whatever the client asks for. It is the default of Kafka's
// fetch.max.bytes for brokers.
const largestFetch = 55 << 20

// LimitRecords lowers the limit for the records in the response, if the request is a fetch. The client
// still gets a first batch that is larger.
func (r *Request) LimitRecords(bytes int64) {
	if fetch, ok := r.Body.(*kmsg.FetchRequest); ok {
		fetch.MaxBytes = int32(min(int64(fetch.MaxBytes), bytes))
	}
}

// EndWait makes a fetch that waits for more records answer with what it has. It does nothing to other
// requests. It must be called on the event loop.
func (r *Request) EndWait() { r.fetches.End() }

func (s *Server) fetch(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.FetchRequest)
	request.MaxBytes = s.fetchLimit(r, min(request.MaxBytes, largestFetch))
	out := request.ResponseKind().(*kmsg.FetchResponse)
	inSession, code := s.sessions.resume(r.Session, request)
	if out.ErrorCode = code; code != 0 {
		done(out)
		return
	}
	total := 0
	for i := range request.Topics {
		topic := kmsg.NewFetchResponseTopic()
		topic.Topic = request.Topics[i].Topic
		topic.Partitions = make([]kmsg.FetchResponseTopicPartition, len(request.Topics[i].Partitions))
		total += len(topic.Partitions)
		out.Topics = append(out.Topics, topic)
	}
	one := countdown(total, func() {
		if limit(out, int(request.MaxBytes)); inSession {
			r.omitted = r.Session.shorten(out)
		}
		done(out)
	})
	committed := request.IsolationLevel == readCommitted
	r.fetches.MaxBytes = int(max(1, request.MaxBytes))
	minBytes, maxWait := int(min(request.MinBytes, request.MaxBytes)), milliseconds(request.MaxWaitMillis)
	if minBytes <= 0 {
		maxWait = 0
	}
	for i := range request.Topics {
		for k := range request.Topics[i].Partitions {
			in, p := &request.Topics[i].Partitions[k], &out.Topics[i].Partitions[k]
			*p = kmsg.NewFetchResponseTopicPartition()
			p.Partition, p.RecordBatches = in.Partition, []byte{}
			s.fetchFrom(engine.FetchRequest{
				Topic: request.Topics[i].Topic, Partition: in.Partition, Offset: in.FetchOffset, LeaderEpoch: in.CurrentLeaderEpoch,
				MaxBytes: int(max(1, min(in.PartitionMaxBytes, request.MaxBytes))), MinBytes: minBytes, MaxWait: maxWait,
				Group: &r.fetches, ReadCommitted: committed, Rack: request.Rack, Listener: r.Listener,
			}, func(a engine.FetchResponse) {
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
	if a.Err == engine.ThrottlingQuotaExceeded {
		a.Err = engine.None // after any error of a fetch, clients pause and look for another leader
	}
	if a.ReadFrom != 0 {
		p.PreferredReadReplica = int32(a.ReadFrom)
	}
	p.ErrorCode, p.HighWatermark, p.LogStartOffset = int16(a.Err), a.HighWatermark, a.LogStart
	p.LastStableOffset = a.LastStable
	if committed && a.Err == engine.None {
		p.AbortedTransactions = make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(a.Aborted))
		for i, one := range a.Aborted {
			p.AbortedTransactions[i].ProducerID, p.AbortedTransactions[i].FirstOffset = one.ProducerID, one.First
		}
	}
	if len(a.Batches) > 0 {
		p.RecordBatches = record.PlainMarkers(a.Batches)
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
