package explore

import (
	"bytes"
	"fmt"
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
	own, _ := filepath.Glob("../../internal/*/*.go") // the patterns are valid
	machines, _ := filepath.Glob("../cluster/*.go")
	for _, name := range append(own, machines...) {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "_test.go") {
			source.Write(text)
		}
	}
	named := map[string]bool{}
	for _, m := range regexp.MustCompile(`(\w+) += (?:checker\.Declare\(|oracles\.\w+\n)|\bName: (\w+), About:`).FindAllStringSubmatch(source.String(), -1) {
		named[m[1]+m[2]] = true
	}
	reported := regexp.MustCompile(`\.(?:[vV]iolate|violateWith|rule)\((?:(\w+)\.)?("[^"]*"|\w+),`).FindAllStringSubmatch(source.String(), -1)
	for _, m := range reported {
		if from, oracle := m[1], m[2]; !named[oracle] && from != "checker" && oracle != "oracle" {
			t.Errorf("the oracle %s has no record; declare one with checker.Declare, beside its check", oracle)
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

// TestTheOraclesPageListsAllOracles checks that docs/oracles.md is made from the records. To write it:
// go test ./sim/explore -run OraclesPage -update
func TestTheOraclesPageListsAllOracles(t *testing.T) {
	const file = "../../docs/oracles.md"
	var want bytes.Buffer
	want.WriteString(`# Oracles

Each run of the [simulator](simulator.md) is judged by these checks. A violation of one of them is a bug in Lockstep, or in your own state machine or program.
Scenarios can have a check of their own, which has the scenario's name.

| oracle | what it promises | what a violation means |
|---|---|---|
`)
	for _, o := range checker.AllOracles() {
		fmt.Fprintf(&want, "| `%s` | %s | %s |\n", o.Name, o.Promise(), o.Meaning)
	}
	page, err := os.ReadFile(file)
	if *update {
		err = os.WriteFile(file, want.Bytes(), 0o644)
	} else if !bytes.Equal(page, want.Bytes()) {
		t.Error("docs/oracles.md is out of date: run go test ./sim/explore -run OraclesPage -update")
	}
	if err != nil {
		t.Error(err)
	}
}
