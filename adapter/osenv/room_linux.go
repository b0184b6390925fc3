package osenv

import "golang.org/x/sys/unix"

// blockBytes returns the unit of the counts of blocks. Bsize is only the preferred size of a write, which is much
// larger on some file systems.
func blockBytes(s *unix.Statfs_t) uint64 {
	if s.Frsize > 0 {
		return uint64(s.Frsize)
	}
	return uint64(s.Bsize)
}
