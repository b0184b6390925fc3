package osenv

import (
	"errors"
	"os"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Direct writes bypass the page cache. With them, a single system call can do a write and the sync
// that follows it. This requires that the write covers whole sectors and that the file has no other
// unsynced data. A direct write is faster: the kernel does not copy the data, there is no second
// system call, and the disk writes only the changed bytes instead of whole pages. The journal writes
// its batches in this way. Reads of the file work as usual.

// sector is the alignment of direct writes, in the file and in memory. A disk that needs a
// larger alignment refuses them, and the file is then written in the normal way.
const sector = 512

// direct is a second file descriptor for direct writes. Only workers use it.
type direct struct {
	file    *os.File
	refused bool   // the file does not support direct writes
	aligned []byte // memory for data that the caller has not aligned
}

// errNoDirect means that a direct write is not possible, and that nothing was written.
var errNoDirect = errors.New("direct writes are not possible")

// writeThrough executes a write and the sync that follows it in a single system call. If it returns
// false, the caller still has to execute both.
func (f *File) writeThrough(write, sync *operation) bool {
	whole := len(write.p) > 0 && len(write.p)%sector == 0 && write.off%sector == 0 && write.off >= 0
	// A sync through another handle has its own result: that handle may be closed, or may have failed.
	if !whole || sync.file != f || f.closed || f.failed != nil || f.queue.dirty || f.direct.refused {
		return false
	}
	err := f.disk.progress.during(depthSync, func() error { return f.direct.write(f.os, write.p, write.off) })
	switch {
	case errors.Is(err, errNoDirect):
		f.direct.close()
		f.direct.refused = true
		return false
	case shortageOf(err) != env.NoShortage:
		// The system lacks a resource, such as disk space. The caller now writes the same bytes in the
		// normal way. This either waits until the shortage ends, or fails (see env.Shortage).
		return false
	}
	f.failed = err // if the sync has failed, all later syncs must fail too
	write.err, sync.err = err, err
	return true
}

func (d *direct) close() {
	if d.file != nil {
		_ = d.file.Close()
	}
	d.file, d.aligned = nil, nil
}

// MakeBuffer implements env.Disk. It returns huge pages, each of which is contiguous in
// physical memory. Other memory is scattered over many pages, which are passed to the disk one
// by one. On a virtual machine's disk, writing 64 KiB takes 85 µs from scattered memory and 35
// µs from a huge page (BenchmarkBuffer).
func (d *Disk) MakeBuffer() []byte { return makeBuffer() }
