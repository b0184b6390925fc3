package osenv

import (
	"errors"
	"os"
	"strconv"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/engine/env"
)

// takeDescriptors uses up all file descriptors of this process until the returned function is
// called.
func takeDescriptors(t *testing.T) (giveBack func()) {
	t.Helper()
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	highest := 0
	for _, one := range open {
		if n, err := strconv.Atoi(one.Name()); err == nil {
			highest = max(highest, n)
		}
	}
	var fill []*os.File
	lower := unix.Rlimit{Cur: uint64(highest) + 1, Max: limit.Max}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &lower); err != nil {
		t.Fatal(err)
	}
	for {
		f, err := os.Open("/dev/null")
		if err != nil {
			break
		}
		fill = append(fill, f)
	}
	return func() {
		for _, f := range fill {
			_ = f.Close()
		}
		if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
			t.Error(err)
		}
	}
}

// TestOperationsWaitForDescriptors checks that operations wait while the process has no free file
// descriptor, and that this is reported.
func TestOperationsWaitForDescriptors(t *testing.T) {
	OnDisk(t, t.TempDir(), func(task *env.Task, d *Disk) {
		reported := make(chan error, 1)
		d.OnShortage = func(err error) { reported <- err }
		f, err := task.Open(d, "first", env.OpenNew)
		if err != nil {
			t.Error(err)
			return
		}
		giveBack := takeDescriptors(t)
		whileItWaited := make(chan error, 1)
		go func() {
			defer giveBack()
			err := <-reported
			_, now := d.Shortage()
			whileItWaited <- now
			if !errors.Is(err, syscall.EMFILE) {
				t.Errorf("the reported reason is %v, want EMFILE", err)
			}
		}()
		// A direct write needs a descriptor of its own. The shortage must not make it fail.
		sector := make([]byte, sector)
		if err := errors.Join(task.WriteAt(f, sector, 0), task.Sync(f)); err != nil {
			t.Errorf("write without a descriptor: %v", err)
		}
		if _, err := task.Open(d, "second", env.OpenNew); err != nil {
			t.Errorf("open without a descriptor: %v", err)
		}
		if names, err := task.List(d, "."); err != nil || len(names) != 2 {
			t.Errorf("%q, %v", names, err)
		}
		if waits, _ := d.Shortage(); waits == 0 {
			t.Error("no wait is counted")
		} else if <-whileItWaited == nil {
			t.Error("while an operation waited, Shortage gave no reason")
		}
	})
}

// TestOperationsThatAreRepeated checks which failed operations are repeated. This depends on the
// kind of the operation and on the error.
func TestOperationsThatAreRepeated(t *testing.T) {
	f, err := os.Create(t.TempDir() + "/f")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.Write(make([]byte, 100)); err != nil {
		t.Fatal(err)
	}
	file := &File{os: f}
	for _, test := range []struct {
		what  string
		op    operation
		waits bool
	}{
		{"a new file without an inode", operation{verb: verbOpen, err: syscall.ENOSPC}, false},
		{"a new file beyond the quota", operation{verb: verbOpen, err: syscall.EDQUOT}, false},
		{"a file without a descriptor", operation{verb: verbOpen, err: syscall.EMFILE}, true},
		{"a file while the system has no descriptor", operation{verb: verbOpen, err: syscall.ENFILE}, true},
		{"a file on a broken disk", operation{verb: verbOpen, err: syscall.EIO}, false},
		{"an overwrite without room", operation{verb: verbWrite, file: file, err: syscall.ENOSPC}, false},
		{"an overwrite of a broken disk", operation{verb: verbWrite, file: file, p: make([]byte, 50), off: 50, err: syscall.EIO}, false},
		{"a write beyond the end without room", operation{verb: verbWrite, file: file, p: make([]byte, 51), off: 50, err: syscall.ENOSPC}, false},
		{"a cut without room", operation{verb: verbTruncate, file: file, off: 10, err: syscall.ENOSPC}, false},
		{"a rename without room", operation{verb: verbRename, err: syscall.ENOSPC}, false},
		{"a sync without room", operation{verb: verbSync, file: file, err: syscall.ENOSPC}, false},
		{"a directory's sync without room", operation{verb: verbSyncDir, err: syncError{syscall.ENOSPC}}, false},
		{"a directory's sync without a descriptor", operation{verb: verbSyncDir, err: syscall.EMFILE}, true},
	} {
		if test.op.waits() != test.waits {
			t.Errorf("%s: waits %v", test.what, !test.waits)
		}
	}
}

// TestCloseEndsAWait checks that Close does not wait until a shortage ends.
func TestCloseEndsAWait(t *testing.T) {
	d, err := OpenDisk(NewLoop(0), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	started := make(chan struct{}, 1000)
	d.directory(verbRename, "a", func() error {
		started <- struct{}{}
		return syscall.ENOMEM
	}, func(error) {})
	<-started
	at := time.Now()
	if err := d.Close(); err != nil || time.Since(at) > 10*time.Second {
		t.Errorf("closed after %v: %v", time.Since(at), err)
	}
}

// TestNothingOvertakesAnAbandonedOperation checks that Close drops the operations behind one that waits.
func TestNothingOvertakesAnAbandonedOperation(t *testing.T) {
	d, err := OpenDisk(NewLoop(0), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	started := make(chan struct{}, 1000)
	d.directory(verbRename, "a", func() error {
		started <- struct{}{}
		return syscall.ENOMEM
	}, func(error) {})
	for _, v := range []verb{verbRemove, verbSyncDir, verbSyncDir} {
		d.directory(v, "b", func() error {
			t.Errorf("%s ran although the rename before it did not", v)
			return nil
		}, func(error) {})
	}
	<-started
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}
