package schedule

import (
	"testing"
	"time"
)

func TestFaultsAreDescribed(t *testing.T) {
	for want, f := range map[string]Fault{
		"power loss of nodes 1 2, all unsynced writes lost, for 1.9s":                {Kind: PowerLoss, Mode: "all", ForNs: 1_899_999_999},
		"crash of nodes 1 2, 245µs after a write, for 105ms":                         {Kind: Crash, On: OnWrite, DelayNs: 244_840, ForNs: 104_722_192},
		"failure of the next sync of nodes 1 2, if there is one within 3s":           {Kind: FailSync, ForNs: int64(3 * time.Second)},
		"jump of the wall clock of nodes 1 2 by -2.5s":                               {Kind: WallJump, LatencyNs: -2_500_400_000},
		"degraded links of nodes 1 2, 47.7ms slower, 2.5% lost, 1% twice, for 3.31s": {Kind: Degrade, LatencyNs: 47_666_143, LossPPM: 25_000, DuplicatePPM: 10_000, ForNs: 3_310_867_449},
	} {
		if got := Text(&f, "nodes 1 2"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	f := Fault{Kind: Pause, Role: RoleLeader, ForNs: 1}
	if got := Text(&f, "node 3"); got != "pause of node 3 (leader), for 1ns" {
		t.Error(got)
	}
	f.Nodes = []uint64{3} // the role has no effect
	if got := Text(&f, "node 3"); got != "pause of node 3, for 1ns" {
		t.Error(got)
	}
}
