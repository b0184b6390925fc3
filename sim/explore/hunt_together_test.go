//go:build unix

package explore

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/processes"
)

// flawedWorker fails at seed 3 with bug A or E, at seed 5 with bug F, at seed 2 only if it has both B and C, and
// at seed 9 in any case.
const flawedWorker = `#!/bin/sh
echo '{"worker":1}'
while read -r request; do
  seed=${request#*'"seed":'}
  case "${seed%%[!0-9]*} $LOCKSTEP_PLANTED_BUG" in
    "3 "*[AE]* | "5 "*F* | "2 "*B*C* | "9 "*) echo '{"outcome":{"violations":[{"oracle":"crash"}]}}' ;;
    *) echo '{"outcome":{"passed":true}}' ;;
  esac
done
`

func TestBugsThatAreOnTogetherCountOnlyAlone(t *testing.T) {
	worker := filepath.Join(t.TempDir(), "worker")
	if err := processes.WriteProgram(worker, []byte(flawedWorker)); err != nil {
		t.Fatal(err)
	}
	var mutants []Mutant
	for _, id := range "ABCDEF" {
		mutants = append(mutants, Mutant{ID: string(id), Oracle: AnyOracle, Scenario: "mixed"})
	}
	h := Hunt{Seeds: 8, Pool: Pool{Budget: DefaultBudget()}}
	got, err := h.searchTogether(t.Context(), mutants, worker)
	if err != nil {
		t.Fatal(err)
	}
	for id, seed := range map[string]uint64{"A": 3, "B": 0, "C": 0, "D": 0, "E": 3, "F": 5} {
		c := got[id]
		if c == nil || c.ID != id || c.Found != (seed > 0) || c.Seed != seed || !c.Found && c.Seeds != h.Seeds {
			t.Errorf("%s: %+v, want seed %d", id, c, seed)
		}
	}
	h.Seeds = 9
	if _, err := h.searchTogether(t.Context(), mutants, worker); err == nil || !strings.Contains(err.Error(), "seed 9 of mixed fails without") {
		t.Errorf("a seed that always fails gives the error %v", err)
	}
}

func TestBugsInOneFunctionAreNotOnTogether(t *testing.T) {
	chosen, rest := apart([]Mutant{{ID: "A"}, {ID: "B"}, {ID: "C"}}, map[string][]string{"A": {"f"}, "B": {"g", "f"}, "C": {"g"}})
	if combined(chosen).ID != "A,C" || combined(rest).ID != "B" {
		t.Errorf("first %v, then %v", chosen, rest)
	}
}

func TestEachScenarioHasItsOwnSearchOfBugsTogether(t *testing.T) {
	worker := filepath.Join(t.TempDir(), "worker")
	if err := processes.WriteProgram(worker, []byte(flawedWorker)); err != nil {
		t.Fatal(err)
	}
	mutants := []Mutant{
		{ID: "A", Oracle: AnyOracle, Scenario: "mixed"},
		{ID: "F", Oracle: AnyOracle, Scenario: "transactions"},
	}
	h := Hunt{Seeds: 8, Together: true, Pool: Pool{Budget: DefaultBudget()}}
	got, err := h.together(t.Context(), mutants, together{binary: worker, ids: []string{"A", "F"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		if c := got[m.ID]; c == nil || !c.Found || c.Scenario != m.Scenario {
			t.Errorf("%s: %+v, want it found in %s", m.ID, c, m.Scenario)
		}
	}
}
