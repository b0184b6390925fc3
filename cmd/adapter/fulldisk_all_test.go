package main

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestEndToEndAllDisksAreFull fills the disks of all nodes with records. Producers must be told so. The first
// consumer group of the cluster must read and commit, also after a restart, and a deletion must make room.
func TestEndToEndAllDisksAreFull(t *testing.T) {
	onlyLive(t)
	k := &kafkaUse{t: t}
	k.nodes = cluster(t, func(c *adapter.Config) {
		c.Topics, c.FirstNodes, c.Kafka, c.Admin = nil, []uint64{1, 2, 3}, livetest.Address(t), livetest.Address(t)
		c.Data = filepath.Join(smallDisk(t, "tmpfs", 70), "data")
		c.Tuning = adapter.TuningConfig{JournalFileBytes: 4 << 20, JournalMaxBytes: 48 << 20, CheckpointBytes: 4 << 20}
	})
	server := k.nodes[0].Config.Listen
	for _, n := range k.nodes {
		awaitReadyz(t, n.Config.Admin, "ok")
	}
	commandWorks(t, "", "topic", "create", "much", "--replicas", "3", "--set", "segment.bytes=4MiB", "--server", server)
	awaitStatus(t, server, "prepared for groups", func(s *adapter.Status) bool { return len(s.Partitions) > 1 })
	much := strings.Repeat(strings.Repeat("x", 100_000)+"\n", 800)
	if code, _, errs := execute(much, "produce", "much", "--timeout", "5s", "--server", server); code != 1 || !strings.Contains(errs, "disks are full") {
		t.Fatalf("produce: exit code %d: %s", code, errs)
	}
	if code, _, errs := execute("", "topic", "create", "more", "--timeout", "2s", "--server", server); code == 0 || !strings.Contains(errs, " full: delete records") {
		t.Errorf("topic create: exit code %d: %s", code, errs)
	}
	k.producersHearOfFullDisks()
	k.groupReads(0)
	replaceNodes(t, k.nodes, "killed")
	k.awaitKafka()
	k.groupReads(1)
	commandWorks(t, "", "topic", "delete", "much", "--server", server)
	commandWorks(t, "", "topic", "create", "more", "--server", server)
	commandWorks(t, "a\n", "produce", "more", "--server", server)
	for _, n := range k.nodes {
		awaitReadyz(t, n.Config.Admin, "ok")
	}
}

func (k *kafkaUse) producersHearOfFullDisks() {
	k.t.Helper()
	r, c := kmsg.NewPtrProduceRequest(), k.client()
	r.TimeoutMillis = 5000
	r.Topics = []kmsg.ProduceRequestTopic{{Topic: "much", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: build([][]byte{[]byte("x")})}}}}
	for _, n := range k.nodes {
		answer, err := r.RequestWith(k.t.Context(), c.Broker(int(n.Config.Node)))
		if err != nil {
			k.t.Fatal(err)
		}
		if p := answer.Topics[0].Partitions[0]; p.ErrorCode == kerr.KafkaStorageError.Code && p.ErrorMessage != nil && strings.Contains(*p.ErrorMessage, " full: delete records") {
			return
		}
		k.t.Logf("node %d answers %+v", n.Config.Node, answer.Topics)
	}
	k.t.Error("no node tells Kafka producers that disks are full")
}

// groupReads joins a group, and commits the next record, which must have the given offset.
func (k *kafkaUse) groupReads(offset int64) {
	k.t.Helper()
	ctx, cancel := context.WithTimeout(k.t.Context(), time.Minute)
	defer cancel()
	c := k.client(kgo.ConsumerGroup("late"), kgo.ConsumeTopics("much"), kgo.DisableAutoCommit())
	defer c.Close()
	var records []*kgo.Record
	for len(records) == 0 && ctx.Err() == nil {
		records = c.PollRecords(ctx, 1).Records()
	}
	if len(records) == 0 || records[0].Offset != offset {
		k.t.Fatalf("the group gets %d records, want the one at offset %d", len(records), offset)
	}
	if err := c.CommitRecords(ctx, records...); err != nil {
		k.t.Fatal(err)
	}
}
