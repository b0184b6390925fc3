package sweep

import (
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// AtomicFile is a file that appears under its name only when it is complete. If the path is that of
// a device or a pipe, the data is written to the device or pipe directly.
type AtomicFile struct {
	*bufio.Writer
	file *os.File
	path string      // path of the complete file
	mode fs.FileMode // permissions of the complete file, or 0 for a device or pipe
}

// CreateAtomic opens a temporary file, which Commit later renames to path. The temporary file is in
// the folder of path, and CreateAtomic creates this folder if it is missing. If path is a symbolic
// link, CreateAtomic uses the path that the link points to. Commit then replaces that file, not the
// link.
func CreateAtomic(path string) (*AtomicFile, error) {
	mode := fs.FileMode(0o644)
	switch there, err := os.Stat(path); {
	case err == nil && !there.Mode().IsRegular():
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return nil, err
		}
		return &AtomicFile{bufio.NewWriterSize(f, 64<<10), f, path, 0}, nil
	case err == nil:
		mode = there.Mode().Perm()
	}
	target, err := followLinks(path)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(filepath.Dir(target), "."+filepath.Base(target)+".*")
	if err != nil {
		return nil, fmt.Errorf("creating %s: %w", path, err)
	}
	return &AtomicFile{bufio.NewWriterSize(f, 64<<10), f, target, mode}, nil
}

// followLinks returns the file that a path points to through symbolic links. The file does
// not have to exist.
func followLinks(path string) (string, error) {
	for range 40 { // follow at most 40 links, as Linux does
		there, err := os.Lstat(path)
		if err != nil || there.Mode()&fs.ModeSymlink == 0 {
			// If the path is wrong, the caller gets the error when it creates the file.
			return path, nil
		}
		next, err := os.Readlink(path)
		if err != nil {
			return "", err
		}
		if !filepath.IsAbs(next) {
			next = filepath.Join(filepath.Dir(path), next)
		}
		path = next
	}
	return "", fmt.Errorf("%s: too many symbolic links", path)
}

// Commit writes the rest of the data and gives the file its name.
func (a *AtomicFile) Commit() error {
	err := a.Flush()
	if err == nil && a.mode != 0 {
		err = a.file.Chmod(a.mode)
	}
	if closed := a.file.Close(); err == nil {
		err = closed
	}
	if err == nil && a.mode != 0 {
		err = os.Rename(a.file.Name(), a.path)
	}
	if err != nil {
		a.remove()
		return fmt.Errorf("writing %s: %w", a.path, err)
	}
	return nil
}

// Discard deletes the temporary file. It does nothing after Commit.
func (a *AtomicFile) Discard() {
	_ = a.file.Close()
	a.remove()
}

func (a *AtomicFile) remove() {
	if a.mode != 0 {
		_ = os.Remove(a.file.Name())
	}
}

// WriteFile writes a whole file atomically.
func WriteFile(path string, write func(io.Writer) error) error {
	f, err := CreateAtomic(path)
	if err != nil {
		return err
	}
	if err := write(f); err != nil {
		f.Discard()
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return f.Commit()
}

// WriteBytes writes a file with these contents atomically.
func WriteBytes(path string, b []byte) error {
	return WriteFile(path, func(w io.Writer) error {
		_, err := w.Write(b)
		return err
	})
}
