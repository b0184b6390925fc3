//go:build linux && (amd64 || arm64)

package whole

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

func TestFaultsStrikeAtPlaces(t *testing.T) {
	c := cluster(program(t, endCases, "seldom"))
	// The places are the write of the journal, the creation of the state, and its write.
	full := schedule.Fault{Kind: schedule.FullDisk, Nodes: []uint64{1}, AtNs: 15e8, ForNs: 1e6, On: schedule.OnCall, Nth: 3}
	counted := simulate(t, c, 1, 4*time.Second, full)
	if got := printed(counted, "server"); !strings.Contains(got, "saving state 2000\nnot saved") || strings.Count(got, "not saved") != 1 {
		t.Fatalf("the disk was not full for just the second state:\n%s", got)
	}
	full.Nth, full.Where = 0, counted.Wheres[0]
	if named := simulate(t, c, 1, 4*time.Second, full); !strings.HasPrefix(full.Where, "ends/main.go:") || named.Hash != counted.Hash || len(named.Missed) > 0 {
		t.Errorf("the run differs with the place %q by name; %q", full.Where, named.Missed)
	}

	crash := schedule.Fault{Kind: schedule.Crash, Nodes: []uint64{1}, ForNs: 1e6, On: schedule.OnLog, Where: "saving state", Nth: 2}
	r := simulate(t, c, 1, 4*time.Second, crash)
	if got := printed(r, "server"); !strings.HasPrefix(got, "saving state 1000\nsaving state 2000\n") || strings.Contains(got, "3000") {
		t.Errorf("the crash was not after the second line:\n%s", got)
	}
	if text := r.Strikes[0].Text; !strings.Contains(text, `right after the line "saving state #"`) {
		t.Error(text)
	}
}
