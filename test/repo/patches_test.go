package repo_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lockstep-log/lockstep/sim/explore"
)

// TestFreshBugsMatchTheSource checks that the patches in scenarios/mutants/fresh apply. Only the long run of CI
// compiles them.
func TestFreshBugsMatchTheSource(t *testing.T) {
	t.Chdir(repository)
	names, err := filepath.Glob("scenarios/mutants/fresh/*.patch")
	if err != nil || len(names) == 0 {
		t.Fatalf("%d patches, %v", len(names), err)
	}
	for _, name := range names {
		if err := tryPatch(name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func tryPatch(name string) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	_, files, err := explore.ParsePatch(text)
	if err != nil {
		return err
	}
	for _, f := range files {
		source, err := os.ReadFile(f.Path)
		if err != nil {
			return err
		}
		if _, err := f.Apply(source); err != nil {
			return err
		}
	}
	return nil
}
