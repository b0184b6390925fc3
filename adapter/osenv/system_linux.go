package osenv

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// SyncData makes a file's data and length durable with fdatasync, which does not write the
// timestamps. It uses the descriptor through SyscallConn, so that a concurrent Close cannot
// lead to syncing another file with the same descriptor.
func SyncData(f *os.File) error {
	conn, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var syncErr error
	err = conn.Control(func(fd uintptr) {
		syncErr = unix.Fdatasync(int(fd))
		for syncErr == unix.EINTR {
			syncErr = unix.Fdatasync(int(fd))
		}
	})
	return errors.Join(err, syncErr)
}

// Forget removes the file's synced data from the page cache, so that it is read from the disk
// again.
func Forget(f *os.File) error {
	return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
}

// adviseRead asks the system to read ahead. This is only an optimization.
func adviseRead(f *os.File, off, n int64) {
	_ = unix.Fadvise(int(f.Fd()), off, n, unix.FADV_WILLNEED)
}

// adviseDrop asks the system to remove the first n bytes from the page cache. This is only an optimization.
func adviseDrop(f *os.File, n int64) {
	_ = unix.Fadvise(int(f.Fd()), 0, n, unix.FADV_DONTNEED)
}

// writerOut returns a function that writes a range of the file from the page cache to the disk and
// waits until this is done. It returns nil if the file system or a sandbox does not allow this. The
// function does not make the data durable. An error means that data is lost, and the next sync of
// this descriptor will not report it again (file_fdatawait_range in the kernel's mm/filemap.c).
func writerOut(f *os.File) func(off, n int64) error {
	fd := int(f.Fd())
	if unix.SyncFileRange(fd, 0, 1, 0) != nil {
		return nil
	}
	return func(off, n int64) error {
		return unix.SyncFileRange(fd, off, n, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE|unix.SYNC_FILE_RANGE_WAIT_AFTER)
	}
}

// lastReference reports whether a file has no name, and no other descriptor in any process. Linux grants a write
// lease only in the second case (fcntl(2)).
func lastReference(f *os.File) bool {
	var s unix.Stat_t
	if unix.Fstat(int(f.Fd()), &s) != nil || s.Nlink > 0 {
		return false
	}
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		return false
	}
	_, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK)
	return err == nil
}
