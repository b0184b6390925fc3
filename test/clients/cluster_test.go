package clients_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// cluster is a cluster of three nodes, each in its own process.
type cluster struct {
	live.Cluster
	t      *testing.T
	binary string // the adapter command
}

// startCluster starts a cluster without topics. The functions `configure` change the configuration of each node.
func startCluster(t *testing.T, configure ...func(*adapter.Config)) *cluster {
	t.Helper()
	c := &cluster{t: t, binary: command(t, "adapter")}
	var err error
	if c.Cluster, err = live.New(t.TempDir(), c.binary, 3); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if c.Kill(); t.Failed() {
			t.Log(c.Output())
		}
	})
	for _, n := range c.Cluster {
		n.Config.Tuning.MaxBatchBytes = 16 << 20 // a test of franz-go needs large batches
		for _, f := range configure {
			f(&n.Config)
		}
	}
	if err := c.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.awaitAll()
	return c
}

// awaitAll waits until each node knows all others and offers all kinds of requests. A node offers a new
// kind only once it knows that all nodes support it.
func (c *cluster) awaitAll() {
	c.t.Helper()
	if !livetest.Eventually(func() bool {
		// Use a new client for each attempt. An older one would request the list of nodes again only
		// after some time.
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Kafka()...), kgo.AlwaysRetryEOF())
		if err != nil {
			c.t.Fatal(err)
		}
		defer client.Close()
		versions, err := kadm.NewClient(client).ApiVersions(c.t.Context())
		for _, v := range versions {
			if _, offered := v.KeyMaxVersion(int16(kmsg.ConsumerGroupHeartbeat)); !offered {
				return false
			}
		}
		return err == nil && len(versions) == len(c.Cluster)
	}) {
		c.t.Fatal("the nodes do not offer all requests")
	}
}

// start starts a node again.
func (c *cluster) start(n *live.Node) {
	c.t.Helper()
	if err := n.Start(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
}

// adapter runs an adapter command that talks to the cluster, and returns its output.
func (c *cluster) adapter(args ...string) string {
	c.t.Helper()
	for _, server := range c.Servers() {
		args = append(args, "--server", server)
	}
	return execute(c.t, append([]string{c.binary}, args...)...)
}

// servers returns the addresses for Kafka clients.
func (c *cluster) servers() string { return strings.Join(c.Kafka(), ",") }

// client returns a Kafka client for the test itself.
func (c *cluster) client(options ...kgo.Opt) *kgo.Client {
	c.t.Helper()
	// The client finds a new leader sooner than by default.
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.Kafka()...), kgo.AlwaysRetryEOF(), kgo.MetadataMinAge(250*time.Millisecond))...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(client.Close)
	return client
}

// leader returns the node that leads a partition.
func (c *cluster) leader(topic string, partition int32) (leader *live.Node) {
	c.t.Helper()
	if !livetest.Eventually(func() bool {
		s, err := adapter.AskStatus(c.t.Context(), c.Servers())
		if err != nil {
			return false
		}
		for _, p := range s.Partitions {
			if p.Topic == topic && p.Partition == partition && p.Leader != 0 {
				leader = c.Cluster[p.Leader-1]
			}
		}
		return leader != nil
	}) {
		c.t.Fatalf("%s/%d has no leader", topic, partition)
	}
	return leader
}
