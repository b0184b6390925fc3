package workloads

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestTheArchiveHasTodaysSources(t *testing.T) {
	const remedy = "run go generate ./sim/programs/workloads"
	dir := filepath.Join(t.TempDir(), "sources")
	if _, err := Unpack("", dir); err != nil {
		t.Fatal(err)
	}
	today := os.DirFS("../../../simtest")
	unpacked := os.DirFS(dir)
	want, err := Files(today)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Files(unpacked); err != nil || !slices.Equal(got, want) {
		t.Fatalf("the archive has %q (%v), want %q; %s", got, err, want, remedy)
	}
	for _, path := range want {
		if text(t, unpacked, path) != text(t, today, path) {
			t.Errorf("simtest/%s has changed; %s", path, remedy)
		}
	}
}

// text returns a file without the carriage returns that a checkout on Windows may add.
func text(t *testing.T, files fs.FS, path string) string {
	t.Helper()
	b, err := fs.ReadFile(files, path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(b), "\r", "")
}
