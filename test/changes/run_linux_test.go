package main

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

var stepBegin = regexp.MustCompile(`(?m)^step_(\S+)\(\) \{$`)

// TestRunFollowsThePlan runs a copy of .ci/run whose steps only print their argument, for a change of the packaging.
func TestRunFollowsThePlan(t *testing.T) {
	shorttest.Skip(t)
	script, err := fs.ReadFile(repository, ".ci/run")
	if err != nil {
		t.Fatal(err)
	}
	repo := newRepository(t)
	write(t, repo, ".ci/run", stepBegin.ReplaceAllString(string(script), `$0 echo "with <$$1>"; return`))
	write(t, repo, "scenarios/mutants/a.patch", "# id: A1\n--- a/a.go\n+++ b/a.go\n")
	commit(t, repo, "a.go", 0)
	write(t, repo, "deploy/package/postinst", "")
	var planned strings.Builder
	if err := plan(&planned, string(repo), func(string) string { return "" }); err != nil {
		t.Fatal(err)
	}
	write(t, repo, "bin/go", "#!/bin/sh\ncat <<'END'\n"+planned.String()+"END\n")

	var all []string
	for _, m := range stepBegin.FindAllStringSubmatch(string(script), -1) {
		all = append(all, m[1])
	}
	var unneeded []string
	for _, s := range steps {
		if !slices.Contains(all, s.name) {
			t.Errorf(".ci/run has no step %s", s.name)
		}
		if s.name != "deploy" {
			unneeded = append(unneeded, s.name)
		}
	}
	for args, want := range map[string]struct {
		steps, leftOut []string
		bugs           string
	}{
		"":             {all, unneeded, "A1"},
		"--long":       {all, nil, ""},
		"page mutants": {[]string{"page", "mutants"}, nil, ""},
	} {
		cmd := exec.Command("bash", append([]string{".ci/run"}, strings.Fields(args)...)...)
		cmd.Dir = string(repo)
		cmd.Env = []string{"PATH=" + filepath.Join(cmd.Dir, "bin") + ":" + os.Getenv("PATH")}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf(".ci/run %s: %v\n%s", args, err, out)
		}
		texts := []string{"with <" + want.bugs + ">", fmt.Sprintf("\n%d passed, 0 failed\n", len(want.steps)-len(want.leftOut))}
		for _, name := range want.steps {
			verdict := "ok "
			if slices.Contains(want.leftOut, name) {
				verdict = "left out: the change does not touch "
			}
			texts = append(texts, fmt.Sprintf("%-12s %s", name, verdict))
		}
		for _, text := range texts {
			if !strings.Contains(string(out), text) {
				t.Errorf(".ci/run %s does not print %q:\n%s", args, text, out)
			}
		}
	}
}

// TestRunEndsInTime runs a copy of .ci/run whose steps hang.
func TestRunEndsInTime(t *testing.T) {
	script, err := fs.ReadFile(repository, ".ci/run")
	if err != nil {
		t.Fatal(err)
	}
	repo := newRepository(t)
	write(t, repo, ".ci/run", stepBegin.ReplaceAllString(string(script), `$0 sleep 100; return`))
	cmd := exec.Command("bash", ".ci/run", "build", "page")
	cmd.Dir = string(repo)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "CI_SECONDS=2"}
	out, err := cmd.CombinedOutput()
	for _, want := range []string{`build +FAILED .*: (stopped|not started), because`, `page +FAILED .*: not started`, `\n0 passed, 2 failed\n$`} {
		if err == nil || !regexp.MustCompile(want).Match(out) {
			t.Errorf(".ci/run ends with %v, and does not print %q:\n%s", err, want, out)
		}
	}
}
