package lockstep_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestANodeAtAnotherClustersAddressIsNotHarmed starts node 3 of one cluster at the address of another cluster's node 3,
// which the nodes of that cluster still dial. Both clusters have the id 1.
func TestANodeAtAnotherClustersAddressIsNotHarmed(t *testing.T) {
	ctx := limited(t)
	live := newCluster(t, newNotes, nil)
	other := newCluster(t, newNotes, nil)
	for c, commands := range map[*testCluster[*notes, note, int]]int{live: 1, other: 50} {
		for range commands {
			if _, err := c.nodes[2].Propose(ctx, "", note{"cluster", c.configs[0].Address}); err != nil {
				t.Fatal(err)
			}
		}
	}
	hasToken := func() bool {
		noted := true
		for _, cfg := range append(live.configs[:3:3], other.configs[:3]...) {
			b, _ := os.ReadFile(filepath.Join(cfg.Dir, "data.lockstep.yaml"))
			noted = noted && strings.Contains(string(b), "token:")
		}
		return noted
	}
	if !livetest.Eventually(hasToken) {
		t.Fatal("not all nodes have noted their token")
	}
	for number := 1; number <= 3; number++ {
		live.stop(number)
	}
	other.stop(3)
	for i := range 3 {
		live.configs[i].Nodes[2] = other.configs[2].Address
	}
	moved := live.start(3)

	alone, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if _, err := moved.Propose(alone, "", note{"cluster", "stranger"}); err == nil {
		t.Error("the other cluster has executed a command of the node")
	}
	live.start(1)
	live.start(2)
	err := moved.Read(ctx, "", func(n *notes) error {
		if got := n.texts["cluster"]; got != live.configs[0].Address && got != "stranger" {
			t.Errorf("the node has the state of the cluster at %s", got)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
