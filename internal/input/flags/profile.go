package flags

import (
	"errors"
	"os"
	"runtime/pprof"
)

// StartCPUProfile begins to write a CPU profile to a file, for the flag --cpuprofile. The function
// `stop` completes the file. If the name of the file is empty, nothing is written.
func StartCPUProfile(name string) (stop func() error, err error) {
	if name == "" {
		return func() error { return nil }, nil
	}
	f, err := os.Create(name)
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		return f.Close()
	}, nil
}
