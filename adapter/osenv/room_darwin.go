package osenv

import "golang.org/x/sys/unix"

// blockBytes returns the unit of the counts of blocks.
func blockBytes(s *unix.Statfs_t) uint64 { return uint64(s.Bsize) }
