package linux

import "io/fs"

// MountedMode returns the permissions that a mounted file has on a machine. They are the real ones, without what
// differs between checkouts: a umask of 002 counts as 022, and the set-ID bits are dropped.
func MountedMode(mode fs.FileMode) fs.FileMode {
	mode &= fs.ModePerm | fs.ModeSticky
	if mode == 0o664 || mode == 0o775 {
		return mode &^ 0o020
	}
	return mode
}
