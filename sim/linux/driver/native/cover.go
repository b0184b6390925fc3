//go:build linux && (amd64 || arm64)

package native

import (
	"bytes"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// A program that was built with -cover writes one file when it starts, and one when it exits. Their folder is on no
// disk, so that faults neither damage these files nor are wasted on them.
const (
	CoverFolder     = "/proc/lockstep-coverage" // for GOCOVERDIR
	coverDescriptor = linux.Descriptors         // no other file can have it
)

// Cover gets these files.
type Cover struct {
	// Described gets the first file, which describes the counters.
	Described func(meta []byte)
	// Written is called after each file. The second one has what linux.Coverer gives, in another format.
	Written func()
}

// covering is the state of the files in one process.
type covering struct {
	meta      []byte // the first file so far
	described bool   // the first file is complete
}

// handleCoverage carries out a call if it is about the coverage files.
func (p *process) handleCoverage(c *linux.Call) bool {
	inFolder, onFile := bytes.HasPrefix(c.In[1], []byte(CoverFolder)), c.Int(0) == coverDescriptor
	switch n := c.Number; {
	case n == unix.SYS_NEWFSTATAT && string(c.In[1]) == CoverFolder:
		p.Write(c.Args[2], linux.BytesOf(&unix.Stat_t{Mode: unix.S_IFDIR}))
		p.Finish(c, 0)
	case n == unix.SYS_OPENAT && inFolder:
		p.Finish(c, coverDescriptor)
	case n == unix.SYS_WRITE && onFile:
		if !p.cover.described {
			p.cover.meta = append(p.cover.meta, c.In[1]...)
		}
		p.Finish(c, int64(len(c.In[1])))
	case n == unix.SYS_CLOSE && onFile:
		if !p.cover.described {
			p.Cover.Described(p.cover.meta)
			p.cover = covering{described: true}
		}
		p.Cover.Written()
		p.Finish(c, 0)
	case n == unix.SYS_FCNTL && onFile, (n == unix.SYS_RENAMEAT || n == unix.SYS_RENAMEAT2) && inFolder:
		p.Finish(c, 0)
	default:
		return false
	}
	return true
}
