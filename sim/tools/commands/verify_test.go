package commands_test

import (
	"os"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestKeepAndVerify(t *testing.T) {
	t.Chdir(t.TempDir())
	r := registry
	sim := func(args string, code int, says string) string {
		t.Helper()
		var out strings.Builder
		if got := commands.Run(t.Context(), r, strings.Fields(args), nil, &out, &out); got != code || !strings.Contains(out.String(), says) {
			t.Fatalf("sim %s: exit code %d, want %d and %q:\n%s", args, got, code, says, &out)
		}
		return out.String()
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	sim("verify", sweep.ExitBadInput, "sim.failures: no such file or folder")
	sim("verify --bisect", 125, "no such")
	must(os.Mkdir("sim.failures", 0o755))
	sim("verify --junit junit.xml", sweep.ExitNothingProven, "has no schedule")
	if xml, err := os.ReadFile("junit.xml"); !strings.Contains(string(xml), `<failure type="nothing proven"`) {
		t.Errorf("JUnit: %v\n%s", err, xml)
	}

	sim("keep 1", sweep.ExitBadInput, "sweep first")
	sim("keep --seed 1", sweep.ExitBadInput, "while the programs have the bug")
	sim("sweep --seeds 1..2 --scenario crashes --shrink 0%", sweep.ExitViolated, "1 cause")
	sim("keep 1 --name ../x", sweep.ExitBadInput, "--name")
	sim("keep 1", sweep.ExitPassed, "got-after.json: with the bug")
	sim("verify --worker-memory 1", sweep.ExitBadInput, "from 64")
	sim("keep all --worker-memory 4096", sweep.ExitPassed, "got-after-2.json")
	sim("verify --bisect", sweep.ExitViolated, "FAIL passed=0 failed=2")

	refused := crashInEvenSeeds(2)
	refused.Settings = map[string]string{"removed": "yes"}
	must(os.WriteFile("refused.json", refused.JSON(), 0o600))
	sim("verify refused.json sim.failures", sweep.ExitViolated, "failed=2 unproven=1")

	must(os.WriteFile("pauses.json", crashInEvenSeeds(1).JSON(), 0o600))
	one := sim("verify pauses.json --workers 1", sweep.ExitPassed, "not measured")
	if three := sim("verify pauses.json --workers 3", sweep.ExitPassed, ""); one != three {
		t.Errorf("the answer depends on the workers:\n%s%s", one, three)
	}

	r.Known = known.List{{Name: "forgets", Pattern: known.Pattern{Oracle: "counts-up"}}}
	sim("verify", sweep.ExitViolated, "known as forgets")
	reworded := crashInEvenSeeds(2)
	reworded.Failure.Oracle = "counts-up"
	reworded.Failure.Message = "received # after #"
	must(os.WriteFile("reworded.json", reworded.JSON(), 0o600))
	sim("verify reworded.json", sweep.ExitViolated, "known as forgets")
	must(os.WriteFile("unrecorded.json", crashInEvenSeeds(2).JSON(), 0o600))
	sim("verify unrecorded.json", sweep.ExitNothingProven, "the known failure forgets")

	must(os.WriteFile("sim.failures/cut.JSON", []byte("{"), 0o600))
	sim("verify", sweep.ExitBadInput, "cut.JSON")
}
