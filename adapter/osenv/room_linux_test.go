package osenv

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestRoomCountsFragmentsAndKnowsNoSizeOfZero(t *testing.T) {
	for _, test := range []struct {
		stat       unix.Statfs_t
		free, size uint64
		known      bool
	}{
		{unix.Statfs_t{Bsize: 1 << 20, Frsize: 4096, Blocks: 100, Bavail: 10}, 40960, 409600, true},
		{unix.Statfs_t{Bsize: 512, Blocks: 100}, 0, 51200, true},
		{unix.Statfs_t{Bsize: 4096, Frsize: 4096}, 0, 0, false},
	} {
		if free, size, known := roomOf(&test.stat); free != test.free || size != test.size || known != test.known {
			t.Errorf("%+v: got %d of %d bytes, known: %v", test, free, size, known)
		}
	}
}
