package adapter_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// managed returns the configurations of a managed cluster with n nodes.
func managed(t *testing.T, n int) []adapter.Config {
	t.Helper()
	all := configs(t, n)
	for i := range all {
		all[i].Topics = nil
		for _, node := range all[i].Nodes {
			all[i].FirstNodes = append(all[i].FirstNodes, node.ID)
		}
		if err := all[i].Validate(); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// startManaged starts a managed cluster and waits until all of its n nodes are active.
func startManaged(t *testing.T, n int) ([]adapter.Config, []*adapter.Node, *adapter.Admin) {
	t.Helper()
	all := managed(t, n)
	formatAll(t, all)
	nodes, _ := start(t, all)
	a := admin(t, all[0])
	activeNodes(t, a, n)
	return all, nodes, a
}

// activeNodes waits until the cluster has this number of active nodes.
func activeNodes(t *testing.T, a *adapter.Admin, want int) {
	t.Helper()
	if !livetest.Eventually(func() bool {
		s, err := a.Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		active := 0
		for n := range s.Nodes() {
			if n.State == metadata.Active {
				active++
			}
		}
		return active == want
	}) {
		s, err := a.Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var nodes []metadata.Node
		for n := range s.Nodes() {
			nodes = append(nodes, n)
		}
		t.Fatalf("the cluster does not have %d active nodes: %+v", want, nodes)
	}
}

// oneAndJoiner returns the configurations of a managed cluster with a single node, and of a second node
// that may join it.
func oneAndJoiner(t *testing.T) (one, joiner adapter.Config) {
	t.Helper()
	all := managed(t, 2)
	one, joiner = all[0], all[1]
	one.Nodes, one.FirstNodes = one.Nodes[:1], one.FirstNodes[:1]
	joiner.FirstNodes = one.FirstNodes
	return one, joiner
}

// TestANodeJoins checks that a node can join a running cluster and receives a partition.
func TestANodeJoins(t *testing.T) {
	t.Parallel()
	one, two := oneAndJoiner(t)
	if err := adapter.Format(t.Context(), two, false); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "none of the other nodes") {
		t.Errorf("formatting a node without a running cluster: %v", err)
	}
	formatAll(t, []adapter.Config{one})
	start(t, []adapter.Config{one})
	a := admin(t, one)
	activeNodes(t, a, 1)
	if err := adapter.Format(t.Context(), two, false); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "adapter node add") {
		t.Errorf("formatting a node that was not announced: %v", err)
	}
	if _, err := a.Do(t.Context(), metadata.RegisterNode{Node: 2, Address: two.Listen}); err != nil {
		t.Fatal(err)
	}
	formatAll(t, []adapter.Config{two})
	start(t, []adapter.Config{two})
	activeNodes(t, a, 2)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 2}); err != nil {
		t.Fatal(err)
	}
	c := connect(t, two)
	if produce(t, c, "to two nodes") != 0 {
		t.Error("the first record is not at offset 0")
	}
	err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 2})
	if refusal, ok := errors.AsType[*adapter.Refusal](err); !ok || refusal.Code != engine.Code(metadata.TopicAlreadyExists) || !errors.Is(err, adapter.ErrInput) {
		t.Errorf("creating the topic again: %v", err)
	}
	if err := adapter.Format(t.Context(), two, false); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "--replace") {
		t.Errorf("formatting a node that has served: %v", err)
	}
}

func TestAStaticClusterIsNotAdministered(t *testing.T) {
	all := configs(t, 1)
	formatAll(t, all)
	start(t, all)
	a := admin(t, all[0])
	if _, err := a.Cluster(t.Context()); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "static") {
		t.Error(err)
	}
	if _, err := a.Do(t.Context(), metadata.DeleteTopic{Name: "demo"}); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "static") {
		t.Error(err)
	}
}

// TestCreatingAnExistingTopicFails checks that creating a topic fails if another topic with the
// same name exists. This must also hold if the controller is down and the request has to be
// repeated.
func TestCreatingAnExistingTopicFails(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	_, nodes, a := startManaged(t, 3)
	for range 2 { // the second topic is created after the first one was deleted
		if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 3}); err != nil {
			t.Fatal(err)
		}
		if _, err := a.Do(t.Context(), metadata.DeleteTopic{Name: "demo"}); err != nil {
			t.Fatal(err)
		}
	}
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	nodes[a.Status(t.Context()).Controller-1].Kill()
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 12, Factor: 3}); err == nil {
		t.Error("creating a topic with 12 partitions succeeded, although one with 1 partition exists")
	}
}

// TestAnAdminSeesFigures checks that Admin.Status returns what AskStatus does. Without the figures of the nodes, the
// status would say that they run an earlier version.
func TestAnAdminSeesFigures(t *testing.T) {
	t.Parallel()
	_, _, a := startManaged(t, 1)
	s := a.Status(t.Context())
	if text := fmt.Sprint(s.Sections()); s.Nodes[0].MemoryBytes == 0 || strings.Contains(text, "earlier versions") {
		t.Error(text)
	}
}

// TestOneOfTwoNodesIsRemoved checks that one of two nodes can be removed, either as "adapter node
// decommission" does or by force. The node has no replicas. It keeps running, because the metadata
// group may need its vote to remove it.
func TestOneOfTwoNodesIsRemoved(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	for i := range 4 {
		id, force := env.NodeID(i%2+1), i >= 2
		t.Run(fmt.Sprintf("node %d, force %t", id, force), func(t *testing.T) {
			_, _, a := startManaged(t, 2)
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			if force {
				if _, err := a.RemoveLost(ctx, id, true); err != nil {
					t.Fatal(err)
				}
			} else {
				for _, c := range []metadata.Command{metadata.DrainNode{Node: id}, metadata.RemoveNode{Node: id}} {
					if _, err := a.Do(ctx, c); err != nil {
						t.Fatalf("%T: %v", c, err)
					}
				}
			}
			if err := a.CreateTopic(ctx, metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 1}); err != nil {
				t.Errorf("the remaining cluster: %v", err)
			}
		})
	}
}

// TestStatusWithoutARemovedNode checks that the status omits a removed node. In this test, the removed
// node still runs and does not know that it was removed. The status must omit it even if this node
// itself returns the status.
func TestStatusWithoutARemovedNode(t *testing.T) {
	t.Parallel()
	all, _, a := startManaged(t, 3)
	for _, c := range []metadata.Command{metadata.DrainNode{Node: 3}, metadata.RemoveNode{Node: 3}} {
		if _, err := a.Do(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	var s adapter.Status
	if !livetest.Eventually(func() bool {
		var err error
		if s, err = adapter.AskStatus(t.Context(), []string{all[2].Listen}); err != nil {
			t.Fatal(err)
		}
		return len(s.Nodes) == 2 && s.Controller != 0
	}) {
		t.Fatalf("the removed node is still listed: %+v", s)
	}
	if s.Removed != 3 {
		t.Errorf("the status does not report that node 3 was removed: %+v", s)
	}
}

// TestATopicWaitsForNodesThatStart creates a topic while one of the cluster's firstNodes has not
// started yet. The command must wait for this node, and fail if the node does not start in time. The
// topic must not be created with fewer replicas.
func TestATopicWaitsForNodesThatStart(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 3)
	formatAll(t, all)
	start(t, all[:2])
	a := admin(t, all[0])
	activeNodes(t, a, 2)
	early := func(err error) bool {
		refusal, ok := errors.AsType[*adapter.Refusal](err)
		return ok && strings.Contains(refusal.Text, "node 3 has not registered yet")
	}
	const wait = 10 * time.Second // how long the command waits for node 3
	began := time.Now()
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "early", Partitions: 1}); !early(err) || time.Since(began) < wait {
		t.Errorf("without node 3, after %v: %v", time.Since(began), err)
	}
	created := make(chan error)
	go func() {
		b, err := adapter.NewAdmin(t.Context(), []string{all[1].Listen})
		for again := err == nil; again; {
			began := time.Now()
			err = b.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1})
			again = early(err) && time.Since(began) >= wait // on a busy machine, a node may take longer to start
		}
		created <- err
	}()
	start(t, all[2:])
	if err := <-created; err != nil {
		t.Fatal(err)
	}
	s, err := a.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Topic("demo"); got == nil || got.Factor != 3 || s.Topic("early") != nil {
		t.Errorf("the topics are %+v and %+v", got, s.Topic("early"))
	}
}
