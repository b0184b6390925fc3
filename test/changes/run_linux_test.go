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
)

var stepBegin = regexp.MustCompile(`(?m)^step_(\S+)\(\) \{$`)

// copyRun copies .ci/run into a repository, and lets each step run only the given commands. It returns the steps.
func copyRun(t *testing.T, repo clone, commands string) (names []string) {
	t.Helper()
	files, _ := fs.Glob(repository, ".ci/steps/*.sh") // the pattern is valid
	for _, file := range append(files, ".ci/run", ".ci/tools.sh") {
		script, err := fs.ReadFile(repository, file)
		if err != nil {
			t.Fatal(err)
		}
		write(t, repo, file, stepBegin.ReplaceAllStringFunc(string(script), func(begin string) string {
			names = append(names, stepBegin.FindStringSubmatch(begin)[1])
			return begin + " " + commands + "; return"
		}))
	}
	return names
}

func TestRunSaysWhatAStepHasLeftOut(t *testing.T) {
	for _, c := range []struct{ commands, args, want string }{
		{commands: "capped 2..6", args: "--long sweep", want: `sweep +ok .*s\n +2\.\.6\n`},
		{commands: "capped 2..7", args: "--long sweep", want: `sweep +ok .*\(only seeds 2\.\.6 of 2\.\.7\)\n +2\.\.6\n`},
		{commands: "id() { echo 1000; }; install kcat", args: "page", want: `(?s)page +skipped .*\(lacks kcat\).*0 passed, 0 failed`},
		{commands: "no_skips <(echo '  --- SKIP: TestA/b (0s)')", args: "page", want: `page +skipped .*TestA/b`},
		{commands: "lacks kcat", args: "--long page", want: `(?s)page +FAILED .*\(lacks kcat\).*0 passed, 1 failed`},
		{
			commands: `printf '=== NAME TestA\n    why\n=== NAME TestB\n    fine\n%s\n' '--- FAIL: TestA'; false`,
			args:     "page", want: `\nTestA: +why\nin all`,
		},
	} {
		repo := newRepository(t)
		copyRun(t, repo, c.commands)
		cmd := exec.Command("bash", strings.Fields(".ci/run "+c.args)...)
		cmd.Dir = string(repo)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "CI_SEEDS=5"}
		if out, err := cmd.CombinedOutput(); !regexp.MustCompile(c.want).Match(out) {
			t.Errorf("with %q, .ci/run ends with %v, and does not print %q:\n%s", c.commands, err, c.want, out)
		}
	}
}

// TestRunFollowsThePlan runs a copy of .ci/run whose steps only print their argument, for a change of the packaging.
func TestRunFollowsThePlan(t *testing.T) {
	repo := newRepository(t)
	all := copyRun(t, repo, `echo "with <$1>"`)
	write(t, repo, "scenarios/mutants/a.patch", "# id: A1\n--- a/a.go\n+++ b/a.go\n")
	commit(t, repo, "a.go", 0)
	write(t, repo, "deploy/package/postinst", "")
	var planned strings.Builder
	if err := plan(&planned, string(repo), func(string) string { return "" }); err != nil {
		t.Fatal(err)
	}
	write(t, repo, "bin/go", "#!/bin/sh\ncat <<'END'\n"+planned.String()+"END\n")

	script, err := fs.ReadFile(repository, ".ci/run")
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Fields(regexp.MustCompile(`long_steps=\((.*)\)`).FindStringSubmatch(string(script))[1])
	usual := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(long, name) })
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
		"":             {usual, unneeded, "A1"},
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
	repo := newRepository(t)
	copyRun(t, repo, "sleep 100")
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
