package cli_test

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestMutate mutates the engine, and continues with more seeds. It runs only with LOCKSTEP_LONG=1,
// because it builds the simulator twice.
func TestMutate(t *testing.T) {
	shorttest.OnlyLong(t, "it builds the simulator")
	t.Parallel()
	dir := t.TempDir()
	sim := filepath.Join(dir, "sim")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", sim, "../../cmd/sim").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	type fate struct {
		ID, File, Oracle string
		Seed, Tried      uint64
		Runs             int
	}
	mutate := func(args ...string) []fate {
		t.Helper()
		args = append([]string{"mutate", "--count", "12", "--json", "--report", filepath.Join(dir, "results.jsonl")}, args...)
		out, err := exec.CommandContext(t.Context(), sim, args...).Output()
		var result struct{ Mutations []fate }
		if err == nil {
			err = json.Unmarshal(out, &result)
		}
		if err != nil || len(result.Mutations) != 12 {
			t.Fatalf("%v: %s", err, out)
		}
		return result.Mutations
	}
	first := mutate("--budget", "2")
	found := 0
	for _, m := range first {
		if m.ID == "" || m.File == "" || m.Seed == 0 && m.Tried != 2 {
			t.Errorf("%+v", m)
		}
		if m.Seed > 0 && m.Oracle != "" && m.Runs > 0 {
			found++
		}
	}
	if found == 0 {
		t.Errorf("no mutation was found: %+v", first)
	}
	if same := mutate("--budget", "2", "--resume"); !reflect.DeepEqual(same, first) {
		t.Errorf("resumed without more seeds: got %+v, want %+v", same, first)
	}
	for i, m := range mutate("--budget", "3", "--resume") {
		if first[i].Seed > 0 && m != first[i] || m.Seed == 0 && m.Tried != 3 {
			t.Errorf("resumed with another seed: %+v became %+v", first[i], m)
		}
	}
}
