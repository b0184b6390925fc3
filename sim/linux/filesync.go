//go:build linux && (amd64 || arm64)

package linux

import (
	"math"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

func sysFsync(p *Process, c *Call, d *description) {
	switch o := d.object.(type) {
	case *regular:
		o.sync(o.watch, 0, math.MaxInt64, ending(c))
	case *directory:
		o.sync(c, d)
	case *openHost:
		c.Return(0)
	default:
		c.Fail(unix.EINVAL)
	}
}

// syncDisk makes all files and names durable.
func (m *Machine) syncDisk(done func(error)) {
	m.collectAll()
	diskmodel.SyncAll(m.files.disk, done)
}

func sysSyncfs(p *Process, c *Call, d *description) {
	if e := entryOf(d); !e.onDisk || e.ram != nil {
		c.Return(0)
		return
	}
	p.syncDisk(ending(c))
}

// hint returns the handler of a call that has no effect on what a program reads, or on what is durable.
func hint(valid func(c *Call) bool) handler {
	return onFile(func(_ *Process, c *Call, d *description) {
		switch {
		case d.object.stat().Mode&unix.S_IFMT == unix.S_IFIFO:
			c.Fail(unix.ESPIPE)
		case !valid(c):
			c.Fail(unix.EINVAL)
		default:
			c.Return(0)
		}
	})
}

func init() {
	define(unix.SYS_FSYNC, onFile(sysFsync))
	define(unix.SYS_FDATASYNC, onFile(sysFsync))
	define(unix.SYS_SYNCFS, onFile(sysSyncfs))
	define(unix.SYS_SYNC, func(p *Process, c *Call) {
		p.syncDisk(func(error) { c.Return(0) }) // only the next sync of each file tells of a failure
	})
	// Linux does not promise that sync_file_range makes anything durable.
	define(unix.SYS_SYNC_FILE_RANGE, hint(func(c *Call) bool {
		return int64(c.Args[1]) >= 0 && int64(c.Args[2]) >= 0 && c.Int(3)&^unix.SYNC_FILE_RANGE_WRITE_AND_WAIT == 0
	}))
	define(unix.SYS_FADVISE64, hint(func(c *Call) bool {
		return int64(c.Args[2]) >= 0 && c.Int(3) >= unix.FADV_NORMAL && c.Int(3) <= unix.FADV_NOREUSE
	}))
	define(unix.SYS_READAHEAD, hint(func(*Call) bool { return true }))
}
