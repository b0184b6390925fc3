package lockstep_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// testCluster is a cluster on this machine.
type testCluster[S lockstep.State[C, R], C, R any] struct {
	t        testing.TB
	newState func() S
	configs  []lockstep.Config // of the nodes 1, 2, ...
	nodes    []*lockstep.Node[S, C, R]
}

// newCluster is startCluster for the expensive tests, which are all but one.
func newCluster[S lockstep.State[C, R], C, R any](t testing.TB, newState func() S, change func(*lockstep.Config)) *testCluster[S, C, R] {
	t.Helper()
	shorttest.Skip(t)
	return startCluster[S, C, R](t, newState, change)
}

// startCluster starts a cluster of three nodes. There is room for more. The function change may be nil.
func startCluster[S lockstep.State[C, R], C, R any](t testing.TB, newState func() S, change func(*lockstep.Config)) *testCluster[S, C, R] {
	t.Helper()
	const room = 5
	port := livetest.Port(t, room)
	c := &testCluster[S, C, R]{t: t, newState: newState, configs: local(t, room), nodes: make([]*lockstep.Node[S, C, R], room)}
	for i := range c.configs {
		cfg := &c.configs[i]
		cfg.Admin, cfg.Address = "", fmt.Sprintf("127.0.0.1:%d", port+i)
		cfg.Nodes = []string{c.configs[0].Address, fmt.Sprintf("127.0.0.1:%d", port+1), fmt.Sprintf("127.0.0.1:%d", port+2)}
		if change != nil {
			change(cfg)
		}
	}
	for i := range 3 {
		c.start(i + 1)
	}
	t.Cleanup(func() {
		for number, n := range c.nodes {
			if n != nil {
				c.stop(number + 1)
			}
		}
	})
	return c
}

func (c *testCluster[S, C, R]) start(number int) *lockstep.Node[S, C, R] {
	c.t.Helper()
	n, err := lockstep.Start(c.t.Context(), c.configs[number-1], c.newState)
	if err != nil {
		c.t.Fatal(err)
	}
	c.nodes[number-1] = n
	return n
}

func (c *testCluster[S, C, R]) stop(number int) {
	c.t.Helper()
	if err := c.nodes[number-1].Stop(context.Background()); err != nil {
		c.t.Errorf("node %d: %v", number, err)
	}
	c.nodes[number-1] = nil
}

// local is lockstep.Local with small journal files, because a node fills them with zeros.
func local(t testing.TB, nodes int) []lockstep.Config {
	all := lockstep.Local(t.TempDir(), nodes)
	for i := range all {
		all[i].Tuning.JournalFileBytes = 4 << 20
	}
	return all
}

// limited returns a context that ends when a test has certainly failed.
func limited(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	return ctx
}
