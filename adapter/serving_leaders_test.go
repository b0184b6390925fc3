package adapter_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/examples/kv/store"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// withTwoStates configures a static cluster with demo/0 on the nodes 1 and 2, and demo/1 on the nodes 2 and 3.
func withTwoStates(t *testing.T) []adapter.Config {
	t.Helper()
	all := configs(t, 3)
	for i := range all {
		all[i].NewMachine = store.NewMachine
		all[i].Topics = []adapter.TopicConfig{{Name: "demo", Partitions: 2, Replicas: 2, MinISR: 2}}
	}
	return all
}

// TestANodeOfAStaticClusterIsReadyWithoutACopy has a state on nodes that never report its leader to the first node.
func TestANodeOfAStaticClusterIsReadyWithoutACopy(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := withTwoStates(t)
	formatAll(t, all)
	nodes, _ := start(t, all)
	awaitReadiness(t, &all[0], 200, "ok")
	for range adapter.LeaderlessChecks + 2 { // enough for the node to miss a leader
		if !livetest.Eventually(nodes[0].NextLeaderCheck()) {
			t.Fatal("the node does not check for leaders")
		}
	}
	awaitReadiness(t, &all[0], 200, "ok")
	nodes[2].Kill()
	awaitReadiness(t, &all[0], 503, "demo/1 has no leader")
}

// TestANodeIsNotReadyBeforeItsStatesHaveLeaders lets the engine stop waiting for a leader before the node's checks
// have reported that there is none. That happens on a busy machine.
func TestANodeIsNotReadyBeforeItsStatesHaveLeaders(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := withTwoStates(t)
	all[1].Admin = livetest.Address(t)
	formatAll(t, all)
	nodes, _ := start(t, all[:2])
	var code int
	var body string
	livetest.Eventually(func() bool {
		nodes[1].ForgetLeaderChecks()
		code, body = get(t, "http://"+all[1].Admin+"/readyz")
		return code == 200 || strings.Contains(body, "demo/1 has no leader")
	})
	if !strings.Contains(body, "demo/1 has no leader") {
		t.Fatalf("node 2 answers %d %q, although demo/1 has no majority", code, body)
	}
	start(t, all[2:])
	awaitReadiness(t, &all[1], 200, "ok")
}
