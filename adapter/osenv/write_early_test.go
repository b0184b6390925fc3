package osenv

import (
	"errors"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// device records the parts that a disk writes out.
type device struct {
	mu    sync.Mutex
	parts []extent
}

func recordParts(d *Disk) *device {
	v := &device{}
	d.writerOut = func(*os.File) func(off, n int64) error {
		return func(off, n int64) error {
			v.mu.Lock()
			defer v.mu.Unlock()
			v.parts = append(v.parts, extent{from: off, to: off + n})
			return nil
		}
	}
	return v
}

// end checks that the parts are small, consecutive and end with whole pages, so that no page was written twice. It
// returns where the last one ends.
func (v *device) end(t *testing.T) (end int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, p := range v.parts {
		if p.from != end || p.to%pageBytes != 0 || p.to-p.from > writeOutBytes || p.to-p.from < leastEarlyBytes {
			t.Errorf("the part %v follows on offset %d", p, end)
		}
		end = p.to
	}
	return end
}

// appendTo opens a file, and writes count pieces of n bytes to it.
func appendTo(t *testing.T, task *env.Task, d *Disk, name string, count int, n int64) env.File {
	f, err := task.Open(d, name, env.OpenCreate)
	for i := 0; i < count && err == nil; i++ {
		err = task.WriteAt(f, make([]byte, n), int64(i)*n)
	}
	if err != nil {
		t.Error(err)
	}
	return f
}

func TestAppendsAreWrittenWithoutASync(t *testing.T) {
	for _, n := range []int64{1000, 3*writeOutBytes + 1} {
		OnDisk(t, t.TempDir(), func(task *env.Task, d *Disk) {
			device := recordParts(d)
			count := int(4 * writeOutBytes / n)
			appendTo(t, task, d, "log", count, n)
			awaitPacer(task, d)
			if left := int64(count)*n - device.end(t); left < 0 || left >= leastEarlyBytes+pageBytes {
				t.Errorf("after appends of %d bytes, %d are left for the sync", n, left)
			}
		})
	}
}

func TestASyncDoesNotWaitForThePacer(t *testing.T) {
	OnDisk(t, t.TempDir(), func(task *env.Task, d *Disk) {
		device := recordParts(d)
		defer holdPacer(&d.pacer)()
		f := appendTo(t, task, d, "log", 1, 3*writeOutBytes+1)
		if err := task.Sync(f); err != nil {
			t.Error(err)
		}
		if end := device.end(t); end != 3*writeOutBytes {
			t.Errorf("the sync has written %d bytes in parts", end)
		}
	})
}

// The system reports a failed write only once, so the sync itself succeeds in each of these cases.
func TestAFailedEarlyWriteFailsTheNextSync(t *testing.T) {
	for _, sync := range []string{"afterwards", "meanwhile", "through a later handle"} {
		OnDisk(t, t.TempDir(), func(task *env.Task, d *Disk) {
			began := make(chan struct{})
			d.writerOut = func(*os.File) func(off, n int64) error {
				return func(int64, int64) error {
					close(began)
					time.Sleep(20 * time.Millisecond) //nolint:forbidigo // a sync must not end meanwhile
					return errors.New("lost")
				}
			}
			f := appendTo(t, task, d, "log", 1, writeOutBytes)
			<-began
			if sync != "meanwhile" {
				awaitPacer(task, d)
			}
			if sync == "through a later handle" {
				f.Close()
				_, _ = task.Size(f) // waits for the Close
				f = appendTo(t, task, d, "log", 0, 0)
			}
			if err := task.Sync(f); !errors.Is(err, env.ErrIO) {
				t.Errorf("a sync %s returned %v", sync, err)
			}
		})
	}
}

func TestASyncWorksWhereNothingCanBeWrittenEarly(t *testing.T) {
	OnDisk(t, t.TempDir(), func(task *env.Task, d *Disk) {
		d.writerOut = func(*os.File) func(off, n int64) error { return nil }
		f := appendTo(t, task, d, "log", 3, writeOutBytes)
		awaitPacer(task, d)
		if err := task.Sync(f); err != nil {
			t.Error(err)
		}
	})
}
