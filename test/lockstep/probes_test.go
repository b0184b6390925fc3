package lockstep_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestANodeWithAnEmptyDiskIsNotReadyWithoutALeader has a state with two copies, of which one is lost. The other node
// restarts meanwhile, so nobody can confirm its copy, and it does not go on by itself. Nobody can grant the first node
// a new copy then, so it serves no request. The cluster's metadata still works.
func TestANodeWithAnEmptyDiskIsNotReadyWithoutALeader(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	addresses := []string{livetest.Address(t), livetest.Address(t)}
	var configs [2]lockstep.Config
	var nodes [2]*lockstep.Node[*sum, add, string]
	for i := range configs {
		configs[i] = lockstep.Config{Dir: t.TempDir(), Node: i + 1, Nodes: addresses}
		watched(t)(&configs[i])
		nodes[i] = startAs(t, configs[i], newSum)
	}
	if _, err := nodes[0].ProposeOnce(limited(t), "", "first", add{N: 1}); err != nil {
		t.Fatal(err)
	}
	var s adapter.Status
	var answers [2]string
	if !livetest.Eventually(func() bool {
		s, _ = adapter.AskStatus(t.Context(), addresses[:1])
		answers = [2]string{page(t, configs[0], "/readyz"), page(t, configs[1], "/readyz")}
		return s.Controller != 0 && answers == [2]string{"200 ok\n", "200 ok\n"}
	}) {
		t.Fatalf("the controller is node %d, and /readyz answers %q", s.Controller, answers)
	}
	lost := 2 - s.Controller // the index of the other node
	if err := nodes[lost].Stop(limited(t)); err != nil {
		t.Fatal(err)
	}
	if err := nodes[1-lost].Stop(limited(t)); err != nil {
		t.Fatal(err)
	}
	startAs(t, configs[1-lost], newSum)
	configs[lost].Dir = t.TempDir()
	startAs(t, configs[lost], newSum)
	answer := ""
	livetest.Eventually(func() bool {
		answer = page(t, configs[lost], "/readyz")
		return strings.HasPrefix(answer, "200") || strings.Contains(answer, "state/0 has no leader")
	})
	if !strings.Contains(answer, "state/0 has no leader") {
		t.Errorf("/readyz answers %s", answer)
	}
}

// TestANodeWithoutACopyIsNotReadyWithoutALeader stops two of the three nodes that have a state. The other three nodes
// keep the metadata, but those without a copy still remember the last leader.
func TestANodeWithoutACopyIsNotReadyWithoutALeader(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	var addresses []string
	for range 5 {
		addresses = append(addresses, livetest.Address(t))
	}
	configs, nodes := map[uint64]lockstep.Config{}, map[uint64]*lockstep.Node[*sum, add, string]{}
	for id := uint64(1); id <= 5; id++ {
		cfg := lockstep.Config{Dir: t.TempDir(), Node: int(id), Nodes: addresses}
		watched(t)(&cfg)
		configs[id], nodes[id] = cfg, startAs(t, cfg, newSum)
	}
	allSay := func(text string) {
		t.Helper()
		for id := range nodes {
			if answer := ""; !livetest.Eventually(func() bool {
				answer = page(t, configs[id], "/readyz")
				return strings.Contains(answer, text)
			}) {
				t.Fatalf("node %d answers %s", id, answer)
			}
		}
	}
	if _, err := nodes[1].ProposeOnce(limited(t), "", "first", add{N: 1}); err != nil {
		t.Fatal(err)
	}
	allSay("200 ok")
	s, err := adapter.AskStatus(t.Context(), addresses)
	if err != nil {
		t.Fatal(err)
	}
	stopped := s.Partitions[0].Replicas[:2]
	for _, id := range stopped {
		noErrors(t, nodes[id].Stop(limited(t)))
		delete(nodes, id)
	}
	allSay("state/0 has no leader")
	nodes[stopped[0]] = startAs(t, configs[stopped[0]], newSum)
	allSay("200 ok")
}
