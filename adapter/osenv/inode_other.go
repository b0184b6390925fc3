//go:build !unix

package osenv

import "io/fs"

// inodeOf is never called, because OpenDisk fails on this system.
func inodeOf(fs.FileInfo) inode { panic(errSystem) }
