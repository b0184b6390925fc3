//go:build linux && (amd64 || arm64)

package whole

import (
	"bytes"
	"cmp"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
)

// A program that was built with -cover writes one file when it starts, and one when it exits. Their folder is on no
// disk, so that faults neither damage these files nor are wasted on them.
const (
	coverFolder     = "/proc/lockstep-coverage"
	coverDescriptor = native.Descriptors // no other file can have it
)

// covering is the state of these files in one process.
type covering struct {
	binary    string
	meta      []byte // the first file so far
	described bool   // the first file is complete
}

// Handle implements native.Receiver.
func (p *process) Handle(c *native.Call) {
	if p.r.coverage == nil || !p.handleCoverage(c) {
		p.system.Handle(c)
	}
}

// handleCoverage carries out a call if it is about the coverage files.
func (p *process) handleCoverage(c *native.Call) bool {
	inFolder, onFile := bytes.HasPrefix(c.In[1], []byte(coverFolder)), c.Int(0) == coverDescriptor
	switch n := c.Number; {
	case n == unix.SYS_NEWFSTATAT && string(c.In[1]) == coverFolder:
		c.Put(c.Args[2], native.BytesOf(&unix.Stat_t{Mode: unix.S_IFDIR}))
		c.Return(0)
	case n == unix.SYS_OPENAT && inFolder:
		c.Return(coverDescriptor)
	case n == unix.SYS_WRITE && onFile:
		if !p.cover.described {
			p.cover.meta = append(p.cover.meta, c.In[1]...)
		}
		c.Return(int64(len(c.In[1])))
	case n == unix.SYS_CLOSE && onFile:
		if !p.cover.described {
			p.r.err = cmp.Or(p.r.err, p.r.coverage.describe(p.cover.binary, p.cover.meta))
			p.cover.meta, p.cover.described = nil, true
		}
		p.count() // the second file has the same counters in another format
		c.Return(0)
	case n == unix.SYS_FCNTL && onFile, (n == unix.SYS_RENAMEAT || n == unix.SYS_RENAMEAT2) && inFolder:
		c.Return(0)
	default:
		return false
	}
	return true
}

// count collects what the program has executed so far. It must be called before the program may end.
func (p *process) count() {
	if c := p.r.coverage; c != nil && !p.r.uncounted {
		p.r.err = cmp.Or(p.r.err, c.count(p.cover.binary, p.program.Counters()))
	}
}
