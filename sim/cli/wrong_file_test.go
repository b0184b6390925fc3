package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func TestAHugeWrongFileIsRefusedInOneLine(t *testing.T) {
	shorttest.Skip(t)
	dir := t.TempDir()
	huge := filepath.Join(dir, "huge")
	if err := os.WriteFile(huge, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(huge, 8<<30); err != nil { // the file is sparse
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		"replay huge":              "not a trace",
		"replay /dev/zero":         "not a trace",
		"explain huge":             "16 MiB, the limit for a schedule",
		"verify huge":              "16 MiB, the limit for a schedule",
		"run --schedule huge":      "16 MiB, the limit for a schedule",
		"run --schedule /dev/zero": "this is not a schedule",
		"report huge":              "1 GiB, the limit for the report",
		"report /dev/zero":         "this is not the report",
		"merge huge /dev/zero":     "1 GiB, the limit for the report",
		"check huge":               "not a lockstep history",

		"sweep --seeds 1..2 --report huge":          "report",
		"sweep --seeds 1..2 --report huge --resume": "report",
	} {
		got := run(t, dir, strings.Fields(command)...)
		if got.code != 2 || strings.Count(got.errors, "\n") != 1 || !strings.Contains(got.errors, want) {
			t.Errorf("%s: exit code %d, %.300q; want %q", command, got.code, got.errors, want)
		}
	}
}
