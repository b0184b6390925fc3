package adapter_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestAConsumerGroupContinuesOnAnotherNode lets a group read some records, and then kills the node that
// coordinates the group. A new consumer of the group must begin where the last one has ended.
func TestAConsumerGroupContinuesOnAnotherNode(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 3)
	seeds := kafkaAddresses(t, all)
	formatAll(t, all)
	nodes, _ := start(t, all)
	a := admin(t, all[0])
	activeNodes(t, a, 3)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 4, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	soon := kgo.MetadataMinAge(50 * time.Millisecond)
	producer := kafkaClient(t, seeds, kgo.DefaultProduceTopic("demo"), soon, kgo.AlwaysRetryEOF())
	const records = 100
	// consume sends some records, and then reads them as a member of the group.
	consume := func(round int) {
		t.Helper()
		sent := map[string]bool{}
		for i := range records {
			value := fmt.Sprintf("%d-%d", round, i)
			sent[value] = true
			producer.Produce(t.Context(), kgo.StringRecord(value), func(_ *kgo.Record, err error) {
				if err != nil {
					t.Errorf("%s: %v", value, err)
				}
			})
		}
		c := kafkaClient(t, seeds, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("demo"), kgo.DisableAutoCommit(),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), soon, kgo.AlwaysRetryEOF())
		for len(sent) > 0 && t.Context().Err() == nil {
			c.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
				if !sent[string(r.Value)] {
					t.Errorf("round %d: %s was read twice", round, r.Value)
				}
				delete(sent, string(r.Value))
			})
		}
		if err := c.CommitUncommittedOffsets(t.Context()); err != nil {
			t.Errorf("round %d: %v", round, err)
		}
		c.Close()
	}
	consume(1)

	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorKeys = []string{"readers"}
	found, err := find.RequestWith(t.Context(), producer)
	if err != nil || len(found.Coordinators) != 1 || found.Coordinators[0].ErrorCode != 0 {
		t.Fatalf("%+v, %v", found, err)
	}
	nodes[found.Coordinators[0].NodeID-1].Kill()
	consume(2)
}

// TestTheTopicOfConsumerGroups checks what clients can do with the topic __consumer_offsets: they
// can add partitions and ask for offsets, but cannot create the topic or write to it. It also
// checks that the offsets committed for a topic disappear when that topic is deleted.
func TestTheTopicOfConsumerGroups(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	_, a, c := kafkaAdmin(t)
	ctx := t.Context()
	const name = "__consumer_offsets"
	if _, err := a.CreateTopic(ctx, 50, 3, nil, name); !errors.Is(err, kerr.InvalidTopicException) {
		t.Errorf("creating the topic: %v", err)
	}
	if _, err := a.CreateTopic(ctx, 1, 3, nil, "a"); err != nil {
		t.Fatal(err)
	}
	var offsets kadm.Offsets
	offsets.AddOffset("a", 0, 7, -1)
	offsets.AddOffset("a", 1, 7, -1)
	if !livetest.Eventually(func() bool { // another node may learn of the topic a moment later
		done, err := a.CommitOffsets(ctx, "g", offsets)
		return err == nil && done["a"][0].Err == nil && errors.Is(done["a"][1].Err, kerr.UnknownTopicOrPartition)
	}) {
		t.Error("committing offsets for a partition that exists and one that does not")
	}
	if grown, err := a.UpdatePartitions(ctx, 20, name); err != nil || grown[name].Err != nil {
		t.Errorf("adding partitions: %+v, %v", grown, err)
	}
	committed := func() int64 {
		all, err := a.FetchOffsets(ctx, "g")
		if err != nil {
			t.Error(err)
		}
		if one, found := all.Lookup("a", 0); found {
			return one.At
		}
		return -1
	}
	if got := committed(); got != 7 {
		t.Errorf("the committed offset is %d", got)
	}
	if _, err := a.DeleteTopic(ctx, "a"); err != nil {
		t.Error(err)
	}
	if _, err := a.CreateTopic(ctx, 1, 3, nil, "a"); err != nil {
		t.Error(err)
	}
	if !livetest.Eventually(func() bool { return committed() == -1 }) {
		t.Error("a new topic has the committed offset of the deleted one")
	}

	if all, err := a.ListTopicsWithInternal(ctx); err != nil || !all[name].IsInternal || all["a"].IsInternal {
		t.Errorf("%+v, %v", all, err)
	}
	if !livetest.Eventually(func() bool { // the new partitions have no leaders at first
		ends, err := a.ListEndOffsets(ctx, name)
		return err == nil && ends.Error() == nil && len(ends[name]) == 20 && ends[name][15].Offset == 0
	}) {
		t.Error("a tool that asks for the end of each topic gets no answer for this one")
	}
	if err := c.ProduceSync(ctx, &kgo.Record{Topic: name, Value: []byte("x")}).FirstErr(); !errors.Is(err, kerr.InvalidTopicException) {
		t.Errorf("producing: %v", err)
	}
}
