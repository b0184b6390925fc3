package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

type (
	kafkaBatch   = kafkaCall[engine.ProduceRequest, engine.ProduceResponse]
	kafkaBatches = kafkaCalls[engine.ProduceRequest, engine.ProduceResponse]
)

// Produce sends a batch. Batches that are sent to the same node at the same virtual time share a
// request.
func (n *kafkaConn) Produce(node env.NodeID, r engine.ProduceRequest, done func(engine.ProduceResponse, error)) {
	n.batches.add(n, &kafkaBatch{target: target{node, r.Topic, r.Partition}, r: r, done: done}, n.sendBatches)
}

// sendBatches sends one request with batches for different partitions.
func (n *kafkaConn) sendBatches(all kafkaBatches) {
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks = n.produce, n.acks
	request.TimeoutMillis = int32(max(all[0].r.Timeout.Milliseconds(), 1)) // 0 would mean the node's default timeout
	for _, b := range all {
		i := slices.IndexFunc(request.Topics, func(t kmsg.ProduceRequestTopic) bool { return t.Topic == b.topic })
		if i < 0 {
			i = len(request.Topics)
			request.Topics = append(request.Topics, kmsg.ProduceRequestTopic{Topic: b.topic})
		}
		one := kmsg.NewProduceRequestTopicPartition()
		one.Partition, one.Records = b.partition, b.r.Batch
		request.Topics[i].Partitions = append(request.Topics[i].Partitions, one)
	}
	all.exchange(n, request, n.produced)
	for _, b := range all {
		requests(b.attempt, checker.Produce, b.topic, b.partition, -1)
		if b.attempt != nil {
			b.attempt.Batch = slices.Clone(b.r.Batch)
		}
	}
}

// produced takes the result of one batch out of a response, and passes it to the client.
func (n *kafkaConn) produced(b *kafkaBatch, response kmsg.Response) bool {
	for _, t := range response.(*kmsg.ProduceResponse).Topics {
		for i := range t.Partitions {
			a := &t.Partitions[i]
			if t.Topic != b.topic || a.Partition != b.partition {
				continue
			}
			out := engine.ProduceResponse{Err: engine.Code(a.ErrorCode), BaseOffset: a.BaseOffset}
			out.Leader, out.LeaderEpoch = leaderIn(a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch)
			out.Unknown = perhapsWritten(out.Err)
			receives(b.attempt, out.Err, out.BaseOffset)
			n.locate(b.target, out.Err, &out.Leader, &out.LeaderEpoch, func() { b.done(out, nil) })
			return true
		}
	}
	return false
}

// perhapsWritten reports whether a batch may be in the log after an error. The protocol has no field
// for that. Clients conclude it from the error code, as librdkafka does in rd_kafka_err_action.
func perhapsWritten(c engine.Code) bool {
	return c == engine.RequestTimedOut || c == engine.NotEnoughReplicasAfterAppend
}
