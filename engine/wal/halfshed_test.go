package wal_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
)

// rotTwice damages two bytes of a file, in different sectors if the file has more than one.
func (m *modelled) rotTwice(name string) {
	m.t.Helper()
	raw, ok := m.disk.ReadRaw(name)
	if n := int64(len(raw)); !ok || !m.disk.Rot(name, n/4, 3) || !m.disk.Rot(name, n*3/4, 3) {
		m.t.Fatalf("%s cannot rot", name)
	}
}

// repairedCheckpoints returns how many checkpoint files the log has reported as damaged.
func (m *modelled) repairedCheckpoints() (n int) {
	for _, r := range m.repaired {
		if r.Kind == "checkpoint" {
			n++
		}
	}
	return n
}

// countedClock counts the functions that the log posts to the event loop.
type countedClock struct {
	env.Clock
	posts *int
}

func (c countedClock) Post(f func()) {
	*c.posts++
	c.Clock.Post(f)
}

// TestADamagedCheckpointLeavesTurnsToOthers opens a log with many segments and a damaged checkpoint file.
// Open compares the file with one version of the checkpoint per segment. Other functions of the event
// loop must get a turn after each comparison.
func TestADamagedCheckpointLeavesTurnsToOthers(t *testing.T) {
	const segments = 300
	scheduler := sim.New(1)
	m := boot(t, scheduler, diskmodel.New(scheduler, 1, diskmodel.DefaultConfig()))
	m.format()
	m.open()
	for i := range segments {
		m.log.Apply(machine.Entry{Index: uint64(i + 1), Term: 1, Data: wal.AppendBatchCommand(nil, batch(i, 1, 900))})
	}
	m.checkpoint("first")
	if n := len(m.log.Segments()); n != segments {
		t.Fatalf("%d segments, want %d", n, segments)
	}
	m.rotTwice(m.newestRecord())
	m.end(-1)

	m = boot(t, scheduler, m.disk)
	posts := 0
	m.log = wal.New(env.Env{Disk: m.mount, Clock: countedClock{m.loop, &posts}}, m.tasks, wal.Config{
		Dir: "groups/7", Genesis: small, TailBytes: 4096,
		OnRepaired: func(r wal.Repaired) { m.repaired = append(m.repaired, r) },
	}, func(err error) { t.Error(err) })
	m.open()
	if posts < segments-1 || m.repairedCheckpoints() != 1 {
		t.Errorf("others got %d turns while the checkpoint was compared with %d versions; %d files reported", posts, segments-1, m.repairedCheckpoints())
	}
	m.tasks.Stop()
}

// TestDamageBesideTrimmedSegments damages a checkpoint file while trimmed segments still exist. An
// ordinary checkpoint was followed by a power loss, which has undone the removal of these segments. Open
// must report the damage, because the checkpoint was never overwritten in place.
func TestDamageBesideTrimmedSegments(t *testing.T) {
	found := 0
	for seed := range uint64(60) {
		scheduler := sim.New(seed)
		m := boot(t, scheduler, diskmodel.New(scheduler, 1, diskmodel.DefaultConfig()))
		m.format()
		m.open()
		m.apply(makeHistory(61, 200), 200)
		m.checkpoint("first")
		m.await(m.syncDir)
		m.await(m.shedTo(2)) // the disk has space, so this is an ordinary checkpoint
		listed := len(m.log.Segments())
		m.end(int(diskmodel.KeepSubset))
		if m.segmentFiles() == listed || m.checkpointFiles() != 2 {
			continue
		}
		found++
		m.rotTwice(m.newestRecord())
		m = boot(t, scheduler, m.disk)
		m.open()
		if m.repairedCheckpoints() != 1 {
			t.Errorf("seed %d: %d checkpoint files reported as damaged, want 1", seed, m.repairedCheckpoints())
		}
		m.tasks.Stop()
	}
	if found == 0 {
		t.Error("no power loss has left trimmed segments beside a single checkpoint")
	}
}

// TestOpenFreesAFullDisk ends a process while it removes trimmed segments to free space (shed), and then
// removes one of the checkpoint's files. The disk is full, so Open can write that file again only in the
// space of the trimmed segments. In some runs, the power fails during Open. The next process must then
// find all segments that its checkpoint names.
func TestOpenFreesAFullDisk(t *testing.T) {
	shorttest.Skip(t)
	h := makeHistory(61, 200)
	for _, suffix := range []string{"", ".b"} {
		freed, states := 0, 0
		for died, ended := 1, false; !ended; died++ {
			for lost, survived := 1, false; !survived; lost += envtest.Cases(13, 1) {
				m := full(t, uint64(100*died+lost), h)
				m.await(m.syncDir)
				capacity := m.disk.SizeOf("groups")
				ended = !m.interrupt(-1, died, m.shedTo(1))
				m.end(-1)
				m.disk.SetCapacity(capacity)
				m.disk.SetFull(false)
				if !m.disk.LoseEntry(m.newestRecord() + suffix) {
					t.Fatal("the checkpoint has no such file")
				}
				files := m.segmentFiles()

				m = boot(t, m.scheduler, m.disk)
				var got error
				survived = !m.interrupt(int(diskmodel.KeepPrefix), lost, func(done func()) {
					m.log.Open(func(_ machine.Checkpoint, err error) { got = err; done() })
				})
				if survived {
					m.end(-1)
				}
				m.disk.SetCapacity(0)
				m = boot(t, m.scheduler, m.disk)
				m.open()
				switch spare := files > len(m.log.Segments()); {
				case !survived:
				case got == nil && spare:
					freed++
				case got != nil && (spare || !errors.Is(got, env.ErrNoSpace)):
					t.Errorf("died after %d steps: %v, %d segment files for %d segments", died, got, files, len(m.log.Segments()))
				}
				m.tasks.Stop()
				states++
			}
		}
		if freed == 0 {
			t.Errorf("%q: Open has never removed a segment", suffix)
		}
		t.Logf("%q: %d states, freed in %d", suffix, states, freed)
	}
}

// checkpointFiles returns the number of checkpoint files on the disk.
func (m *modelled) checkpointFiles() (n int) {
	for _, f := range m.disk.Files() {
		if _, name, _ := strings.Cut(f, "groups/7/checkpoint-"); name != "" {
			n++
		}
	}
	return n
}
