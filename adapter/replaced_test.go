package adapter_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestClientsFindTheClusterAfterAllNodesWereReplaced replaces all nodes that a client knows while it has
// no requests. Its next request must succeed nevertheless.
func TestClientsFindTheClusterAfterAllNodesWereReplaced(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	one, two := oneAndJoiner(t)
	formatAll(t, []adapter.Config{one})
	nodes, _ := start(t, []adapter.Config{one})
	a := admin(t, one)
	activeNodes(t, a, 1)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 1}); err != nil {
		t.Fatal(err)
	}
	c, err := adapter.Connect(t.Context(), []string{one.Listen, two.Listen}, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	produce(t, c, "before")
	idle, err := adapter.NewAdmin(t.Context(), []string{one.Listen, two.Listen})
	if err != nil {
		t.Fatal(err)
	}

	if _, err := a.Do(t.Context(), metadata.RegisterNode{Node: 2, Address: two.Listen}); err != nil {
		t.Fatal(err)
	}
	formatAll(t, []adapter.Config{two})
	start(t, []adapter.Config{two})
	activeNodes(t, a, 2)
	if _, err := a.Do(t.Context(), metadata.DrainNode{Node: 1}); err != nil {
		t.Fatal(err)
	}
	if !livetest.Eventually(func() bool {
		_, err = a.Do(t.Context(), metadata.RemoveNode{Node: 1})
		return err == nil
	}) {
		t.Fatal(err)
	}
	nodes[0].Kill()
	if got := readAll(t, c); !slices.Equal(got, []string{"before"}) {
		t.Errorf("the client has read %q", got)
	}
	limited, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := idle.Do(limited, metadata.DeleteTopic{Name: "demo"}); err != nil {
		t.Errorf("an Admin that was idle: %v", err)
	}
}
