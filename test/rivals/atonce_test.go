package main

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestAtOnceOnlyTakesRecords checks that the nodes that store nothing acknowledge records, and refuse
// other requests instead of crashing.
func TestAtOnceOnlyTakesRecords(t *testing.T) {
	shorttest.Skip(t)
	all, err := startAtOnce()
	defer all.stop()
	if err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(all.addresses...), kgo.DefaultProduceTopic(topic))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr(); err != nil {
		t.Error(err)
	}
	a := kadm.NewClient(client)
	if _, err := a.CreateTopic(t.Context(), 1, 1, nil, "another"); !errors.Is(err, kerr.InvalidRequest) {
		t.Errorf("create a topic: %v", err)
	}
	if _, err := a.DeleteTopic(t.Context(), topic); err == nil {
		t.Error("a topic was deleted")
	}
	if offsets, err := a.ListEndOffsets(t.Context(), topic); err == nil && offsets.Error() == nil {
		t.Errorf("offsets: %v", offsets)
	}
	if _, err := a.ListGroups(t.Context()); err != nil {
		t.Error(err)
	}
}
