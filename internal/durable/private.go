package durable

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
)

// ofOthers has the permissions of all users but the owner.
const ofOthers fs.FileMode = 0o077

// MakePrivate takes from other users all access to a directory and to what it contains. The directory may be a
// symbolic link, but links in it are not followed. A directory that cannot be changed, such as a volume that belongs
// to root, stays as it is. MakePrivate fails only if others can still reach a file.
func MakePrivate(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	return errors.Join(closeTree(root, "."), root.Close())
}

// closeTree is MakePrivate for a file or a directory below root.
func closeTree(root *os.Root, name string) error {
	info, err := root.Lstat(name)
	if err != nil {
		return err
	}
	if !info.IsDir() && (!info.Mode().IsRegular() || info.Mode()&ofOthers == 0) {
		return nil
	}
	f, err := root.Open(name)
	if err != nil && info.Mode()&ofOthers == 0 { // such as lost+found
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // nothing was written
	exposed := MakeFilePrivate(f)
	if !info.IsDir() {
		return exposed
	}
	names, inside := f.Readdirnames(-1)
	for _, entry := range names {
		if err := closeTree(root, path.Join(name, entry)); inside == nil {
			inside = err
		}
	}
	if exposed == nil { // nobody else gets to the contents
		return nil
	}
	return inside
}

// MakeFilePrivate takes from other users all access to an open file or directory. It leaves pipes and devices alone,
// and does nothing on Windows, where a file has the access list of its directory.
func MakeFilePrivate(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	mode := info.Mode()
	if mode&ofOthers == 0 || (!mode.IsRegular() && !mode.IsDir()) || runtime.GOOS == "windows" {
		return nil
	}
	// The bit setgid is dropped, because the systemd unit forbids a call that has it.
	if err = f.Chmod(mode.Perm() &^ ofOthers); err == nil {
		info, err = f.Stat()
	}
	if err == nil && info.Mode()&ofOthers != 0 {
		err = errors.New("its file system ignores chmod")
	}
	if err != nil {
		return fmt.Errorf("other users have access to %s (mode %04o), and that cannot be changed: %w; "+
			"give it to the user %d with chown, or mount its file system with umask=077",
			filepath.Clean(f.Name()), mode.Perm(), err, os.Geteuid())
	}
	return nil
}
