// Package durable creates directories and files whose content and names survive a power loss, and keeps them
// from other users. It is for what a program prepares before a node runs. The node itself writes through env.Disk.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// MkdirAll creates a directory and its missing parents, which only this user may enter. It also syncs the names of
// parents that exist already, because an interrupted call may have created them.
func MkdirAll(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	var made []string // the deepest directory first
	for up := dir; missing(up); up = filepath.Dir(up) {
		made = append(made, up)
	}
	err = os.MkdirAll(dir, 0o700)
	for up := dir; err == nil && filepath.Dir(up) != up; up = filepath.Dir(up) {
		err = SyncDir(filepath.Dir(up))
	}
	if err != nil {
		// After a failed sync, no later one makes the names durable. So the next call has to create the
		// directories again.
		for _, one := range made {
			_ = os.Remove(one)
		}
	}
	return err
}

func missing(dir string) bool {
	_, err := os.Stat(dir)
	return errors.Is(err, fs.ErrNotExist)
}

// WriteFile replaces a file. After a crash, the file has either its old or its new content.
func WriteFile(name string, content []byte, mode fs.FileMode) error {
	part := name + ".new"
	_ = os.Remove(part) // one that a crash has left would keep its mode
	f, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(part, name)
	}
	if err != nil {
		return errors.Join(err, os.Remove(part))
	}
	return SyncDir(filepath.Dir(name))
}

// SyncDir makes the names in a directory durable. It does nothing if the system allows no sync of it, for
// example because this user may not read it.
func SyncDir(dir string) error {
	f, err := os.Open(dir)
	if err == nil {
		err = errors.Join(f.Sync(), f.Close())
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) {
		return nil
	}
	return err
}
