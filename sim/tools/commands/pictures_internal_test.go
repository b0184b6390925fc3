package commands

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// TestLinearizabilityPictures checks the pictures of a run in which a client read outdated offsets.
// There must be exactly one picture, which shows the partition. This must be so for the run itself,
// and for the history of its operations. Violations of other oracles must have no picture.
func TestLinearizabilityPictures(t *testing.T) {
	shorttest.Skip(t)
	r := &explore.Registry{Scenarios: scenarios.All()}
	s, err := r.Schedule(explore.Job{Scenario: "lease-beyond-drift", Seed: 3})
	if err != nil {
		t.Fatal(err)
	}
	run, _, err := r.Tools().Watch(s, explore.Recording{})
	if err != nil {
		t.Fatal(err)
	}
	h := &checker.History{Groups: run.Groups, Ops: run.Ops, Logs: run.Logs}
	found := checker.Check(h, checker.Options{}).Violations
	if len(found) == 0 {
		t.Fatal("no violation")
	}
	run.Violations = found // the run has them in Expected instead, because the scenario requires them
	for _, s := range []*story.Story{run, enginestory.FromHistory(h, found)} {
		pictures, err := linearizability(s)
		if err != nil {
			t.Fatal(err)
		}
		if len(pictures) != 1 || pictures[0].Title != "Linearizability of log/0" {
			t.Fatalf("%d pictures", len(pictures))
		}
		if html := pictures[0].HTML; !strings.Contains(html, "said that the log ends at offset") || len(html) > 1<<20 {
			t.Errorf("a page of %d bytes", len(html))
		}
	}
	found = []checker.Violation{checker.Violation{Oracle: checker.LostWrite}.WithOps(found[0].Ops()[0]), {Oracle: checker.Linearizability, Message: "of another state machine"}}
	if pictures, err := linearizability(enginestory.FromHistory(h, found)); len(pictures) != 0 || err != nil {
		t.Errorf("%d pictures, %v", len(pictures), err)
	}
}
