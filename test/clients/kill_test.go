package clients_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lockstep-log/lockstep/checker"
)

// TestClientsWhileLeadersAreKilled runs producers with all codecs, and consumers, while the leader of
// one partition after the other is killed and started again. Each record must be acknowledged, and
// each consumer must read each record exactly once.
func TestClientsWhileLeadersAreKilled(t *testing.T) {
	const topic, partitions = "demo", 4
	tested := slices.DeleteFunc(chosen(t), func(c client) bool { return c.onlyFeatures })
	if len(tested) == 0 {
		t.Skip("the chosen clients cannot do this")
	}
	c := startCluster(t)
	c.adapter("topic", "create", topic, "--partitions", fmt.Sprint(partitions), "--timeout", "2m")
	l := newLoad(t, c, topic)
	for i := range tested {
		l.consumer(&tested[i], "consume", topic)
		for _, codec := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
			l.producer(&tested[i], "produce", codec)
		}
	}
	l.killLeaders(partitions)
}

// TestFetchSessionsWhileLeadersAreKilled has many partitions, so that with each kill some leave the fetch session of
// one node and join that of another.
func TestFetchSessionsWhileLeadersAreKilled(t *testing.T) {
	const topic, partitions = "wide", 240
	tested := chosen(t, "franz-go", "java", "kafka-python") // librdkafka uses no sessions
	c := startCluster(t)
	c.adapter("topic", "create", topic, "--partitions", fmt.Sprint(partitions), "--timeout", "2m")
	c.grantsSession(topic, partitions/len(c.Cluster))
	l := newLoad(t, c, topic)
	l.spreader()
	for i := range tested {
		l.consumer(&tested[i], "consume", topic)
	}
	l.progresses(partitions)
	l.killLeaders(partitions)
}

// grantsSession checks that a fetch of this many partitions begins a session.
func (c *cluster) grantsSession(topic string, partitions int) {
	c.t.Helper()
	r := kmsg.NewPtrFetchRequest()
	r.SessionEpoch, r.Topics = 0, []kmsg.FetchRequestTopic{{Topic: topic}}
	for i := range int32(partitions) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition = i
		r.Topics[0].Partitions = append(r.Topics[0].Partitions, p)
	}
	client := c.client(kgo.MaxVersions(kversion.V2_8_0())) // later versions need the topic's id
	if answer, err := r.RequestWith(c.t.Context(), client); err != nil || answer.SessionID == 0 {
		c.t.Fatalf("a fetch of %d partitions has got no session (error: %v)", partitions, err)
	}
}

// killLeaders kills the leader of one partition after the other, and starts it again when all clients have gone on.
// Then it finishes the load.
func (l *load) killLeaders(partitions int) {
	l.t.Helper()
	kills := 8
	if testing.Short() {
		kills = 2
	}
	l.progresses(5 * atOnce)
	for round := range kills {
		n := l.cluster.leader(l.topic, int32(round%partitions))
		n.Kill()
		killed := time.Now()
		l.progresses(5 * atOnce)
		l.t.Logf("all clients went on %v after the kill of node %d", time.Since(killed).Round(100*time.Millisecond), n.Config.Node)
		l.cluster.start(n)
	}
	l.t.Logf("%d consumers, %d records, %d leaders killed", len(l.consumers), l.finish(), kills)
}

// logs reads the whole topic.
func (c *cluster) logs(topic string) []checker.Log {
	c.t.Helper()
	file := filepath.Join(c.t.TempDir(), "log.jsonl")
	c.adapter("consume", topic, "--from-beginning", "--to-end", "--history", file)
	text, err := os.Open(file)
	if err != nil {
		c.t.Fatal(err)
	}
	defer text.Close()
	read, err := checker.ReadHistory(text)
	if err != nil {
		c.t.Fatal(err)
	}
	return read.Logs
}
