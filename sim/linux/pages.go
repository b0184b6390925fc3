//go:build linux && (amd64 || arm64)

package linux

import (
	"errors"
	"iter"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// Pages returns the pages of a file that are not holes, by their offsets, with what processes have stored through
// mappings. The machine may be nil. The last page may go beyond the end of the file. Pages does not change the run.
func Pages(inode diskmodel.Inode, running *Machine) iter.Seq2[int64, []byte] {
	return func(yield func(int64, []byte) bool) {
		page := make([]byte, pageBytes)
		if running == nil || running.files.open[inode] == nil || running.files.open[inode].mirror == nil {
			for off := range inode.Stored() {
				if !yield(off, page[:inode.Peek(page, off)]) {
					return
				}
			}
			return
		}
		m, size := running.files.open[inode].mirror, inode.Info().Bytes
		for off := int64(0); ; off += pageBytes {
			data, err := unix.Seek(m.file.fd, m.base+off, unix.SEEK_DATA)
			if off = (data - m.base) &^ (pageBytes - 1); errors.Is(err, unix.ENXIO) || off >= size {
				return
			}
			mustMirror(err)
			_, err = unix.Pread(m.file.fd, page, m.base+off)
			if mustMirror(err); !yield(off, page) {
				return
			}
		}
	}
}
