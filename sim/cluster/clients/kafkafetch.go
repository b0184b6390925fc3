package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

type (
	kafkaFetch   = kafkaCall[engine.FetchRequest, engine.FetchResponse]
	kafkaFetches = kafkaCalls[engine.FetchRequest, engine.FetchResponse]
)

// Fetch reads one partition. Fetches that begin at the same virtual time and go to the same node
// share a request. Fetch ignores r.Linearizable, because Kafka's protocol has no linearizable fetches.
func (n *kafkaConn) Fetch(node env.NodeID, r engine.FetchRequest, done func(engine.FetchResponse, error)) {
	node, follower := n.nearby.route(node, r.Topic, r.Partition)
	n.fetches.add(n, &kafkaFetch{target: target{node, r.Topic, r.Partition}, r: r, done: done, follower: follower}, n.sendFetches)
}

// sendFetches sends several fetches, each of a different partition, in one request. The whole
// response has the same size limit as the response to a single fetch. So the node sometimes has to
// omit the records of some partitions.
func (n *kafkaConn) sendFetches(all kafkaFetches) {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MinBytes, request.MaxBytes = n.fetch, 1, int32(all[0].r.MaxBytes)
	request.MaxWaitMillis = int32(all[0].r.MaxWait.Milliseconds())
	n.nearby.name(request)
	for _, f := range all {
		i := slices.IndexFunc(request.Topics, func(t kmsg.FetchRequestTopic) bool { return t.Topic == f.topic })
		if i < 0 {
			i = len(request.Topics)
			topic := kmsg.NewFetchRequestTopic()
			topic.Topic = f.topic
			request.Topics = append(request.Topics, topic)
		}
		one := kmsg.NewFetchRequestTopicPartition()
		one.Partition, one.FetchOffset, one.PartitionMaxBytes = f.partition, f.r.Offset, int32(f.r.MaxBytes)
		request.Topics[i].Partitions = append(request.Topics[i].Partitions, one)
	}
	all.exchange(n, request, n.fetched)
	for _, f := range all {
		requests(f.attempt, checker.Fetch, f.topic, f.partition, f.r.Offset)
	}
}

// fetched takes the result of one fetch out of a response, and passes it to the client.
func (n *kafkaConn) fetched(f *kafkaFetch, response kmsg.Response) bool {
	for _, t := range response.(*kmsg.FetchResponse).Topics {
		for i := range t.Partitions {
			a := &t.Partitions[i]
			if t.Topic != f.topic || a.Partition != f.partition {
				continue
			}
			n.nearby.learn(f.target, f.follower, a)
			out := engine.FetchResponse{
				Err: engine.Code(a.ErrorCode), HighWatermark: a.HighWatermark, LogStart: a.LogStartOffset, Batches: a.RecordBatches,
			}
			if out.Err == engine.None && out.HighWatermark < 0 { // the node was too busy to confirm that it leads
				out.Err = engine.ThrottlingQuotaExceeded
			}
			out.Leader, out.LeaderEpoch = leaderIn(a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch)
			receives(f.attempt, out.Err, out.HighWatermark)
			n.locate(f.target, out.Err, &out.Leader, &out.LeaderEpoch, func() { f.done(out, nil) })
			return true
		}
	}
	return false
}
