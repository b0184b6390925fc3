package adapter_test

import (
	"context"
	"io"
	"regexp"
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

// grownFromOne returns a cluster that has grown to three nodes. Node 1 has lost its disk, and lists only itself.
func grownFromOne(t *testing.T) []*pod {
	t.Helper()
	var pods []*pod
	for _, c := range managed(t, 3) {
		c.FirstNodes = []uint64{1}
		pods = append(pods, &pod{t: t, cfg: c})
	}
	first := pods[0]
	first.cfg.Nodes = first.cfg.Nodes[:1]
	first.start()
	first.logged("node is serving")
	a := admin(t, first.cfg)
	for _, p := range pods[1:] {
		announce := metadata.RegisterNode{Node: env.NodeID(p.cfg.Node), Address: p.cfg.Listen}
		if _, err := a.Do(t.Context(), announce); err != nil {
			t.Fatal(err)
		}
		p.start()
	}
	activeNodes(t, a, 3)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: 1, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	haveReplicas(t, pods)
	allVote := regexp.MustCompile(`group=1 .*voters="\[\d \d \d\]" outgoing=\[\]`)
	if !livetest.Eventually(func() bool {
		first.mu.Lock()
		defer first.mu.Unlock()
		return allVote.Match(first.log.Bytes())
	}) {
		t.Fatal("the new nodes get no vote in the metadata group")
	}
	first.stop()
	first.losesDisk()
	return pods
}

// begunBesideItsOwn is like grownFromOne, but node 1 has begun an empty cluster while the others were down. All nodes
// are stopped.
func begunBesideItsOwn(t *testing.T) []*pod {
	t.Helper()
	pods := grownFromOne(t)
	pods[1].stop()
	pods[2].stop()
	pods[0].start()
	pods[0].logged("node is serving")
	pods[0].stop()
	return pods
}

// endsAsClaimed runs a node until it ends, and checks that it says how to join the other cluster.
func endsAsClaimed(t *testing.T, serve func(context.Context, adapter.Config, io.Writer) error, p *pod) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := serve(ctx, p.cfg, p); err == nil || !strings.Contains(err.Error(), "list all nodes of the other") {
		t.Fatalf("the node ends with %v", err)
	}
}

func TestALoneNodeBeginsNoClusterBesideItsOwn(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	pods := grownFromOne(t)
	endsAsClaimed(t, adapter.ServeFormatted, pods[0])

	pods[0].cfg.Nodes = pods[1].cfg.Nodes
	pods[0].start()
	haveReplicas(t, pods)
}

func TestAClusterThatALoneNodeHasBegunEndsForGood(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	pods := begunBesideItsOwn(t)
	lone := pods[0]

	pods[1].start()
	endsAsClaimed(t, adapter.Serve, lone)
	pods[1].stop()
	endsAsClaimed(t, adapter.Serve, lone)

	lone.cfg.Nodes = pods[1].cfg.Nodes
	endsAsClaimed(t, adapter.ServeFormatted, lone) // it may have acknowledged records, so its directory stays
}

// TestARecoveredNodeDoesNotEndWhenALostOneCalls recovers a directory that has never known the caller, like a backup
// from before the cluster grew.
func TestARecoveredNodeDoesNotEndWhenALostOneCalls(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	pods := begunBesideItsOwn(t)
	lone := pods[0]
	if err := adapter.Recover(t.Context(), lone.cfg, func(engine.Remains) error { return nil }); err != nil {
		t.Fatal(err)
	}

	pods[1].start()
	lone.start()
	lone.logged("node 2 is not a node of this cluster")
	topic := metadata.CreateTopic{Name: "later", Partitions: 1, Factor: 1}
	if err := admin(t, lone.cfg).CreateTopic(t.Context(), topic); err != nil {
		t.Fatal(err)
	}
}

// TestAWrongAddressEndsNoLoneNode runs two clusters with the same id. The configuration of one lists the only node of
// the other, which has never been its member.
func TestAWrongAddressEndsNoLoneNode(t *testing.T) {
	t.Parallel()
	all := everyNodeFirst(t)
	formatAll(t, all[:1])
	start(t, all[:1])
	lone := &pod{t: t, cfg: all[1]}
	lone.cfg.Nodes = lone.cfg.Nodes[1:2]
	lone.start()
	lone.logged("node 1 is not a node of this cluster")
	topic := metadata.CreateTopic{Name: "later", Partitions: 1, Factor: 1}
	if err := admin(t, lone.cfg).CreateTopic(t.Context(), topic); err != nil {
		t.Fatal(err)
	}
}
