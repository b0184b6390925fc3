package repo_test

import (
	"bytes"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// TestPackagesHaveExamples checks that each package in the first table of docs/reference/packages.md has an example for
// the whole package, which runs and compares its output.
func TestPackagesHaveExamples(t *testing.T) {
	t.Chdir(repository)
	page, err := os.ReadFile("docs/reference/packages.md")
	if err != nil {
		t.Fatal(err)
	}
	page, _, _ = bytes.Cut(page, []byte("\n## "))
	rows := regexp.MustCompile("(?m)^\\| \\[`lockstep/?([a-z/]*)`\\]").FindAllSubmatch(page, -1)
	if len(rows) < 2 {
		t.Fatalf("the table has %d packages", len(rows))
	}
	for _, row := range rows {
		dir := string(row[1])
		if dir == "simtest" || dir == "simtest/programs" || dir == "simtest/whole" {
			continue // they need a *testing.T, so their examples are tests, which the page names
		}
		names, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
		if err != nil {
			t.Fatal(err)
		}
		var files []*ast.File
		for _, name := range names {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		if !slices.ContainsFunc(doc.Examples(files...), func(e *doc.Example) bool { return e.Name == "" && e.Output != "" }) {
			t.Errorf("package %q has no function Example with an output", dir)
		}
	}
}
