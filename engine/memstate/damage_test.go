package memstate_test

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// checkpointed returns a new process whose Machine is not open yet. Its disk has a checkpoint at
// the index `at`.
func checkpointed(t tb, h []machine.Entry, at int) *life {
	t.Helper()
	l := fresh(t, 5)
	l.apply(h, at)
	l.checkpoint("meta")
	return l.reborn(-1)
}

// TestOneGoodRecordIsEnough damages one of the two files of a checkpoint in several ways. Open must
// use the undamaged file and write both files again.
func TestOneGoodRecordIsEnough(t *testing.T) {
	h := history(40)
	for name, hurt := range map[string]func(l *life, file string){
		"rot":       (*life).rot,
		"lost name": func(l *life, file string) { l.disk.LoseEntry(file) },
		"unread":    func(l *life, file string) { l.disk.FailReads(file, 100, 1) },
		"cut": func(l *life, file string) {
			l.must(l.in(func(t *env.Task) error {
				f, err := t.Open(l.mount, file, env.OpenExisting)
				if err != nil {
					return err
				}
				defer f.Close()
				return t.Truncate(f, 80)
			}))
		},
		"another version": func(l *life, file string) {
			l.overwrite(file, 4, []byte{9})
			l.overwrite(file, 70, []byte("what this one does not know"))
		},
	} {
		for i := range 2 {
			l := checkpointed(t, h, 30)
			hurt(l, l.records()[i])
			if c := l.open(); c.Index != 30 || string(c.Meta) != "meta" || len(l.repaired) != 1 {
				t.Errorf("%s of record %d: %+v, repaired %v", name, i, c, l.repaired)
			}
			l.equals(h[:30])
			l.tidy()
			l = l.reborn(int(diskmodel.LoseAll))
			if l.open(); len(l.repaired) != 0 {
				t.Errorf("%s of record %d: repaired again: %v", name, i, l.repaired)
			}
		}
	}
}

// TestNoOlderCheckpointInstead checks that Open does not take an older checkpoint if both files of
// the newest one are damaged.
func TestNoOlderCheckpointInstead(t *testing.T) {
	h := history(40)
	l := fresh(t, 5)
	l.apply(h, 10)
	l.checkpoint("older")
	l.apply(h, 30)
	// The process ends when the newer checkpoint is durable and the older one still has files.
	var renamed, dead bool
	l.disk.Observe(func(s diskmodel.Step) {
		renamed = renamed || s.Kind == diskmodel.StepRename
		if s.Kind == diskmodel.StepSyncDir && renamed && !dead {
			dead = true
			l.end(-1)
		}
	})
	l.m.Checkpoint([]byte("newer"), func(machine.Checkpoint, error) { t.Error("it was reported") })
	l.until(func() bool { return dead })
	l.disk.Observe(nil)
	l = boot(t, l.scheduler, l.disk)
	names := l.records()
	if len(names) != 4 {
		t.Fatal(names)
	}
	l.rot(names[2])
	l.rot(names[3])
	_, err := l.tryOpen()
	if !errors.Is(err, memstate.ErrDamaged) || !strings.Contains(err.Error(), names[2]) || !strings.Contains(err.Error(), names[3]) {
		t.Fatal(err)
	}
	if got := l.records(); len(got) != 4 {
		t.Errorf("files were touched: %v", got)
	}
	l.disk.LiftFaults()
	if c := l.open(); c.Index != 30 {
		t.Errorf("after the faults were lifted: %+v", c)
	}
	l.tidy()
}

// TestErrorsOfOpen checks which error Open returns for each kind of damage. Each error must wrap
// the error of package wal with the same name.
func TestErrorsOfOpen(t *testing.T) {
	h := history(40)
	for name, c := range map[string]struct {
		hurt func(l *life)
		want []error
		not  error
	}{
		"never formatted": {func(l *life) { l.disk.Lose(); l.disk.Replace() }, []error{memstate.ErrNotFormatted, wal.ErrNotFormatted}, memstate.ErrDamaged},
		"both rotten": {func(l *life) {
			for _, name := range l.records() {
				l.rot(name)
			}
		}, []error{memstate.ErrDamaged, wal.ErrDamaged}, memstate.ErrUnread},
		"one rotten, one unread": {func(l *life) {
			l.rot(l.records()[0])
			l.disk.FailReads(l.records()[1], 0, 1)
		}, []error{memstate.ErrUnread, wal.ErrUnread}, memstate.ErrDamaged},
		"another version": {newer, []error{memstate.ErrVersion, wal.ErrVersion}, memstate.ErrDamaged},
		"another version and damage": {func(l *life) {
			newer(l)
			l.disk.LoseEntry(l.records()[0])
		}, []error{memstate.ErrVersion}, memstate.ErrDamaged},
	} {
		l := checkpointed(t, h, 30)
		c.hurt(l)
		l = l.reborn(-1)
		_, err := l.tryOpen()
		for _, want := range c.want {
			if !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", name, err, want)
			}
		}
		if errors.Is(err, c.not) {
			t.Errorf("%s: %v is %v", name, err, c.not)
		}
		if !errors.Is(err, memstate.ErrNotFormatted) && !strings.Contains(err.Error(), dir+"/checkpoint-") {
			t.Errorf("%s: no file is named: %v", name, err)
		}
	}
}

// TestAStateThatDoesNotLoad checks that Open returns ErrLoad and changes no file if State.Load
// returns an error for a good checkpoint.
func TestAStateThatDoesNotLoad(t *testing.T) {
	l := checkpointed(t, history(40), 30)
	l.rot(l.records()[0])
	l.m = memstate.New(env.Env{Disk: l.mount, Clock: l}, l.tasks, memstate.Config[*tally]{
		Dir: dir, New: func() *tally { return &tally{words: map[string]uint64{"old": 1}} },
	}, func(err error) { l.failed = err })
	_, err := l.tryOpen()
	if !errors.Is(err, memstate.ErrLoad) || errors.Is(err, wal.ErrDamaged) || !strings.Contains(err.Error(), "it is not fresh") {
		t.Error(err)
	}
	if !l.disk.Intact(l.records()[1], 0, 1) || len(l.records()) != 2 {
		t.Error("files were touched")
	}
}

// TestAPanicOfLoad checks that Open returns ErrLoad, and names the line, if State.Load panics.
func TestAPanicOfLoad(t *testing.T) {
	l := checkpointed(t, history(40), 30)
	l.m = memstate.New(env.Env{Disk: l.mount, Clock: l}, l.tasks, memstate.Config[*tally]{
		Dir: dir, New: func() *tally { return &tally{} }, // Load writes to a map that is nil
	}, func(err error) { l.failed = err })
	if _, err := l.tryOpen(); !errors.Is(err, memstate.ErrLoad) || !strings.Contains(err.Error(), "world_test.go:") {
		t.Error(err)
	}
}

// TestScrubRepairsFiles damages one or both files of the checkpoint. A scrub must write the damaged
// files again from memory.
func TestScrubRepairsFiles(t *testing.T) {
	h := history(40)
	l := fresh(t, 5)
	l.apply(h, 30)
	l.checkpoint("meta")
	l.apply(h, 40)
	if l.scrub(); len(l.repaired) != 0 {
		t.Fatalf("repaired what was good: %v", l.repaired)
	}
	names := l.records()
	for _, bad := range [][]string{names[:1], names[1:], names} {
		l.repaired = nil
		for _, name := range bad {
			l.rot(name)
		}
		if l.scrub(); strings.Join(l.repaired, " ") != strings.Join(bad, " ") {
			t.Errorf("repaired %v, want %v", l.repaired, bad)
		}
		if l.scrub(); len(l.repaired) != len(bad) {
			t.Errorf("repaired again: %v", l.repaired)
		}
	}
	l = l.reborn(int(diskmodel.LoseAll))
	if c := l.open(); c.Index != 30 || len(l.repaired) != 0 {
		t.Errorf("%+v, repaired %v", c, l.repaired)
	}
	l.equals(h[:30])
}

// TestScrubIsPaced checks that a scrub reads all of both files, in pieces, and calls the function
// `pace` for each piece.
func TestScrubIsPaced(t *testing.T) {
	l := fresh(t, 5)
	for i := range 100 {
		l.m.Apply(machine.Entry{Index: uint64(i + 1), Term: 1, Data: []byte(strings.Repeat("x", 10_000) + string(rune('a'+i%26)) + string(rune('a'+i/26)))})
	}
	l.checkpoint("")
	size, _ := l.disk.ReadRaw(l.records()[0])
	paced := int64(0)
	l.must(l.in(func(t *env.Task) error {
		return l.m.Scrub(t, func(_ *env.Task, n int64) {
			if paced += n; n > 256<<10 {
				l.t.Errorf("%d bytes at once", n)
			}
		})
	}))
	if len(size) < 1_000_000 || paced != 2*int64(len(size)) {
		t.Errorf("%d bytes of %d", paced, 2*len(size))
	}
}

// TestScrubBesideACheckpoint makes a checkpoint during a scrub. The checkpoint replaces the files
// that the scrub reads or writes. The scrub must not report good files as repaired, and afterwards
// all files must be good.
func TestScrubBesideACheckpoint(t *testing.T) {
	h := history(60)
	for try := range 600 {
		l := fresh(t, uint64(try))
		l.apply(h, 30)
		l.checkpoint("")
		rotten := try%2 == 0
		if rotten {
			l.rot(l.records()[try/2%2])
		}
		pause := time.Duration(try) * 5 * time.Microsecond
		scrubbed, done := false, false
		l.tasks.Go("scrub", func(t *env.Task) {
			err := l.m.Scrub(t, func(t *env.Task, _ int64) { t.Sleep(l, pause) })
			if err != nil {
				l.t.Error(err)
			}
			scrubbed = true
		})
		l.scheduler.After(time.Duration(try%37)*20*time.Microsecond, func() {
			l.apply(h, 60)
			l.m.Checkpoint(nil, func(machine.Checkpoint, error) { done = true })
		})
		l.until(func() bool { return scrubbed && done })
		if !rotten && len(l.repaired) > 0 || l.failed != nil {
			t.Fatalf("try %d: repaired %v, failed %v", try, l.repaired, l.failed)
		}
		l.tidy()
		l.repaired = nil
		if l.scrub(); len(l.repaired) > 0 {
			t.Fatalf("try %d: left bad: %v", try, l.repaired)
		}
	}
}

// TestAFailedSyncStopsTheMachine makes the first sync of a checkpoint fail, in another run the
// second, and so on. The Machine must stop. After a power loss Open must find the last checkpoint
// that was reported.
func TestAFailedSyncStopsTheMachine(t *testing.T) {
	h := history(60)
	for skip := range 3 {
		l := fresh(t, uint64(skip))
		l.apply(h, 20)
		l.checkpoint("first")
		l.apply(h, 60)
		syncs := 0
		l.disk.Observe(func(s diskmodel.Step) {
			if s.Kind == diskmodel.StepWrite || s.Kind == diskmodel.StepRename {
				if syncs++; syncs == skip+1 {
					l.disk.FailNextSync(1)
				}
			}
		})
		l.m.Checkpoint(nil, func(c machine.Checkpoint, err error) { t.Errorf("sync %d: reported %+v, %v", skip, c, err) })
		for l.scheduler.Step() {
		}
		l.disk.Observe(nil)
		if !errors.Is(l.failed, env.ErrIO) {
			t.Fatalf("sync %d: failed with %v", skip, l.failed)
		}
		if _, err := l.m.Snapshot(); !errors.Is(err, memstate.ErrStopped) {
			t.Errorf("it still speaks: %v", err)
		}
		l = l.reborn(int(diskmodel.LoseAll))
		if c := l.open(); c.Index != 20 {
			t.Errorf("sync %d: %+v", skip, c)
		}
	}
}

// TestFormatIsDoneOnce checks that Format and Reformat refuse a Machine with a good checkpoint.
func TestFormatIsDoneOnce(t *testing.T) {
	l := checkpointed(t, history(40), 30)
	if err := l.tryFormat(); !errors.Is(err, memstate.ErrFormatted) {
		t.Error(err)
	}
	reformat := func() error {
		return l.in(func(t *env.Task) error { return l.m.Reformat(t, nil, 7) })
	}
	if err := reformat(); !errors.Is(err, memstate.ErrFormatted) {
		t.Error(err)
	}
	l.disk.LoseEntry(l.records()[0])
	if err := reformat(); !errors.Is(err, memstate.ErrFormatted) {
		t.Error(err)
	}
	if c := l.open(); c.Index != 30 {
		t.Error(c)
	}
}

// TestReformatRefusesAnotherVersion checks that Reformat refuses a checkpoint of
// another version.
func TestReformatRefusesAnotherVersion(t *testing.T) {
	l := checkpointed(t, history(40), 30)
	newer(l)
	err := l.in(func(t *env.Task) error { return l.m.Reformat(t, nil, 7) })
	if !errors.Is(err, memstate.ErrFormatted) || !errors.Is(err, memstate.ErrVersion) || len(l.records()) != 2 {
		t.Errorf("%v, left %v", err, l.records())
	}
}

// overwrite changes bytes of a file.
func (l *life) overwrite(name string, off int64, p []byte) {
	l.t.Helper()
	l.must(l.in(func(t *env.Task) error {
		f, err := t.Open(l.mount, name, env.OpenExisting)
		if err != nil {
			return err
		}
		defer f.Close()
		return t.WriteAt(f, p, off)
	}))
}

// TestACheckpointWithoutAnyName checks that Open returns ErrNotFormatted if the names of both
// checkpoint files are lost, and that Reformat then makes an empty state.
func TestACheckpointWithoutAnyName(t *testing.T) {
	h := history(40)
	l := checkpointed(t, h, 30)
	for _, name := range l.records() {
		l.disk.LoseEntry(name)
	}
	if _, err := l.tryOpen(); !errors.Is(err, memstate.ErrNotFormatted) {
		t.Fatal(err)
	}
	l.must(l.in(func(t *env.Task) error { return l.m.Reformat(t, []byte("anew"), 7) }))
	if c := l.open(); c.ID != 8 || c.Index != 0 || string(c.Meta) != "anew" {
		t.Errorf("%+v", c)
	}
}

// TestAClosedMachineChangesNoFile closes a Machine during a checkpoint. The closed Machine must not
// change any file, because another Machine may have opened the same directory.
func TestAClosedMachineChangesNoFile(t *testing.T) {
	h := history(60)
	for pause := range 40 {
		l := fresh(t, uint64(pause))
		l.apply(h, 30)
		l.checkpoint("")
		l.apply(h, 60)
		l.m.Checkpoint(nil, func(machine.Checkpoint, error) {})
		for range pause {
			l.scheduler.Step()
		}
		l.m.Close()
		steps := 0
		l.disk.Observe(func(diskmodel.Step) { steps++ })
		for l.scheduler.Step() {
		}
		l.disk.Observe(nil)
		underWay := 1
		if streamTally != nil {
			underWay = 2 // both files are written at the same time
		}
		if steps > underWay || l.failed != nil {
			t.Fatalf("%d steps after %d, failed: %v", steps, pause, l.failed)
		}
		next := boot(t, l.scheduler, l.disk)
		if c := next.open(); c.Index != 30 && c.Index != 60 {
			t.Fatalf("after %d steps: %+v", pause, c)
		}
		next.tidy()
	}
}

// newer rewrites the checkpoint as a later version of the program might have written it.
func newer(l *life) {
	for _, name := range l.records() {
		l.overwrite(name, 4, []byte{9})
		l.overwrite(name, 70, []byte("what this one does not know"))
		p, _ := l.disk.ReadRaw(name)
		sum := crc32.Checksum(slices.Concat(p[:8], p[12:]), crc32.MakeTable(crc32.Castagnoli))
		l.overwrite(name, 8, binary.LittleEndian.AppendUint32(nil, sum))
	}
}
