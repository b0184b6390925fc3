package bubble

import (
	"encoding/json"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestOverlayFitsThisRelease checks that the lines to change are in the installed Go, and that the changed files are
// valid. The tests of package simtest/programs run them.
func TestOverlayFitsThisRelease(t *testing.T) {
	goroot, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	file, err := Overlay(strings.TrimSpace(string(goroot)), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var overlay struct{ Replace map[string]string }
	if err := json.Unmarshal(b, &overlay); err != nil || len(overlay.Replace) == 0 {
		t.Fatalf("no file is replaced: %v", err)
	}
	for old, changed := range overlay.Replace {
		if _, err := os.Stat(old); err != nil {
			t.Error(err)
		}
		if _, err := parser.ParseFile(token.NewFileSet(), changed, nil, parser.SkipObjectResolution); err != nil {
			t.Error(err)
		}
	}
}

func TestAnUnknownReleaseIsRefused(t *testing.T) {
	if _, err := Overlay(t.TempDir(), t.TempDir()); err == nil {
		t.Error("an empty folder was accepted as an installation of Go")
	}
}
