package direct_test

import (
	"errors"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
)

// trim raises the log start offset and waits for the answer.
func (l *life) trim(offset int64) (start int64, err error) {
	l.t.Helper()
	done := false
	l.log.Trim(offset, func(s int64, e error) { start, err, done = s, e, true })
	l.until(func() bool { return done || l.failed != nil })
	return start, err
}

// whole returns all batches of the log, and checks that the log begins at the offset `start`.
func (l *life) whole(start int64) string {
	l.t.Helper()
	if l.log.StartOffset() != start {
		l.t.Errorf("the log begins at %d, want %d", l.log.StartOffset(), start)
	}
	all, err := l.read()
	l.must(err)
	return string(all)
}

// TestATrimWithoutSpaceChangesNothing checks a trim that fails because the disk is full. All
// records must still be readable, even after a restart. When there is space again, the same trim
// must succeed.
func TestATrimWithoutSpaceChangesNothing(t *testing.T) {
	for _, to := range []int64{30, 40} { // in the middle and at the end of the log
		l := fresh(t, 1, func(c *direct.Config) { c.CheckpointBytes = 1 << 30 })
		for i := range 20 {
			if _, _, err := l.produce(i, 2); err != nil {
				t.Fatal(err)
			}
		}
		l.sleep(50 * time.Millisecond)
		all := l.whole(0)
		l.disk.SetFull(true)
		if start, err := l.trim(to); !errors.Is(err, env.ErrNoSpace) {
			t.Fatalf("trim on a full disk: %d, %v", start, err)
		}
		if got := l.whole(0); got != all {
			t.Errorf("trim to %d: %d bytes are read, there were %d", to, len(got), len(all))
		}
		l.sleep(time.Second)
		l.disk.SetFull(false)
		l.sleep(time.Second)
		if _, _, err := l.produce(20, 2); err != nil {
			t.Fatal(err)
		}
		more := l.whole(0)
		l.end(int(diskmodel.LoseAll))
		l = l.again()
		if got := l.whole(0); got != more || got[:len(all)] != all {
			t.Errorf("trim to %d: %d bytes after a power loss, there were %d", to, len(got), len(more))
		}
		if start, err := l.trim(to); start != to || err != nil {
			t.Fatalf("trim once there is room: %d, %v", start, err)
		}
		rest := l.whole(to)
		l.end(int(diskmodel.LoseAll))
		if l = l.again(); l.whole(to) != rest {
			t.Errorf("trim to %d: other bytes after a power loss", to)
		}
	}
}

// TestATrimFreesAFullDisk checks that a trim on a full disk removes segments that the last
// checkpoint names. The segments must not come back after a restart.
func TestATrimFreesAFullDisk(t *testing.T) {
	for mode := -1; mode <= int(diskmodel.TornSector); mode++ {
		l := filled(t)
		if start, err := l.trim(1); start != 1 || err != nil { // this trim makes a checkpoint
			t.Fatal(start, err)
		}
		l.sleep(time.Second)
		end, files := l.log.EndOffset(), len(l.disk.Files())
		l.disk.SetFull(true)
		if start, err := l.trim(end - 1); !errors.Is(err, env.ErrNoSpace) {
			t.Fatalf("trim on a full disk: %d, %v", start, err)
		}
		l.sleep(time.Second)
		start := l.log.StartOffset()
		if left := len(l.disk.Files()); start == 1 || start >= end || left >= files {
			t.Fatalf("the log begins at %d and ends at %d; %d files are left of %d", start, end, left, files)
		}
		rest := l.whole(start)
		l.disk.SetFull(false)
		l.end(mode)
		l = l.again()
		if got := l.whole(start); got != rest {
			t.Errorf("mode %d: %d bytes after the end of the process, there were %d", mode, len(got), len(rest))
		}
		if start, err := l.trim(end - 1); start != end-1 || err != nil {
			t.Errorf("trim once there is room: %d, %v", start, err)
		}
	}
}

// TestStartOffsetFollowsATrimOnAFullDisk checks that the record at StartOffset can be read at every moment
// of a trim that removes segments before its checkpoint ends.
func TestStartOffsetFollowsATrimOnAFullDisk(t *testing.T) {
	l := filled(t)
	if start, err := l.trim(1); start != 1 || err != nil { // this trim makes a checkpoint
		t.Fatal(start, err)
	}
	l.sleep(time.Second)
	l.disk.SetFull(true)
	ended := false
	l.log.Trim(l.log.EndOffset()-1, func(int64, error) { ended = true })
	for !ended {
		start := l.log.StartOffset()
		l.log.Read(start, l.log.EndOffset(), 1, func(_ []byte, err error) {
			if err != nil && l.log.StartOffset() == start {
				t.Fatalf("the log begins at %d, but a read from there fails: %v", start, err)
			}
		})
		l.sleep(50 * time.Microsecond)
	}
	if l.log.StartOffset() == 1 {
		t.Error("the trim has removed no segment")
	}
}

// TestAppendsDuringATrimOfAllRecords checks that a batch that is appended during a trim of all
// records gets into a new segment. If the batch were in a trimmed segment, a power loss could
// remove it together with the segment.
func TestAppendsDuringATrimOfAllRecords(t *testing.T) {
	for steps := range 60 {
		l := filled(t)
		end := l.log.EndOffset()
		trimmed, acked := false, false
		l.log.Trim(end, func(_ int64, err error) { trimmed = err == nil })
		l.log.Produce(batch(99, 2, false), l.Monotonic()+far, func(_ int64, _ bool, err error) { acked = err == nil })
		for range steps {
			l.scheduler.Step()
		}
		l.end(int(diskmodel.LoseAll))
		l = l.again()
		if trimmed && l.log.StartOffset() != end || acked && l.log.EndOffset() != end+2 {
			t.Fatalf("%d steps: trimmed %v, acknowledged %v; the log is %d to %d", steps, trimmed, acked, l.log.StartOffset(), l.log.EndOffset())
		}
		if _, err := l.read(); err != nil {
			t.Fatalf("%d steps: %v", steps, err)
		}
	}
}
