package osenv

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// openDirect creates a file as a Disk does. The returned function writes to it, syncs it, and
// reports whether a direct write was used.
func openDirect(t *testing.T) (*File, func(p []byte, off int64) bool) {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "journal"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	file := &File{
		os: f, opened: "journal", queue: &queue{dirty: true},
		disk: &Disk{writerOut: func(*os.File) func(off, n int64) error { return nil }},
	}
	t.Cleanup(file.direct.close)
	return file, func(p []byte, off int64) bool {
		var d Disk
		ops := []operation{{verb: verbWrite, file: file, p: p, off: off}, {verb: verbSync, file: file}}
		before := file.direct.file
		for i := range ops {
			d.execute(ops, i)
			if ops[i].err != nil {
				t.Fatalf("%s: %v", ops[i].verb, ops[i].err)
			}
		}
		s := d.Stats()["."]
		if s.Writes != 1 || s.Syncs != 1 || s.WriteBytes != uint64(len(p)) {
			t.Fatalf("counted %+v for a write and a sync of %d bytes", s, len(p))
		}
		return before != nil || file.direct.file != nil
	}
}

// TestDirectAndUsualWritesMakeOneFile checks that a file contains all written bytes if direct and
// normal writes of any length, from aligned and unaligned memory, are mixed.
func TestDirectAndUsualWritesMakeOneFile(t *testing.T) {
	f, write := openDirect(t)
	random := rand.New(rand.NewPCG(1, 2))
	want := make([]byte, 64<<10)
	write(want, 0) // the first write is never direct, because an opened file counts as unsynced
	if f.direct.file != nil || f.queue.dirty {
		t.Fatalf("after the first sync: direct %v, dirty %v", f.direct.file != nil, f.queue.dirty)
	}
	for i := range 400 {
		off, n := random.IntN(100)*sector, (1+random.IntN(20))*sector
		if i%5 == 0 {
			off, n = off+random.IntN(sector), n-random.IntN(sector)
		}
		memory := make([]byte, n+1)[random.IntN(2):]
		p := memory[:n]
		for j := range p {
			p[j] = byte(random.Uint32())
		}
		write(p, int64(off))
		copy(want[off:], p)
		got := make([]byte, len(want))
		if _, err := f.os.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("after write %d, %d bytes at %d: %v, equal %v", i, n, off, err, bytes.Equal(got, want))
		}
	}
	if f.direct.file == nil && !f.direct.refused {
		t.Fatal("no write went directly, and none was refused")
	}
}

// TestADirtyFileIsSynced checks that a file with unsynced data gets no direct write. A direct write
// would not make the earlier data durable.
func TestADirtyFileIsSynced(t *testing.T) {
	f, write := openDirect(t)
	write(make([]byte, sector), 0)
	owing := operation{verb: verbWrite, file: f, p: []byte("x"), off: 3 * sector}
	if err := f.execute(&owing); err != nil || !f.queue.dirty {
		t.Fatalf("%v, dirty %v", err, f.queue.dirty)
	}
	if write(make([]byte, sector), 0) || f.queue.dirty {
		t.Fatal("a write went directly although the file had unsynced data")
	}
}

// TestADirectWriteWithoutRoomIsNoFailure checks that a direct write is repeated in the normal way
// if it fails because the disk is full.
func TestADirectWriteWithoutRoomIsNoFailure(t *testing.T) {
	f, write := openDirect(t)
	write(make([]byte, sector), 0)
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	f.direct.close()
	f.direct.file = full
	write(bytes.Repeat([]byte{7}, sector), 0)
	if got, err := os.ReadFile(f.os.Name()); err != nil || got[0] != 7 || f.queue.dirty {
		t.Fatalf("%v, %v", got[:1], err)
	}
}

// TestAFailedDirectWriteFailsTheSync checks that a failed direct write also fails the sync that
// belongs to it, and all later ones.
func TestAFailedDirectWriteFailsTheSync(t *testing.T) {
	f, write := openDirect(t)
	write(make([]byte, sector), 0)
	if !write(make([]byte, sector), 0) {
		t.Log("this file system does not support direct writes: normal writes are tested")
	}
	unwritable, err := os.Open(f.os.Name())
	if err != nil {
		t.Fatal(err)
	}
	f.direct.close()
	f.direct.file, f.direct.refused = unwritable, false
	ops := []operation{{verb: verbWrite, file: f, p: make([]byte, sector)}, {verb: verbSync, file: f}}
	var d Disk
	d.execute(ops, 0)
	d.execute(ops, 1)
	if !errors.Is(ops[0].err, unix.EBADF) || !errors.Is(ops[1].err, unix.EBADF) || f.sync() == nil {
		t.Fatalf("write %v, sync %v, next sync %v", ops[0].err, ops[1].err, f.sync())
	}
}
