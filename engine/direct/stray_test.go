package direct_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
)

// TestOlderSegmentsStayUntilTheCheckpointIsDurable checks that Open removes the segments of an
// older checkpoint only when the newer one is durable. In this test, the names of a new
// checkpoint's files cannot be synced, and the node ends. The next process finds the new
// checkpoint, but a power loss may bring back the older one.
func TestOlderSegmentsStayUntilTheCheckpointIsDurable(t *testing.T) {
	removed := 0
	for seed := range uint64(40) {
		l := fresh(t, seed, func(c *direct.Config) { c.CheckpointBytes = 2000 })
		for i := range 30 {
			if _, _, err := l.produce(i, 2); err != nil {
				t.Fatal(err)
			}
		}
		l.sleep(50 * time.Millisecond) // waits for the end of the checkpoint
		renames := 0
		l.disk.Observe(func(s diskmodel.Step) {
			if s.Kind == diskmodel.StepRename {
				renames++
				l.disk.SetSyncErrors(renames == 2) // both files of the checkpoint have been renamed
			}
		})
		l.log.Trim(40, func(int64, error) {})
		l.until(func() bool { return l.failed != nil })
		l.disk.SetSyncErrors(false)
		l.disk.Observe(func(diskmodel.Step) {})
		l.end(-1)

		n := boot(t, l.scheduler, l.disk, nil)
		n.disk.Observe(func(s diskmodel.Step) {
			if s.Kind == diskmodel.StepRemove && strings.HasSuffix(s.Name, ".log") && n.Alive() {
				removed++
				n.disk.Observe(func(diskmodel.Step) {})
				n.end(int(diskmodel.KeepPrefix))
			}
		})
		_ = n.in(n.log.Open)
		n.end(int(diskmodel.LoseAll))
		n = boot(t, l.scheduler, l.disk, nil)
		if err := n.in(n.log.Open); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if n.log.EndOffset() != 60 {
			t.Fatalf("seed %d: ends at %d", seed, n.log.EndOffset())
		}
	}
	if removed == 0 {
		t.Fatal("nothing was ever removed")
	}
}

// TestSegmentBytesThatACrashUndoes changes the size of segments, which only the next checkpoint stores. After a
// crash, the segments must end where they did before.
func TestSegmentBytesThatACrashUndoes(t *testing.T) {
	for _, bytes := range []int64{1 << 8, 1 << 14} {
		l := fresh(t, 1, func(c *direct.Config) { c.Log.Genesis.SegmentBytes, c.CheckpointBytes = 1<<10, 1<<20 })
		set := l.log.Settings()
		set.SegmentBytes = bytes
		l.log.Configure(set)
		for i := range 20 {
			if _, _, err := l.produce(i, 2); err != nil {
				t.Fatal(err)
			}
		}
		want := len(l.log.Segments())
		l.end(-1)
		n := boot(t, l.scheduler, l.disk, nil)
		if err := n.in(n.log.Open); err != nil {
			t.Fatalf("segments of %d bytes: %v", bytes, err)
		}
		if got := len(n.log.Segments()); n.log.EndOffset() != 40 || got != want {
			t.Errorf("segments of %d bytes: the log ends at %d and has %d segments, want 40 and %d", bytes, n.log.EndOffset(), got, want)
		}
	}
}

// TestATrimThatACrashUndoes trims all records on a full disk. The trim's checkpoint finds no space,
// so a crash undoes the trim. Before the crash, the test appends a batch, which gets into a new
// segment although the last segment is not full. This batch must be recovered, even if it is larger
// than a segment.
func TestATrimThatACrashUndoes(t *testing.T) {
	for _, records := range []int{2, 20} {
		takenBack(t, records)
	}
}

func takenBack(t *testing.T, records int) {
	l := fresh(t, 1, func(c *direct.Config) { c.Log.Genesis.SegmentBytes = 1 << 11 })
	for i := range 3 {
		if _, _, err := l.produce(i, 2); err != nil {
			t.Fatal(err)
		}
	}
	l.sleep(50 * time.Millisecond)
	renames := 0
	l.disk.Observe(func(s diskmodel.Step) {
		if s.Kind == diskmodel.StepRename {
			renames++
		}
	})
	l.disk.SetFull(true)
	l.log.Trim(6, func(int64, error) {})
	l.sleep(50 * time.Millisecond)
	if renames > 0 {
		t.Fatalf("%d records of checkpoints were renamed on a full disk", renames)
	}
	l.disk.SetFull(false)
	for {
		_, _, err := l.produce(3, records)
		if err == nil {
			break
		}
		if !errors.Is(err, env.ErrNoSpace) {
			t.Fatal(err)
		}
		l.sleep(10 * time.Millisecond)
	}
	before := renames
	l.end(-1)
	n := boot(t, l.scheduler, l.disk, nil)
	if err := n.in(n.log.Open); err != nil || before > 0 {
		t.Fatalf("after %d checkpoints: %v", before, err)
	}
	if segments := n.log.Segments(); n.log.StartOffset() != 0 || n.log.EndOffset() != int64(6+records) || len(segments) != 2 {
		t.Fatalf("offsets %d to %d, segments %+v", n.log.StartOffset(), n.log.EndOffset(), segments)
	}
}
