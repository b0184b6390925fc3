package adapter_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestKafkaClientsSearchByTimestamp checks that a Kafka client can find and read the records since a
// given time, and can ask where a leader epoch ends.
func TestKafkaClientsSearchByTimestamp(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	seeds, all := kafkaCluster(t, 3)
	if err := admin(t, all[0]).CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	c := kafkaClient(t, seeds, kgo.DefaultProduceTopic("demo"), kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.ProducerLinger(0))
	from := time.Now().Add(-time.Hour).UnixMilli()
	const records = 100
	for i := range records { // the record with the highest timestamp is not the last one
		ms := from + int64(i)*10
		if i == records/2 {
			ms = from + 5000
		}
		r := &kgo.Record{Value: []byte(strconv.Itoa(i)), Timestamp: time.UnixMilli(ms)}
		if i%10 == 9 {
			if err := c.ProduceSync(t.Context(), r).FirstErr(); err != nil {
				t.Fatal(err)
			}
			continue
		}
		c.Produce(t.Context(), r, nil)
	}
	list := func(timestamp int64) kmsg.ListOffsetsResponseTopicPartition {
		t.Helper()
		r, topic, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsRequestTopicPartition()
		topic.Topic, p.Timestamp = "demo", timestamp
		topic.Partitions = append(topic.Partitions, p)
		r.Topics = append(r.Topics, topic)
		var answer kmsg.ListOffsetsResponseTopicPartition
		if err := retried(func() error {
			got, err := r.RequestWith(t.Context(), c)
			if err != nil {
				return err
			}
			answer = got.Topics[0].Partitions[0]
			return kerr.ErrorForCode(answer.ErrorCode)
		}); err != nil && answer.ErrorCode == 0 {
			t.Fatal(err)
		}
		return answer
	}
	for _, q := range []struct{ timestamp, offset, found int64 }{
		{0, 0, from},
		{from + 241, 25, from + 250},
		{from + 991, 50, from + 5000},
		{from + 5001, -1, -1},
		{-1, records, -1},
		{-2, 0, -1},
		{-3, 50, from + 5000},
	} {
		if got := list(q.timestamp); got.ErrorCode != 0 || got.Offset != q.offset || got.Timestamp != q.found {
			t.Errorf("timestamp %d: %+v, want offset %d with timestamp %d", q.timestamp, got, q.offset, q.found)
		}
	}
	if got := list(-4); got.ErrorCode != 35 {
		t.Errorf("an unknown special timestamp: %+v", got)
	}

	reader := kafkaClient(t, seeds, kgo.ConsumeTopics("demo"), kgo.ConsumeResetOffset(kgo.NewOffset().AfterMilli(from+300)))
	fetches := reader.PollFetches(t.Context())
	if err := fetches.Err(); err != nil {
		t.Fatal(err)
	}
	if first := fetches.Records()[0]; string(first.Value) != "30" {
		t.Errorf("the first record since a time is %s, want 30", first.Value)
	}

	epoch := list(-1).LeaderEpoch
	r, topic, p := kmsg.NewPtrOffsetForLeaderEpochRequest(), kmsg.NewOffsetForLeaderEpochRequestTopic(), kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	topic.Topic, p.LeaderEpoch, r.ReplicaID = "demo", epoch, -1
	topic.Partitions = append(topic.Partitions, p)
	r.Topics = append(r.Topics, topic)
	var end kmsg.OffsetForLeaderEpochResponseTopicPartition
	if err := retried(func() error {
		got, err := r.RequestWith(t.Context(), c)
		if err != nil {
			return err
		}
		end = got.Topics[0].Partitions[0]
		return kerr.ErrorForCode(end.ErrorCode)
	}); err != nil {
		t.Fatal(err)
	}
	if end.LeaderEpoch != epoch || end.EndOffset != records {
		t.Errorf("epoch %d: %+v, want end offset %d", epoch, end, records)
	}
}
