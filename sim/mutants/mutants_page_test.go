package mutants

import (
	"bytes"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the tables of scenarios/mutants/README.md")

// TestTheMutantsPageListsAllPatches checks that the table in scenarios/mutants/README.md matches
// scenarios/mutants. To update the table: go test ./sim/mutants -run MutantsPage -update
func TestTheMutantsPageListsAllPatches(t *testing.T) {
	const file = "../../scenarios/mutants/README.md"
	mutants, err := LoadMutants("../../scenarios/mutants")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want := MutantsPage(page, mutants, nil)
	if *update {
		err = os.WriteFile(file, want, 0o644)
	}
	if err != nil || !*update && !bytes.Equal(page, want) {
		t.Errorf("scenarios/mutants/README.md is out of date (%v): run go test ./sim/mutants -run MutantsPage -update",
			err)
	}
}

func TestMutantsPageKeepsOtherResults(t *testing.T) {
	mutants := []Mutant{
		{ID: "A", About: "a | b", Oracle: "durability", Scenario: "mixed"},
		{ID: "B", About: "b", Oracle: "crash", Scenario: "mixed"},
		{ID: "C", About: "c", Oracle: "crash", Scenario: "mixed"},
	}
	page := MutantsPage(nil, mutants, []*Catch{{ID: "A", Found: true, Seed: 7}, {ID: "B", Seeds: 500}})
	page = append(page, "\nMore text.\n"...)
	got := string(MutantsPage(page, mutants, []*Catch{{ID: "C", Found: true, Seed: 9}}))
	if again := string(MutantsPage([]byte(strings.ReplaceAll(got, "\n", "\r\n")), mutants, nil)); again != got {
		t.Errorf("a page whose lines end with CRLF becomes\n%s", again)
	}
	const want = "# Planted bugs\n\n" + mutantsHead +
		"| A | a \\| b | durability | mixed | 7 |\n" +
		"| B | b | crash | mixed | not found in 500 |\n" +
		"| C | c | crash | mixed | 9 |\n" +
		"\nMore text.\n"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestKnownSeeds(t *testing.T) {
	const page = "# Planted bugs\n\n" + mutantsHead +
		"| A | a \\| b | durability | mixed | 7 |\n" +
		"| B | b | crash | mixed | not found in 500 |\n" +
		"\n| C | another table | x | y | 3 |\n"
	want := map[string]uint64{"A": 7}
	for name, page := range map[string]string{"lines that end with LF": page, "lines that end with CRLF": strings.ReplaceAll(page, "\n", "\r\n")} {
		if got := KnownSeeds([]byte(page)); !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
	if got := KnownSeeds([]byte("no table")); len(got) != 0 {
		t.Errorf("a page without a table has %v", got)
	}
}

// TestPagesNameNoSeedOfAPlantedBug checks the commands in the documentation that use a saved simulator with a
// planted bug. The seed that finds the bug changes with the simulator, so it must be the one that "sim mutants" prints.
func TestPagesNameNoSeedOfAPlantedBug(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatal(pages, err)
	}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		if command := regexp.MustCompile(`out/\w+ \w+ --seed \d+`).Find(text); command != nil {
			t.Errorf("%s: %s", page, command)
		}
	}
}
