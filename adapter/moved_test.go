package adapter_test

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestAllAddressesChangeAtOnce checks that a cluster works after all its nodes have moved to new
// addresses at the same time. The configurations contain the new addresses, but the replicated
// state still contains the old ones. One node joined later, so the configurations of the first
// nodes do not contain it.
func TestAllAddressesChangeAtOnce(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 4)
	for i := range all {
		all[i].FirstNodes = all[i].FirstNodes[:3]
	}
	for i := range 3 {
		all[i].Nodes = slices.Clone(all[i].Nodes[:3])
	}
	formatAll(t, all[:3])
	_, stop := start(t, all[:3])
	a := admin(t, all[0])
	activeNodes(t, a, 3)
	if _, err := a.Do(t.Context(), metadata.RegisterNode{Node: 4, Address: all[3].Listen}); err != nil {
		t.Fatal(err)
	}
	formatAll(t, all[3:])
	_, stopLast := start(t, all[3:])
	activeNodes(t, a, 4)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Placement: [][]env.NodeID{{4, 1, 2}}}); err != nil {
		t.Fatal(err)
	}
	c := connect(t, all[0])
	produce(t, c, "before")
	stopLast()
	stop()

	moved := map[string]string{}
	for i := range all {
		moved[all[i].Listen] = livetest.Address(t)
	}
	for i := range all {
		all[i].Listen = moved[all[i].Listen]
		all[i].Nodes = slices.Clone(all[i].Nodes)
		for k := range all[i].Nodes {
			all[i].Nodes[k].Address = moved[all[i].Nodes[k].Address]
		}
	}
	start(t, all)
	if _, err := adapter.NewAdmin(t.Context(), []string{all[0].Listen}); err != nil {
		t.Fatal(err)
	}
	var s adapter.Status
	var err error
	if !livetest.Eventually(func() bool {
		s, err = adapter.AskStatus(t.Context(), []string{all[0].Listen})
		return err == nil && len(s.Nodes) == 4 && len(s.Partitions) == 1 && len(s.Partitions[0].ISR) == 3 &&
			!slices.ContainsFunc(s.Nodes, func(n adapter.NodeStatus) bool { return !n.Ready })
	}) {
		t.Fatalf("the nodes have not found each other: %+v, %v", s, err)
	}
	c = connect(t, all[0])
	produce(t, c, "after")
	if got := readAll(t, c); !slices.Equal(got, []string{"before", "after"}) {
		t.Errorf("the topic contains %q", got)
	}
}
