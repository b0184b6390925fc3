package clients_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// TestFollowersServeWhileLeadersAreKilled gives each node a rack, with one consumer in it. A follower serves only
// its own rack, so the metric of a node shows whether that consumer reads from it. It must do so again after
// each kill, and read each record exactly once.
func TestFollowersServeWhileLeadersAreKilled(t *testing.T) {
	const topic, partitions = "near", 6
	kills := 4
	if testing.Short() {
		kills = 2
	}
	tested := chosen(t, "franz-go", "java", "kcat")
	c := startCluster(t, func(config *adapter.Config) {
		config.Admin = livetest.Address(t)
		for i := range config.Nodes {
			config.Nodes[i].Rack = fmt.Sprint("zone-", config.Nodes[i].ID)
		}
	})
	c.adapter("topic", "create", topic, "--partitions", fmt.Sprint(partitions), "--timeout", "2m")
	l := newLoad(t, c, topic)
	l.spreader() // kcat reports no acknowledgements, so franz-go writes for all
	for i, one := range tested {
		if one.name == "kcat" {
			one.run = []string{"kcat/nearby.sh"}
		}
		l.consumer(&one, "nearby", topic, c.Cluster[i].Config.Nodes[i].Rack)
	}
	served := make([]float64, len(tested))
	followersServe := func() {
		t.Helper()
		for i, p := range l.consumers {
			n := c.Cluster[i]
			before, _ := followerBytes(n) // a node that does not answer yet has just started, and has served nothing
			var err error
			if !livetest.Eventually(func() bool {
				served[i], err = followerBytes(n)
				return served[i] > before
			}) {
				p.fail(fmt.Sprintf("does not read from node %d as a follower (error of the metrics: %v)", n.Config.Node, err))
				t.FailNow()
			}
		}
	}
	followersServe()
	for round := range kills {
		n := c.leader(topic, int32(round%partitions))
		n.Kill()
		killed := time.Now()
		l.progresses(3 * atOnce)
		t.Logf("all clients went on %v after the kill of node %d", time.Since(killed).Round(100*time.Millisecond), n.Config.Node)
		c.start(n)
		followersServe()
		t.Logf("all read from followers after %v", time.Since(killed).Round(100*time.Millisecond))
	}
	for i, p := range l.consumers {
		t.Logf("%s has read %.0f bytes from followers on node %d since its last start", p.name, served[i], i+1)
	}
	t.Logf("%d records, %d leaders killed", l.finish(), kills)
}

var followerMetric = regexp.MustCompile(`(?m)^lockstep_kafka_follower_fetched_bytes_total (.*)$`)

// followerBytes returns how much a node has served as a follower since it started.
func followerBytes(n *live.Node) (float64, error) {
	r, err := http.Get("http://" + n.Config.Admin + "/metrics")
	if err != nil {
		return 0, err
	}
	defer func() { _ = r.Body.Close() }()
	text, err := io.ReadAll(r.Body)
	found := followerMetric.FindSubmatch(text)
	if found == nil {
		return 0, errors.Join(err, errors.New("the metric is missing"))
	}
	return strconv.ParseFloat(string(found[1]), 64)
}
