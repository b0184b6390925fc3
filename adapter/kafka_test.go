package adapter_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// kafkaCluster starts a managed cluster. It returns the nodes' addresses for Kafka clients, and
// their configurations.
func kafkaCluster(t *testing.T, nodes int) (seeds []string, all []adapter.Config) {
	t.Helper()
	all = managed(t, nodes)
	seeds = kafkaAddresses(t, all)
	formatAll(t, all)
	start(t, all)
	activeNodes(t, admin(t, all[0]), nodes)
	return seeds, all
}

// kafkaAddresses gives each node an address for Kafka clients.
func kafkaAddresses(t *testing.T, all []adapter.Config) (seeds []string) {
	t.Helper()
	for i := range all {
		all[i].Kafka = livetest.Address(t)
		seeds = append(seeds, all[i].Kafka)
	}
	return seeds
}

// kafkaClient returns a Kafka client for a cluster.
func kafkaClient(t *testing.T, seeds []string, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(seeds...))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// retried repeats a request while its error is one after which Kafka clients try again, such as during
// an election. It returns the last error.
func retried(request func() error) (err error) {
	livetest.Eventually(func() bool {
		err = request()
		return !kerr.IsRetriable(err)
	})
	return err
}

// TestAKafkaClientProducesAndConsumes checks that a Kafka client can write records with each codec and
// read them back.
func TestAKafkaClientProducesAndConsumes(t *testing.T) {
	t.Parallel()
	seeds, all := kafkaCluster(t, 3)
	if err := admin(t, all[0]).CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 4, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	sent := map[string]bool{}
	for name, codec := range map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	} {
		c := kafkaClient(t, seeds, kgo.ProducerBatchCompression(codec), kgo.DefaultProduceTopic("demo"))
		for i := range 100 {
			value := fmt.Sprintf("%s-%d", name, i)
			sent[value] = true
			c.Produce(t.Context(), kgo.StringRecord(value), func(_ *kgo.Record, err error) {
				if err != nil {
					t.Errorf("%s: %v", value, err)
				}
			})
		}
		if err := c.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	c := kafkaClient(t, seeds, kgo.ConsumeTopics("demo"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for deadline := time.Now().Add(time.Minute); len(sent) > 0; {
		if time.Now().After(deadline) {
			t.Fatalf("%d records were not read", len(sent))
		}
		fetches := c.PollFetches(t.Context())
		for _, err := range fetches.Errors() {
			t.Fatal(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if !sent[string(r.Value)] {
				t.Errorf("%q was read twice, or never sent", r.Value)
			}
			delete(sent, string(r.Value))
		})
	}
}

// TestTheStatusHasTheAddressesForKafkaClients checks that a node reports the addresses that Kafka
// clients get for itself and for another node.
func TestTheStatusHasTheAddressesForKafkaClients(t *testing.T) {
	all := configs(t, 2)
	kafkaAddresses(t, all)
	all[1].KafkaAdvertised = "log2.example.com:9092"
	formatAll(t, all)
	start(t, all)
	var s adapter.Status
	if _, body := get(t, "http://"+all[0].Admin+"/status"); json.Unmarshal([]byte(body), &s) != nil {
		t.Fatalf("status: %s", body)
	}
	if len(s.Nodes) != 2 || s.Nodes[0].Kafka != all[0].Kafka || s.Nodes[1].Kafka != all[1].KafkaAdvertised {
		t.Errorf("the nodes serve Kafka clients at %s and %s: %+v", all[0].Kafka, all[1].KafkaAdvertised, s.Nodes)
	}
}

// TestKafkaClientsShareTheMemoryOfOthers checks that the limits for memory hold for all clients
// together, no matter which port they use.
func TestKafkaClientsShareTheMemoryOfOthers(t *testing.T) {
	t.Parallel()
	seeds, all := kafkaCluster(t, 1)
	used := func() string {
		_, body := get(t, "http://"+all[0].Admin+"/metrics")
		return regexp.MustCompile(`lockstep_bound_used_bytes\{bound="RequestBytes"\} (\S+)`).FindStringSubmatch(body)[1]
	}
	if before := used(); before != "0" {
		t.Fatalf("%s bytes are in use", before)
	}
	c, err := net.Dial("tcp", seeds[0])
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	const size = 1 << 20
	if _, err := c.Write(append(binary.BigEndian.AppendUint32(nil, size), 0, 0)); err != nil { // a produce request begins
		t.Fatal(err)
	}
	if !livetest.Eventually(func() bool { return used() != "0" }) {
		t.Error("the request of a Kafka client does not count towards the limit for all clients")
	}
	c.Close()
	if !livetest.Eventually(func() bool { return used() == "0" }) {
		t.Errorf("%s bytes are still in use", used())
	}
}
