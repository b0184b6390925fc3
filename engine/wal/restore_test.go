package wal_test

import (
	"errors"
	"fmt"
	"math"
	"path"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// files is a machine.Source in memory. ReadAt calls `done` before it returns.
type files map[string][]byte

func (f files) ReadAt(name string, off int64, n int, done func([]byte, error)) {
	b, ok := f[name]
	if !ok {
		done(nil, fmt.Errorf("no file %s", name))
		return
	}
	done(b[min(off, int64(len(b))):min(off+int64(n), int64(len(b)))], nil)
}

// donor returns a log at index 100 that has a checkpoint at index 80, and the snapshot of that
// checkpoint.
func donor(t tb, h history) (*process, machine.Manifest, files) {
	_, p := fresh(t, 50, 4096)
	p.apply(h, 80)
	p.checkpoint("donor's meta")
	p.apply(h, 100)
	m, err := p.log.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	all := files{}
	for _, f := range m.Files {
		p.log.ReadAt(f.Name, 0, int(f.Bytes), func(b []byte, err error) {
			if err != nil {
				t.Fatal(err)
			}
			all[f.Name] = b
		})
	}
	p.until(func() bool { return len(all) == len(m.Files) })
	return p, m, all
}

func (p *process) restore(m machine.Manifest, from machine.Source) (machine.Checkpoint, error) {
	p.t.Helper()
	var (
		c    machine.Checkpoint
		err  error
		done bool
	)
	p.log.Restore(m, from, func(got machine.Checkpoint, e error) { c, err, done = got, e, true })
	p.until(func() bool { return done })
	return c, err
}

// TestRestoreFromAnotherLog installs the snapshot of one log over another log that has segments
// with the same names. It then applies the entries that follow the snapshot. In the end both logs
// must be equal.
func TestRestoreFromAnotherLog(t *testing.T) {
	h := makeHistory(31, 120)
	from, m, _ := donor(t, h)
	for _, applied := range []uint64{0, 30, 80} {
		_, p := fresh(t, 51, 4096)
		p.apply(h, applied)
		mine := p.checkpoint("mine")
		var c machine.Checkpoint
		p.log.Restore(m, from.log, func(got machine.Checkpoint, err error) {
			if err != nil {
				t.Error(err)
			}
			c = got
		})
		for c.ID == 0 && (p.mount.step() || from.mount.step()) {
		}
		if c.ID <= mine.ID || c.Index != 80 || string(c.Meta) != "donor's meta" {
			t.Fatalf("restored %+v", c)
		}
		p.apply(h, 90)
		p, again := p.reborn(loseAll, c)
		if string(again.Meta) != "donor's meta" {
			t.Fatalf("opened %+v", again)
		}
		p.apply(h, 100)
		equal(t, from, p)
		p, _ = p.reborn(keepSubset, p.checkpoint("next"))
		equal(t, from, p)
		generations := map[string]int{}
		for name := range p.mount.names {
			if base, kind, _ := strings.Cut(path.Base(name), "."); strings.HasPrefix(kind, "log") {
				generations[base]++
			}
		}
		for base, n := range generations {
			if n > 1 {
				t.Errorf("%d files of segment %s", n, base)
			}
		}
	}
}

// TestRefusedSnapshots checks that a refused snapshot changes neither the log nor its files.
func TestRefusedSnapshots(t *testing.T) {
	h := makeHistory(31, 120)
	_, good, source := donor(t, h)
	rotten := files{}
	for name, b := range source {
		rotten[name] = append([]byte(nil), b...)
	}
	last := good.Files[len(good.Files)-1].Name
	rotten[last][3] ^= 1
	short := files{}
	for name, b := range source {
		short[name] = b[:len(b)-1]
	}
	bad := func(change func(*machine.Manifest)) machine.Manifest {
		m := good
		m.Body = append([]byte(nil), m.Body...)
		m.Files = append([]machine.FileInfo(nil), m.Files...)
		change(&m)
		return m
	}
	for _, c := range []struct {
		name    string
		applied uint64
		m       machine.Manifest
		from    machine.Source
		err     error
	}{
		{"rotten file", 40, good, rotten, wal.ErrSnapshot},
		{"short file", 40, good, short, wal.ErrSnapshot},
		{"no file", 40, good, files{}, nil},
		{"rotten body", 40, bad(func(m *machine.Manifest) { m.Body[40] ^= 1 }), source, wal.ErrSnapshot},
		{"no body", 40, bad(func(m *machine.Manifest) { m.Body = nil }), source, wal.ErrSnapshot},
		{"another index", 40, bad(func(m *machine.Manifest) { m.Checkpoint.Index++ }), source, wal.ErrSnapshot},
		{"another file", 40, bad(func(m *machine.Manifest) { m.Files[0].Bytes++ }), source, wal.ErrSnapshot},
		{"older than the log", 100, good, source, wal.ErrSnapshot},
	} {
		d, p := fresh(t, 51, 4096)
		p.apply(h, c.applied)
		mine := p.checkpoint("mine")
		names := len(d.names)
		if _, err := p.restore(c.m, c.from); err == nil || c.err != nil && !errors.Is(err, c.err) {
			t.Errorf("%s: %v", c.name, err)
		}
		if len(d.names) != names {
			t.Errorf("%s: %d files, had %d", c.name, len(d.names), names)
		}
		if c.applied == 40 {
			if _, err := p.restore(good, source); err != nil {
				t.Errorf("%s, then a good one: %v", c.name, err)
			}
			p, _ = p.reborn(loseAll, mine)
		}
		p.apply(h, 120)
		equal(t, reference(t, h), p)
	}
}

// TestReadersAcrossARestore checks that a read during a restore returns the bytes of the old log,
// the bytes of the new log, or ErrReplaced.
func TestReadersAcrossARestore(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	want := expected(h)
	_, p := fresh(t, 52, 1)
	p.apply(h, 70)
	p.checkpoint("")
	replaced, answered := 0, 0
	done := false
	p.log.Restore(m, source, func(machine.Checkpoint, error) { done = true })
	asked := 0
	for i := 0; !done; i++ {
		if i%3 == 0 {
			asked++
			offset := want[i%20].base
			p.log.Read(offset, p.log.EndOffset(), 1, func(b []byte, err error) {
				switch {
				case errors.Is(err, wal.ErrReplaced):
					replaced++
				case err != nil || string(b) != string(want[i%20].bytes):
					t.Errorf("offset %d: %d bytes, %v", offset, len(b), err)
				default:
					answered++
				}
			})
		}
		p.steps(1)
	}
	p.steps(1 << 20)
	if replaced+answered != asked || answered == 0 {
		t.Errorf("%d reads: %d answered, %d replaced", asked, answered, replaced)
	}
	if p.tasks.Live() != 0 || p.mount.open > 5 {
		t.Errorf("%d tasks and %d files left", p.tasks.Live(), p.mount.open)
	}
}

// TestSourceRefusals checks that ReadAt returns an error for files and bytes that the log does not
// have.
func TestSourceRefusals(t *testing.T) {
	p, m, _ := donor(t, makeHistory(31, 120))
	f := m.Files[0]
	for _, c := range []struct {
		name string
		off  int64
		n    int
	}{
		{"checkpoint-0000000000000002", 0, 1},
		{"../7/" + f.Name, 0, 1},
		{f.Name + ".00000001", 0, 1},
		{"00000000000000000001.log", 0, 1},
		{f.Name, -1, 1},
		{f.Name, 0, -1},
		{f.Name, f.Bytes, 1},
		{f.Name, 0, math.MaxInt},
	} {
		refused := false
		p.log.ReadAt(c.name, c.off, c.n, func(b []byte, err error) { refused = err != nil && b == nil })
		if !refused {
			t.Errorf("%+v was not refused", c)
		}
	}
}

// repairsOfIndexes reads all of the log with its indexes, and returns the indexes that were
// reported as repaired.
func (p *process) repairsOfIndexes() (repaired []string) {
	p.t.Helper()
	for _, s := range p.log.Segments() {
		if _, err := p.read(s.End-1, s.End, 1); err != nil {
			p.t.Error(err)
		}
	}
	p.scrub()
	for _, r := range p.repaired {
		if r.Kind == "index" {
			repaired = append(repaired, r.File)
		}
	}
	return repaired
}

// TestAnOlderIndexIsNoDamage checks that an index file does not count as damaged only because its
// segment had another length when the file was written. Such a file exists after a snapshot that
// keeps the segment. It also exists after a crash during a checkpoint, because a checkpoint writes
// the index files first.
func TestAnOlderIndexIsNoDamage(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	for applied := uint64(30); applied <= 80; applied++ {
		_, p := fresh(t, 51, 1)
		p.apply(h, 29)
		p.checkpoint("mine")
		p.apply(h, applied)
		if _, err := p.restore(m, source); err != nil {
			t.Fatal(err)
		}
		if repaired := p.repairsOfIndexes(); len(repaired) > 0 {
			t.Errorf("a snapshot after %d entries: %v", applied, repaired)
		}
	}
	for steps, ended := 0, false; !ended; steps++ {
		_, p := fresh(t, 51, 1)
		p.apply(h, 29)
		c := p.checkpoint("mine")
		p.apply(h, 40)
		p.log.Checkpoint(nil, func(now machine.Checkpoint, _ error) { c, ended = now, true })
		p.steps(steps)
		p, _ = p.reborn(crashOnly, c)
		if repaired := p.repairsOfIndexes(); len(repaired) > 0 {
			t.Errorf("a process that died after %d steps: %v", steps, repaired)
		}
	}
}

// TestDamageFoundDuringARestore lets a reader meet damage at each step of a restore. The log must not stop. It must
// remember the damage if the snapshot keeps the file, and only then.
func TestDamageFoundDuringARestore(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	late := false
	for steps := 0; !late; steps++ {
		_, p := fresh(t, 52, 1)
		p.apply(h, 70)
		p.checkpoint("")
		p.scrub()
		name := p.log.Segments()[0].Name
		p.mount.names[name].data[30] ^= 1
		restored := false
		p.log.Restore(m, source, func(_ machine.Checkpoint, err error) { restored = err == nil })
		p.steps(steps)
		late = restored
		p.log.Read(0, p.log.EndOffset(), 1, func([]byte, error) {})
		p.until(func() bool { return restored })
		remains := len(p.damaged) > 0 && p.log.Segments()[0].Name == name
		if bad := p.log.Bad(); (len(bad) > 0) != remains {
			t.Fatalf("after %d steps, %v was found and %v is remembered", steps, p.damaged, bad)
		}
	}
}
