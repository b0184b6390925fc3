package wal_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// TestFullDiskAtEveryStep fills the disk at each step of applying entries and making a checkpoint.
// The log must not fail, all of it must be readable, and every reported checkpoint must be durable.
// Once there is space, the log must be equal to one whose disk was never full.
func TestFullDiskAtEveryStep(t *testing.T) {
	h := trimmedHistory(12, 120)
	want := reference(t, h)
	batches := expected(h)
	starved := 0
	for steps := 0; steps < 200; steps += 3 {
		_, p := fresh(t, uint64(steps), 1)
		p.apply(h, 40)
		promised := p.checkpoint("first")
		p.apply(h, 70)
		var answer error
		answered := false
		p.log.Checkpoint(nil, func(c machine.Checkpoint, err error) {
			if answer, answered = err, true; err == nil {
				promised = c
			}
		})
		p.steps(steps)
		p.mount.full = true
		p.apply(h, 100)
		p.until(func() bool { return answered })
		if answer != nil && (!errors.Is(answer, env.ErrNoSpace) || !p.log.NoSpace()) {
			t.Fatalf("%d steps: %v, NoSpace %v", steps, answer, p.log.NoSpace())
		}
		for _, b := range batches {
			if b.base < p.log.StartOffset() || b.next > p.log.EndOffset() {
				continue
			}
			got, err := p.read(b.base, b.next, 1)
			if err != nil || string(got) != string(b.bytes) {
				t.Fatalf("%d steps: offset %d: %d bytes, %v", steps, b.base, len(got), err)
			}
		}
		if p.log.NoSpace() {
			starved++
		}
		if steps%2 == 0 { // in half of the runs the process ends while the disk is full
			p.mount.full = false
			p, _ = p.reborn(loss(steps/2)%losses, promised)
		}
		p.mount.full = false
		p.apply(h, 120)
		for done := false; !done || p.log.NoSpace(); {
			var again error
			ended := false
			p.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) { again, ended = err, true })
			p.until(func() bool { return ended })
			done = again == nil
			p.steps(50)
		}
		if len(p.fatal) > 0 || len(p.damaged) > 0 || p.log.Backlog() != 0 {
			t.Fatalf("%d steps: fatal %v, damaged %v, backlog %d", steps, p.fatal, p.damaged, p.log.Backlog())
		}
		p.scrub()
		equal(t, want, p)
		p, _ = p.reborn(loseAll, p.checkpoint("again"))
		equal(t, want, p)
	}
	if starved < 20 {
		t.Errorf("starved only %d times", starved)
	}
}

// TestSpaceIsFoundWithoutACheckpoint checks that NoSpace becomes false once the disk has space
// again, even if no further checkpoint is made.
func TestSpaceIsFoundWithoutACheckpoint(t *testing.T) {
	_, p := fresh(t, 5, 4096)
	p.apply(makeHistory(31, 40), 40)
	p.checkpoint("")
	p.mount.full = true
	var answer error
	p.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) { answer = err })
	p.until(func() bool { return answer != nil })
	p.steps(1000)
	if !errors.Is(answer, env.ErrNoSpace) || !p.log.NoSpace() {
		t.Fatalf("%v, NoSpace %v", answer, p.log.NoSpace())
	}
	p.mount.full = false
	names := len(p.mount.names)
	p.until(func() bool { return !p.log.NoSpace() })
	p.steps(1 << 20)
	if len(p.mount.names) != names || len(p.fatal) > 0 {
		t.Errorf("%d files, had %d; fatal %v", len(p.mount.names), names, p.fatal)
	}
}

// TestIndexesAreWrittenOnceThereIsSpace fills the disk at each step of a checkpoint. The next
// checkpoint must write the indexes for which there was no space, and must not report them as
// repaired.
func TestIndexesAreWrittenOnceThereIsSpace(t *testing.T) {
	h := makeHistory(33, 60)
	for steps := range 150 {
		_, p := fresh(t, 6, 1)
		p.apply(h, 60)
		ended := false
		p.log.Checkpoint(nil, func(machine.Checkpoint, error) { ended = true })
		p.steps(steps)
		p.mount.full = true
		p.until(func() bool { return ended })
		p.mount.full = false
		p.until(func() bool { return !p.log.NoSpace() })
		p.checkpoint("")
		segments := p.log.Segments()
		for _, s := range segments[:len(segments)-1] {
			if index := strings.Replace(s.Name, ".log", ".index", 1); p.mount.names[index] == nil {
				t.Errorf("%d steps: %s was never made", steps, index)
			}
		}
		p.content()
		if len(p.repaired) > 0 || len(segments) < 3 {
			t.Errorf("%d steps: told of repairs: %v; %d segments", steps, p.repaired, len(segments))
		}
	}
}

// TestFullDiskRefusesASnapshot checks that the log does not change if there is no space for a
// snapshot.
func TestFullDiskRefusesASnapshot(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	_, p := fresh(t, 5, 4096)
	p.apply(h, 40)
	p.checkpoint("")
	before := len(p.mount.names)
	p.mount.full = true
	if _, err := p.restore(m, source); !errors.Is(err, env.ErrNoSpace) {
		t.Fatal(err)
	}
	p.mount.full = false
	if len(p.mount.names) != before {
		t.Errorf("%d files, had %d", len(p.mount.names), before)
	}
	if _, err := p.restore(m, source); err != nil {
		t.Fatal(err)
	}
	p.apply(h, 120)
	equal(t, reference(t, h), p)
}

// TestPoolBoundsOpenFiles lets many logs write and read at once, with a small pool. The pool must
// keep its limit, close all files when they are idle, and lose no bytes.
func TestPoolBoundsOpenFiles(t *testing.T) {
	const logs, limit = 5, 3
	h := makeHistory(5, 150)
	d := newPlatter(1)
	m, tasks := d.mount(), &env.Tasks{}
	pool := wal.NewPool(limit, time.Second)
	var all []*process
	for i := range logs {
		p := &process{t: t, mount: m, tasks: tasks}
		c := p.config(1)
		c.Dir, c.Pool = fmt.Sprintf("groups/%d", i), pool
		p.log = wal.New(env.Env{Disk: m, Clock: m}, tasks, c, func(err error) { t.Error(err) })
		p.format()
		p.mustOpen()
		all = append(all, p)
	}
	reads, asked := 0, 0
	for to := uint64(10); to <= 150; to += 10 {
		for i, p := range all {
			p.apply(h, to)
			asked++
			p.log.Read(p.log.EndOffset()/2, p.log.EndOffset(), 10, func(b []byte, err error) {
				reads++
				if err != nil || len(b) == 0 {
					t.Errorf("log %d: %v", i, err)
				}
			})
			for range 20 {
				m.step()
				if pool.Open() > limit {
					t.Fatalf("%d open files", pool.Open())
				}
			}
		}
		p := all[int(to/10)%logs]
		p.checkpoint("")
	}
	all[0].until(func() bool { return reads == asked })
	m.drain()
	for now := range 5 {
		pool.Sweep(time.Duration(now)*time.Second, 2)
		m.drain()
	}
	if pool.Open() != 0 || m.open != 0 {
		t.Errorf("%d files of the pool, %d of the disk are open", pool.Open(), m.open)
	}
	// The pool has synced the content of the segments that it closed. Without a checkpoint their
	// names are not durable, so a power loss may remove them.
	d.powerLoss(loseAll)
	want := reference(t, h)
	for i, p := range all {
		p.log.Close()
		q := &process{t: t, mount: d.mount(), tasks: &env.Tasks{}}
		c := q.config(1)
		c.Dir = fmt.Sprintf("groups/%d", i)
		q.log = wal.New(env.Env{Disk: q.mount, Clock: q.mount}, q.tasks, c, func(err error) { t.Error(err) })
		q.mustOpen()
		q.apply(h, 150)
		equal(t, want, q)
	}
}

// TestASyncWithoutSpaceIsFatal makes a sync of a segment fail for lack of space, as on NFS, while later
// bytes of the segment wait for space. The log must stop, because the next sync would succeed although
// the bytes that this one should have made durable are lost.
func TestASyncWithoutSpaceIsFatal(t *testing.T) {
	for _, alone := range []bool{false, true} {
		d := newPlatter(1)
		p := &process{t: t, mount: d.mount(), tasks: &env.Tasks{}}
		c := p.config(1)
		c.Alone, c.Genesis.SegmentBytes = alone, 1<<20
		p.log = wal.New(env.Env{Disk: p.mount, Clock: p.mount}, p.tasks, c, func(err error) { p.fatal = append(p.fatal, err) })
		p.format()
		p.mustOpen()
		write := func() {
			for i := range 10 {
				if alone {
					if _, err := p.log.Append(batch(i, 1, 1000)); err != nil {
						t.Fatal(err)
					}
					continue
				}
				p.log.Apply(machine.Entry{Index: p.log.AppliedIndex() + 1, Term: 1, Data: wal.AppendBatchCommand(nil, batch(i, 1, 1000))})
			}
		}
		write()
		p.until(func() bool { return p.log.Backlog() == 0 })
		d.full = true
		write()
		p.until(p.log.NoSpace)
		d.failAt, d.failure = d.syncs+1, env.ErrNoSpace
		var answers []error
		if alone {
			p.log.Sync(func(err error) { answers = append(answers, err) })
		} else {
			p.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) { answers = append(answers, err) })
		}
		p.until(func() bool { return len(answers)+len(p.fatal) > 0 })
		if len(answers) > 0 || !errors.Is(p.fatal[0], env.ErrNoSpace) {
			t.Errorf("without a journal: %v: answered %v, fatal %v", alone, answers, p.fatal)
		}
	}
}

// drain runs the event loop until only timers are left.
func (m *mount) drain() {
	for {
		timers := m.timers
		m.timers = nil
		more := m.step()
		m.timers = append(timers, m.timers...)
		if !more {
			return
		}
	}
}

// TestReadsOfBytesThatWaitForSpace appends batches while the disk is full, so that several writes
// to one segment fail. All of the log must stay readable.
func TestReadsOfBytesThatWaitForSpace(t *testing.T) {
	for seed := range uint64(20) {
		_, p := fresh(t, seed, 1)
		h := history{{Index: 1, Term: 1, Data: wal.AppendSettingsCommand(nil, wal.Settings{SegmentBytes: 1 << 20, IndexIntervalBytes: 200, MaxBatchBytes: 4000})}}
		for i := 1; i < 30; i++ {
			h = append(h, machine.Entry{Index: uint64(i + 1), Term: 1, Data: wal.AppendBatchCommand(nil, batch(i, 1, 3500))})
		}
		p.apply(h, 4)
		p.until(func() bool { return !p.mount.step() || p.log.Backlog() == 0 })
		p.mount.full = true
		for i := uint64(5); i <= 30; i++ {
			p.apply(h, i)
			p.steps(int(i*7+seed) % 3)
		}
		for _, b := range expected(h) {
			if got, err := p.read(b.base, b.next, 1); err != nil || string(got) != string(b.bytes) {
				t.Fatalf("seed %d: offset %d: %d bytes, %v", seed, b.base, len(got), err)
			}
		}
		if bad := p.log.Bad(); len(bad) > 0 {
			t.Errorf("seed %d: %v", seed, bad)
		}
		p.kill()
	}
}

// The sender leaves out the segments that the log has, also those whose bytes still wait for room.
func TestASnapshotIsRefusedIfAKeptSegmentHasNoRoom(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	_, p := fresh(t, 5, 4096)
	p.mount.full = true
	p.apply(h, 60)
	p.steps(1000)
	p.mount.full = false // the log has not noticed yet
	asked := map[string]bool{}
	if !p.log.Keeps(m)[0] {
		t.Fatal("the log does not have the first segment")
	}
	if _, err := p.restore(m, watched{source, asked}); !errors.Is(err, env.ErrNoSpace) || asked[m.Files[0].Name] {
		t.Errorf("the error is %v, and the log has asked for %v", err, asked)
	}
}
