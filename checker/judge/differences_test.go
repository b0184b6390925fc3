package judge

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestUnreportedSnapshotEndsAConflict checks that a snapshot replaces the history of a replica, even if the process
// ends before it reports the installation. A snapshot that was only fetched replaces nothing.
func TestUnreportedSnapshotEndsAConflict(t *testing.T) {
	for _, installed := range []bool{false, true} {
		c, _ := withoutNodes(schedule.Defaults(1))
		g := c.Groups[0]
		g.MayDiffer = true
		tell := func(host int, e env.Event) {
			e.Replica = env.ReplicaID(host + 1)
			c.Differences.Follow(&view.Process{Host: c.Hosts[host], Node: view.NodeOf(&engine.Node{})}, g, &e)
		}
		tell(0, env.Event{Kind: env.EventApply, Index: 1, Term: 2, Offset: 1})
		tell(1, env.Event{Kind: env.EventApply, Index: 1, Term: 1, Offset: 1})
		tell(1, env.Event{Kind: env.EventSnapshotStaged, Index: 5})
		recovered := env.Event{Kind: env.EventRecovered, First: 1, Last: 1}
		if installed {
			recovered = env.Event{Kind: env.EventRecovered, Index: 5, First: 6, Last: 5}
		}
		tell(1, recovered)
		if got := c.Differences.Conflict(g, c.Hosts[1], c.Hosts[0]); got == installed {
			t.Errorf("installed: %t, conflict: %t", installed, got)
		}
	}
}
