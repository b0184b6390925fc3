package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestTheTourShowsThisCode checks that all Go code in docs/replicate/state-machines.md is also in the
// example.
func TestTheTourShowsThisCode(t *testing.T) {
	tour, err := os.ReadFile("../../docs/replicate/state-machines.md")
	if err != nil {
		t.Fatal(err)
	}
	var code strings.Builder
	for _, pattern := range []string{"*.go", "*/*.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			b, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			code.Write(b)
		}
	}
	blocks := strings.Split(string(tour), "```go\n")[1:]
	if len(blocks) == 0 {
		t.Fatal("no Go in docs/replicate/state-machines.md")
	}
	for _, block := range blocks {
		block, _, _ = strings.Cut(block, "```")
		if !strings.Contains(code.String(), block) {
			t.Errorf("docs/replicate/state-machines.md shows what is not in the example:\n%s", block)
		}
	}
}
