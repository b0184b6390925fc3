//go:build !linux

package osenv

// Identity implements env.Identifier.
func (f *File) Identity() uint64 { return f.inode.number }
