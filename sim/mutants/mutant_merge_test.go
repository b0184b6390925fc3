package mutants

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/processes"
)

const mergeSource = `package main

import "fmt"

const limit = 3

type counter struct {
	n int
}

func (c *counter) add(n int) (sum int, err error) {
	c.n += n
	return c.n, nil
}

func say(text string) {
	fmt.Println(text)
}

func main() {
	c := &counter{}
	c.add(1)
	sum, _ := c.add(limit)
	say(fmt.Sprint("sum ", sum))
}
`

// mergeMutant returns a planted bug that changes the program mergeSource. The parameter `replace`
// has pairs of an old and a new text, as for strings.NewReplacer.
func mergeMutant(t *testing.T, id string, replace ...string) Mutant {
	t.Helper()
	lines := func(s string) int { return strings.Count(s, "\n") }
	patched := strings.NewReplacer(replace...).Replace(mergeSource)
	if patched == mergeSource {
		t.Fatalf("%s changes nothing", id)
	}
	patch := fmt.Sprintf("# id: %s\n# about: a\n# oracle: o\n# scenario: s\n--- a/main.go\n+++ b/main.go\n@@ -1,%d +1,%d @@\n%s%s", id, lines(mergeSource), lines(patched),
		"-"+strings.ReplaceAll(strings.TrimSuffix(mergeSource, "\n"), "\n", "\n-")+"\n",
		"+"+strings.ReplaceAll(strings.TrimSuffix(patched, "\n"), "\n", "\n+")+"\n")
	m, err := ParseMutant([]byte(patch))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func mergeModule(t *testing.T) *Module {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module example.com/m\n\ngo 1.26\n", "main.go": mergeSource} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return &Module{Dir: dir, Main: "example.com/m"}
}

// TestMergedBugsActAlone builds several planted bugs into one program. Each run of the program must
// only have the bug that was selected for it.
func TestMergedBugsActAlone(t *testing.T) {
	mutants := []Mutant{
		mergeMutant(t, "A", "c.n += n", "c.n -= n"),
		mergeMutant(t, "B", "c.n += n", "c.n += n + c.calls; c.calls++", "n int\n}", "n int\n\tcalls int\n}"),
		mergeMutant(t, "C", "fmt.Println(text)", "if text == \"\" { return }; fmt.Println(shout(text))",
			"import \"fmt\"", "import \"fmt\"\nimport \"strings\"", "func main", "func shout(s string) string { return strings.ToUpper(s) }\n\nfunc main"),
	}
	dir := t.TempDir()
	h := Hunt{Module: mergeModule(t)}
	built := h.buildTogether(t.Context(), mutants, dir)
	if len(built.ids) != len(mutants) || built.binary == "" {
		t.Fatalf("built %+v", built)
	}
	for id, want := range map[string]string{"": "sum 4\n", "A": "sum -4\n", "B": "sum 5\n", "C": "SUM 4\n"} {
		cmd := exec.CommandContext(t.Context(), built.binary)
		cmd.Env = append(os.Environ(), plantedBugVariable+"="+id)
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != want {
			t.Errorf("with the bug %q: %q, %v; want %q", id, out, err, want)
		}
	}
}

// TestSomeBugsAreNotMerged checks that a patch gets a build of its own if it changes code that all
// bugs share, or if it would not compile alone.
func TestSomeBugsAreNotMerged(t *testing.T) {
	m := merger{tree: &tree{module: mergeModule(t)}, added: map[string]string{}}
	fine := mergeMutant(t, "fine", "n int\n}", "n int\n\tcalls int\n}")
	if err := m.add(t.Context(), &fine); err != nil {
		t.Fatal(err)
	}
	for id, replace := range map[string][]string{
		"constant":  {"limit = 3", "limit = 4"},
		"signature": {"say(text string)", "say(text string, _ ...int)"},
		"removed":   {"\tn int\n", "\tm int\n"},
		"field":     {"n int\n}", "n int\n\tcalls string\n}"},
		"label":     {"fmt.Println(text)", "again: for { break again }"},
		"import":    {"fmt.Println(text)", "println(text)", "fmt.Sprint(\"sum \", sum)", "\"sum\""},
	} {
		mutant := mergeMutant(t, id, replace...)
		if err := m.add(t.Context(), &mutant); !errors.Is(err, errNotMerged) {
			t.Errorf("%s: got %v, want errNotMerged", id, err)
		}
	}
	if len(m.files) != 1 || len(m.files[0].inserts) != 1 {
		t.Errorf("a patch that was refused has left something: %+v", m.files)
	}
}

// TestModuleSaysThatItBuilds checks what the status line of a hunt says during a build, and after it.
func TestModuleSaysThatItBuilds(t *testing.T) {
	dir := t.TempDir()
	// This go command runs until the file "end" exists.
	if err := processes.WriteProgram(filepath.Join(dir, "go"), []byte("#!/bin/sh\nuntil [ -e end ]; do sleep 0.01; done\n")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	m, built := &Module{Dir: dir, Main: "example.com/m"}, make(chan error)
	go func() {
		_, err := m.Build(t.Context(), &Mutant{}, dir, "m")
		built <- err
	}()
	if !livetest.Eventually(func() bool { return strings.HasPrefix(m.Doing(), "compiling") }) {
		t.Error("it does not say so")
	}
	if err := os.WriteFile(filepath.Join(dir, "end"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := <-built; err != nil || m.Doing() != "running seeds" {
		t.Errorf("%v, %q", err, m.Doing())
	}
}
