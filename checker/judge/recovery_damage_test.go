package judge

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestOnlyCopyOnLostMachine checks that an unreplicated log must be readable at the end of a run, unless its machine
// is lost.
func TestOnlyCopyOnLostMachine(t *testing.T) {
	c, w := withoutNodes(schedule.Defaults(1))
	g := c.Groups[0]
	g.Unreplicated = &view.UnreplicatedLog{}
	g.Members = []*view.Replica{{Group: g, ID: 1, Host: c.Hosts[0]}}
	if c.Recovery.Unreadable(g) {
		t.Error("a log on an intact machine need not be read")
	}
	w.Scheduler.Run(int64(time.Second))
	w.Machines[0].Lose()
	if !c.Recovery.Unreadable(g) {
		t.Error("a log on a lost machine must be read")
	}
}
