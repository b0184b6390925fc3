//go:build !linux

package osenv

import "os"

// SyncData makes a file's data and length durable. On macOS, File.Sync also flushes the drive's
// cache (F_FULLFSYNC).
func SyncData(f *os.File) error { return f.Sync() }

// Forget does nothing, so the file's data stays in the page cache.
func Forget(*os.File) error { return nil }

// adviseRead does nothing. The system decides by itself how far it reads ahead.
func adviseRead(*os.File, int64, int64) {}

// adviseDrop does nothing. The system decides by itself what it keeps in its cache.
func adviseDrop(*os.File, int64) {}

// writerOut returns nil, because on this system the program can only flush whole files to the disk.
// The next sync flushes all data of the file.
func writerOut(*os.File) func(off, n int64) error { return nil }

// lastReference returns false, because this system does not tell whether others have a file open.
func lastReference(*os.File) bool { return false }

// write returns errNoDirect, because direct writes are not supported.
func (*direct) write(*os.File, []byte, int64) error { return errNoDirect }

// makeBuffer returns nil, because direct writes are not supported.
func makeBuffer() []byte { return nil }

// copiesOnWrite returns false, because only Btrfs on Linux is detected.
func copiesOnWrite(*os.File) bool { return false }

func writeInPlace(*os.File) {}
