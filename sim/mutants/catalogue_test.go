package mutants

import (
	"strings"
	"testing"
)

// TestPlantedBugsMatchTheSource checks that the patch of every planted bug applies to the source,
// including those of the example in docs/replicate/state-machines.md. The command "sim mutants" checks whether the
// bugs are found.
func TestPlantedBugsMatchTheSource(t *testing.T) {
	source := &tree{module: &Module{Dir: "../.."}}
	for dir, fewest := range map[string]int{"../../scenarios/mutants": 98, "../../examples/kv/mutants": 4} {
		mutants, err := LoadMutants(dir)
		if err != nil {
			t.Fatal(err)
		}
		for i := range mutants {
			if _, err := source.patched(t.Context(), &mutants[i]); err != nil {
				t.Errorf("%s: %v", mutants[i].File, err)
			}
		}
		if len(mutants) < fewest {
			t.Errorf("%s: %d planted bugs; were some lost?", dir, len(mutants))
		}
	}
}

// TestErrorNamesThePatchThatDoesNotMatch checks the error for a patch that does not match the code. It
// must name the source file, so that the patch can be corrected.
func TestErrorNamesThePatchThatDoesNotMatch(t *testing.T) {
	m, err := ParseMutant([]byte("# id: X\n# about: x\n# oracle: crash\n# scenario: mixed\n--- a/doc.go\n+++ b/doc.go\n@@ -1,1 +1,1 @@\n-no such line\n+another\n"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = (&tree{module: &Module{Dir: "../.."}}).patched(t.Context(), &m)
	if err == nil || !strings.Contains(err.Error(), "doc.go") {
		t.Fatalf("error %v; want one that names doc.go", err)
	}
}
