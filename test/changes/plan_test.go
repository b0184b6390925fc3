package main

import (
	"strings"
	"testing"
)

const goMod = `module example.com/m

go 1.26

require (
	example.com/a v1.0.0
	example.com/b v1.0.0 // indirect
)

ignore ./old
`

// chosen returns the steps that run if the given files are written, among those that do not run for each change.
func chosen(t *testing.T, files map[string]string) string {
	t.Helper()
	repo := newRepository(t)
	write(t, repo, "go.mod", goMod)
	write(t, repo, "scenarios/mutants/a.patch", "# id: A1\n--- a/a.go\n+++ b/a.go\n")
	commit(t, repo, "a.go", 0)
	for name, text := range files {
		write(t, repo, name, text)
	}
	var planned strings.Builder
	if err := plan(&planned, string(repo), func(string) string { return "" }); err != nil {
		t.Fatal(err)
	}
	var names []string
	for line := range strings.Lines(planned.String()) {
		if words := strings.Fields(line); words[0] == "run" {
			names = append(names, words[1])
		}
	}
	if !strings.Contains(planned.String(), "\nomit mutants ") {
		names = append(names, "mutants")
	}
	return strings.Join(names, " ")
}

func TestMarkdownStartsNoBenchmarkAndNoPlantedBugs(t *testing.T) {
	files := map[string]string{
		"docs/reference/performance.md": "",
		"scenarios/mutants/README.md":   "",
		"test/realbugs/README.md":       "",
		"test/rivals/README.md":         "",
	}
	if got := chosen(t, files); got != "" {
		t.Errorf("Markdown alone starts %s", got)
	}
	files["test/rivals/main.go"] = ""
	if got, want := chosen(t, files), "performance mutants"; got != want {
		t.Errorf("Markdown and code start %q, want %q", got, want)
	}
}

func TestANewRequirementIsNoUpgrade(t *testing.T) {
	for name, test := range map[string]struct {
		text    string
		upgrade bool
	}{
		"added":            {goMod + "require example.com/c v1.0.0\n", false},
		"added in a block": {strings.Replace(goMod, ")", "\texample.com/c v1.0.0\n)", 1), false},
		"now direct":       {strings.Replace(goMod, " // indirect", "", 1), false},
		"ignored":          {goMod + "ignore (\n\t./a\n)\n", false},
		"not ignored":      {strings.Replace(goMod, "ignore ./old", "", 1), false},
		"upgraded":         {strings.Replace(goMod, "b v1.0.0", "b v1.1.0", 1), true},
		"replaced":         {goMod + "replace (\n\texample.com/a => ./a\n)\n", true},
		"newer Go":         {strings.Replace(goMod, "1.26", "1.27", 1), true},
	} {
		got := chosen(t, map[string]string{"go.mod": test.text})
		if test.upgrade && !strings.HasPrefix(got, "tidy program-test whole race ") {
			t.Errorf("%s: only these steps run: %s", name, got)
		}
		if !test.upgrade && got != "tidy mutants" {
			t.Errorf("%s: these steps run: %s", name, got)
		}
	}
}
