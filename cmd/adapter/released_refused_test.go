package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/announce"
)

// TestReleasedNodesThatAreTooOldAreRefused upgrades one node of a cluster that has skipped a release. Both sides must
// say what to do, the old nodes must go on without the new one, and following the advice must lose nothing.
func TestReleasedNodesThatAreTooOldAreRefused(t *testing.T) {
	onlyLive(t)
	for _, release := range []string{firstRelease, releases[len(releases)-2]} {
		t.Run(release, func(t *testing.T) { refuseOldNodes(t, released(t, release)) })
	}
}

func refuseOldNodes(t *testing.T, binary string) {
	nodes := releasedCluster(t, binary, true)
	releasedCommand(t, nodes[0], binary, "topic create text --partitions 2 --replicas 3")
	releasedCommand(t, nodes[0], binary, "topic create alone --partitions 3 --unreplicated")
	d := &releasedData{t: t, binary: binary, nodes: nodes}
	d.write()
	before := d.replicas()

	early := nodes[2]
	stop(t, early)
	early.Program = program(t)
	startAgain(t, early)
	for _, old := range nodes[:2] {
		advice := fmt.Sprintf(
			"node %d runs a release before %s, which is too old to work beside node 3: stop all nodes",
			old.Config.Node, announce.PreviousRelease)
		if !livetest.Eventually(func() bool { return strings.Contains(nodes.Output(), "by the peer: "+advice) }) {
			t.Fatalf("node %d does not log that it is refused:\n%s", old.Config.Node, nodes.Output())
		}
	}
	if !strings.Contains(nodes.Output(), `msg="refused a peer"`) {
		t.Errorf("node 3 does not log the refusal:\n%s", nodes.Output())
	}
	c := d.connect()
	d.produce(c, releasedPartitions[0], 0, false)
	awaitStatus(t, nodes[0].Config.Listen, "in sync without node 3", func(s *adapter.Status) bool {
		return slices.ContainsFunc(s.Partitions, func(p adapter.PartitionStatus) bool {
			return p.Topic == "text" && p.Partition == 0 && p.Leader != 3 && len(p.ISR) == 2
		})
	})

	replaceNodes(t, nodes, "stopped")
	if after := d.replicas(); !slices.Equal(before, after) {
		t.Errorf("the replicas were\n%s\nand are\n%s", strings.Join(before, "\n"), strings.Join(after, "\n"))
	}
	d.check()
}
