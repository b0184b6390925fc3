package adapter_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// pod is a node that an orchestrator runs. It formats its data directory itself.
type pod struct {
	t    *testing.T
	cfg  adapter.Config
	stop func()

	mu  sync.Mutex
	log bytes.Buffer
}

// Write implements io.Writer. The node writes its log to the pod.
func (p *pod) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.Write(b)
}

// logged waits until the log contains a text.
func (p *pod) logged(text string) {
	p.t.Helper()
	has := func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return strings.Contains(p.log.String(), text)
	}
	if !livetest.Eventually(has) {
		p.t.Fatalf("node %d has not logged %q:\n%s", p.cfg.Node, text, p.log.String())
	}
}

func (p *pod) start() {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	p.mu.Lock()
	p.log.Reset()
	p.mu.Unlock()
	go func() { ended <- adapter.ServeFormatted(ctx, p.cfg, p) }()
	p.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			p.t.Errorf("node %d: %v", p.cfg.Node, err)
		}
	})
	p.t.Cleanup(p.stop)
}

// losesDisk empties the data directory of a stopped node.
func (p *pod) losesDisk() {
	if err := errors.Join(os.RemoveAll(p.cfg.Data), os.Mkdir(p.cfg.Data, 0o755)); err != nil {
		p.t.Fatal(err)
	}
}

// startPods starts a cluster of three nodes with a topic that has one record.
func startPods(t *testing.T) []*pod {
	t.Helper()
	var pods []*pod
	for _, c := range managed(t, 3) {
		pods = append(pods, &pod{t: t, cfg: c})
	}
	pods[0].start()
	pods[0].logged("node 2 does not answer; node 3 does not answer") // one node must not create a cluster
	pods[1].start()
	pods[2].start()
	pods[0].logged("node is serving")
	a := admin(t, pods[0].cfg)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	produce(t, connect(t, pods[0].cfg), "before the loss")
	return pods
}

// haveReplicas waits until all three nodes serve a complete replica of the partition. The in-sync
// replicas do not show this, because a node that has just lost its disk may still be one of them.
func haveReplicas(t *testing.T, pods []*pod) {
	t.Helper()
	var servers []string
	for _, p := range pods {
		servers = append(servers, p.cfg.Listen)
	}
	if !livetest.Eventually(func() bool {
		s, err := adapter.AskStatus(t.Context(), servers)
		if err != nil || len(s.Partitions) != 1 {
			return false
		}
		serving := 0
		for _, r := range s.Partitions[0].Held {
			if r.State == string(engine.StateServing) && !r.Learner {
				serving++
			}
		}
		return serving == 3 && len(s.Partitions[0].ISR) == 3
	}) {
		s, err := adapter.AskStatus(t.Context(), servers)
		t.Fatalf("not all nodes are in sync: %+v, %v", s, err)
	}
}

// TestNodesFormatThemselves checks that nodes without data directories create a cluster, and that a node
// which loses its disk gets its replicas from the other nodes.
func TestNodesFormatThemselves(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	pods := startPods(t)
	haveReplicas(t, pods)
	disk := func() uint64 {
		s, err := admin(t, pods[0].cfg).Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		n, _ := s.Node(env.NodeID(2))
		return n.Disk
	}
	before := disk()
	pods[1].stop()
	pods[1].losesDisk()
	pods[1].start()
	if !livetest.Eventually(func() bool { return disk() != before }) {
		t.Error("node 2 has lost its disk, but the cluster still knows the old one")
	}
	haveReplicas(t, pods)
	// Without node 3, the partition accepts a record only if node 2 has its replica again.
	pods[2].stop()
	if offset := produce(t, connect(t, pods[0].cfg), "after the loss"); offset != 1 {
		t.Errorf("the next record has offset %d, so the first one was lost", offset)
	}
}

// TestFormattingDoesNotReplaceALink checks that the records cannot land on the disk of the link instead of its target.
func TestFormattingDoesNotReplaceALink(t *testing.T) {
	t.Parallel()
	c := managed(t, 1)[0]
	c.Data = filepath.Join(t.TempDir(), "data")
	if err := os.Symlink(t.TempDir(), c.Data); err != nil {
		t.Skip(err)
	}
	err := adapter.ServeFormatted(t.Context(), c, &pod{})
	if err == nil || !strings.Contains(err.Error(), "is a symbolic link") {
		t.Errorf("the node ends with %v", err)
	}
}

// TestAnInterruptedFirstStartGoesOn checks a new cluster in which one node has begun to take part, and the
// others were interrupted before they had stored a vote. So they look new, and there is no majority to ask.
func TestAnInterruptedFirstStartGoesOn(t *testing.T) {
	t.Parallel()
	all := managed(t, 3)
	if err := adapter.Format(t.Context(), all[2], false); err != nil {
		t.Fatal(err)
	}
	begun, err := adapter.Start(all[2], slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := begun.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	one, two := &pod{t: t, cfg: all[0]}, &pod{t: t, cfg: all[1]}
	one.start()
	one.logged("node 2 does not answer; node 3 is new") // node 2 could have the data of an old cluster
	two.start()
	activeNodes(t, admin(t, all[0]), 3)
}

// TestALostDiskIsNotANewNode checks that a node that has lost its disk does not start as a new node.
// Only the other nodes know that it is not new, so it must wait for them before it votes.
func TestALostDiskIsNotANewNode(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	pods := startPods(t)
	haveReplicas(t, pods)
	for _, p := range pods {
		p.stop()
	}
	pods[0].losesDisk()
	pods[0].start()
	pods[0].logged("node 2 does not answer; node 3 does not answer")
	pods[1].start()
	pods[0].logged("node 2 has served this cluster before, and waits for a majority; node 3 does not answer")
	pods[2].start()
	pods[0].logged("it has lost its disk")
	pods[0].logged("node is serving")
	haveReplicas(t, pods)
	if offset := produce(t, connect(t, pods[0].cfg), "after the loss"); offset != 1 {
		t.Errorf("the next record has offset %d, so the first one was lost", offset)
	}
}

// TestANodeJoinsWhenItIsAnnounced checks that a node with an empty directory joins a running cluster
// only after it was announced there with "adapter node add".
func TestANodeJoinsWhenItIsAnnounced(t *testing.T) {
	t.Parallel()
	all := managed(t, 2)
	one, two := &pod{t: t, cfg: all[0]}, &pod{t: t, cfg: all[1]}
	one.cfg.Nodes = one.cfg.Nodes[:1]
	one.cfg.FirstNodes, two.cfg.FirstNodes = []uint64{1}, []uint64{1}
	two.start()
	two.logged("no other node answers")
	one.start()
	two.logged("adapter node add --id 2 " + two.cfg.Listen)
	a := admin(t, one.cfg)
	if _, err := a.Do(t.Context(), metadata.RegisterNode{Node: 2, Address: two.cfg.Listen}); err != nil {
		t.Fatal(err)
	}
	activeNodes(t, a, 2)
}
