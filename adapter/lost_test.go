package adapter_test

import (
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestANodeThatAnswersIsNotLost checks that a confirmation is needed to remove a node by force, or
// to replace its disk, while the node answers. If the node is down, no confirmation is needed.
func TestANodeThatAnswersIsNotLost(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all, nodes, a := startManaged(t, 3)
	for name, on := range map[string][]env.NodeID{"demo": {3}, "both": {3, 1}} {
		if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: name, Placement: [][]env.NodeID{on}}); err != nil {
			t.Fatal(err)
		}
	}
	awaitInSync(t, a, "both", 2)
	refused := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "no other copy of demo/0, whose") ||
			!strings.Contains(err.Error(), "--even-if-it-answers") {
			t.Errorf("%s: %v", what, err)
		}
	}
	_, err := a.RemoveLost(t.Context(), 3, false)
	refused("removing the node", err)
	_, err = a.Do(t.Context(), metadata.RemoveNode{Node: 3, Force: true})
	refused("removing the node with a client that does not check", err)
	disk := all[2]
	disk.Data = t.TempDir()
	refused("replacing its disk", adapter.Format(t.Context(), disk, true))
	if _, err := adapter.Replace(t.Context(), all[2], true); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "is not empty") {
		t.Errorf("replacing its disk with itself: %v", err)
	}

	nodes[2].Kill()
	if only, err := adapter.Replace(t.Context(), disk, false); err != nil || only != "demo/0" {
		t.Errorf("the disk of a node that is down: %q, %v", only, err)
	}
	if only, err := a.RemoveLost(t.Context(), 3, false); err != nil || only != "demo/0" {
		t.Errorf("a node that is down: %q, %v", only, err)
	}
	disk.Data = t.TempDir()
	if _, err := adapter.Replace(t.Context(), disk, false); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "was removed from the cluster") {
		t.Errorf("the disk of a node that was removed: %v", err)
	}
}

// TestASlowNodeIsNotLost checks that the disk of a node is not replaced while the node runs, even if all
// nodes take seconds to answer.
func TestASlowNodeIsNotLost(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all, _, a := startManaged(t, 3)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Placement: [][]env.NodeID{{3}}}); err != nil {
		t.Fatal(err)
	}
	disk := all[2]
	disk.Data = t.TempDir()
	disk.Nodes = slices.Clone(disk.Nodes)
	for i := range disk.Nodes {
		disk.Nodes[i].Address = slowed(t, disk.Nodes[i].Address, 3500*time.Millisecond)
	}
	if err := adapter.Format(t.Context(), disk, true); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "--even-if-it-answers") {
		t.Errorf("replacing the disk of a slow node: %v", err)
	}
}

// slowed returns an address that accepts connections at once, and passes them on to another address
// after a delay.
func slowed(t *testing.T, address string, delay time.Duration) string {
	t.Helper()
	l := livetest.Listen(t, 1)[0]
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			time.AfterFunc(delay, func() {
				defer in.Close()
				out, err := net.Dial("tcp", address)
				if err != nil {
					return
				}
				defer out.Close()
				go func() { _, _ = io.Copy(out, in) }()
				_, _ = io.Copy(in, out)
			})
		}
	}()
	return l.Addr().String()
}

// awaitInSync waits until each partition of a topic has this number of in-sync replicas.
func awaitInSync(t *testing.T, a *adapter.Admin, topic string, want int) {
	t.Helper()
	if !livetest.Eventually(func() bool {
		return !slices.ContainsFunc(a.Status(t.Context()).Partitions, func(p adapter.PartitionStatus) bool {
			return p.Topic == topic && (p.Leader == 0 || len(p.ISR) != want)
		})
	}) {
		t.Fatalf("topic %s does not have %d in-sync replicas", topic, want)
	}
}

func TestANodeThatAnswersIsRemovedAfterConfirmation(t *testing.T) {
	t.Parallel()
	_, _, a := startManaged(t, 3)
	if _, err := a.RemoveLost(t.Context(), 3, true); err != nil {
		t.Fatal(err)
	}
	activeNodes(t, a, 2)
}
