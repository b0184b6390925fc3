// Released checks that programs written for a released version still compile. For each released package, it
// writes a program that uses every exported name, and checks it against today's packages:
//
//	go run ./test/released DIRECTORY   # the source of the released version
//
// It prints a line for each use that does not compile any more. The exit code is 2 if it cannot compare.
//
// What no program notices is no difference: new names, new fields, and a type that was moved to another package,
// as long as an alias is left. A new method in an interface is a difference if programs may implement the
// interface (see api.implementable).
package main

import (
	"fmt"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/lockstep-log/lockstep/test/internal/ignored"
)

// growing lists constants whose value grows with what the engine knows. A new value is no difference.
var growing = []string{"engine/announce.Known", "engine/env.EventKinds", "engine/wal.CompactedFileVersion"}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./test/released DIRECTORY")
		os.Exit(2)
	}
	differences, err := compare(os.Args[1], ".")
	if err != nil {
		fmt.Fprintln(os.Stderr, "released:", err)
		os.Exit(2)
	}
	for _, d := range differences {
		fmt.Println(d)
	}
}

// compare returns the differences between two versions of a module, whose source is in these directories.
func compare(released, today string) (differences []string, err error) {
	today, err = filepath.Abs(today)
	if err != nil {
		return nil, err
	}
	api, err := load(released)
	if err != nil {
		return nil, err
	}
	programs, overlay, patterns := map[string]*program{}, map[string][]byte{}, []string{}
	for i, pkg := range api.packages {
		p := api.program(pkg)
		dir := fmt.Sprintf("released-programs/%d", i) // exists only in the overlay
		file := filepath.Join(today, dir, "program.go")
		programs[file], overlay[file] = p, p.source()
		patterns = append(patterns, "./"+dir)
	}
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedExportFile | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesInfo,
		Dir:  today, Overlay: overlay,
	}, patterns...)
	if err != nil {
		return nil, err
	}
	for _, l := range loaded {
		if len(l.GoFiles) != 1 || programs[l.GoFiles[0]] == nil {
			return nil, fmt.Errorf("%s: %v", l.PkgPath, l.Errors)
		}
		differences = append(differences, programs[l.GoFiles[0]].differences(l)...)
	}
	slices.Sort(differences)
	return slices.Compact(differences), nil
}

// load returns what the module in a directory offers to other modules.
func load(dir string) (*api, error) {
	all, remove, err := ignored.Include(dir)
	if err != nil {
		return nil, err
	}
	defer remove()
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedModule | packages.NeedImports | packages.NeedExportFile | packages.NeedTypes,
		Dir:  dir, BuildFlags: []string{all, "-trimpath"}, // like scripts/released.sh, whose results are in the build cache
	}, ignored.Pattern)
	if err != nil {
		return nil, err
	}
	a := &api{names: map[*types.TypeName]*types.TypeName{}, taken: map[*types.TypeName]bool{}, returned: map[*types.TypeName]bool{}}
	for _, l := range loaded {
		if len(l.Errors) > 0 {
			return nil, fmt.Errorf("released package %s: %w", l.PkgPath, l.Errors[0])
		}
		if l.Name != "main" && !internal(l.PkgPath) {
			a.module = l.Module.Path
			a.packages = append(a.packages, l.Types)
		}
	}
	if len(a.packages) == 0 {
		return nil, fmt.Errorf("%s has no packages", dir)
	}
	a.findNames()
	a.findInterfaces()
	return a, nil
}

// internal reports whether only the package's own module can import it.
func internal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }
