package clusterfile

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// coverVariable is the environment variable that tells a worker the folder of its binaries.Coverage.
const coverVariable = "SIM_COVERAGE_FOLDER"

// OpenCovered is like Open, but the programs note which statements they execute. Until release is called, profile
// writes what all runs have executed, also those of workers.
func OpenCovered(ctx context.Context, path string, log io.Writer) (r *sweep.Registry, profile func(io.Writer) error, release func(), err error) {
	folder, err := os.MkdirTemp("", "lockstep-coverage-")
	if err != nil {
		return nil, nil, nil, err
	}
	r, unlock, err := open(ctx, path, folder, log)
	if err != nil {
		_ = os.Remove(folder)
		return nil, nil, nil, err
	}
	return r, (&binaries.Coverage{Folder: folder}).WriteProfile, func() {
		unlock()
		_ = os.RemoveAll(folder) // it is among the temporary files
	}, nil
}

// coverFlags returns the flags of go build that cover the module of the main package, and the modules below its path.
func (b *build) coverFlags(ctx context.Context, dir string) []string {
	flags := []string{"-cover", "-covermode=set"}
	// If this fails, the build fails, too, and says more.
	out, _ := goCommand(ctx, dir, "CGO_ENABLED=0", "list", "-e", "-tags="+strings.Join(b.tags, ","), "-f", "{{with .Module}}{{.Path}}{{end}}", b.pkg)
	if module := strings.TrimSpace(string(out)); module != "" {
		flags = append(flags, fmt.Sprintf("-coverpkg=%s/...", module))
	}
	return flags
}
