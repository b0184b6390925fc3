package adapter_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// kafkaAdmin starts a cluster of three nodes and returns a Kafka client that administers it.
func kafkaAdmin(t *testing.T) ([]*adapter.Node, *kadm.Client, *kgo.Client) {
	t.Helper()
	all := managed(t, 3)
	var seeds []string
	for i := range all {
		all[i].Kafka = livetest.Address(t)
		seeds = append(seeds, all[i].Kafka)
	}
	formatAll(t, all)
	nodes, _ := start(t, all)
	activeNodes(t, admin(t, all[0]), 3)
	// By default, the client keeps metadata for 5 s. The test would then see old topics.
	c := kafkaClient(t, seeds, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RequestTimeoutOverhead(time.Minute)) // a busy machine may need longer for an answer than the usual 10 s
	if !livetest.Eventually(func() bool {
		m, err := kadm.NewClient(c).Metadata(t.Context())
		return err == nil && len(m.Brokers) == 3
	}) {
		t.Fatal("Kafka clients do not see three nodes")
	}
	a := kadm.NewClient(c)
	a.SetTimeoutMillis(60_000) // the usual 15 s can be too short on a busy machine
	return nodes, a, c
}

// TestAKafkaClientManagesTopics checks that a Kafka client can create, extend and delete topics.
func TestAKafkaClientManagesTopics(t *testing.T) {
	t.Parallel()
	_, a, _ := kafkaAdmin(t)
	ctx := t.Context()

	checked, err := a.ValidateCreateTopics(ctx, 2, 2, nil, "a")
	if one := checked["a"]; err != nil || one.Err != nil || one.NumPartitions != 2 || one.ReplicationFactor != 2 {
		t.Errorf("checking a topic: %+v, %v", one, err)
	}
	if all, err := a.ListTopics(ctx); err != nil || len(all) != 0 {
		t.Errorf("a check has created %v, %v", all, err)
	}
	made, err := a.CreateTopic(ctx, -1, -1, map[string]*string{"min.insync.replicas": new("2"), "cleanup.policy": new("delete")}, "a")
	if err != nil || made.NumPartitions != 1 || made.ReplicationFactor != 3 || made.ID == (kadm.TopicID{}) {
		t.Fatalf("creating a topic: %+v, %v", made, err)
	}
	for name, want := range map[string]string{"min.insync.replicas": "2", "retention.ms": "604800000", "cleanup.policy": "delete"} {
		if c := made.Configs[name]; c.MaybeValue() != want {
			t.Errorf("a new topic has %s=%s, want %s", name, c.MaybeValue(), want)
		}
	}
	if again, err := a.CreateTopic(ctx, 1, 1, nil, "a"); !errors.Is(err, kerr.TopicAlreadyExists) {
		t.Errorf("creating it again: %+v, %v", again, err)
	}
	if bad, err := a.CreateTopic(ctx, 1, 1, map[string]*string{"max.compaction.lag.ms": new("1000")}, "b"); !errors.Is(err, kerr.InvalidConfig) || !strings.Contains(bad.ErrMessage, "enough of it is new") {
		t.Errorf("a setting that is not supported: %+v, %v", bad, err)
	}

	if grown, err := a.ValidateUpdatePartitions(ctx, 4, "a"); err != nil || grown["a"].Err != nil {
		t.Errorf("checking more partitions: %+v, %v", grown, err)
	}
	if grown, err := a.CreatePartitions(ctx, 2, "a"); err != nil || grown["a"].Err != nil {
		t.Errorf("adding partitions: %+v, %v", grown, err)
	}
	if !livetest.Eventually(func() bool { // another node may learn of the change a moment later
		all, err := a.ListTopics(ctx, "a")
		return err == nil && len(all["a"].Partitions) == 3
	}) {
		t.Error("2 partitions were added to 1, and there are not 3")
	}
	if shrunk, err := a.UpdatePartitions(ctx, 2, "a"); err != nil || !errors.Is(shrunk["a"].Err, kerr.InvalidPartitions) {
		t.Errorf("removing partitions: %+v, %v", shrunk, err)
	}

	// The name of a deleted topic must be free at once.
	for range 3 {
		if _, err := a.DeleteTopic(ctx, "a"); err != nil {
			t.Errorf("deleting a topic: %v", err)
		}
		if _, err := a.CreateTopic(ctx, 2, 3, nil, "a"); err != nil {
			t.Errorf("creating it again: %v", err)
		}
	}
	if _, err := a.DeleteTopic(ctx, "b"); !errors.Is(err, kerr.UnknownTopicOrPartition) {
		t.Errorf("deleting a topic that does not exist: %v", err)
	}
}

// TestEveryNodeChangesSettings checks that each node accepts changes of settings, because Kafka's
// clients may send them to any node.
func TestEveryNodeChangesSettings(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	_, a, c := kafkaAdmin(t)
	ctx := t.Context()
	if _, err := a.CreateTopic(ctx, 1, 3, nil, "a"); err != nil {
		t.Fatal(err)
	}
	setting := func(name string) string {
		t.Helper()
		all, err := a.DescribeTopicConfigs(ctx, "a")
		if err != nil || len(all) != 1 || all[0].Err != nil {
			t.Fatalf("%+v, %v", all, err)
		}
		i := slices.IndexFunc(all[0].Configs, func(c kadm.Config) bool { return c.Key == name })
		return all[0].Configs[i].MaybeValue()
	}
	change := func(node int, op kmsg.IncrementalAlterConfigOp, name, value string, onlyCheck bool) error {
		t.Helper()
		r := kmsg.NewPtrIncrementalAlterConfigsRequest()
		r.ValidateOnly = onlyCheck
		r.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Op: op, Value: &value}},
		}}
		var changed error
		livetest.Eventually(func() bool { // the request has no time limit of its own, and a busy node may need longer
			answer, err := c.Broker(node).Request(ctx, r)
			if err != nil {
				t.Fatal(err)
			}
			changed = kerr.ErrorForCode(answer.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
			return !errors.Is(changed, kerr.RequestTimedOut)
		})
		return changed
	}
	for i, value := range []string{"1000", "2000", "3000"} {
		if err := change(i+1, kmsg.IncrementalAlterConfigOpSet, "retention.ms", value, false); err != nil || setting("retention.ms") != value {
			t.Errorf("node %d: retention.ms is %s, want %s; %v", i+1, setting("retention.ms"), value, err)
		}
		if err := change(i+1, kmsg.IncrementalAlterConfigOpSet, "retention.ms", "5", true); err != nil || setting("retention.ms") != value {
			t.Errorf("node %d: a check has changed retention.ms to %s; %v", i+1, setting("retention.ms"), err)
		}
	}
	if err := change(1, kmsg.IncrementalAlterConfigOpDelete, "retention.ms", "", false); err != nil || setting("retention.ms") != "604800000" {
		t.Errorf("retention.ms is %s after it was removed; %v", setting("retention.ms"), err)
	}
	for _, refused := range []struct {
		op          kmsg.IncrementalAlterConfigOp
		name, value string
	}{
		{kmsg.IncrementalAlterConfigOpSet, "retention.ms", "a week"},
		{kmsg.IncrementalAlterConfigOpSet, "no.such.setting", "1"},
		{kmsg.IncrementalAlterConfigOpAppend, "retention.ms", "1"},
		{kmsg.IncrementalAlterConfigOpAppend, "cleanup.policy", "shred"},
		{kmsg.IncrementalAlterConfigOpAppend, "leader.replication.throttled.replicas", "0:1"},
	} {
		if err := change(1, refused.op, refused.name, refused.value, false); !errors.Is(err, kerr.InvalidConfig) {
			t.Errorf("%+v: %v", refused, err)
		}
	}

	// The value of cleanup.policy is a list. Clients can also add a single policy to it, or remove one.
	for i, step := range []struct {
		op           kmsg.IncrementalAlterConfigOp
		policy, then string
	}{
		{kmsg.IncrementalAlterConfigOpSubtract, "delete", ""},
		{kmsg.IncrementalAlterConfigOpAppend, "delete", "delete"},
		{kmsg.IncrementalAlterConfigOpAppend, "compact", "delete,compact"},
		{kmsg.IncrementalAlterConfigOpSubtract, "delete", "compact"},
		{kmsg.IncrementalAlterConfigOpAppend, "compact", "compact"},
		{kmsg.IncrementalAlterConfigOpSet, "delete", "delete"},
		{kmsg.IncrementalAlterConfigOpSet, "Delete, compact", "delete,compact"},
	} {
		if err := change(i%3+1, step.op, "cleanup.policy", step.policy, false); err != nil || setting("cleanup.policy") != step.then {
			t.Errorf("%+v: cleanup.policy is %s; %v", step, setting("cleanup.policy"), err)
		}
	}

	// AlterConfigs, the older request, replaces all settings of the topic.
	if done, err := a.AlterTopicConfigsState(ctx, []kadm.AlterConfig{{Name: "segment.bytes", Value: new("1048576")}}, "a"); err != nil || done[0].Err != nil {
		t.Errorf("replacing all settings: %+v, %v", done, err)
	}
	if setting("segment.bytes") != "1048576" || setting("min.insync.replicas") != "1" || setting("cleanup.policy") != "delete" {
		t.Errorf("segment.bytes is %s, min.insync.replicas is %s, cleanup.policy is %s", setting("segment.bytes"), setting("min.insync.replicas"), setting("cleanup.policy"))
	}
}

// TestAKafkaClientUsesACompactedTopic checks the settings that a client sees of a compacted topic. It
// also checks that a client can neither write records without a key, nor delete records.
func TestAKafkaClientUsesACompactedTopic(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	_, a, c := kafkaAdmin(t)
	ctx := t.Context()
	configs := map[string]*string{"cleanup.policy": new("compact"), "min.cleanable.dirty.ratio": new("0.05"), "min.compaction.lag.ms": new("0"), "segment.ms": new("100")}
	if made, err := a.CreateTopic(ctx, 1, 3, configs, "a"); err != nil {
		t.Fatalf("%+v, %v", made, err)
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.IncludeSynonyms = true
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "a"}}
	described, err := request.RequestWith(ctx, c)
	if err != nil || len(described.Resources) != 1 {
		t.Fatalf("%+v, %v", described, err)
	}
	own, byDefault := kmsg.ConfigSourceDynamicTopicConfig, kmsg.ConfigSourceDefaultConfig
	for name, want := range map[string]struct {
		value    string
		kind     kmsg.ConfigType
		source   kmsg.ConfigSource
		synonyms string
	}{
		"cleanup.policy":            {"compact", kmsg.ConfigTypeList, own, "cleanup.policy=compact log.cleanup.policy=delete"},
		"min.cleanable.dirty.ratio": {"0.05", kmsg.ConfigTypeDouble, own, "min.cleanable.dirty.ratio=0.05 log.cleaner.min.cleanable.ratio=0.5"},
		"min.compaction.lag.ms":     {"0", kmsg.ConfigTypeLong, own, "min.compaction.lag.ms=0 log.cleaner.min.compaction.lag.ms=0"},
		"segment.ms":                {"100", kmsg.ConfigTypeLong, own, "segment.ms=100 log.roll.ms=604800000"},
		"delete.retention.ms":       {"86400000", kmsg.ConfigTypeLong, byDefault, "log.cleaner.delete.retention.ms=86400000"},
	} {
		var found []string
		for _, got := range described.Resources[0].Configs {
			if got.Name != name {
				continue
			}
			var synonyms []string
			for _, s := range got.ConfigSynonyms {
				synonyms = append(synonyms, s.Name+"="+*s.Value)
			}
			found = append(found, strings.Join(synonyms, " "))
			if *got.Value != want.value || got.ConfigType != want.kind || got.Source != want.source || got.ReadOnly {
				t.Errorf("%s: %+v, want %+v", name, got, want)
			}
		}
		if !slices.Equal(found, []string{want.synonyms}) {
			t.Errorf("%s: synonyms %q, want %q", name, found, want.synonyms)
		}
	}

	if err := c.ProduceSync(ctx, &kgo.Record{Topic: "a", Key: []byte("key"), Value: []byte("value")}).FirstErr(); err != nil {
		t.Errorf("a record with a key: %v", err)
	}
	if err := c.ProduceSync(ctx, &kgo.Record{Topic: "a", Value: []byte("value")}).FirstErr(); !errors.Is(err, kerr.InvalidRecord) {
		t.Errorf("a record without a key: %v", err)
	}
	offsets := kadm.Offsets{}
	offsets.AddOffset("a", 0, 1, -1)
	if deleted, err := a.DeleteRecords(ctx, offsets); err != nil || !errors.Is(deleted["a"][0].Err, kerr.PolicyViolation) {
		t.Errorf("deleting records of a compacted topic: %+v, %v", deleted, err)
	}
}

// TestAKafkaClientMovesPartitions checks that a Kafka client can move partitions and elect leaders. It
// must also be able to cancel a move that cannot end because a node is down.
func TestAKafkaClientMovesPartitions(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes, a, c := kafkaAdmin(t)
	ctx := t.Context()
	if _, err := a.CreateTopic(ctx, 2, 2, nil, "a"); err != nil {
		t.Fatal(err)
	}
	for _, value := range []string{"one", "two", "three"} {
		if err := c.ProduceSync(ctx, &kgo.Record{Topic: "a", Value: []byte(value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	move := func(partition int32, to ...int32) error {
		t.Helper()
		return retried(func() error {
			done, err := a.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{"a": {partition: to}})
			if err != nil {
				t.Fatal(err)
			}
			return done["a"][partition].Err
		})
	}
	leaderOf := func(partition int32) int32 {
		m, err := a.ListTopics(ctx, "a")
		if err != nil {
			return -1
		}
		return m["a"].Partitions[partition].Leader
	}
	var both, elect kadm.TopicsSet
	both.Add("a", 0, 1)
	elect.Add("a", 0)
	settled := func() bool {
		moving, err := a.ListPartitionReassignments(ctx, both)
		return err == nil && len(moving) == 0
	}
	if err := move(0, 1, 2, 3); err != nil || !livetest.Eventually(settled) {
		t.Fatalf("moving a partition: %v", err)
	}
	if err := move(0, 1, 9); !errors.Is(err, kerr.InvalidReplicaAssignment) {
		t.Errorf("moving to a node that does not exist: %v", err)
	}
	if err := move(0); !errors.Is(err, kerr.NoReassignmentInProgress) {
		t.Errorf("cancelling a move that does not exist: %v", err)
	}

	for _, preferred := range []int32{2, 3, 1} {
		others := slices.DeleteFunc([]int32{1, 2, 3}, func(n int32) bool { return n == preferred })
		if err := move(0, append([]int32{preferred}, others...)...); err != nil {
			t.Fatal(err)
		}
		done, err := a.ElectLeaders(ctx, kadm.ElectPreferredReplica, elect)
		if err != nil || done["a"][0].Err != nil && !errors.Is(done["a"][0].Err, kerr.ElectionNotNeeded) {
			t.Errorf("electing node %d: %+v, %v", preferred, done, err)
		}
		if !livetest.Eventually(func() bool { return leaderOf(0) == preferred }) {
			t.Errorf("node %d leads instead of %d", leaderOf(0), preferred)
		}
	}
	if done, err := a.ElectLeaders(ctx, kadm.ElectPreferredReplica, elect); err != nil || !errors.Is(done["a"][0].Err, kerr.ElectionNotNeeded) {
		t.Errorf("electing a leader again: %+v, %v", done, err)
	}

	if err := move(1, 1); err != nil || !livetest.Eventually(settled) {
		t.Fatalf("moving to one node: %v", err)
	}
	if err := nodes[2].Stop(ctx); err != nil {
		t.Fatal(err)
	}
	if err := move(1, 3); err != nil {
		t.Fatalf("moving to a node that is down: %v", err)
	}
	moving, err := a.ListPartitionReassignments(ctx, both)
	if one := moving["a"][1]; err != nil || !slices.Equal(one.AddingReplicas, []int32{3}) || !slices.Equal(one.RemovingReplicas, []int32{1}) || !slices.Equal(one.Replicas, []int32{3, 1}) {
		t.Errorf("the partitions that move are %+v, %v", moving, err)
	}
	// The client repeats a request whose answer is late, and then finds nothing left to cancel.
	if err := move(1); err != nil && !errors.Is(err, kerr.NoReassignmentInProgress) || !livetest.Eventually(settled) {
		t.Errorf("cancelling a move: %v", err)
	}
	if !livetest.Eventually(func() bool {
		topics, err := a.ListTopics(ctx, "a")
		return err == nil && slices.Equal(topics["a"].Partitions[1].Replicas, []int32{1})
	}) {
		t.Error("the cancelled move has not left the partition on node 1 alone")
	}
}

// TestAKafkaClientDeletesRecords checks that a Kafka client can delete records, and that it gets the
// sizes of the logs.
func TestAKafkaClientDeletesRecords(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	_, a, c := kafkaAdmin(t)
	ctx := t.Context()
	if _, err := a.CreateTopic(ctx, 1, 3, nil, "a"); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := c.ProduceSync(ctx, &kgo.Record{Topic: "a", Value: make([]byte, 1000)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	dirs, err := a.DescribeAllLogDirs(ctx, nil)
	if err != nil || len(dirs) != 3 {
		t.Fatalf("%+v, %v", dirs, err)
	}
	largest := int64(0)
	for _, d := range dirs.Sorted() {
		largest = max(largest, d.Size())
	}
	if largest < 3000 || largest > 4000 {
		t.Errorf("3 records of 1000 bytes take %d bytes", largest)
	}
	for offset, want := range map[int64]error{2: nil, 4: kerr.OffsetOutOfRange} {
		var before kadm.Offsets
		before.AddOffset("a", 0, offset, -1)
		done, err := a.DeleteRecords(ctx, before)
		if err != nil || !errors.Is(done["a"][0].Err, want) {
			t.Errorf("deleting up to %d: %+v, %v", offset, done, err)
		}
	}
	if first, err := a.ListStartOffsets(ctx, "a"); err != nil || first["a"][0].Offset != 2 {
		t.Errorf("the log begins at %+v, %v", first, err)
	}
}

// TestKafkaClientsCannotChangeAStaticCluster checks that a static cluster refuses changes with an error
// that says why, and that clients can still read the settings.
func TestKafkaClientsCannotChangeAStaticCluster(t *testing.T) {
	t.Parallel()
	all := configs(t, 1)
	all[0].Kafka = livetest.Address(t)
	formatAll(t, all)
	start(t, all)
	a := kadm.NewClient(kafkaClient(t, []string{all[0].Kafka}))
	if made, err := a.CreateTopic(t.Context(), 1, 1, nil, "a"); !errors.Is(err, kerr.InvalidRequest) || !strings.Contains(made.ErrMessage, "static") {
		t.Errorf("creating a topic: %+v, %v", made, err)
	}
	if gone, err := a.DeleteTopic(t.Context(), all[0].Topics[0].Name); !errors.Is(err, kerr.InvalidRequest) || !strings.Contains(gone.ErrMessage, "static") {
		t.Errorf("deleting a topic: %+v, %v", gone, err)
	}
	if known, err := a.DescribeTopicConfigs(t.Context(), all[0].Topics[0].Name); err != nil || known[0].Err != nil || len(known[0].Configs) == 0 {
		t.Errorf("the settings of a topic: %+v, %v", known, err)
	}
	var demo kadm.TopicsSet
	demo.Add(all[0].Topics[0].Name, 0)
	if moving, err := a.ListPartitionReassignments(t.Context(), demo); err != nil || len(moving) != 0 {
		t.Errorf("partitions that move: %+v, %v", moving, err)
	}
}
