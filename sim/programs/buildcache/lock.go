package buildcache

import (
	"errors"
	"io/fs"
	"os"
	"runtime"

	"github.com/gofrs/flock"
)

// Access says whether other processes may use a folder at the same time.
type Access int

// The values of Access.
const (
	Shared Access = iota
	Exclusive
)

// Folder is a folder of the cache that is locked until Leave is called or the process ends.
type Folder struct {
	Path string
	lock *flock.Flock
}

// Leave releases the lock.
func (f *Folder) Leave() { _ = f.lock.Unlock() } // at worst, it stays until the process ends

var errLocked = errors.New("another process uses it")

// lockBeside means that a file beside each folder has its lock, because Windows cannot lock a folder. Elsewhere the
// folder itself is locked, which earlier releases that share the cache expect.
var lockBeside = runtime.GOOS == "windows"

// lock locks a folder. It returns errLocked instead of waiting.
func lock(dir string, access Access) (*Folder, error) {
	l := flock.New(dir, flock.SetFlag(os.O_RDONLY))
	if lockBeside {
		l = flock.New(dir + ".lock")
	}
	try := l.TryRLock
	if access == Exclusive {
		try = l.TryLock
	}
	locked, err := try()
	if err != nil {
		return nil, &fs.PathError{Op: "lock", Path: dir, Err: err}
	}
	if !locked {
		return nil, errLocked
	}
	f := &Folder{Path: dir, lock: l}
	if f.removed() {
		f.Leave()
		return nil, errLocked
	}
	return f, nil
}

// removed reports whether another process has removed the folder just before it was locked.
func (f *Folder) removed() bool {
	now, err := os.Stat(f.Path)
	if err != nil {
		return true
	}
	if lockBeside {
		return false
	}
	locked, err := f.lock.Stat()
	return err != nil || !os.SameFile(locked, now)
}
