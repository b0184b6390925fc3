package osenv

import "golang.org/x/sys/unix"

// Identity implements env.File. It includes the time of birth, because a copy may get the same inode.
func (f *File) Identity() uint64 {
	var s unix.Statx_t
	if unix.Statx(int(f.os.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME|unix.STATX_INO, &s) != nil {
		return 0
	}
	if s.Mask&unix.STATX_BTIME != 0 && s.Btime.Sec != 0 {
		return (uint64(s.Btime.Sec)<<32 | uint64(s.Btime.Nsec)) ^ s.Ino
	}
	return s.Ino
}
