package clusterfile

import (
	"fmt"
	"path/filepath"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// publicPackage runs a cluster file from a user's test.
const publicPackage = "github.com/lockstep-log/lockstep/simtest/whole"

// goTest returns a Go test that verifies a schedule with the cluster file at path. A test runs in its own folder, so it
// names the file relative to that.
func goTest(path string, test sweep.GoTest) ([]byte, error) {
	file, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	folder, err := filepath.Abs(filepath.Dir(test.File))
	if err != nil {
		return nil, err
	}
	relative, err := filepath.Rel(folder, file)
	if err != nil {
		return nil, err
	}
	return test.Source([]string{publicPackage}, fmt.Sprintf("whole.Verify(t, %q, schedule)", relative))
}
