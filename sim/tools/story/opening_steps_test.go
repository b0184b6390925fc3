package story

import (
	"testing"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

func TestAStoryWithTwoFaultsAtSteps(t *testing.T) {
	faults := []*runs.Strike{
		{Kind: schedule.Crash, AtNs: 1e9, Nodes: []uint64{1}, Step: &timeline.Step{From: "db", What: "rename a to b", Site: "db.go:1"}},
		{Kind: schedule.Clog, AtNs: 2e9, Nodes: []uint64{1}, Step: &timeline.Step{From: "db", To: "app", What: "close"}, Text: `delay of "db → app: close"`},
	}
	r := Recorder{messages: []Message{{From: netmodel.ClientBase, To: 1, ArriveNs: 4e9, Text: "PING"}}}
	s := r.Story(&runs.Result{
		Names: timeline.Names{Machines: []string{"db"}, Clients: []string{"app"}}, Strikes: faults,
		Timeline: []timeline.Mark{{AtNs: 1e9, Node: 1, Kind: timeline.MarkFile, Text: "renames a to b"}},
	})
	if s.Events[0].Mark == nil {
		t.Error("the crash precedes the rename that it has waited for")
	}
	if got := s.listFaults(faults); got != `crash of db at "rename a to b", at 1.000000s; delay of "db → app: close", at 2.000000s` {
		t.Error(got)
	}
	if got := s.during(3e9, 5e9); got != ", when a message of app reaches db (PING)" {
		t.Error(got)
	}
}
