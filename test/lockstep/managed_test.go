package lockstep_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// notes is a state of several MiB.
type notes struct{ texts map[string]string }

type note struct{ Key, Text string }

func newNotes() *notes { return &notes{map[string]string{}} }

func (n *notes) Apply(one note) (int, error) {
	n.texts[one.Key] = one.Text
	return len(n.texts), nil
}

// TestNodesComeAndGo adds a node, moves the replica of another one to it, and then replaces a lost disk.
// Meanwhile, each node goes on with commands and reads.
func TestNodesComeAndGo(t *testing.T) {
	ctx, c := limited(t), newCluster(t, newNotes, nil)
	const large = 40
	for i := range large {
		if _, err := c.nodes[i%3].ProposeOnce(ctx, "", fmt.Sprint(i), note{fmt.Sprint(i), strings.Repeat("x", 100_000)}); err != nil {
			t.Fatal(err)
		}
	}
	admin, err := adapter.NewAdmin(ctx, []string{c.configs[0].Address})
	if err != nil {
		t.Fatal(err)
	}
	change := func(command metadata.Command) {
		t.Helper()
		if _, err := admin.Do(ctx, command); err != nil {
			t.Fatal(err)
		}
	}
	change(metadata.RegisterNode{Node: 4, Address: c.configs[3].Address})
	c.start(4)

	var load sync.WaitGroup
	loading, stop := context.WithCancel(ctx)
	defer load.Wait()
	defer stop()
	written := make([]int, 5)
	for _, number := range []int{1, 3, 4} { // node 2 loses its disk
		node, key := c.nodes[number-1], fmt.Sprint("node ", number)
		load.Go(func() {
			for i := 1; loading.Err() == nil; i++ {
				text := fmt.Sprint(i)
				if _, err := node.ProposeOnce(ctx, "", key+" "+text, note{key, text}); err != nil {
					t.Errorf("%s, command %d: %v", key, i, err)
					return
				}
				if err := node.Read(ctx, "", func(n *notes) error {
					if n.texts[key] != text || len(n.texts["7"]) != 100_000 {
						return fmt.Errorf("it reads %q, and %d bytes", n.texts[key], len(n.texts["7"]))
					}
					return nil
				}); err != nil {
					t.Errorf("%s, after command %d: %v", key, i, err)
					return
				}
				written[number] = i
			}
		})
	}
	replicas := func() (all []env.NodeID) {
		s, err := admin.Cluster(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for p := range s.Partitions(s.Topic("state")) {
			if p.Moving() {
				return nil
			}
			all = append(all, p.Targets...)
		}
		return all
	}
	await := func(what string, done func() bool) {
		t.Helper()
		if !livetest.Eventually(func() bool { return done() || t.Failed() }) || t.Failed() {
			t.Fatalf("waiting for %s; the replicas are on nodes %v", what, replicas())
		}
	}
	has := func(id env.NodeID) bool { return slices.Contains(replicas(), id) }
	await("node 4 as a member", func() bool {
		s, err := admin.Cluster(ctx)
		if err != nil {
			t.Fatal(err)
		}
		n, _ := s.Node(4)
		return n.State == metadata.Active
	})
	change(metadata.DrainNode{Node: 1})
	await("the replica of node 1 on node 4", func() bool { return has(4) && !has(1) })

	c.stop(2)
	if err := os.RemoveAll(c.configs[1].Dir); err != nil {
		t.Fatal(err)
	}
	c.start(2)
	if err := c.nodes[1].Read(ctx, "", func(n *notes) error {
		if len(n.texts) < large {
			return fmt.Errorf("it has %d notes", len(n.texts))
		}
		return nil
	}); err != nil {
		t.Errorf("after the disk was replaced: %v", err)
	}
	stop()
	load.Wait()
	t.Logf("commands of each node: %v", written)
}
