package explore

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
)

// withoutPromises lists the packages below engine that need no promises, with the reasons.
var withoutPromises = map[string]string{
	"env":               "package engine/env/envtest checks the implementations of its interfaces",
	"internal/nodeview": "it only has the types through which the parts of a node read it",
	"internal/periodic": "it only compares two times",
	"varints":           "it only decodes numbers and texts",
}

var (
	promised   = regexp.MustCompile(`(?m)^// # Promises`)
	namesCheck = regexp.MustCompile(`Oracles?:((?:[\s/]*[a-z-]+,?)+)\.`)
)

// TestPromisesNameTheirOracles checks that each package below engine has promises, and that the oracles that the
// promises name exist.
func TestPromisesNameTheirOracles(t *testing.T) {
	known := map[string]bool{}
	for _, o := range checker.AllOracles() {
		known[o.Name] = true
	}
	engine := os.DirFS("../../engine")
	public, _ := fs.Glob(engine, "*") // the patterns are valid
	internal, _ := fs.Glob(engine, "internal/*")
	named := 0
	for _, name := range append(public, internal...) {
		if info, err := fs.Stat(engine, name); err == nil && !info.IsDir() || name == "internal" || withoutPromises[name] != "" {
			continue
		}
		text, err := fs.ReadFile(engine, name+"/doc.go")
		if err != nil || !promised.Match(text) {
			t.Errorf("engine/%s/doc.go has no section \"Promises\" (%v)", name, err)
		}
		for _, m := range namesCheck.FindAllSubmatch(text, -1) {
			for _, oracle := range strings.FieldsFunc(string(m[1]), func(r rune) bool { return (r < 'a' || r > 'z') && r != '-' }) {
				if named++; !known[oracle] {
					t.Errorf("engine/%s promises something that the oracle %q checks, which does not exist", name, oracle)
				}
			}
		}
	}
	if named < 30 {
		t.Errorf("only %d promises name their oracle", named)
	}
}
