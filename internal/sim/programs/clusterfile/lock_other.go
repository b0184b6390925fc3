//go:build !linux

package clusterfile

import (
	"os"

	"github.com/lockstep-log/lockstep/internal/sim/programs/whole"
)

// lock fails, because only Linux can run the programs.
func lock(string, bool) (*os.File, error) { return nil, whole.Supported() }
