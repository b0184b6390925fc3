package adapter_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestAnswersToKafkaClients checks details of answers that some client libraries pass on to programs.
func TestAnswersToKafkaClients(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 1)
	seeds := kafkaAddresses(t, all)
	all[0].Tuning.RetentionEvery = adapter.Duration(100 * time.Millisecond)
	formatAll(t, all)
	start(t, all)
	activeNodes(t, admin(t, all[0]), 1)
	p := pipelineTo(t, seeds[0])
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.TimeoutMillis = 5, 60_000
	for name, policy := range map[string]string{"t": "delete", "compacted": "compact"} {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 2, 1
		topic.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: &policy}, {Name: "min.cleanable.dirty.ratio", Value: new("0.50")}}
		create.Topics = append(create.Topics, topic)
	}
	for _, topic := range p.ask(create)[0].(*kmsg.CreateTopicsResponse).Topics {
		if !slices.ContainsFunc(topic.Configs, func(c kmsg.CreateTopicsResponseTopicConfig) bool { return c.Value != nil && *c.Value == "0.50" }) {
			t.Errorf("the answer to a new topic changes a value of the request: %+v", topic.Configs)
		}
	}
	write := func(topic string, partition int32, keys ...[]byte) (a kmsg.ProduceResponseTopicPartition) {
		b := record.NewBuilder(time.Now().UnixMilli())
		for _, key := range keys {
			b.Add(time.Now().UnixMilli(), key, make([]byte, 100))
		}
		r := kmsg.NewPtrProduceRequest()
		r.Version, r.Acks, r.TimeoutMillis = 9, -1, 60_000
		r.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: b.Build()}}}}
		if err := retried(func() error {
			a = p.ask(r)[0].(*kmsg.ProduceResponse).Topics[0].Partitions[0]
			if err := kerr.ErrorForCode(a.ErrorCode); kerr.IsRetriable(err) {
				return err
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return a
	}

	write("t", 0, nil, nil)
	write("t", 1, nil, nil)
	fetch := kmsg.NewPtrFetchRequest()
	fetch.Version, fetch.MinBytes, fetch.MaxBytes, fetch.MaxWaitMillis = 11, 400, 1<<20, 60_000
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: []kmsg.FetchRequestTopicPartition{
		{Partition: 0, CurrentLeaderEpoch: -1, PartitionMaxBytes: 1 << 20}, {Partition: 1, CurrentLeaderEpoch: -1, PartitionMaxBytes: 1 << 20},
	}}}
	started := time.Now()
	for _, one := range p.ask(fetch)[0].(*kmsg.FetchResponse).Topics[0].Partitions {
		if size := len(one.RecordBatches); size < 200 || size >= 400 {
			t.Errorf("partition %d has %d bytes", one.Partition, size)
		}
	}
	if waited := time.Since(started); waited > 50*time.Second {
		t.Errorf("the partitions together have min_bytes, but the answer took %v", waited)
	}
	fetch.MinBytes, fetch.Topics[0].Partitions[0].FetchOffset, fetch.Topics[0].Partitions[1].FetchOffset = 0, 2, 2
	started = time.Now()
	if p.ask(fetch); time.Since(started) > 50*time.Second {
		t.Error("a fetch with min_bytes=0 has waited for records")
	}

	truncate := kmsg.NewPtrDeleteRecordsRequest()
	truncate.TimeoutMillis = 60_000
	truncate.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: "t", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}
	p.ask(truncate)
	if a := write("t", 0, nil); a.ErrorCode != 0 || a.LogStartOffset != 1 {
		t.Errorf("after the deletion of one record: %+v", a)
	}
	a := write("compacted", 0, []byte("k"), nil, []byte("k"), nil)
	if engine.Code(a.ErrorCode) != engine.InvalidRecord || len(a.ErrorRecords) != 2 || a.ErrorRecords[0].RelativeOffset != 1 || a.ErrorRecords[1].RelativeOffset != 3 {
		t.Errorf("records 1 and 3 have no key: %+v", a)
	}

	find, commit, remove := kmsg.NewPtrFindCoordinatorRequest(), kmsg.NewPtrOffsetCommitRequest(), kmsg.NewPtrOffsetDeleteRequest()
	find.CoordinatorKey, commit.Version, commit.Group, commit.Generation, remove.Group = "g", 7, "g", -1, "g"
	if err := retried(func() error { return kerr.ErrorForCode(p.ask(find)[0].(*kmsg.FindCoordinatorResponse).ErrorCode) }); err != nil {
		t.Fatal(err)
	}
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetCommitRequestTopicPartition{kmsg.NewOffsetCommitRequestTopicPartition()}}}
	if err := retried(func() error {
		return kerr.ErrorForCode(p.ask(commit)[0].(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
	}); err != nil {
		t.Fatal(err)
	}
	commit.Version, commit.RetentionTimeMillis = 2, 0
	commit.Topics[0].Partitions[0].Partition = 1
	fetched := kmsg.NewPtrOffsetFetchRequest()
	fetched.Version, fetched.Group, fetched.Topics = 7, "g", []kmsg.OffsetFetchRequestTopic{{Topic: "t", Partitions: []int32{0, 1}}}
	p.ask(commit)
	var left []kmsg.OffsetFetchResponseTopicPartition
	if !livetest.Eventually(func() bool {
		left = p.ask(fetched)[0].(*kmsg.OffsetFetchResponse).Topics[0].Partitions
		return left[1].Offset == -1
	}) || left[0].Offset != 0 {
		t.Errorf("only the offset of partition 1 expires, but the group has %+v", left)
	}
	remove.Topics = []kmsg.OffsetDeleteRequestTopic{
		{Topic: "t", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}, {Partition: 7}}},
		{Topic: "missing", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}}},
	}
	removed, unknown := p.ask(remove)[0].(*kmsg.OffsetDeleteResponse), int16(engine.UnknownTopicOrPartition)
	if known := removed.Topics[0].Partitions; removed.ErrorCode != 0 || known[0].ErrorCode != 0 || known[1].ErrorCode != unknown || removed.Topics[1].Partitions[0].ErrorCode != unknown {
		t.Errorf("%+v", removed)
	}
}
