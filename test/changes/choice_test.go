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

var repository = os.DirFS("../..")

func TestStepsOfAChange(t *testing.T) {
	for file, want := range map[string]string{
		"README.md":                     "",
		"docs/reference/performance.md": "",
		"docs/kafka/clients.md":         "clients",
		"sim/cluster/cluster.go":        "",
		"sim/cluster/cluster_test.go":   "",
		"go.mod":                        "tidy program-test whole race clients performance monitoring examples own-programs programs newest-go upgrades arm64",
		"deploy/package/postinst":       "deploy",
		"deploy/monitoring/alerts.yaml": "monitoring",
		"deploy/packaged":               "",
		"test/rivals/page_test.go":      "performance",
		"engine/kafka/fetch.go":         "clients upgrades",
		"engine/kafka/fetch_test.go":    "",
		"sim/programs/bubble/patch.go":  "program-test whole examples newest-go",
	} {
		var got []string
		for _, s := range steps {
			if needed, _ := s.neededBy(change{files: []string{"LICENSE", file}}); needed {
				got = append(got, s.name)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s needs the steps %q, want %q", file, got, want)
		}
	}
	for _, s := range steps {
		if needed, _ := s.neededBy(change{unknown: true}); !needed {
			t.Errorf("%s is left out although the change is not known", s.name)
		}
	}
}

// TestPatternsMatchFiles fails if files have moved, so that a step would silently stop running for them.
func TestPatternsMatchFiles(t *testing.T) {
	for _, s := range steps {
		for _, pattern := range slices.Concat(s.own, s.code) {
			glob := pattern
			if strings.HasSuffix(glob, "/") {
				glob += "*"
			}
			if files, err := fs.Glob(repository, glob); len(files) == 0 {
				t.Errorf("step %s: no file matches %s (%v); correct it in steps.go", s.name, pattern, err)
			}
		}
	}
}

// TestProgramTestRunsForAllThatItImports fails if a change of a package could break the step without choosing it.
func TestProgramTestRunsForAllThatItImports(t *testing.T) {
	script, err := fs.ReadFile(repository, ".ci/run")
	if err != nil {
		t.Fatal(err)
	}
	packages := strings.Fields(regexp.MustCompile(`program_packages=\(([^)]*)\)`).FindStringSubmatch(string(script))[1])
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps", "-test", "-f", "{{if .Module}}{{if .Module.Main}}{{.Dir}}{{end}}{{end}}"}, packages...)...)
	list.Dir = "../.."
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	root, err := filepath.Abs(list.Dir)
	if err != nil {
		t.Fatal(err)
	}
	s := steps[slices.IndexFunc(steps, func(s step) bool { return s.name == "program-test" })]
	for dir := range strings.Lines(string(out)) {
		file := filepath.ToSlash(strings.TrimPrefix(strings.TrimSpace(dir), root+string(filepath.Separator))) + "/a.go"
		if needed, _ := s.neededBy(change{files: []string{file}}); !needed {
			t.Errorf("the step %s does not run for a change of %s; add the folder in steps.go", s.name, file)
		}
	}
}

func TestReadBugs(t *testing.T) {
	bugs, err := readBugs(repository)
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range bugs {
		for _, file := range b.patched {
			if _, err := fs.Stat(repository, file); err != nil && !strings.HasPrefix(file, "go.etcd.io/") {
				t.Errorf("%s: %v", b.patch, err)
			}
		}
	}
	if !slices.ContainsFunc(bugs, func(b bug) bool { return b.id == "B01" }) {
		t.Errorf("B01 is not among the %d bugs", len(bugs))
	}
}

func TestChooseBugs(t *testing.T) {
	var bugs []bug
	for i := range 100 {
		file := "quiet.go"
		if i < 50 {
			file = "busy.go"
		}
		bugs = append(bugs, bug{id: fmt.Sprint(i), patch: fmt.Sprint(i, ".patch"), patched: []string{file, fmt.Sprint(i, ".go")}})
	}
	for name, test := range map[string]struct {
		change change
		count  int
		always []string
	}{
		"nothing": {change{}, sampled, nil},
		"small":   {change{files: []string{"7.go", "70.patch"}}, 2 + sampled, []string{"7", "70"}},
		"large":   {change{files: []string{"busy.go", "70.patch"}}, mostTouched + sampled, []string{"70"}},
		"unknown": {change{unknown: true}, mostTouched, nil},
	} {
		turns := map[string]int{}
		const commits = 300
		for head := range commits {
			test.change.head = fmt.Sprint(head, ":")
			ids, reason := chooseBugs(bugs, test.change)
			if len(ids) != test.count {
				t.Fatalf("%s: %s, want %d", name, reason, test.count)
			}
			for _, id := range ids {
				turns[id]++
			}
		}
		if len(turns) != len(bugs) {
			t.Errorf("%s: only %d bugs got a turn", name, len(turns))
		}
		for _, id := range test.always {
			if turns[id] != commits {
				t.Errorf("%s: bug %s ran for %d of %d commits", name, id, turns[id], commits)
			}
		}
	}
}
