package adapter_test

import (
	"net"
	"os"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestARemovedNodeIsNotHealthy checks that /healthz reports a removed node as not healthy, even
// if the node was down when it was removed.
func TestARemovedNodeIsNotHealthy(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 4)
	for i := range all {
		all[i].Admin = livetest.Address(t)
	}
	formatAll(t, all)
	nodes, _ := start(t, all)
	a := admin(t, all[0])
	activeNodes(t, a, 4)
	nodes[3].Kill()
	for _, id := range []uint64{3, 4} {
		if _, err := a.RemoveLost(t.Context(), env.NodeID(id), true); err != nil {
			t.Fatal(err)
		}
	}
	start(t, all[3:])
	for _, c := range all[2:] {
		var body string
		if !livetest.Eventually(func() bool {
			_, body = get(t, "http://"+c.Admin+"/healthz")
			return strings.Contains(body, "was removed from the cluster")
		}) {
			t.Errorf("node %d answers %q", c.Node, body)
		}
		if _, body = get(t, "http://"+c.Admin+"/overview"); !strings.Contains(body, "has been removed from the cluster") {
			t.Errorf("the console of node %d: %s", c.Node, body)
		}
	}
	for _, c := range all[:2] {
		if code, body := get(t, "http://"+c.Admin+"/healthz"); code != 200 {
			t.Errorf("node %d: %d %s", c.Node, code, body)
		}
	}
}

// awaitReadiness waits until /readyz of a node has the status code, and an answer that contains the
// text.
func awaitReadiness(t *testing.T, c *adapter.Config, wantCode int, want string) {
	t.Helper()
	code, body := 0, ""
	if !livetest.Eventually(func() bool {
		code, body = get(t, "http://"+c.Admin+"/readyz")
		return code == wantCode && strings.Contains(body, want)
	}) {
		t.Fatalf("node %d answers %d %q, want %d %q", c.Node, code, body, wantCode, want)
	}
	if strings.Count(body, "\n") != 1 {
		t.Errorf("the answer %q is not one line", body)
	}
}

// TestReadiness checks that /readyz reports a node as not ready while the metadata group has no
// quorum, after the node was drained, and after it was removed. /healthz must only report the removal.
func TestReadiness(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 3)
	for i := range all {
		all[i].Admin = livetest.Address(t)
	}
	formatAll(t, all)
	nodes, _ := start(t, all)
	a := admin(t, all[0])
	activeNodes(t, a, 3)
	for i := range all {
		awaitReadiness(t, &all[i], 200, "ok")
	}
	nodes[1].Kill()
	nodes[2].Kill()
	awaitReadiness(t, &all[0], 503, "the metadata group has no quorum")
	if code, body := get(t, "http://"+all[0].Admin+"/healthz"); code != 200 {
		t.Errorf("without a quorum, healthz is %d %q", code, body)
	}
	start(t, all[1:])
	for i := range all {
		awaitReadiness(t, &all[i], 200, "ok")
	}
	if _, err := a.Do(t.Context(), metadata.DrainNode{Node: 3}); err != nil {
		t.Fatal(err)
	}
	awaitReadiness(t, &all[2], 503, "draining")
	if code, body := get(t, "http://"+all[2].Admin+"/healthz"); code != 200 {
		t.Errorf("healthz of the draining node is %d %q", code, body)
	}
	if _, err := a.Do(t.Context(), metadata.RemoveNode{Node: 3}); err != nil {
		t.Fatal(err)
	}
	awaitReadiness(t, &all[2], 503, "was removed from the cluster")
	awaitReadiness(t, &all[0], 200, "ok")
}

// TestANodeThatHasNotRecoveredIsNotReady checks that /readyz reports a node as not ready if its
// recovery has not succeeded. The recovery of this node ends with an error, because its directory
// is not formatted.
func TestANodeThatHasNotRecoveredIsNotReady(t *testing.T) {
	all := configs(t, 1)
	if err := os.Mkdir(all[0].Data, 0o700); err != nil {
		t.Fatal(err)
	}
	n, err := adapter.Start(all[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	if err := <-n.Failed(); err == nil {
		t.Fatal("a directory that is not formatted was accepted")
	}
	awaitReadiness(t, &all[0], 503, "still recovering")
}

// TestAReadyNodeAcceptsKafkaClients checks that /readyz does not send Kafka clients to a closed port. The
// other nodes of this cluster are down, so the node opens the port some time after its recovery.
func TestAReadyNodeAcceptsKafkaClients(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := configs(t, 3)
	all[0].Kafka, all[0].Admin = livetest.Address(t), livetest.Address(t)
	formatAll(t, all[:1])
	n, err := adapter.Start(all[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	awaitReadiness(t, &all[0], 503, "the node waits until its replicas have caught up: ")
	awaitReadiness(t, &all[0], 200, "ok")
	c, err := net.Dial("tcp", all[0].Kafka)
	if err != nil {
		t.Fatal("the node is ready, but not for Kafka clients: ", err)
	}
	_ = c.Close()
}
