package explore

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// TestRegressionCompiles vets and runs generated tests as if they were in scenarios/ledger, a folder without Go files.
// It writes no files there.
func TestRegressionCompiles(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	registry := Standard()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	replace := map[string]string{}
	for seed, scenario := range []string{"mixed", "by hand", "none"} {
		s := cluster.Defaults(uint64(seed))
		s.Scenario = scenario
		if scenario == "none" { // this one is verified
			s.DurationNs /= 30
			s.Failure.Oracle = "isr-accuracy"
		}
		found := &Shrunk{Schedule: s, Signature: sweep.Signature{Oracle: "isr-accuracy", Message: "node # reports # in sync"}}
		b, err := registry.goTest(sweep.GoTest{Package: sweep.RegressionPackage, Found: found})
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(b), fmt.Sprintf("func TestIsrAccuracySeed%d(t *testing.T)", seed)) {
			t.Errorf("%s", b)
		}
		file := filepath.Join(dir, fmt.Sprintf("seed_%d_test.go", seed))
		if err := os.WriteFile(file, b, 0o644); err != nil {
			t.Fatal(err)
		}
		replace[filepath.Join(root, "scenarios", "ledger", filepath.Base(file))] = file
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(path, overlay, 0o644); err != nil {
		t.Fatal(err)
	}
	vet := shorttest.ChooseLong("-vet=off", "-vet=all") // vet would also analyse all that the tests import
	cmd := exec.CommandContext(t.Context(), "go", "test", "-overlay", path, vet, "-count=1",
		"-run", "IsrAccuracySeed[012]$", "./scenarios/ledger")
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestRegressionRefusesBadNames(t *testing.T) {
	registry := Standard()
	for _, pkg := range []string{"", "a-b", "func", "_", "a b"} {
		if b, err := registry.goTest(sweep.GoTest{Package: pkg, Found: &Shrunk{}}); err == nil {
			t.Errorf("package %q: %s", pkg, b)
		}
	}
	s := cluster.Defaults(1)
	s.Scenario = "`"
	if _, err := registry.goTest(sweep.GoTest{Package: "a", Found: &Shrunk{Schedule: s}}); err == nil {
		t.Error("a back-quote went into the file")
	}
}
