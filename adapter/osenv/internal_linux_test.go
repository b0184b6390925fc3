package osenv

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/engine/env"
)

// TestFullDiskIsNoSpace checks that a write to a full disk fails with env.ErrNoSpace. It writes to
// /dev/full, which behaves like a full disk.
func TestFullDiskIsNoSpace(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	f := &File{os: full, opened: "journal/1", queue: new(queue)}
	var d Disk
	ops := []operation{{verb: verbWrite, file: f, p: []byte("x")}}
	d.execute(ops, 0)
	if err := ops[0].err; !errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrIO) {
		t.Fatalf("write to a full device: %v", err)
	}
	if err := full.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestAFailedSyncStaysFailed checks that a failed sync is never followed by a successful one,
// because the kernel reports a failed write-back only once. A pipe cannot be synced, so the
// first sync fails. The pipe is then replaced by a file that can be synced.
func TestAFailedSyncStaysFailed(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	good, err := os.Create(filepath.Join(t.TempDir(), "good"))
	if err != nil {
		t.Fatal(err)
	}
	defer good.Close()
	f := &File{os: w, opened: "x", queue: new(queue)}
	first := f.sync()
	f.os = good
	if second := f.sync(); first == nil || !errors.Is(second, first) {
		t.Fatalf("first sync %v, then %v", first, second)
	}
}

// TestHandlesOfAFileShareItsQueue checks that handles of the same file share a queue even if
// the file was renamed, and that other files have their own.
func TestHandlesOfAFileShareItsQueue(t *testing.T) {
	OnDisk(t, t.TempDir(), func(task *env.Task, d *Disk) {
		open := func(name string) *File {
			f, err := task.Open(d, name, env.OpenCreate)
			if err != nil {
				t.Error(err)
			}
			return f.(*File)
		}
		a, other := open("a"), open("other")
		if err := task.Rename(d, "a", "b"); err != nil {
			t.Error(err)
		}
		again := open("b")
		if a.queue != again.queue || a.queue == other.queue {
			t.Errorf("queues %p and %p of one file, %p of another", a.queue, again.queue, other.queue)
		}
		shut := func(files ...*File) {
			for _, f := range files {
				f.Close()
				if _, err := task.Size(f); !errors.Is(err, env.ErrClosed) {
					t.Errorf("size of a closed file: %v", err)
				}
			}
		}
		shut(a, a)
		third := open("b")
		if third.queue != again.queue {
			t.Error("a file has got a second queue after one of its handles was closed twice")
		}
		shut(other, again, third)
		if len(d.open)+len(d.queues) != 0 {
			t.Errorf("%d files and %d queues are left after all were closed", len(d.open), len(d.queues))
		}
	})
}

// BenchmarkBuffer compares direct writes of 64 KiB from normal memory and from a buffer of
// MakeBuffer.
func BenchmarkBuffer(b *testing.B) {
	const n = 64 << 10
	f, err := os.Create(filepath.Join(b.TempDir(), "file"))
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	if _, err := f.Write(make([]byte, 64*n)); err != nil {
		b.Fatal(err)
	}
	if err := f.Sync(); err != nil {
		b.Fatal(err)
	}
	direct, err := os.OpenFile(f.Name(), os.O_WRONLY|unix.O_DIRECT, 0)
	if err != nil {
		b.Skip("this file system does not support direct writes")
	}
	defer direct.Close()
	normal := make([]byte, 2*n)
	normal = normal[pageBytes-int64(uintptr(unsafe.Pointer(&normal[0]))%uintptr(pageBytes)):][:n]
	for name, p := range map[string][]byte{"normal": normal, "buffer": makeBuffer()} {
		b.Run(name, func(b *testing.B) {
			if p == nil {
				b.Skip("this system has no free huge pages")
			}
			b.SetBytes(n)
			for i := 0; b.Loop(); i++ {
				if _, err := direct.WriteAt(p[:n], int64(i%64*n)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// TestCloseReleasesTheLock checks that a data directory can be opened again as soon as it was closed,
// even if a child process has inherited the file descriptor that holds the lock. Instead of starting a
// child process, the test duplicates the descriptor.
func TestCloseReleasesTheLock(t *testing.T) {
	dir := t.TempDir()
	lock, err := lockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	inChild, err := unix.Dup(int(lock.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(inChild) }()
	if _, err := lockDir(dir); !errors.Is(err, ErrLocked) {
		t.Fatalf("a second lock: %v", err)
	}
	if err := unlockDir(lock); err != nil {
		t.Fatal(err)
	}
	again, err := lockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := unlockDir(again); err != nil {
		t.Error(err)
	}
}
