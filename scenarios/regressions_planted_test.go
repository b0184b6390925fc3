package scenarios_test

import (
	"flag"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/enginetools"
	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// TestRegressionsNamePlantedBugs checks that the planted bugs in the tables of schedules exist, and that each patch
// beside the schedules is used and matches the source.
func TestRegressionsNamePlantedBugs(t *testing.T) {
	named := namedBugs(t)
	for _, m := range loadBugs(t, engineBugs) {
		if !slices.ContainsFunc(named, func(o explore.Mutant) bool { return o.File == m.File }) {
			t.Errorf("no schedule names %s as its proof", m.File)
		}
		if err := applies(m.File); err != nil {
			t.Errorf("%s: %v; write the same bug into the new code", m.File, err)
		}
	}
}

const mostNeighbours = 100

// TestRegressionsFindTheirBugs checks that each schedule still fails if the bug that it names is planted. All bugs are in
// one build. As in sim verify, the neighbours of a schedule run only if it passes.
func TestRegressionsFindTheirBugs(t *testing.T) {
	shorttest.OnlyLong(t, "it builds the simulator")
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	hunt := explore.Hunt{
		Module: &explore.Module{Dir: root, Main: "./scenarios/testdata/regressions"}, Seeds: 1 + mostNeighbours,
		Pool: explore.Pool{Workers: runtime.GOMAXPROCS(0), Budget: explore.DefaultBudget()},
	}
	update := flag.Lookup("update").Value.String() == "true"
	if update {
		hunt.Seeds = math.MaxInt32
		hunt.Time = 3 * time.Minute
	}
	for c, err := range hunt.Each(t.Context(), namedBugs(t), t.TempDir()) {
		switch {
		case err != nil:
			t.Fatal(err)
		case !c.Found:
			t.Errorf("%s does not reach its bug any more: with %s planted, the oracle %s reports nothing (runs: %d, other oracles: %v).\n"+
				"Run this test with -update, which searches longer. If that fails too, follow %q in regressions/README.md.",
				c.Scenario, c.ID, c.Oracle, c.Seeds, c.Fired, "When a schedule does not reach its bug any more")
		case c.Seed > 1:
			verifyFixed(t, c, update)
		}
	}
}

// verifyFixed checks that today's engine passes the neighbours up to the one that has found a planted bug. With update,
// that one replaces the schedule, so that TestRegressions reaches the bug in its single run.
func verifyFixed(t *testing.T, c *explore.Catch, update bool) {
	t.Helper()
	saved := readSaved(t, c.Scenario)
	saved.Failure = core.FailureOf(core.Violation{Oracle: c.By, Message: c.Message})
	verify := core.Verify{Registry: enginetools.Registry(explore.Standard()).Core(), Runs: int(c.Seed - 1)}
	t.Logf("%s finds its bug with neighbour %d: %s", c.Scenario, verify.Runs, c.Message)
	switch v, err := verify.Run(t.Context(), saved); {
	case err != nil:
		t.Fatal(err)
	case v.Answer == core.StillFails:
		t.Errorf("%s, without a planted bug, %v\n%s", c.Scenario, v, v.Fresh.JSON())
	case update:
		if err := core.WriteBytes(c.Scenario, verify.Registry.Around(saved).Neighbour(verify.Runs-1).JSON()); err != nil {
			t.Fatal(err)
		}
	}
}

// namedBugs returns the planted bugs that the schedules name. The scenario of each is the file of its schedule, which
// the program in testdata/regressions knows as a scenario.
func namedBugs(t *testing.T) (named []explore.Mutant) {
	t.Helper()
	known := loadBugs(t, engineBugs, "mutants")
	for _, r := range allRegressions(t) {
		for _, id := range r.bugs {
			i := slices.IndexFunc(known, func(m explore.Mutant) bool { return m.ID == id })
			if i < 0 {
				t.Errorf("%s: no patch beside the schedules or in the folder mutants has the id %s", r.file, id)
				continue
			}
			m := known[i]
			m.Scenario = r.file
			named = append(named, m)
		}
	}
	return named
}

func loadBugs(t *testing.T, dirs ...string) (all []explore.Mutant) {
	t.Helper()
	for _, dir := range dirs {
		bugs, err := explore.LoadMutants(dir)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, bugs...)
	}
	return all
}

// applies returns an error if a patch does not match the source.
func applies(patch string) error {
	b, err := os.ReadFile(patch)
	if err != nil {
		return err
	}
	_, files, err := explore.ParsePatch(b)
	if err != nil {
		return err
	}
	for _, f := range files {
		source, err := os.ReadFile(filepath.Join("..", f.Path))
		if err != nil {
			return err
		}
		if _, err := f.Apply(source); err != nil {
			return err
		}
	}
	return nil
}
