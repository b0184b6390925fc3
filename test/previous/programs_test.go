package previous_test

import (
	"encoding/json"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// programs is a user's module with all Go code of a release's user docs.
//
// The packages in its folder "whole" are complete, and must compile. Those in "parts" lack something: they are excerpts
// and names from the pages, or examples that need other people's modules. So they have errors even with their release,
// and must have no further ones with today's code.
type programs struct {
	dir   string
	known []string // the errors with the release
}

const userModule = "example.com/user"

func copyPrograms(t *testing.T, release string) *programs {
	t.Helper()
	p := &programs{dir: t.TempDir()}
	write(t, p.dir, "go.mod", "module "+userModule+"\n"+goVersion(t, release))
	for name, text := range examplesOf(t, release) {
		folder := "whole"
		if top := regexp.MustCompile(`^examples/[^/]+`).FindString(name); top != "" && exists(release, top, "go.mod") {
			folder = "parts"
		}
		text = strings.ReplaceAll(text, `"`+module+"/examples/", `"`+path.Join(userModule, folder, "examples")+"/")
		write(t, p.dir, path.Join(folder, name), "//line /"+name+":1\n"+text)
	}
	exported := exportsOf(t, release)
	for i, b := range blocksOf(t, release, "go") {
		p.addBlock(t, fmt.Sprint("block", i), b, exported)
	}
	p.addMentions(t, release, exported)

	whole, parts := p.compile(t, release)
	if len(whole) > 0 {
		t.Fatalf("the programs do not compile with their own release:\n%s", strings.Join(whole, "\n"))
	}
	p.known = parts
	return p
}

// aroundExcerpts declares what the excerpts take for granted.
const aroundExcerpts = `package excerpt
import ("context"; "` + module + `")
type state struct{}
func (*state) Apply(any) (any, error)
var (ctx context.Context; node *lockstep.Node[*state, any, any])
`

// addBlock adds a package with a block of a page, which is a file, declarations or statements.
func (p *programs) addBlock(t *testing.T, name string, b block, exported exports) {
	t.Helper()
	code := fmt.Sprintf("\n//line /%s\n%s", b, strings.ReplaceAll(b.text, "\n...\n", "\n\n"))
	if parses(code) {
		file := "main.go"
		if strings.Contains(code, "\nfunc Test") {
			file = "main_test.go"
		}
		write(t, p.dir, path.Join("whole", name, file), code)
		return
	}
	imports := []string{"context", "errors", "fmt", "log", "testing", "time"}
	for _, m := range exported.mentionedIn(b.text) {
		imports = append(imports, m.importPath)
	}
	slices.Sort(imports)
	head := "package excerpt\nimport (\"" + strings.Join(slices.Compact(imports), `"; "`) + "\")\n"
	if !parses(head + code) {
		code = "func _() {" + code + "}\n"
	}
	write(t, p.dir, path.Join("parts", name, "excerpt.go"), head+code)
	write(t, p.dir, path.Join("parts", name, "around.go"), aroundExcerpts)
}

// addMentions adds a package that uses each name in the pages.
func (p *programs) addMentions(t *testing.T, release string, exported exports) {
	t.Helper()
	files := 0
	for _, page := range filesOf(t, release, userPage) {
		for i, line := range strings.Split(read(t, release, page), "\n") {
			for _, m := range exported.mentionedIn(line) {
				use := m.name
				if m.fields != "" {
					use = "new(" + m.name + ")" + m.fields
				}
				files++
				code := fmt.Sprintf("package names\nimport %q\n//line /%s:%d\nvar _ = %s\n",
					m.importPath, page, i+1, use)
				write(t, p.dir, fmt.Sprintf("parts/names/%d.go", files), code)
			}
		}
	}
}

// compile builds the module against the version of Lockstep in root, and returns the errors of its two folders.
func (p *programs) compile(t *testing.T, root string, flags ...string) (whole, parts []string) {
	t.Helper()
	// With a replacement instead of a workspace, -trimpath would make Go compile all of Lockstep again.
	uses := fmt.Sprintf("use %q\nuse %q\nuse %q\n", p.dir, root, filepath.Join(root, "simtest/expect"))
	work := write(t, t.TempDir(), "go.work", goVersion(t, root)+uses)
	all, err := packages.Load(&packages.Config{
		Context:    t.Context(),
		Mode:       packages.NeedName | packages.NeedExportFile | packages.NeedTypes | packages.NeedSyntax,
		Dir:        p.dir,
		Env:        append(os.Environ(), "GOWORK="+work),
		BuildFlags: flags,
		Tests:      true,
	}, "./...")
	must(t, err)
	for _, pkg := range all {
		for _, e := range pkg.Errors {
			switch {
			case e.Kind != packages.TypeError && len(pkg.TypeErrors) > 0: // the compiler repeats these errors
			case strings.HasPrefix(pkg.PkgPath, userModule+"/parts/"):
				parts = append(parts, strings.TrimPrefix(e.Error(), "/"))
			default:
				whole = append(whole, strings.TrimPrefix(e.Error(), "/"))
			}
		}
	}
	return whole, parts
}

// newErrors returns the errors with today's code that the release does not give.
func (p *programs) newErrors(t *testing.T, flags ...string) []string {
	t.Helper()
	whole, parts := p.compile(t, today(t), flags...)
	all := slices.Concat(whole, slices.DeleteFunc(parts, func(e string) bool { return slices.Contains(p.known, e) }))
	slices.Sort(all)
	return slices.Compact(all)
}

// removedNamesAreNoticed compiles against today's code without a name from each kind of place in the docs.
func (p *programs) removedNamesAreNoticed(t *testing.T) {
	removals := []struct{ file, before, name, usedBy string }{
		{file: "config.go", before: "func ", name: "Local", usedBy: "examples/store/"},
		{file: "simtest/whole/whole.go", before: "func ", name: "Run", usedBy: "docs/simulate/tutorial.md"},
		{file: "node.go", before: ") ", name: "WaitUntil", usedBy: "docs/replicate/reading.md"},
		{file: "backup.go", before: "func ", name: "Restore", usedBy: "docs/replicate/recovery.md"},
	}
	dir := t.TempDir()
	replaced := map[string]string{}
	for _, r := range removals {
		text := strings.Replace(read(t, today(t), r.file), r.before+r.name, r.before+"Former"+r.name, 1)
		replaced[filepath.Join(today(t), r.file)] = write(t, dir, r.file, text)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	must(t, err)
	all := p.newErrors(t, "-overlay="+write(t, dir, "overlay.json", string(overlay)))
	for _, r := range removals {
		noticed := func(e string) bool { return strings.HasPrefix(e, r.usedBy) && strings.Contains(e, "."+r.name) }
		if !slices.ContainsFunc(all, noticed) {
			t.Errorf("without %s of %s, there is no error in %s", r.name, r.file, r.usedBy)
		}
	}
	t.Logf("without these names, the errors are:\n%s", strings.Join(all, "\n"))
}

func parses(code string) bool {
	_, err := parser.ParseFile(token.NewFileSet(), "", code, parser.SkipObjectResolution)
	return err == nil
}

func exists(elements ...string) bool {
	_, err := os.Stat(filepath.Join(elements...))
	return err == nil
}

// goVersion returns the line of go.mod that names the version of Go.
func goVersion(t *testing.T, root string) string {
	t.Helper()
	return regexp.MustCompile(`(?m)^go .*\n`).FindString(read(t, root, "go.mod"))
}
