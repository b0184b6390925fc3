package mutants

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestAHuntFindsTheLowestSeed(t *testing.T) {
	c := &Catch{Oracle: "lost-write", Fired: map[string]int{}}
	lost := &sweep.Outcome{Violations: []sweep.Violation{{Oracle: "lost-write"}}}
	c.add(sweep.Job{Seed: 9}, lost)
	c.add(sweep.Job{Seed: 2}, &sweep.Outcome{Violations: []sweep.Violation{{Oracle: checker.Crash}}})
	c.add(sweep.Job{Seed: 8}, lost)
	c.add(sweep.Job{Seed: 1}, &sweep.Outcome{Passed: true})
	if !c.Found || c.Seed != 8 || c.Seeds != 4 || c.Fired["lost-write"] != 2 || c.Fired[checker.Crash] != 1 {
		t.Errorf("got %+v", c)
	}
}

func TestPlantedBugsDoNotChangeTheSource(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const source = "package main\n\nfunc main() { println(\"good\") }\n"
	write("go.mod", "module example.com/m\n\ngo 1.26\n")
	write("main.go", source)
	mutant, err := ParseMutant([]byte("# id: X1\n# about: a\n# oracle: o\n# scenario: s\n" +
		"--- a/main.go\n+++ b/main.go\n@@ -3 +3 @@\n-func main() { println(\"good\") }\n+func main() { println(\"bad\") }\n"))
	if err != nil {
		t.Fatal(err)
	}
	module := &Module{Dir: dir, Main: "example.com/m"}
	binary, err := module.Build(t.Context(), &mutant, t.TempDir(), "x")
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(binary).CombinedOutput()
	if err != nil || string(out) != "bad\n" {
		t.Errorf("the mutant printed %q, %v", out, err)
	}
	kept := filepath.Join(t.TempDir(), "new", "X1")
	if err := keepBinary(binary, kept); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(kept).CombinedOutput(); err != nil || string(out) != "bad\n" {
		t.Errorf("the mutant that was kept printed %q, %v", out, err)
	}
	if b, _ := os.ReadFile(filepath.Join(dir, "main.go")); string(b) != source {
		t.Errorf("the tree was touched: %s", b)
	}
	mutant.files[0].hunks[0].new = []string{"func main() { nonsense() }\n"}
	if _, err := module.Build(t.Context(), &mutant, t.TempDir(), "x"); !errors.Is(err, ErrMutant) || !strings.Contains(err.Error(), "nonsense") {
		t.Errorf("a mutant that does not compile: got %v", err)
	}
}
