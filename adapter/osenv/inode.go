//go:build unix

package osenv

import (
	"io/fs"
	"syscall"
)

// inodeOf returns what identifies a file, whatever its name is.
func inodeOf(info fs.FileInfo) inode {
	s := info.Sys().(*syscall.Stat_t)
	return inode{uint64(s.Dev), s.Ino} //nolint:unconvert // The type of Dev depends on the system.
}
