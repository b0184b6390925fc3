//go:build linux

package ptrace

import (
	"errors"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Tracer does not work on this processor.
type Tracer struct{ SlowClock bool }

// NewTracer returns an error.
func NewTracer() (*Tracer, error) {
	return nil, errors.New("programs with run, prepare or ready need Linux on amd64, and this is arm64; only those with build work here")
}

// Close does nothing.
func (*Tracer) Close() {}

// Driver returns nil.
func (*Tracer) Driver(uint64, func(string)) linux.Driver { return nil }
