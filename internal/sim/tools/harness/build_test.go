package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestBinariesInUseRemain checks that a new test does not remove one that still runs, however many there are.
func TestBinariesInUseRemain(t *testing.T) {
	cache := t.TempDir()
	for i := range 2 * keptBinaries {
		path := filepath.Join(cache, fmt.Sprint(i, ".test"))
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		used := time.Now()
		if i%2 == 0 {
			used = used.Add(-time.Hour)
		}
		if err := os.Chtimes(path, used, used); err != nil {
			t.Fatal(err)
		}
	}
	trim(cache)
	left, err := filepath.Glob(filepath.Join(cache, "*.test"))
	if err != nil || len(left) != keptBinaries {
		t.Errorf("%d binaries are left, want the %d that are in use: %v", len(left), keptBinaries, err)
	}
}
