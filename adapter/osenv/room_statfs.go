//go:build linux || darwin

package osenv

import "golang.org/x/sys/unix"

// Room returns the free space and the size, in bytes, of the file system that contains this
// directory. Blocks that are reserved for the root user do not count as free. ok is false if the
// values are not known.
func Room(dir string) (free, size uint64, ok bool) {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return 0, 0, false
	}
	return roomOf(&s)
}

func roomOf(s *unix.Statfs_t) (free, size uint64, ok bool) {
	size = s.Blocks * blockBytes(s)
	if size == 0 { // ramfs, a tmpfs without a limit and many FUSE file systems report no size
		return 0, 0, false
	}
	return s.Bavail * blockBytes(s), size, true
}
