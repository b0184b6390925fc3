package kafka

import (
	"fmt"
	"maps"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/record"
)

// produceNode answers every produce with the same response.
type produceNode struct {
	Node
	answer engine.ProduceResponse
}

func (n produceNode) ClientAddress(node env.NodeID) string { return fmt.Sprintf("node-%d:9092", node) }

func (n produceNode) Metadata([]string) engine.MetadataResponse { return engine.MetadataResponse{} }

func (n produceNode) Produce(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
	done(n.answer)
}

// handle sends a request to a Server of the node, and returns the only response.
func handle(t *testing.T, node Node, request kmsg.Request) (body kmsg.Response) {
	t.Helper()
	answered := 0
	server := NewServer(node, kafkatest.SteadyGuide{})
	server.Handle(&Request{Key: request.Key(), Version: request.GetVersion(), Body: request}, func(r *Response) {
		r.Finish()
		body = r.Body
		answered++
	})
	if answered != 1 {
		t.Fatalf("%d responses", answered)
	}
	return body
}

// TestRejectedRecordsAreNamed checks that clients learn which records of a batch were rejected, and why.
func TestRejectedRecordsAreNamed(t *testing.T) {
	b := record.NewBuilder(100)
	b.Add(100, []byte("k"), nil)
	b.Add(100, nil, nil)
	b.Add(300, []byte("k"), nil)
	b.Add(200, []byte("k"), nil)
	b.Add(300, nil, nil)
	batch, keyless := b.Build(), &engine.RejectedRecord{Index: 1, Text: "no key"}
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks = 10, -1
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: "t", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	const late = "the timestamp is too far in the future"
	for _, c := range []struct {
		node engine.ProduceResponse
		want map[int32]string
	}{
		{engine.ProduceResponse{Err: engine.InvalidRecord, Rejected: keyless}, map[int32]string{1: "no key", 4: "no key"}},
		{engine.ProduceResponse{Err: engine.InvalidTimestamp, LatestMs: 200}, map[int32]string{2: late, 4: late}},
		{engine.ProduceResponse{Err: engine.InvalidTimestamp, LatestMs: 200, Rejected: keyless}, map[int32]string{1: "no key", 2: late, 4: "no key"}},
		{engine.ProduceResponse{Err: engine.CorruptMessage}, map[int32]string{}},
	} {
		p := handle(t, produceNode{answer: c.node}, request).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		got := map[int32]string{}
		for _, one := range p.ErrorRecords {
			got[one.RelativeOffset] = *one.ErrorMessage
		}
		if engine.Code(p.ErrorCode) != c.node.Err || !maps.Equal(got, c.want) || (p.ErrorMessage != nil) != (len(c.want) > 0) {
			t.Errorf("%+v: %+v", c.node, p)
		}
	}
}

// TestTheCodeSaysWhetherRecordsMayBeWritten checks the error code that a client gets for a produce. The
// code must show whether the outcome is unknown. The response may name another leader only if the
// records were certainly not written.
func TestTheCodeSaysWhetherRecordsMayBeWritten(t *testing.T) {
	for _, c := range []struct {
		is      engine.Code
		unknown bool
		want    engine.Code
	}{
		{engine.None, false, engine.None},
		{engine.NotLeaderOrFollower, false, engine.NotLeaderOrFollower},
		{engine.NotLeaderOrFollower, true, engine.NotEnoughReplicasAfterAppend},
		{engine.KafkaStorageError, false, engine.KafkaStorageError},
		{engine.KafkaStorageError, true, engine.NotEnoughReplicasAfterAppend},
		{engine.RequestTimedOut, true, engine.RequestTimedOut},
		{engine.NotEnoughReplicas, false, engine.NotEnoughReplicas},
	} {
		request := kmsg.NewPtrProduceRequest()
		request.Version, request.Acks = 10, -1
		topic := kmsg.NewProduceRequestTopic()
		topic.Topic, topic.Partitions = "t", []kmsg.ProduceRequestTopicPartition{kmsg.NewProduceRequestTopicPartition()}
		request.Topics = append(request.Topics, topic)
		node := produceNode{answer: engine.ProduceResponse{Err: c.is, Unknown: c.unknown, BaseOffset: 3, Leader: 2, LeaderEpoch: 5}}
		out := handle(t, node, request).(*kmsg.ProduceResponse)
		p, leader := out.Topics[0].Partitions[0], int32(-1)
		if c.want == engine.NotLeaderOrFollower {
			leader = 2
			if len(out.Brokers) != 1 || out.Brokers[0].NodeID != 2 || out.Brokers[0].Host != "node-2" || out.Brokers[0].Port != 9092 {
				t.Errorf("the response names the leader without its address: %+v", out.Brokers)
			}
		}
		if engine.Code(p.ErrorCode) != c.want || p.CurrentLeader.LeaderID != leader || (p.BaseOffset == 3) != (c.want == engine.None) {
			t.Errorf("%v, unknown %v: got %v, leader %d, offset %d", c.is, c.unknown, engine.Code(p.ErrorCode), p.CurrentLeader.LeaderID, p.BaseOffset)
		}
	}
}

func (produceNode) FullDisks() string { return "" }
