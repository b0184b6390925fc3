// Platforms checks that all packages and tests compile on other systems and processors:
//
//	go run ./test/platforms windows/amd64 darwin/arm64
//
// It only checks syntax and types, which finds what differs between platforms. That takes seconds, while the
// compiler needs minutes for each new platform.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/lockstep-log/lockstep/test/internal/ignored"
)

func main() {
	faults := 0
	for _, platform := range os.Args[1:] {
		found, err := check(".", platform)
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", platform, err)
			os.Exit(2)
		}
		for _, fault := range found {
			fmt.Printf("%s: %s\n", platform, fault)
		}
		if faults += len(found); len(found) == 0 {
			fmt.Printf("%s: ok\n", platform)
		}
	}
	if faults > 0 || len(os.Args) == 1 {
		os.Exit(1)
	}
}

// check returns the errors that a module's packages and tests have on a platform.
func check(module, platform string) (faults []string, err error) {
	system, processor, _ := strings.Cut(platform, "/")
	own, err := filepath.Abs(module)
	if err != nil {
		return nil, err
	}
	all, remove, err := ignored.Include(own)
	if err != nil {
		return nil, err
	}
	defer remove()
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedCompiledGoFiles | packages.NeedImports | packages.NeedDeps |
			packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesSizes,
		Dir:        own,
		Env:        append(os.Environ(), "GOOS="+system, "GOARCH="+processor, "CGO_ENABLED=0"),
		Tests:      true,
		BuildFlags: []string{all},
		ParseFile: func(fset *token.FileSet, name string, text []byte) (*ast.File, error) {
			f, err := parser.ParseFile(fset, name, text, parser.SkipObjectResolution)
			if err == nil && !strings.HasPrefix(name, own+string(filepath.Separator)) {
				removeBodies(f)
			}
			return f, err
		},
	}, ignored.Pattern)
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for _, p := range loaded {
		if strings.HasSuffix(p.PkgPath, ".test") {
			continue // the go command has written this program
		}
		for _, e := range p.Errors {
			// A package that has tests is loaded twice.
			if fault := strings.TrimPrefix(e.Error(), own+string(filepath.Separator)); !seen[fault] {
				seen[fault] = true
				faults = append(faults, fault)
			}
		}
	}
	return faults, nil
}

// removeBodies removes what functions do, because other modules and the standard library are not checked.
func removeBodies(f *ast.File) {
	for _, d := range f.Decls {
		// A generic function must have a body.
		if d, ok := d.(*ast.FuncDecl); ok && d.Type.TypeParams == nil {
			d.Body = nil
		}
	}
}
