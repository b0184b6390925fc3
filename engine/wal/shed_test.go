package wal_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
)

// full returns a log on a full disk. The log has many segments that it can remove after a trim.
func full(t *testing.T, seed uint64, h history) *modelled {
	scheduler := sim.New(seed)
	m := boot(t, scheduler, diskmodel.New(scheduler, 1, diskmodel.DefaultConfig()))
	m.format()
	m.open()
	m.apply(h, uint64(len(h)))
	m.checkpoint("first")
	m.disk.SetFull(true)
	return m
}

// shedTo trims the oldest segments: a quarter of all segments if `quarters` is 1, half of them if it
// is 2. It returns a function that tries to make a checkpoint. As the disk is full, the attempt
// makes the log remove the trimmed segments.
func (m *modelled) shedTo(quarters int) func(done func()) {
	segments := m.log.Segments()
	start := segments[len(segments)*quarters/4].Base
	m.log.Apply(machine.Entry{Index: m.log.AppliedIndex() + 1, Term: 1 << 20, Data: wal.AppendTrimCommand(nil, start)})
	return func(done func()) {
		m.log.Checkpoint(nil, func(machine.Checkpoint, error) { done() })
	}
}

// TestPowerLossAfterAProcessDiedShedding ends a process while it removes trimmed segments to free
// space (shed), and simulates a power loss during the work of the next process. A checkpoint has two
// equal files. The next process may read them from the page cache although they are not durable. Even
// then, one of them must still be good after the power loss. The first process may end by a power loss,
// too. No process may report that a file was damaged, because the disk is good.
func TestPowerLossAfterAProcessDiedShedding(t *testing.T) {
	shorttest.Skip(t)
	h := makeHistory(61, 200)
	next := map[string]func(m *modelled) func(done func()){
		"open": func(m *modelled) func(done func()) {
			return func(done func()) { m.log.Open(func(machine.Checkpoint, error) { done() }) }
		},
		"shed": func(m *modelled) func(done func()) {
			m.open()
			return m.shedTo(2)
		},
	}
	for name, then := range next {
		for first, end := range map[string]int{"crash": -1, "power loss": int(diskmodel.TornSector)} {
			t.Run(first+", "+name, func(t *testing.T) {
				t.Parallel()
				states := 0
				for died, ended := 1, false; !ended; died += envtest.Cases(3, 1) {
					for lost, survived := 1, false; !survived; lost += envtest.Cases(3, 1) {
						m := full(t, uint64(100*died+lost), h)
						m.await(m.syncDir)
						ended = !m.interrupt(end, died, m.shedTo(1))
						m.end(end)
						survived = m.losePowerDuring(lost, then)
						states++
					}
				}
				t.Logf("%d states", states)
			})
		}
	}
}

// losePowerDuring starts a process, and simulates a power loss after the given number of disk operations
// of `then`. The next process must open the log, and neither process may report a damaged checkpoint. The
// result is true if `then` ended before the power loss.
func (m *modelled) losePowerDuring(steps int, then func(m *modelled) func(done func())) (survived bool) {
	mode := int([...]diskmodel.LossMode{diskmodel.TornSector, diskmodel.KeepSubset}[steps%2])
	m = boot(m.t, m.scheduler, m.disk)
	if survived = !m.interrupt(mode, steps, then(m)); survived {
		m.end(mode)
	}
	reported := m.repaired
	m.disk.SetFull(false)
	m = boot(m.t, m.scheduler, m.disk)
	m.open()
	m.scrub()
	reported = append(reported, m.repaired...)
	if slices.ContainsFunc(reported, func(r wal.Repaired) bool { return r.Kind == "checkpoint" }) {
		m.t.Fatalf("power loss after %d steps: reported as damaged: %+v", steps, reported)
	}
	m.tasks.Stop()
	return survived
}

// TestPowerLossAfterShedding checks that the log can be opened on a full disk if the power fails
// right after trimmed segments were removed to free space (shed).
func TestPowerLossAfterShedding(t *testing.T) {
	for seed := range uint64(20) {
		m := full(t, seed, makeHistory(61, 200))
		segments := m.segmentFiles()
		m.await(m.shedTo(2))
		for m.segmentFiles() == segments {
			if !m.scheduler.Step() {
				t.Fatal("no segment goes")
			}
		}
		m.end(int(diskmodel.KeepSubset))
		boot(t, m.scheduler, m.disk).open()
	}
}

// TestALostRecordOnAFullDisk opens a log on a full disk when one file of its checkpoint is missing
// or damaged. Open must overwrite a damaged file in place. A missing file needs space, so Open must
// return ErrNoSpace and must not change the good file.
func TestALostRecordOnAFullDisk(t *testing.T) {
	for _, suffix := range []string{"", ".b"} {
		for _, missing := range []bool{false, true} {
			m := full(t, 1, makeHistory(61, 200))
			m.await(m.syncDir)
			name := m.newestRecord() + suffix
			if !missing {
				m.rot(name)
			} else if !m.disk.LoseEntry(name) {
				t.Fatalf("no %s", name)
			}
			m.end(-1)
			m = boot(t, m.scheduler, m.disk)
			var got error
			m.await(func(done func()) {
				m.log.Open(func(_ machine.Checkpoint, err error) { got = err; done() })
			})
			if errors.Is(got, env.ErrNoSpace) != missing || got != nil && !missing {
				t.Errorf("%s, missing: %t: %v", name, missing, got)
			}
			m.end(-1)
			m.disk.SetFull(false)
			m = boot(t, m.scheduler, m.disk)
			m.open()
			newest := m.newestRecord()
			first, _ := m.disk.ReadRaw(newest)
			second, _ := m.disk.ReadRaw(newest + ".b")
			if len(first) == 0 || !bytes.Equal(first, second) {
				t.Errorf("%s, missing: %t: files of %d and %d bytes after Open", name, missing, len(first), len(second))
			}
			m.tasks.Stop()
		}
	}
}

// TestDamageAfterAProcessDiedShedding ends a process while it removes trimmed segments to free
// space (shed), and then damages one of the checkpoint's files. The undamaged file must be enough
// to open the log.
func TestDamageAfterAProcessDiedShedding(t *testing.T) {
	h := makeHistory(61, 200)
	for _, suffix := range []string{"", ".b"} {
		for died, ended := 1, false; !ended; died++ {
			m := full(t, uint64(died), h)
			m.await(m.syncDir)
			ended = !m.interrupt(-1, died, m.shedTo(1))
			m.end(-1)
			m = boot(t, m.scheduler, m.disk)
			m.open()
			m.await(m.syncDir)
			m.end(int(diskmodel.LoseAll))
			m.disk.SetFull(false)
			m.rot(m.newestRecord() + suffix)
			m = boot(t, m.scheduler, m.disk)
			m.open()
			m.tasks.Stop()
		}
	}
}

// afterSparing ends a process at each step while it removes trimmed segments to free space. The next process cannot
// overwrite the checkpoint. If it therefore has to keep segments, afterSparing calls free, which must remove them.
func afterSparing(t *testing.T, free func(*modelled)) {
	t.Helper()
	h := makeHistory(61, 200)
	kept := 0
	ended := false
	for died := 1; !ended; died++ {
		m := full(t, 1, h)
		m.await(m.syncDir)
		ended = !m.interrupt(-1, died, m.shedTo(1))
		m.end(-1)
		m.disk.SetShortage(diskmodel.Copies)
		m = boot(t, m.scheduler, m.disk)
		var err error
		m.await(func(done func()) { m.log.Open(func(_ machine.Checkpoint, e error) { err = e; done() }) })
		if err == nil && m.segmentFiles() > len(m.log.Segments()) {
			kept++
			m.disk.SetShortage(diskmodel.NoShortage)
			if m.log.Leftovers() == 0 {
				t.Errorf("died after %d steps: the log does not ask for a checkpoint", died)
			}
			if free(m); m.segmentFiles() != len(m.log.Segments()) {
				t.Errorf("died after %d steps: %d files for %d segments", died, m.segmentFiles(), len(m.log.Segments()))
			}
		}
		m.tasks.Stop()
	}
	if kept == 0 {
		t.Error("Open never had to keep a segment")
	}
}

func TestSegmentsThatOpenMustKeepGoWithTheNextCheckpoint(t *testing.T) {
	afterSparing(t, func(m *modelled) {
		m.disk.SetFull(false)
		m.checkpoint("next")
	})
}

func TestSegmentsThatOpenMustKeepGoWhileTheDiskIsFull(t *testing.T) {
	afterSparing(t, func(m *modelled) {
		m.await(func(done func()) { m.log.Checkpoint(nil, func(machine.Checkpoint, error) { done() }) })
		m.await(m.syncDir)
	})
}
