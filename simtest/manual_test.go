package simtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// newModule returns the folder of a user's module, which has one file with tests.
func newModule(t *testing.T, test string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("builds a module")
	}
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	_, requirements, _ := strings.Cut(readOwn(t, "go.mod"), "\n") // without the name of the module
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module example.com/counter\n" + requirements +
			"\nrequire github.com/lockstep-log/lockstep v0.0.0\nreplace github.com/lockstep-log/lockstep => " + root + "\n",
		"go.sum":          readOwn(t, "go.sum"),
		"counter_test.go": test + "\n// " + dir + "\n", // no cache may know the test
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// readOwn returns a file of this repository.
func readOwn(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestFirstTestOfTheManual runs the first test of docs/simulate/simulating.md in a module of its own, as a new user does. It
// must fail as the page says.
func TestFirstTestOfTheManual(t *testing.T) {
	_, page, _ := strings.Cut(readOwn(t, "docs/simulate/simulating.md"), "```go\n")
	code, _, _ := strings.Cut(page, "```")
	dir := newModule(t, code)
	c := exec.CommandContext(t.Context(), "go", "test", "-mod=mod", ".")
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "each visit has an answer, 30s after the faults: there were ") {
		t.Errorf("the output is not that of the page: %v\n%s", err, out)
	}
}
