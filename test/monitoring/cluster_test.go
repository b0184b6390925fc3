package monitoring

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/internal/freeport"
)

// patience is how long the cluster may take for each step. It is long because the machine may be busy.
const patience = 3 * time.Minute

// cluster is a cluster of three nodes, each in its own process.
type cluster struct {
	binary                string // the adapter command
	servers, admin, kafka []string
}

// eventually repeats a step until it succeeds.
func eventually(t *testing.T, what string, step func() error) {
	t.Helper()
	var err error
	for started := time.Now(); time.Since(started) < patience; time.Sleep(100 * time.Millisecond) {
		if err = step(); err == nil {
			return
		}
	}
	t.Fatalf("%s: %v", what, err)
}

func startCluster(t *testing.T) *cluster {
	t.Helper()
	dir := t.TempDir()
	all, err := freeport.Addresses(9)
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{binary: filepath.Join(dir, "adapter"), servers: all[:3], admin: all[3:6], kafka: all[6:]}
	build := exec.Command("go", "build", "-C", "../..", "-o", c.binary, "./cmd/adapter")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for i := range c.servers {
		file := filepath.Join(dir, fmt.Sprintf("node-%d.yaml", i+1))
		text := fmt.Sprintf("cluster: 7\nnode: %d\ndata: node-%d\nadmin: %s\nkafka: %s\nfirstNodes: [1, 2, 3]\nnodes:\n", i+1, i+1, c.admin[i], c.kafka[i])
		for k, address := range c.servers {
			text += fmt.Sprintf("  - {id: %d, address: %q}\n", k+1, address)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := c.run("format", "--config", file); err != nil {
			t.Fatal(err)
		}
		node := exec.Command(c.binary, "serve", "--config", file)
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = node.Process.Kill() // fails only if the process has ended
			_ = node.Wait()         // reports that the process was killed
		})
	}
	return c
}

// run executes an adapter command.
func (c *cluster) run(args ...string) error {
	out, err := exec.Command(c.binary, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("adapter %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}

// use makes the cluster do what most clusters do: clients write and read records, a consumer group
// commits its offsets, and a client gets an error.
func (c *cluster) use(t *testing.T) {
	t.Helper()
	eventually(t, "create a topic", func() error {
		return c.run("topic", "create", "demo", "--partitions", "3", "--replicas", "3", "--set", "min.insync.replicas=2", "--server", c.servers[0])
	})
	client, err := kgo.NewClient(kgo.SeedBrokers(c.kafka...), kgo.DefaultProduceTopic("demo"), kgo.ConsumeTopics("demo"), kgo.ConsumerGroup("readers"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(), kgo.AlwaysRetryEOF())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	const records = 30
	for range records {
		if err := client.ProduceSync(t.Context(), kgo.StringRecord("x")).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for read := 0; read < records; {
		read += client.PollFetches(t.Context()).NumRecords()
	}
	if err := client.CommitUncommittedOffsets(t.Context()); err != nil {
		t.Fatal(err)
	}
	wrong := kmsg.NewPtrListOffsetsRequest()
	topic, partition := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsRequestTopicPartition()
	partition.Partition, partition.Timestamp = 99, -1
	topic.Topic, topic.Partitions = "demo", append(topic.Partitions, partition)
	wrong.Topics = append(wrong.Topics, topic)
	if _, err := client.Broker(1).Request(t.Context(), wrong); err != nil {
		t.Fatal(err)
	}
}

// metrics returns what a node answers to Prometheus.
func (c *cluster) metrics(t *testing.T, node int) []byte {
	t.Helper()
	r, err := http.Get("http://" + c.admin[node] + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil || r.StatusCode != http.StatusOK {
		t.Fatal(r.Status, err)
	}
	return b
}
