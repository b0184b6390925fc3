package memstate_test

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// streamTally is Config.Stream of the Machines that the tests make.
var streamTally func(*tally, func(func(io.Writer) error, func()))

// streamed lets the Machines of a test stream their states. The test must not be parallel. If *failure is not nil, it
// is returned in the middle of a state.
func streamed(t *testing.T) (failure *error) {
	failure = new(error)
	streamTally = func(s *tally, ready func(func(io.Writer) error, func())) {
		b := s.Save(nil)
		ready(func(w io.Writer) error {
			if *failure != nil {
				b = b[:len(b)/2]
			}
			_, err := w.Write(b)
			return errors.Join(err, *failure)
		}, func() {})
	}
	t.Cleanup(func() { streamTally = nil })
	return failure
}

// TestStreamedStatesKeepThePromises repeats the tests of crashes and bad disks with states that are not kept in memory.
func TestStreamedStatesKeepThePromises(t *testing.T) {
	shorttest.Skip(t)
	streamed(t)
	t.Run("crashes", TestCrashAtEveryOperation)
	t.Run("faults", TestFaultsInRandomOrder)
	t.Run("one good record", TestOneGoodRecordIsEnough)
	t.Run("scrub beside a checkpoint", TestScrubBesideACheckpoint)
	t.Run("failed sync", TestAFailedSyncStopsTheMachine)
	t.Run("closed", TestAClosedMachineChangesNoFile)
	t.Run("full disk", TestFullDiskAtEveryStep)
	t.Run("space", TestSpaceIsFoundWithoutACheckpoint)
	t.Run("full disk and damage", TestFullDiskAndABadRecord)
	t.Run("snapshot", TestASnapshotIsOneFile)
	t.Run("restore", TestRestoreReplacesTheWholeState)
}

// TestAStreamedCheckpointIsLikeAnyOther opens one with a Machine that does not stream.
func TestAStreamedCheckpointIsLikeAnyOther(t *testing.T) {
	h := history(120)
	for n := 1; n <= len(h); n += 7 {
		streamed(t)
		l := checkpointed(t, h, n)
		streamTally = nil
		l = boot(t, l.scheduler, l.disk)
		l.open()
		l.equals(h[:n])
	}
}

func TestDamageOfAStreamedCheckpoint(t *testing.T) {
	streamed(t)
	h := history(40)
	l := fresh(t, 5)
	l.apply(h, 30)
	l.checkpoint("meta")
	if l.scrub(); len(l.repaired) != 0 {
		t.Fatalf("repaired what was good: %v", l.repaired)
	}
	for i, name := range l.records() {
		l.rot(name)
		if l.scrub(); len(l.repaired) != i+1 || l.repaired[i] != name {
			t.Errorf("repaired %v after damage of %s", l.repaired, name)
		}
	}
	for _, name := range l.records() {
		l.rot(name)
	}
	scrubErr := l.tryScrub()
	if _, err := l.m.Snapshot(); !errors.Is(err, machine.ErrCheckpointLost) || !errors.Is(scrubErr, machine.ErrCheckpointLost) {
		t.Fatalf("without a good file, the errors are %v and %v", scrubErr, err)
	}
	l.checkpoint("meta")
	l.rot(l.records()[0])
	man, err := l.m.Snapshot()
	l.must(err)
	if got := l.fetchAll(man)[man.Files[0].Name]; !bytes.Equal(got, after(h[:30]).Save(nil)) {
		t.Errorf("another replica gets %q", got)
	}
}

// TestATransferOfAStreamedStateOutlivesCheckpoints begins to read a state while the next checkpoint is being written.
func TestATransferOfAStreamedStateOutlivesCheckpoints(t *testing.T) {
	streamed(t)
	h := history(60)
	l := fresh(t, 5)
	l.apply(h, 30)
	l.checkpoint("")
	l.apply(h, 40)
	saved := false
	l.m.Checkpoint(nil, func(machine.Checkpoint, error) { saved = true })
	man, err := l.m.Snapshot()
	l.must(err)
	l.fetchAll(man)
	l.until(func() bool { return saved })
	l.apply(h, 60)
	l.checkpoint("")
	if got := l.fetchAll(man)[man.Files[0].Name]; !bytes.Equal(got, after(h[:30]).Save(nil)) {
		t.Errorf("another replica gets %q", got)
	}
}

func TestAStreamThatFailsLeavesTheLastCheckpoint(t *testing.T) {
	failure := streamed(t)
	h := history(60)
	l := fresh(t, 5)
	l.apply(h, 30)
	l.checkpoint("")
	l.apply(h, 60)
	*failure = machine.ErrBroken
	if _, err := l.tryCheckpoint(""); !errors.Is(err, machine.ErrBroken) || l.failed != nil {
		t.Fatalf("%v, and the Machine has failed with %v", err, l.failed)
	}
	l.tidy()
	l = l.reborn(int(diskmodel.LoseAll))
	l.open()
	l.equals(h[:30])
}
