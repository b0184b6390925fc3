//go:build !linux

package osenv

// Identity implements env.File.
func (f *File) Identity() uint64 { return f.inode.number }
