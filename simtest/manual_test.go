package simtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// newModule returns the folder of a user's module, which has one file with tests. It finds this module in a workspace:
// with a replacement, -trimpath would put a version into the names of all files, and they would be compiled again.
func newModule(t *testing.T, test string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("builds a module")
	}
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	version := regexp.MustCompile(`(?m)^go .*\n`).FindString(readOwn(t, "go.mod"))
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":          "module example.com/counter\n" + version,
		"go.work":         version + "use .\nuse " + strconv.Quote(root) + "\n",
		"counter_test.go": test + "\n// " + dir + "\n", // no cache may know the test
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("GOWORK", filepath.Join(dir, "go.work"))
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
	shorttest.Skip(t)
	_, page, _ := strings.Cut(readOwn(t, "docs/simulate/simulating.md"), "```go\n")
	code, _, _ := strings.Cut(page, "```")
	dir := newModule(t, code)
	c := exec.CommandContext(t.Context(), "go", "test", "-vet=off", ".")
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "each visit has an answer, 30s after the faults: there were ") {
		t.Errorf("the output is not that of the page: %v\n%s", err, out)
	}
}
