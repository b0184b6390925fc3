package explore

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
)

// TestOraclesAreRecorded checks that each oracle has a whole record, and that every violation in the source
// names an oracle with a record.
func TestOraclesAreRecorded(t *testing.T) {
	seen := map[string]bool{}
	for _, o := range checker.AllOracles() {
		switch {
		case o.Name == "" || seen[o.Name]:
			t.Errorf("the oracle %q has no name, or another one has the same", o.Name)
		case o.About == "":
			t.Errorf("the oracle %s does not say what it promises (checker.Oracle.About)", o.Name)
		case o.Meaning == "":
			t.Errorf("the oracle %s does not explain its violations (checker.Oracle.Meaning)", o.Name)
		}
		seen[o.Name] = true
	}
	var source strings.Builder
	for _, code := range simulatorSource(t) {
		source.WriteString(code)
	}
	named := map[string]bool{}
	for _, m := range regexp.MustCompile(`(\w+) += (?:(?:checker|runs)\.Declare\(|\w+\.\w+\n)|\bName: (\w+), About:`).FindAllStringSubmatch(source.String(), -1) {
		named[m[1]+m[2]] = true
	}
	reported := regexp.MustCompile(`\.(?:[vV]iolate|ViolateWith|Rule)\((?:(\w+)\.)?("[^"]*"|\w+),`).FindAllStringSubmatch(source.String(), -1)
	for _, m := range reported {
		if from, oracle := m[1], m[2]; !named[oracle] && from != "checker" && oracle != "oracle" {
			t.Errorf("the oracle %s has no record; declare one with checker.Declare, below checker/", oracle)
		}
	}
	if len(reported) < 20 {
		t.Errorf("only %d violations found in the source", len(reported))
	}
}

// TestPromisesNameOracles checks that the oracles exist which the packages of the engine name behind their promises.
func TestPromisesNameOracles(t *testing.T) {
	known, named := map[string]bool{}, 0
	for _, o := range checker.AllOracles() {
		known[o.Name] = true
	}
	pages, _ := filepath.Glob("../../engine/*/doc.go") // the pattern is valid
	internal, _ := filepath.Glob("../../engine/internal/*/doc.go")
	for _, name := range append(pages, internal...) {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`\[([a-z]+(?:-[a-z]+)*)\]\n`).FindAllStringSubmatch(string(text), -1) {
			if named++; !known[m[1]] {
				t.Errorf("%s names the oracle %s, which does not exist", name, m[1])
			}
		}
	}
	if named < 15 {
		t.Errorf("only %d promises name an oracle", named)
	}
}
