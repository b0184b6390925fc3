package repo_test

import (
	"fmt"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// mostMethods limits the methods of a type of the simulator. A type with more has several jobs, and embedding a part
// of it only hides that.
const mostMethods = 100

var simulatorPackages = []string{"./sim/...", "./internal/sim/...", "./simtest/...", "./scenarios/...", "./checker/...", "./netmodel/...", "./diskmodel/..."}

func TestNoTypeHasTooManyMethods(t *testing.T) {
	shorttest.Skip(t)
	t.Chdir(repository)
	_, loaded := load(t, nil, simulatorPackages...)
	for _, pattern := range simulatorPackages {
		if !slices.ContainsFunc(loaded, func(p *packages.Package) bool { return covers(module+pattern[1:], p.PkgPath) }) {
			t.Errorf("%s: no such package", pattern)
		}
	}
	for _, p := range loaded {
		for _, fault := range largeTypes(p) {
			t.Errorf("%s, and the limit is %d: move a part of its work to a type that it does not embed", fault, mostMethods)
		}
	}
}

// TestTooManyMethodsAreFound checks the limit, and that unexported methods and those of embedded types count, also
// from another package.
func TestTooManyMethodsAreFound(t *testing.T) {
	t.Chdir(repository)
	root, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	var part strings.Builder
	part.WriteString("package part\ntype Full struct{}\n")
	for i := range mostMethods {
		fmt.Fprintf(&part, "func (*Full) m%d() {}\n", i)
	}
	whole := `package whole
import "` + module + `/sim/planted/part"
type atLimit struct{ part.Full }
type withField struct{ full part.Full }
type embeds struct{ part.Full }
type another = embeds
type generic[T any] struct{ *part.Full }
func (withField) more() {}
func (*embeds) more() {}
func (generic[T]) More() {}
`
	_, loaded := load(t, map[string][]byte{
		filepath.Join(root, "sim/planted/part/sample.go"):  []byte(part.String()),
		filepath.Join(root, "sim/planted/whole/sample.go"): []byte(whole),
	}, "./sim/planted/whole")
	want := []string{"sim/planted/whole.embeds has 101 methods", "sim/planted/whole.generic has 101 methods"}
	if got := largeTypes(loaded[0]); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// largeTypes describes the types of a package that have more than mostMethods methods.
func largeTypes(p *packages.Package) (faults []string) {
	for _, name := range p.Types.Scope().Names() {
		declared, ok := p.Types.Scope().Lookup(name).(*types.TypeName)
		if !ok || declared.IsAlias() {
			continue
		}
		of := declared.Type()
		if !types.IsInterface(of) { // a pointer to an interface has no methods
			of = types.NewPointer(of)
		}
		if n := types.NewMethodSet(of).Len(); n > mostMethods {
			faults = append(faults, fmt.Sprintf("%s.%s has %d methods", strings.TrimPrefix(p.PkgPath, module+"/"), name, n))
		}
	}
	return faults
}
