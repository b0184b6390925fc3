//go:build linux && (amd64 || arm64)

package expect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/simtest/whole"
)

// TestWholeStory is a user's test. Other tests run it.
func TestWholeStory(t *testing.T) {
	file := os.Getenv("CLUSTER")
	if file == "" {
		t.Skip("most stories fail on purpose")
	}
	whole.Run(t, file)
}

func TestWhole(t *testing.T) {
	text, err := os.ReadFile("cluster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	teller, err := filepath.Abs("testdata/teller")
	if err != nil {
		t.Fatal(err)
	}
	for story, want := range stories {
		t.Run(story, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "cluster.yaml")
			if err := os.WriteFile(file, []byte(strings.NewReplacer("fine", story, "./testdata/teller", teller).Replace(string(text))), 0o600); err != nil {
				t.Fatal(err)
			}
			t.Setenv("CLUSTER", file)
			tell(t, "TestWholeStory", story, want != nil, want)
		})
	}
}
