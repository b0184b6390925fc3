package main

import (
	"errors"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// test is a test, a fuzz target, or an example with an output.
type test struct {
	dir     string // relative to the repository
	pkg     string // import path
	name    string
	maySkip bool // see exception
}

var (
	testName   = regexp.MustCompile(`^(Test|Fuzz)($|\P{Ll})`)
	modulePath = regexp.MustCompile(`(?m)^module (\S+)`)
)

// findTests returns the tests of all modules in a repository. It reads the files itself, so that it also finds the tests
// that go.mod or a build constraint hides from the go command.
func findTests(repository fs.FS) (tests []test, err error) {
	err = fs.WalkDir(repository, ".", func(file string, d fs.DirEntry, err error) error {
		switch name := path.Base(file); {
		case err != nil || file == ".":
			return err
		case d.IsDir() && (file == "out" || name == "testdata" || name == "node_modules" || name[0] == '.'):
			return fs.SkipDir
		case !strings.HasSuffix(name, "_test.go"):
			return nil
		}
		names, err := namesIn(repository, file)
		if err != nil {
			return err
		}
		pkg, err := importPath(repository, path.Dir(file))
		for _, name := range names {
			tests = append(tests, test{dir: path.Dir(file), pkg: pkg, name: name})
		}
		return err
	})
	return tests, err
}

// namesIn returns the names of the tests in a file.
func namesIn(repository fs.FS, file string) (names []string, err error) {
	text, err := fs.ReadFile(repository, file)
	if err != nil {
		return nil, err
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.ParseComments)
	if err != nil {
		return nil, err
	}
	for _, d := range parsed.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name != "TestMain" && testName.MatchString(f.Name.Name) {
			names = append(names, f.Name.Name)
		}
	}
	for _, e := range doc.Examples(parsed) {
		if e.Output != "" || e.EmptyOutput {
			names = append(names, "Example"+e.Name)
		}
	}
	return names, nil
}

func importPath(repository fs.FS, dir string) (string, error) {
	text, err := fs.ReadFile(repository, path.Join(dir, "go.mod"))
	if m := modulePath.FindSubmatch(text); m != nil {
		return string(m[1]), nil
	}
	if dir == "." {
		return "", errors.Join(errors.New("go.mod names no module"), err)
	}
	parent, err := importPath(repository, path.Dir(dir))
	return parent + "/" + path.Base(dir), err
}
