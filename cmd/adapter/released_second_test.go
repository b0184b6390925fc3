package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// featuresAfterSecondRelease is like newFeatures, for an upgrade from the second release.
func (k *kafkaUse) featuresAfterSecondRelease(step int, upgraded bool) {
	k.t.Helper()
	k.settingsAsGiven(upgraded)
	k.offsetsWithTheirOwnRetention(step, upgraded)
	k.compressedBatchesAreCleaned(step, upgraded)
	if upgraded {
		k.transactionsWork()
	} else {
		k.transactionsAreRefused()
	}
}

// settingsAsGiven creates a topic whose retention.ms is too large for the release.
func (k *kafkaUse) settingsAsGiven(upgraded bool) {
	k.t.Helper()
	const topic, forever = "history", "9223372036854775807"
	a := k.admin()
	create := func() error {
		_, err := a.CreateTopic(k.t.Context(), 1, 3, map[string]*string{"retention.ms": new(forever)}, topic)
		return err
	}
	if !upgraded {
		if err := create(); !errors.Is(err, kerr.InvalidConfig) {
			k.t.Errorf("retention.ms=%s before the upgrade: %v", forever, err)
		}
		return
	}
	var err error
	if !livetest.Eventually(func() bool { err = create(); return err == nil || errors.Is(err, kerr.TopicAlreadyExists) }) {
		k.t.Errorf("retention.ms=%s after the upgrade: %v", forever, err)
	}
	configs, err := a.DescribeTopicConfigs(k.t.Context(), topic)
	if err != nil || configs[0].Err != nil {
		k.t.Fatal(configs, err)
	}
	for _, c := range configs[0].Configs {
		if c.Key == "retention.ms" && c.MaybeValue() != forever {
			k.t.Errorf("retention.ms is %s, and %s was given", c.MaybeValue(), forever)
		}
	}
}

// offsetsWithTheirOwnRetention commits an offset that is kept for a millisecond.
func (k *kafkaUse) offsetsWithTheirOwnRetention(step int, upgraded bool) {
	k.t.Helper()
	const group = "brief"
	old := kversion.Stable()
	old.SetMaxKeyVersion(int16(kmsg.OffsetCommit), 4) // later versions have no retention time
	c := k.client(kgo.MaxVersions(old))
	commit := func() {
		k.t.Helper()
		partition := kmsg.NewOffsetCommitRequestTopicPartition()
		partition.Partition, partition.Offset = int32(step), 5
		topic := kmsg.NewOffsetCommitRequestTopic()
		topic.Topic, topic.Partitions = "orders", append(topic.Partitions, partition)
		r := kmsg.NewPtrOffsetCommitRequest()
		r.Group, r.RetentionTimeMillis, r.Topics = group, 1, append(r.Topics, topic)
		if answer, err := r.RequestWith(k.t.Context(), c); err != nil || answer.Topics[0].Partitions[0].ErrorCode != 0 {
			k.t.Fatalf("%+v, %v", answer, err)
		}
	}
	stored := func(partition int) bool {
		o, ok := k.offsets(group).Lookup("orders", int32(partition))
		return ok && o.At == 5
	}
	commit()
	for before := range step {
		if !stored(before) {
			k.t.Errorf("the offset of step %d has expired, although the release ignores its retention time", before)
		}
	}
	if upgraded && !livetest.Eventually(func() bool { commit(); <-time.After(2 * time.Second); return !stored(step) }) {
		k.t.Error("after the upgrade, an offset is kept for longer than its client wants")
	}
}

// compressedBatchesAreCleaned waits until the records of a deleted key are gone. The rest of their batch is
// larger without compression, and the release keeps such a batch.
func (k *kafkaUse) compressedBatchesAreCleaned(step int, upgraded bool) {
	k.t.Helper()
	const topic = "squeezed"
	c := k.client(kgo.ProducerBatchCompression(kgo.GzipCompression()), kgo.ProducerLinger(time.Second))
	produce := func(records ...*kgo.Record) {
		k.t.Helper()
		if err := c.ProduceSync(k.t.Context(), records...).FirstErr(); err != nil {
			k.t.Fatal(err)
		}
	}
	if step == 0 {
		configs := map[string]*string{"cleanup.policy": new("compact"), "segment.ms": new("1000"), "min.cleanable.dirty.ratio": new("0.01")}
		if _, err := k.admin().CreateTopic(k.t.Context(), 1, 3, configs, topic); err != nil {
			k.t.Fatal(err)
		}
		var records []*kgo.Record
		for i := range 300 {
			value := fmt.Appendf(nil, "street %d, a town in a country", i)
			records = append(records, &kgo.Record{Topic: topic, Key: []byte("alice"), Value: value},
				&kgo.Record{Topic: topic, Key: fmt.Appendf(nil, "customer %d", i), Value: value})
		}
		produce(records...)
		produce(&kgo.Record{Topic: topic, Key: []byte("alice")})
	}
	left := 0
	if gone := livetest.Eventually(func() bool {
		produce(&kgo.Record{Topic: topic, Key: []byte("another"), Value: []byte("begins a new segment")})
		left = 0
		for _, r := range k.readAll(topic) {
			if string(r.Key) == "alice" && r.Value != nil {
				left++
			}
		}
		return left == 0 || !upgraded
	}); !gone {
		k.t.Errorf("after the upgrade, the topic still has %d records of a deleted key", left)
	}
}
