package main

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/record"
)

// producersExpireByTheLeadersTime repeats a batch after another producer's record that is dated two days later. The
// release has forgotten the first producer then, and so must every replica until all nodes are upgraded.
func (k *kafkaUse) producersExpireByTheLeadersTime(step int, upgraded bool) {
	k.t.Helper()
	const topic, day = "loaded", 24 * time.Hour
	ctx, c := k.t.Context(), k.client()
	if step == 0 {
		if _, err := k.admin().CreateTopic(ctx, 1, 3, map[string]*string{"retention.ms": new("-1")}, topic); err != nil {
			k.t.Fatal(err)
		}
	}
	send := func(id int64, at time.Time) (offset int64) {
		b := record.NewBuilder(at.UnixMilli())
		b.Add(at.UnixMilli(), nil, binary.AppendVarint(nil, id))
		batch := b.Build()
		record.SetProducer(batch, id, 0, 0)
		if !livetest.Eventually(func() bool {
			topics, err := kadm.NewClient(c).ListTopics(ctx, topic)
			if err != nil {
				return false
			}
			r := kmsg.NewPtrProduceRequest()
			r.Acks, r.TimeoutMillis = -1, 10_000
			r.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, TopicID: topics[topic].ID, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
			a, err := r.RequestWith(ctx, c.Broker(int(topics[topic].Partitions[0].Leader)))
			if err != nil {
				return false
			}
			offset = a.Topics[0].Partitions[0].BaseOffset
			return a.Topics[0].Partitions[0].ErrorCode == 0
		}) {
			k.t.Fatalf("no node accepts the batch of producer %d", id)
		}
		return offset
	}
	id, at := 1<<40+1000*int64(step), time.Now().AddDate(step-20, 0, 0)
	storedOnce := func() bool {
		id, at = id+2, at.Add(2*day)
		first := send(id, at)
		send(id+1, at.Add(2*day))
		return send(id, at) == first
	}
	if !upgraded && storedOnce() {
		k.t.Error("a log has other rules for its producers than the release, before all nodes are upgraded")
	}
	if upgraded && !livetest.Eventually(storedOnce) {
		k.t.Error("after the upgrade, a retry is still stored twice")
	}
}
