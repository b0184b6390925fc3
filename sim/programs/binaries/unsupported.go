//go:build !(linux && (amd64 || arm64))

package binaries

import (
	"fmt"
	"runtime"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Supported returns an error if whole programs cannot be simulated on this system.
func Supported() error {
	return fmt.Errorf("whole programs need Linux on amd64 or arm64, and this is %s/%s; run the same command in a container:\n"+
		"  docker run --rm -it -v \"$PWD\":/src -v lockstep-go:/go -v lockstep-cache:/root/.cache -w /src golang:1.26", runtime.GOOS, runtime.GOARCH)
}

// Prepare returns the error of Supported.
func (*Cluster) Prepare(func(machine string)) error { return Supported() }

// CheckSuites returns the error of Supported.
func (*Trial) CheckSuites() (passed bool, err error) { return false, Supported() }

// Run returns the error of Supported.
func (*Cluster) Run(schedule.Schedule, runs.Options) (*runs.Result, error) { return nil, Supported() }
