package clusterfile

import (
	"errors"
	"os"
	"syscall"
)

// lock locks a folder until the result is closed or the process ends. It returns errLocked instead of waiting.
func lock(dir string, exclusive bool) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	how := syscall.LOCK_SH
	if exclusive {
		how = syscall.LOCK_EX
	}
	if err = syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB); err == nil {
		locked, _ := f.Stat()
		if now, err := os.Stat(dir); err == nil && os.SameFile(locked, now) {
			return f, nil
		}
	}
	_ = f.Close()
	if err == nil || errors.Is(err, syscall.EWOULDBLOCK) { // without an error, another process has just removed it
		return nil, errLocked
	}
	return nil, &os.PathError{Op: "lock", Path: dir, Err: err}
}
