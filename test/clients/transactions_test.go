package clients_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestCopiesWhileLeadersAndProgramsAreKilled lets two programs of each client copy a topic with
// transactions. A reader of committed records must get each record once, and in order.
func TestCopiesWhileLeadersAndProgramsAreKilled(t *testing.T) {
	tested := chosen(t, "franz-go", "java", "confluent-kafka")
	t.Parallel()
	c := startCluster(t)
	var all []*pipeline
	for i := range tested {
		all = append(all, newPipeline(c, &tested[i], "copy", func(want keyed, key, value string) {
			want[key] = append(want[key], value)
		}))
	}
	disturb(c, all, func() {})
}

// TestStreamsWhileLeadersAndThreadsAreKilled lets two instances of Kafka Streams count words with
// exactly_once_v2. A reader of committed records must get the counts 1, 2, 3, ... for each word, up to the
// number of times that it was written.
func TestStreamsWhileLeadersAndThreadsAreKilled(t *testing.T) {
	java := chosen(t, "java")[0]
	t.Parallel()
	java.run = slices.Insert(slices.Clone(java.run), 1, "-Djava.io.tmpdir="+t.TempDir()) // for the state of the instances
	c := startCluster(t)
	p := newPipeline(c, &java, "count", func(want keyed, _, line string) {
		for word := range strings.FieldsSeq(line) {
			want[word] = append(want[word], strconv.Itoa(len(want[word])+1))
		}
	})
	disturb(c, []*pipeline{p}, func() {
		p.order("throw")
		p.progresses()
	})
}

// disturb first kills a member of each pipeline in an open transaction. Then it kills one node after the
// other, and with it leaders and coordinators. The members have to go on without the node. When it
// starts again, a member is killed at whatever it does. Each of these rounds begins with a call of `also`.
// In the end, disturb checks the outputs.
func disturb(c *cluster, all []*pipeline, also func()) {
	c.t.Helper()
	goOn := func(after string) {
		c.t.Helper()
		began := time.Now()
		for _, p := range all {
			p.progresses()
			c.t.Logf("%s went on at most %v after %s", p.client.name, time.Since(began).Round(100*time.Millisecond), after)
		}
	}
	goOn("the start")
	for _, p := range all {
		p.killInTransaction()
	}
	goOn("a kill in a transaction")
	rounds := 3 * len(c.Cluster)
	if testing.Short() {
		rounds = len(c.Cluster)
	}
	for round := range rounds {
		also()
		n := c.Cluster[round%len(c.Cluster)]
		n.Kill()
		goOn("the kill of a node")
		c.start(n)
		for _, p := range all {
			p.restart(round % len(p.members))
		}
		if err := c.AwaitWhole(c.t.Context()); err != nil {
			c.t.Fatal(err)
		}
		goOn("the kill of a member")
	}
	for _, p := range all {
		p.finish()
	}
}
