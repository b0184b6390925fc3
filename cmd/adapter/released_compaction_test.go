package main

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// lastSegmentIsCompacted deletes a key in a topic that gets no further record. The release cannot compact that.
func (k *kafkaUse) lastSegmentIsCompacted(step int, upgraded bool) {
	k.t.Helper()
	const topic = "erased"
	if step == 0 {
		configs := map[string]*string{"cleanup.policy": new("compact"), "segment.ms": new("1000")}
		if _, err := k.admin().CreateTopic(k.t.Context(), 1, 3, configs, topic); err != nil {
			k.t.Fatal(err)
		}
		value := &kgo.Record{Topic: topic, Key: []byte("alice"), Value: []byte("street")}
		if err := k.client().ProduceSync(k.t.Context(), value, &kgo.Record{Topic: topic, Key: value.Key}).FirstErr(); err != nil {
			k.t.Fatal(err)
		}
	}
	erased := func() bool { return len(k.readAll(topic)) == 1 }
	if !upgraded && erased() {
		k.t.Error("the last segment was compacted before all nodes were upgraded")
	}
	if upgraded && !livetest.Eventually(erased) {
		k.t.Error("after the upgrade, the deleted value is still there")
	}
}
