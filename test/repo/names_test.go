package repo_test

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// TestPackagesOfTheSimulatorHaveDistinctNames checks that a name such as sweep.Pool means the same in every file, and
// that no import of the simulator needs an alias because of another.
func TestPackagesOfTheSimulatorHaveDistinctNames(t *testing.T) {
	for _, pair := range namesakes(t, os.DirFS(repository), "sim", "checker", "simtest") {
		t.Error(pair)
	}
}

func TestNamesakesAreFound(t *testing.T) {
	files := fstest.MapFS{}
	for file, name := range map[string]string{
		"a/x/1.go": "x", "a/x/2.go": "x", "b/y/1.go": "x",
		"a/1.go": "main", "b/1.go": "main", "b/z/1_test.go": "x", "b/testdata/1.go": "x",
	} {
		files[file] = &fstest.MapFile{Data: []byte("package " + name)}
	}
	want := []string{"the packages in a/x and b/y are both named x"}
	if got := namesakes(t, files, "a", "b"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// namesakes describes the importable packages below the roots whose names another of them has, too.
func namesakes(t *testing.T, files fs.FS, roots ...string) (pairs []string) {
	t.Helper()
	folders := map[string]string{} // by the name of the package
	visit := func(file string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && notSource(file) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(files, file)
		if err != nil {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.PackageClauseOnly)
		if err != nil {
			return err
		}
		name := parsed.Name.Name
		folder := path.Dir(file)
		if other, taken := folders[name]; taken && other != folder && name != "main" {
			pairs = append(pairs, fmt.Sprintf("the packages in %s and %s are both named %s", other, folder, name))
		}
		folders[name] = folder
		return nil
	}
	for _, root := range roots {
		if err := fs.WalkDir(files, root, visit); err != nil {
			t.Fatal(err)
		}
	}
	return pairs
}
