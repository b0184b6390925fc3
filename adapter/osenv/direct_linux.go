package osenv

import (
	"errors"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/engine/env"
)

// write writes p and makes it durable. On first use, it opens the file a second time, for direct
// writes. It finds the file by the existing descriptor, because the file may have been renamed.
func (d *direct) write(f *os.File, p []byte, off int64) (err error) {
	if d.file == nil {
		d.file, err = os.OpenFile(fmt.Sprintf("/proc/self/fd/%d", f.Fd()), os.O_WRONLY|unix.O_DIRECT|unix.O_DSYNC, 0)
		if shortageOf(err) != env.NoShortage {
			return err // a shortage ends by itself, so the next write tries to open the file again
		} else if err != nil {
			return errNoDirect
		}
	}
	if uintptr(unsafe.Pointer(unsafe.SliceData(p)))%sector != 0 {
		p = d.align(p)
	}
	n, err := d.file.WriteAt(p, off)
	if n == 0 && (errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EOPNOTSUPP)) {
		return errNoDirect
	}
	return err
}

// align copies p to aligned memory.
func (d *direct) align(p []byte) []byte {
	if len(d.aligned) < len(p)+sector {
		d.aligned = make([]byte, len(p)+sector)
	}
	skip := sector - int(uintptr(unsafe.Pointer(unsafe.SliceData(d.aligned)))%sector)
	copy(d.aligned[skip:], p)
	return d.aligned[skip : skip+len(p)]
}

const (
	hugePageBytes = 2 << 20
	// bufferBytes holds the largest batch of a journal with the default settings.
	bufferBytes = 2 * hugePageBytes
)

// makeBuffer returns huge pages of the heap, or nil if none are available.
func makeBuffer() []byte {
	p := make([]byte, bufferBytes+hugePageBytes)
	skip := hugePageBytes - int(uintptr(unsafe.Pointer(unsafe.SliceData(p)))%hugePageBytes)
	p = p[skip : skip+bufferBytes : skip+bufferBytes]
	for at := 0; at < len(p); at += hugePageBytes {
		p[at] = 0 // MADV_COLLAPSE only works on memory that is already in use
	}
	if errors.Join(unix.Madvise(p, unix.MADV_HUGEPAGE), unix.Madvise(p, unix.MADV_COLLAPSE)) != nil {
		return nil
	}
	return p[:0]
}
