package repo_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// purePackages lists the packages that must be deterministic. The tools in sim/tools, and the packages that use
// them, are not in the list, because they run worker processes.
var purePackages = []string{
	"./checker/clientside", "./checker/excuse", "./checker/judge/...", "./checker/models/...", "./checker/userprograms",
	"./diskmodel", "./netmodel",
	"./engine/...",
	"./internal/replicated", "./internal/stack",
	"./scenarios/...",
	"./sim", "./sim/eventloop", "./sim/protocols", "./sim/runs", "./sim/schedule", "./sim/steps", "./sim/timeline",
	"./sim/world",
	"./sim/cluster", "./sim/cluster/clients", "./sim/cluster/probes", "./sim/cluster/rehearsal", "./sim/cluster/view",
	"./sim/programs/expected", "./sim/programs/rules",
}

// notPure lists packages that are only for tests, and therefore need not be deterministic.
var notPure = []string{"checker/models/dice", "engine/env/envtest"}

// loadMode loads the syntax and the types of the checked packages. For imported packages, it loads
// only export data.
const loadMode = packages.NeedName | packages.NeedFiles | packages.NeedSyntax | packages.NeedTypes |
	packages.NeedTypesInfo | packages.NeedImports | packages.NeedExportFile

func load(t *testing.T, overlay map[string][]byte, patterns ...string) (root string, loaded []*packages.Package) {
	t.Helper()
	root, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	loaded, err = packages.Load(&packages.Config{Mode: loadMode, Dir: root, Overlay: overlay}, patterns...)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range loaded {
		if len(p.Errors) > 0 { // the first error is enough here: the compiler shows the others
			t.Errorf("%s does not compile: %v", p.PkgPath, p.Errors[0])
		}
	}
	return root, loaded
}

func TestPurity(t *testing.T) {
	t.Chdir(repository)
	root, loaded := load(t, nil, purePackages...)
	// A pattern without packages is an error, because the packages were probably moved.
	for _, pattern := range purePackages {
		name := module + strings.TrimPrefix(pattern, ".")
		if !slices.ContainsFunc(loaded, func(p *packages.Package) bool { return covers(name, p.PkgPath) }) {
			t.Errorf("%s: no such package", pattern)
		}
	}
	for _, p := range loaded {
		rel := strings.TrimPrefix(p.PkgPath, module+"/")
		if slices.Contains(notPure, rel) {
			continue
		}
		for _, fault := range pure(p, root, rel) {
			t.Error(fault)
		}
	}
}

// TestPurityFindsFaults checks a sample of each violation: exactly the lines with a comment "want"
// must be reported.
func TestPurityFindsFaults(t *testing.T) {
	shorttest.Skip(t)
	t.Chdir(repository)
	root, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	overlay := map[string][]byte{}
	var patterns []string
	for _, name := range slices.Sorted(maps.Keys(impureSamples)) {
		dir := "engine/planted/" + name
		overlay[filepath.Join(root, dir, "sample.go")] = []byte("package " + name + "\n" + impureSamples[name])
		patterns = append(patterns, "./"+dir)
	}
	root, loaded := load(t, overlay, patterns...)
	if len(loaded) != len(impureSamples) {
		t.Fatalf("%d samples loaded of %d", len(loaded), len(impureSamples))
	}
	for _, p := range loaded {
		rel := strings.TrimPrefix(p.PkgPath, module+"/")
		if p.Name == "simworld" {
			rel = "sim/world"
		}
		got := pure(p, root, rel)
		want := wanted("engine/planted/"+p.Name+"/sample.go", "\n"+impureSamples[p.Name])
		if !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("%s:\n got  %s\n want %s", p.Name, strings.Join(got, "\n      "), strings.Join(want, "\n      "))
		}
	}
}

// TestPurityWantsWholePackages checks that a file is reported if a build constraint excludes it,
// because its contents would not be checked.
func TestPurityWantsWholePackages(t *testing.T) {
	root := t.TempDir()
	p := &packages.Package{IgnoredFiles: []string{filepath.Join(root, "engine", "a_plan9.go"), filepath.Join(root, "engine", "a_plan9_test.go")}}
	want := []string{"engine/a_plan9.go:1: a build constraint leaves this file out, so nobody checks it"}
	if got := pure(p, root, "engine"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// wanted returns the expected reports of a sample, from comments "want: ...". If several reports
// are expected for one line, "|" separates them.
func wanted(file, source string) (lines []string) {
	number := 0
	for line := range strings.Lines(source) {
		number++
		_, what, found := strings.Cut(line, "want: ")
		if !found {
			continue
		}
		what, _, _ = strings.Cut(what, "*/")
		for one := range strings.SplitSeq(what, "|") {
			lines = append(lines, fmt.Sprintf("%s:%d: %s", file, number, strings.TrimSpace(one)))
		}
	}
	return lines
}
