package adapter_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// TestAStaticTopicKeepsWhatItsConfigurationKeeps changes the retention of formatted topics. None of them may lose
// records that the old or the new value keeps.
func TestAStaticTopicKeepsWhatItsConfigurationKeeps(t *testing.T) {
	t.Parallel()
	const hour = adapter.Duration(time.Hour)
	topics := []struct {
		name          string
		before, after adapter.Duration
		alone         bool
	}{
		{"raised", hour, 24 * hour, false},
		{"lifted", hour, 0, false},
		{"unreplicated", hour, 24 * hour, true},
		{"lowered", 24 * hour, hour, false},
		{"expiring", hour, 2 * hour, false},
	}
	all := configs(t, 1)
	c := &all[0]
	c.Tuning.RetentionEvery = adapter.Duration(20 * time.Millisecond)
	c.Topics = nil
	for _, topic := range topics {
		c.Topics = append(c.Topics, adapter.TopicConfig{
			Name: topic.name, Partitions: 1, Replicas: 1, MinISR: 1, Unreplicated: topic.alone, Retention: topic.before,
		})
	}
	formatAll(t, all)
	for i, topic := range topics {
		c.Topics[i].Retention = topic.after
	}
	start(t, all)
	client := connect(t, *c)
	first := func(topic string) int64 {
		r, err := client.ListOffsets(t.Context(), topic, 0, engine.Earliest, time.Minute)
		if err != nil || r.Err != engine.None {
			t.Fatalf("%s: %v, %v", topic, r.Err, err)
		}
		return r.Offset
	}
	oldMs := time.Now().Add(-3 * time.Hour).UnixMilli()
	// When the last topic has lost its second record, the first records of all topics have been judged.
	for round := range int64(2) {
		for _, topic := range topics {
			b := record.NewBuilder(oldMs)
			b.Add(oldMs, nil, []byte("three hours old"))
			r, err := client.ProduceOnce(t.Context(), topic.name, 0, b.Build(), time.Minute)
			if err != nil || r.Err != engine.None {
				t.Fatalf("%s: %v, %v", topic.name, r.Err, err)
			}
		}
		if !livetest.Eventually(func() bool { return first("expiring") > round }) {
			t.Fatal("a record stays although it is too old by both values")
		}
	}
	for _, topic := range topics[:len(topics)-1] {
		if offset := first(topic.name); offset != 0 {
			t.Errorf("topic %s has lost %d records", topic.name, offset)
		}
	}
}
