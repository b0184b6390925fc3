package previous_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	userPage = regexp.MustCompile(`^(README|docs/(simulate|replicate|kafka|reference)/.*|examples/.*)\.md$`)
	// example matches the Go files of the user docs. The tests of an example are a part of it.
	example = regexp.MustCompile(`^examples/.*\.go$|(^|/)example_test\.go$`)
	// library matches the files of the packages that users can import, unless hidden does.
	library = regexp.MustCompile(`\.go$`)
	hidden  = regexp.MustCompile(`^(cmd|examples|test|scripts)/|(^|/)(internal|testdata)/|_test\.go$`)

	fenced    = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```")
	qualified = regexp.MustCompile(`\b([a-z]+)\.([A-Z]\w*)((?:\.[A-Z]\w*)*)`)
	// fieldList matches a line that links to a struct, and lists its fields.
	fieldList = regexp.MustCompile("^- \\[`([\\w.]+)`\\]\\(.*\\): (`.*)")
	ownImport = regexp.MustCompile(`"(` + regexp.QuoteMeta(module) + `[\w/]*)"`)
)

// filesOf returns the files below root whose paths match.
func filesOf(t *testing.T, root string, pattern *regexp.Regexp) (names []string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{"out", ".git", "node_modules", "target"}, d.Name()):
			return fs.SkipDir
		case !d.IsDir() && pattern.MatchString(name):
			names = append(names, name)
		}
		return nil
	}))
	return names
}

// block is a block of code in a page.
type block struct {
	page string
	line int
	text string
}

func (b block) String() string { return fmt.Sprint(b.page, ":", b.line) }

// blocksOf returns the blocks of a language in the user docs.
func blocksOf(t *testing.T, root, language string) (all []block) {
	t.Helper()
	for _, page := range filesOf(t, root, userPage) {
		text := read(t, root, page)
		for _, at := range fenced.FindAllStringSubmatchIndex(text, -1) {
			if text[at[2]:at[3]] == language {
				line := 1 + strings.Count(text[:at[4]], "\n")
				all = append(all, block{page: page, line: line, text: text[at[4]:at[5]]})
			}
		}
	}
	return all
}

// examplesOf returns the texts of the examples by their paths. It leaves out tests that use internal packages, which
// no user could copy.
func examplesOf(t *testing.T, root string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, name := range filesOf(t, root, example) {
		text := read(t, root, name)
		if !strings.HasSuffix(name, "_test.go") || !strings.Contains(text, module+"/internal/") {
			all[name] = text
		}
	}
	return all
}

// exports has the import path for each name such as "engine.Config".
type exports map[string]string

func exportsOf(t *testing.T, root string) exports {
	t.Helper()
	all := exports{}
	for _, name := range slices.DeleteFunc(filesOf(t, root, library), hidden.MatchString) {
		file, err := parser.ParseFile(token.NewFileSet(), name, read(t, root, name), parser.SkipObjectResolution)
		must(t, err)
		add := func(id *ast.Ident) { all[file.Name.Name+"."+id.Name] = path.Join(module, path.Dir(name)) }
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.File, *ast.GenDecl:
				return true
			case *ast.FuncDecl:
				if n.Recv == nil {
					add(n.Name)
				}
			case *ast.TypeSpec:
				add(n.Name)
			case *ast.ValueSpec:
				for _, id := range n.Names {
					add(id)
				}
			}
			return false
		})
	}
	return all
}

// mention is an exported name in a text, such as "engine.Config", and the fields after it, such as ".Ship.Window".
type mention struct{ importPath, name, fields string }

func (e exports) mentionedIn(text string) (all []mention) {
	if list := fieldList.FindStringSubmatch(text); list != nil {
		text = strings.ReplaceAll(" "+list[2], " `", " "+list[1]+".")
	}
	for _, m := range qualified.FindAllStringSubmatch(text, -1) {
		name := m[1] + "." + m[2]
		if importPath, ok := e[name]; ok {
			all = append(all, mention{importPath: importPath, name: name, fields: m[3]})
		}
	}
	return all
}

// TestThePageListsThePackagesOfTheDocs checks that docs/reference/packages.md lists the packages that today's user docs
// import or take a name from. It may list others only if a page links to them.
func TestThePageListsThePackagesOfTheDocs(t *testing.T) {
	const page = "docs/reference/packages.md"
	root := today(t)
	texts := examplesOf(t, root)
	exported := exportsOf(t, root)
	usedBy := map[string]string{}
	for _, name := range filesOf(t, root, userPage) {
		texts[name] = read(t, root, name)
		for _, m := range exported.mentionedIn(texts[name]) {
			usedBy[m.importPath] = name
		}
	}
	for name, text := range texts {
		for _, m := range ownImport.FindAllStringSubmatch(text, -1) {
			if !strings.HasPrefix(m[1], module+"/examples/") {
				usedBy[m[1]] = name
			}
		}
	}
	rows := regexp.MustCompile("(?m)^\\| \\[`lockstep([a-z/]*)`\\]").FindAllStringSubmatch(texts[page], -1)
	delete(texts, page)
	others := strings.Join(slices.Collect(maps.Values(texts)), "\n")
	for _, row := range rows {
		linked := strings.Contains(others, "[`"+strings.TrimPrefix(row[1], "/")+"`](")
		if usedBy[module+row[1]] == "" && !linked {
			t.Errorf("%s lists lockstep%s, which the user docs do not use", page, row[1])
		}
		delete(usedBy, module+row[1])
	}
	for _, importPath := range slices.Sorted(maps.Keys(usedBy)) {
		t.Errorf("%s uses %s, which %s does not list", usedBy[importPath], importPath, page)
	}
}
