package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func write(t *testing.T, dir clone, name, text string) {
	t.Helper()
	name = filepath.Join(string(dir), name)
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

func git(t *testing.T, repo clone, args ...string) string {
	t.Helper()
	out, err := repo.git(args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// commit adds a file in a commit of the given hour, and returns the hash.
func commit(t *testing.T, repo clone, name string, hour int) string {
	t.Helper()
	t.Setenv("GIT_COMMITTER_DATE", fmt.Sprintf("2020-01-01T%02d:00:00Z", hour))
	write(t, repo, name, name)
	git(t, repo, "add", ".")
	git(t, repo, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "-m", name)
	return git(t, repo, "rev-parse", "HEAD")
}

// newRepository returns an empty repository, and hides the user's settings and repository from git.
func newRepository(t *testing.T) clone {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "GIT_") {
			t.Setenv(name, "") // restores it after the test
			if err := os.Unsetenv(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	repo := clone(t.TempDir())
	t.Setenv("GIT_CEILING_DIRECTORIES", filepath.Dir(string(repo)))
	git(t, repo, "init", "--initial-branch=main")
	return repo
}

func TestFindChange(t *testing.T) {
	origin := newRepository(t)
	a := commit(t, origin, "a", 0)
	git(t, origin, "branch", "old")
	commit(t, origin, "b", 5)
	c := commit(t, origin, "c", 7)
	commit(t, origin, "d", 10)
	write(t, origin, "push.json", `{"before": "`+c+`"}`)

	type variables = map[string]string
	dirty := func(t *testing.T, r clone) { write(t, r, "a", "edited"); write(t, r, "new ü", "") }
	ahead := func(t *testing.T, r clone) { commit(t, r, "e", 11); commit(t, r, "f", 20); write(t, r, "g", "") }
	for name, test := range map[string]struct {
		env     variables
		depth   string
		prepare func(*testing.T, clone)
		want    string // the files, "all" or "error"
	}{
		"fresh clone":               {want: "c,d"},
		"explicit base":             {env: variables{"CI_BASE": a, "CI_COMMIT_BEFORE_SHA": c}, want: "b,c,d"},
		"explicit base, no change":  {env: variables{"CI_BASE": "HEAD"}, want: ""},
		"explicit base is wrong":    {env: variables{"CI_BASE": "--all"}, want: "error"},
		"GitLab push":               {env: variables{"CI_COMMIT_BEFORE_SHA": c}, want: "d"},
		"GitLab merge request":      {env: variables{"CI_MERGE_REQUEST_DIFF_BASE_SHA": a, "CI_COMMIT_BEFORE_SHA": c}, want: "b,c,d"},
		"GitLab, new branch":        {env: variables{"CI_COMMIT_BEFORE_SHA": strings.Repeat("0", 40)}, want: "c,d"},
		"GitHub push":               {env: variables{"GITHUB_EVENT_PATH": filepath.Join(string(origin), "push.json")}, want: "d"},
		"GitHub pull request":       {env: variables{"GITHUB_BASE_REF": "old"}, want: "b,c,d"},
		"ahead of upstream":         {prepare: ahead, want: "e,f,g"},
		"uncommitted":               {prepare: dirty, want: "a,new ü"},
		"uncommitted in CI":         {prepare: dirty, env: variables{"CI": "true"}, want: "a,c,d,new ü"},
		"renamed":                   {prepare: func(t *testing.T, r clone) { git(t, r, "mv", "a", "z") }, want: "a,z"},
		"shallow":                   {depth: "2", want: "all"},
		"shallow, but deep enough":  {depth: "3", want: "c,d"},
		"shallow, without the base": {depth: "3", env: variables{"CI_COMMIT_BEFORE_SHA": a}, want: "all"},
		"branch without upstream": {want: "e,f,g", prepare: func(t *testing.T, r clone) {
			git(t, r, "remote", "remove", "origin")
			git(t, r, "switch", "-c", "topic")
			ahead(t, r)
		}},
		"no history": {want: "all", prepare: func(t *testing.T, r clone) {
			if err := os.RemoveAll(filepath.Join(string(r), ".git")); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			repo := clone(t.TempDir())
			args := []string{"clone", "--no-local", string(origin), "."}
			if test.depth != "" {
				args = append(args, "--depth", test.depth)
			}
			git(t, repo, args...)
			if test.prepare != nil {
				test.prepare(t, repo)
			}
			found, err := findChange(repo, func(name string) string { return test.env[name] })
			got := strings.Join(found.files, ",")
			if err != nil {
				got = "error"
			} else if found.unknown {
				got = "all"
			}
			if got != test.want {
				t.Errorf("got %q (%v, %v), want %q", got, found, err, test.want)
			}
		})
	}
}
