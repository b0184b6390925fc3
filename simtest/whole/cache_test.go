package whole_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/simtest/whole"
)

// TestElsewhere only runs for TestAChangeInAnotherModuleIsNoticed.
func TestElsewhere(t *testing.T) {
	file := os.Getenv("CLUSTER_ELSEWHERE")
	if file == "" {
		t.Skip("it has no cluster file")
	}
	whole.Run(t, file)
}

func TestAChangeInAnotherModuleIsNoticed(t *testing.T) {
	shorttest.Skip(t)
	if err := binaries.Supported(); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "cluster.yaml")
	write(t, file, []byte("servers: {db: {build: .}}\nfaults: [crash]\nduration: 3s\n"))
	write(t, filepath.Join(dir, "go.mod"), []byte("module elsewhere\n\ngo 1.26\n"))
	test := func(statement string) (string, error) {
		write(t, filepath.Join(dir, "main.go"), []byte(`package main
			import ("os"; "time")
			func main() { for { os.WriteFile("/data", []byte("x"), 0o600); time.Sleep(time.Second); `+statement+` } }`))
		c := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-short", "-run=^TestElsewhere$", ".")
		c.Env = append(os.Environ(), "CLUSTER_ELSEWHERE="+file)
		out, err := c.CombinedOutput()
		return string(out), err
	}
	if out, err := test(""); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if out, err := test(`panic("changed")`); err == nil || !strings.Contains(out, "panic: changed") {
		t.Errorf("the test exits with %v:\n%s", err, out)
	}
}
