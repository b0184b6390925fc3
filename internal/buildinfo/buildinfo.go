// Package buildinfo describes the running program: the version of its source, the Go release that
// built it, and the versions of log files that it can read.
package buildinfo

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/version"
)

// Text returns what a command prints for --version. It has three lines: the version of the source,
// the Go release with the platform, and the versions of log files that it can read.
func Text() string {
	return version.Text() + fmt.Sprintf("log files: version %d, %d for compacted topics, and %d with transactions\n",
		wal.FileVersion, wal.CompactedFileVersion, wal.TransactionalFileVersion)
}

// Version returns the version of this module in the running program, and the commit if it is known.
func Version() string { return version.Version() }

// Commit returns the git commit of the main module, which go build -buildvcs=true saves in the
// program, or "" if it is unknown. The result `modified` is true if the source differed from that
// commit.
func Commit() (commit string, modified bool) { return version.Commit() }
