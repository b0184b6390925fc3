package harness

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// verifyFolder verifies the saved failures of a cluster file, if it has any.
func verifyFolder(t *testing.T, r *Tool) {
	t.Helper()
	folder := r.FailuresFolder()
	if _, err := os.Lstat(folder); errors.Is(err, fs.ErrNotExist) {
		if orphan := orphanIn(filepath.Dir(folder)); orphan != "" {
			t.Errorf("no test verifies %s, because no cluster file has that name; for %s, rename it to %s", orphan, r.KnownFor, folder)
		}
		return
	}
	if files, err := sweep.SavedFiles(folder); err != nil || len(files) > 0 {
		verify(t, r, folder)
	}
}

// orphanIn returns a folder of saved failures whose cluster file is gone, or "".
func orphanIn(dir string) string {
	entries, _ := os.ReadDir(dir) // a folder that cannot be listed gives no hint
	for _, folder := range entries {
		name, saved := strings.CutSuffix(folder.Name(), sweep.FailuresSuffix)
		if !saved || !folder.IsDir() || folder.Name() == new(sweep.Registry).FailuresFolder() {
			continue
		}
		owns := func(e fs.DirEntry) bool { return !e.IsDir() && e.Name() == name+filepath.Ext(e.Name()) }
		if !slices.ContainsFunc(entries, owns) {
			return filepath.Join(dir, folder.Name())
		}
	}
	return ""
}

func verifySchedule(t *testing.T, r *Tool, s *schedule.Schedule) {
	t.Helper()
	file := filepath.Join(t.TempDir(), sweep.ScheduleName)
	if err := sweep.WriteBytes(file, s.JSON()); err != nil {
		t.Fatal(err)
	}
	verify(t, r, file)
}

// verify fails the test unless sim verify passes.
func verify(t *testing.T, r *Tool, path string) {
	t.Helper()
	dir, _ := outputs(t)
	var text strings.Builder
	if r.Command(t.Context(), []string{"verify", "--artefacts", dir, "--", path}, strings.NewReader(""), &text,
		&text) == sweep.ExitPassed {
		t.Log(&text)
	} else {
		t.Error(&text)
	}
	_ = os.Remove(dir) // it stays if it has a schedule
}
