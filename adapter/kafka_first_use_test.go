package adapter_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestTopicsAreCreatedOnFirstUse lets a client of each node write to the same new topics at once.
func TestTopicsAreCreatedOnFirstUse(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const nodes, topics = 3, 5
	all := managed(t, nodes)
	seeds := kafkaAddresses(t, all)
	for i := range all {
		all[i].AutoCreateTopics = true
	}
	formatAll(t, all)
	start(t, all)
	a := admin(t, all[0])
	activeNodes(t, a, nodes)
	write := func() {
		var wait sync.WaitGroup
		for _, seed := range seeds {
			c := kafkaClient(t, []string{seed}, kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(50*time.Millisecond), kgo.RecordDeliveryTimeout(2*time.Minute))
			for i := range topics {
				wait.Go(func() {
					if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: fmt.Sprint("new-", i)}).FirstErr(); err != nil {
						t.Error(err)
					}
				})
			}
		}
		wait.Wait()
	}
	write()
	deleter := kafkaClient(t, seeds)
	deleted, err := kadm.NewClient(deleter).DeleteTopic(t.Context(), "new-0")
	if err != nil || deleted.ID == (kadm.TopicID{}) {
		t.Fatal(deleted, err)
	}
	// franz-go fails its records if it first gets the id of the deleted topic from a node that lags behind.
	for _, node := range deleter.SeedBrokers() {
		isOld := func(topic kmsg.MetadataResponseTopic) bool { return topic.TopicID == deleted.ID }
		if !livetest.Eventually(func() bool {
			m, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), node)
			return err == nil && !slices.ContainsFunc(m.Topics, isOld)
		}) {
			t.Fatal("a node still lists the deleted topic")
		}
	}
	write()
	s, err := a.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for i := range topics {
		topic := s.Topic(fmt.Sprint("new-", i))
		if topic == nil {
			t.Fatalf("there is no topic new-%d", i)
		}
		if retention, _ := topic.Configs.Get(metadata.RetentionMs); topic.Partitions() != 1 || topic.Factor != nodes || retention != metadata.KafkasRetentionMs {
			t.Errorf("%s has %d partitions, %d replicas and retention.ms=%d", topic.Name, topic.Partitions(), topic.Factor, retention)
		}
	}
	configs, err := kadm.NewClient(kafkaClient(t, seeds)).DescribeBrokerConfigs(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	shown := map[string]string{}
	for _, c := range configs[0].Configs {
		shown[c.Key] = c.MaybeValue()
	}
	if shown["auto.create.topics.enable"] != "true" {
		t.Errorf("the node shows the settings %v", shown)
	}
}

func TestAutoCreateTopicsIsOffUnlessItIsSet(t *testing.T) {
	const node = "cluster: 1\nnode: 1\ndata: d\nkafka: 127.0.0.1:9092\nnodes: [{id: 1, address: '127.0.0.1:9101'}]\n"
	for line, want := range map[string]bool{"": false, "autoCreateTopics:": false, "autoCreateTopics: false": false, "autoCreateTopics: true": true, "autoCreateTopics: 'TRUE'\r": true} {
		if c, err := adapter.ParseConfig([]byte(node + "firstNodes: [1]\n" + line)); err != nil || c.AutoCreateTopics != want {
			t.Errorf("%q gives %v, %v", line, c.AutoCreateTopics, err)
		}
	}
	if _, err := adapter.ParseConfig([]byte(node + "autoCreateTopics: true")); err == nil || !strings.Contains(err.Error(), "static") {
		t.Errorf("in a static cluster: %v", err)
	}
}

// TestDevCreatesTopicsOnFirstUse also checks that the key is in the files, from which the next start reads it.
func TestDevCreatesTopicsOnFirstUse(t *testing.T) {
	first := livetest.Port(t, 3)
	d := adapter.DevConfig{Dir: t.TempDir(), Nodes: 1, Port: first + 1, KafkaPort: first}
	for range 2 {
		if all, err := d.Prepare(); err != nil || !all[0].AutoCreateTopics {
			t.Fatalf("%+v, %v", all, err)
		}
	}
}

func TestStatusNamesNodesThatDifferInAutoCreateTopics(t *testing.T) {
	t.Parallel()
	all := managed(t, 2)
	all[0].AutoCreateTopics = true
	formatAll(t, all)
	start(t, all)
	var s adapter.Status
	if !livetest.Eventually(func() bool {
		s, _ = adapter.AskStatus(t.Context(), []string{all[0].Listen})
		return len(s.Differences) == 1 && s.Differences[0].Key == "autoCreateTopics"
	}) {
		t.Errorf("the differences are %+v", s.Differences)
	}
}
