package steps

import (
	"testing"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

func TestNamesThatGrowMakeOneStep(t *testing.T) {
	for name, want := range map[string]string{
		"x.bac.bac.bac": "x.bac", "x~~": "x~", "x.tmp.old.tmp.old": "x.tmp.old", "x.bac": "x.bac", "all.ll": "all.ll",
	} {
		if got := withoutRepeats(name); got != want {
			t.Errorf("%s counts as %s, want %s", name, got, want)
		}
	}
}

func TestAWriteIncludesGrowing(t *testing.T) {
	grow := timeline.Step{From: "db", What: "grow *.db"}
	write := timeline.Step{From: "db", What: "write *.db"}
	if !parsePattern("db: write *.db").names(grow) || parsePattern("db: grow *.db").names(write) {
		t.Error("a fault that waits for a write must also begin where the file grows, but not the other way round")
	}
}
