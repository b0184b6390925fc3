package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
)

// repair repairs the damaged segment b with bytes from the files in `content`.
func (p *process) repair(b wal.BadFile, content files) error {
	p.t.Helper()
	info := b.Info()
	whole := content[info.Name]
	s := p.stage(files{info.Name: whole[:min(info.Bytes, int64(len(whole)))]}, []machine.FileInfo{info})
	return p.in(func(t *env.Task) error { return p.log.Repair(t, b.Base, s) })
}

// TestRepair repairs each segment, once while the log is open and once while it is closed. Repair
// must refuse wrong bytes and accept the right ones. If it is called again, it must return
// ErrNotExist.
func TestRepair(t *testing.T) {
	h := makeHistory(21, 120)
	good := filesOf(reference(t, h[:100]).content())
	want := reference(t, h)
	for _, opened := range []bool{false, true} {
		for name := range good {
			d := worn(t, 1)
			d.files(t)
			file := "groups/7/" + name
			p := start(t, d, 4096)
			if opened {
				p.mustOpen()
				d.names[file].data[len(d.names[file].data)/2] ^= 1
				p.scrub()
				if len(p.damaged) != 1 {
					t.Fatalf("%s: found %v", name, p.damaged)
				}
				p.scrub()
			} else {
				d.names[file].data = d.names[file].data[:1]
				if _, err := p.open(); err == nil {
					t.Fatal("opened")
				}
			}
			bad := p.log.Bad()
			if len(bad) != 1 || bad[0].File != file || len(p.damaged) > 1 {
				t.Fatalf("%s: bad %v, told %v", name, bad, p.damaged)
			}
			wrong := files{name: bytes.Repeat([]byte{1}, len(good[name]))}
			if err := p.repair(bad[0], wrong); !errors.Is(err, wal.ErrDamaged) || len(p.log.Bad()) != 1 {
				t.Fatalf("%s: repaired from other bytes: %v", name, err)
			}
			if err := p.repair(bad[0], good); err != nil || len(p.log.Bad()) != 0 || len(p.repaired) != 1 || p.repaired[0].Kind != "segment" {
				t.Fatalf("%s: %v, bad %v, repaired %v", name, err, p.log.Bad(), p.repaired)
			}
			if err := p.repair(bad[0], good); !errors.Is(err, env.ErrNotExist) {
				t.Errorf("%s: repaired again: %v", name, err)
			}
			if !opened {
				p.mustOpen()
			}
			p.apply(h, 120)
			p, _ = p.reborn(loseAll, p.checkpoint(""))
			p.scrub()
			if len(p.damaged) > 0 {
				t.Errorf("%s: %v", name, p.damaged)
			}
			equal(t, want, p)
			p.kill()
		}
	}
}

// TestAMarkedSegmentOpensUnderEitherName opens a log whose last process has ended between the two renames of its active segment.
func TestAMarkedSegmentOpensUnderEitherName(t *testing.T) {
	want := reference(t, makeHistory(21, 120)[:100])
	active := slices.Max(slices.Collect(maps.Keys(filesOf(want.content()))))
	d := worn(t, 1)
	d.files(t)
	file := "groups/7/" + active
	mark := "groups/7/repairing-" + strings.TrimSuffix(active, ".log")
	empty := *d.names[file]
	empty.data = nil
	d.names[mark] = &empty
	d.names[file+".tmp"] = d.names[file]
	delete(d.names, file)
	p := start(t, d, 4096)
	p.mustOpen()
	if bad := p.log.Bad(); len(bad) != 1 || bad[0].File != file || d.names[file+".tmp"] != nil {
		t.Errorf("the damaged files are %v", bad)
	}
	equal(t, want, p)
}

// TestRepairUnderLoad repairs segments while readers and appends continue. Each read must return
// the right bytes or ErrDamaged.
func TestRepairUnderLoad(t *testing.T) {
	h := makeHistory(21, 120)
	batches := expected(h)
	good := filesOf(reference(t, h[:110]).content())
	for seed := range uint64(20) {
		d, p := fresh(t, seed, 1)
		p.apply(h, 100)
		p.checkpoint("")
		for _, s := range p.log.Segments() {
			d.names[s.Name].data[7] ^= 8
		}
		p.scrub()
		bad := p.log.Bad()
		asked, answered := 0, 0
		for i, b := range bad {
			p.apply(h, 100+uint64(min(i, 9)))
			done := false
			info := b.Info()
			s := p.stage(files{info.Name: good[info.Name][:info.Bytes]}, []machine.FileInfo{info})
			p.tasks.Go("repair", func(t *env.Task) {
				if err := p.log.Repair(t, b.Base, s); err != nil {
					p.t.Error(err)
				}
				done = true
			})
			for k := 0; !done; k++ {
				if k%2 == 0 {
					want := batches[(k+int(seed))%40]
					asked++
					p.log.Read(want.base, want.next, 1, func(b []byte, err error) {
						answered++
						if err == nil && !bytes.Equal(b, want.bytes) || err != nil && !errors.Is(err, wal.ErrDamaged) {
							t.Errorf("offset %d: %v", want.base, err)
						}
					})
				}
				p.steps(1)
			}
		}
		p.until(func() bool { return answered == asked })
		p.apply(h, 120)
		p.scrub()
		if len(p.log.Bad()) > 0 || len(p.fatal) > 0 {
			t.Fatalf("bad %v, fatal %v", p.log.Bad(), p.fatal)
		}
		equal(t, reference(t, h), p)
		p.kill()
	}
}

// TestAppendsDuringARepairOfTheNewestSegment repairs the segment that still grows, while a batch is
// appended to it. The repaired file must have this batch, too.
func TestAppendsDuringARepairOfTheNewestSegment(t *testing.T) {
	settings := small
	settings.SegmentBytes = 1 << 20
	h := history{{Index: 1, Term: 1, Data: wal.AppendSettingsCommand(nil, settings)}}
	for i := range 9 {
		// The buffer for appends has room for one batch. So each append makes the log write the
		// previous batch.
		h = append(h, machine.Entry{Index: uint64(i + 2), Term: 1, Data: wal.AppendBatchCommand(nil, batch(i, 1, 3800))})
	}
	good := filesOf(reference(t, h).content())
	for steps := range 40 {
		d, p := fresh(t, uint64(steps), 1)
		p.apply(h, 6)
		p.checkpoint("")
		newest := p.log.Segments()[0]
		d.names[newest.Name].data[7] ^= 8
		p.scrub()
		bad := p.log.Bad()
		if len(bad) != 1 || len(p.log.Segments()) != 1 {
			t.Fatalf("bad %v, segments %v", bad, p.log.Segments())
		}
		info, done := bad[0].Info(), false
		s := p.stage(files{info.Name: good[info.Name][:info.Bytes]}, []machine.FileInfo{info})
		p.tasks.Go("repair", func(t *env.Task) {
			if err := p.log.Repair(t, bad[0].Base, s); err != nil {
				p.t.Error(err)
			}
			done = true
		})
		p.steps(steps)
		p.apply(h, 10)
		p.until(func() bool { return done })
		p.checkpoint("")
		p.scrub()
		if len(p.log.Bad()) > 0 || len(p.fatal) > 0 {
			t.Fatalf("append after %d steps: bad %v, fatal %v", steps, p.log.Bad(), p.fatal)
		}
		equal(t, reference(t, h), p)
		p.kill()
	}
}

// TestRestoreReusesSegments checks that a restore fetches only segments that the log does not
// have or that are damaged.
func TestRestoreReusesSegments(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	for _, rotten := range []bool{false, true} {
		d, p := fresh(t, 51, 4096)
		p.apply(h, 60)
		p.checkpoint("mine")
		keeps := p.log.Keeps(m)
		if rotten {
			d.names["groups/7/"+m.Files[0].Name].data[9] ^= 2
		}
		asked := map[string]bool{}
		c, err := p.restore(m, watched{source, asked})
		if err != nil || !c.Installed || c.Index != 80 {
			t.Fatalf("%+v, %v", c, err)
		}
		kept := 0
		for i, f := range m.Files {
			if keeps[i] {
				kept++
			}
			if want := !keeps[i] || rotten && i == 0; asked[f.Name] != want {
				t.Errorf("rotten %v: %s asked for: %v, want %v", rotten, f.Name, !want, want)
			}
		}
		if kept < 2 || kept == len(m.Files) {
			t.Errorf("%d of %d kept", kept, len(m.Files))
		}
		p, again := p.reborn(keepSubset, c)
		if !again.Installed {
			t.Error("a start has forgotten that the snapshot was installed")
		}
		p.apply(h, 120)
		if next := p.checkpoint(""); next.Installed {
			t.Error("a checkpoint of its own is called installed")
		}
		p.scrub()
		if len(p.damaged) > 0 {
			t.Error(p.damaged)
		}
		equal(t, reference(t, h), p)
		p.kill()
	}
}

// watched is a source that records which files are read from it.
type watched struct {
	machine.Source
	asked map[string]bool
}

func (w watched) ReadAt(file string, off int64, n int, done func([]byte, error)) {
	w.asked[file] = true
	w.Source.ReadAt(file, off, n, done)
}

// TestSnapshotsAreEqual checks that replicas with equal state have equal snapshots, except for the
// checkpoint's id, even if one of the replicas was restored from a snapshot.
func TestSnapshotsAreEqual(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	_, a := fresh(t, 51, 4096)
	a.apply(h, 60)
	a.checkpoint("")
	if _, err := a.restore(m, source); err != nil {
		t.Fatal(err)
	}
	_, b := fresh(t, 52, 1)
	var bodies [][]byte
	for _, p := range []*process{a, b} {
		p.apply(h, 110)
		p.checkpoint("meta")
		s, err := p.log.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		copy(s.Body[12:24], make([]byte, 12)) // clear the checksum and the id
		bodies = append(bodies, s.Body)
	}
	if !bytes.Equal(bodies[0], bodies[1]) {
		t.Errorf("bodies differ:\n%x\n%x", bodies[0], bodies[1])
	}
}

// TestDamageOfEachKindOfFile damages each kind of file: bits flip, writes go to the wrong place
// or are lost, reads fail, and names disappear. A start or a scrub must find every damage, and
// repair it or refuse the file.
func TestDamageOfEachKindOfFile(t *testing.T) {
	shorttest.Skip(t)
	h := trimmedHistory(61, 120)
	want := reference(t, h)
	var found [5]int
	for seed := range uint64(150) {
		k := sim.New(seed)
		d := diskmodel.New(k, 1, diskmodel.DefaultConfig())
		m := boot(t, k, d)
		m.format()
		m.open()
		m.apply(h, 40)
		m.checkpoint("first")
		kind := int(seed) % 5
		suffix := []string{".log", ".index", ".b.tmp", ".tmp"}[int(seed)/5%4]
		match := func(name string) bool { return strings.HasSuffix(name, suffix) }
		switch kind {
		case 0:
			d.MisdirectNextWrite(match, 1)
		case 1:
			d.LoseNextWrite(match)
		}
		m.apply(h, 60)
		m.checkpoint("second")
		good := filesOf(m.content())
		if kind > 1 {
			m.plant(kind, suffix)
		}
		m.end(int(diskmodel.LoseAll))
		found[kind] += m.recoverFrom(seed, good)
		for _, e := range h[m.log.AppliedIndex():] {
			m.log.Apply(e)
		}
		if m.log.Fingerprint() != want.log.Fingerprint() {
			t.Fatalf("seed %d: logs differ", seed)
		}
		m.checkpoint("third")
		before := len(m.damaged) + len(m.repaired)
		m.scrub()
		if len(m.damaged)+len(m.repaired) != before {
			t.Fatalf("seed %d: a second scrub found %v, mended %v", seed, m.damaged, m.repaired)
		}
		for base, b := range m.content() {
			if !bytes.Equal(b, want.content()[base]) {
				t.Fatalf("seed %d: segment %d differs", seed, base)
			}
		}
		m.tasks.Stop()
	}
	for kind, n := range found {
		if n == 0 {
			t.Errorf("fault %d was never met", kind)
		}
	}
}

// plant damages a file whose name ends in `suffix`. The parameter `kind` selects the kind of
// damage.
func (m *modelled) plant(kind int, suffix string) {
	suffix = strings.TrimSuffix(suffix, ".tmp")
	for _, name := range m.disk.Files() {
		base := path.Base(name)
		if !strings.HasSuffix(base, suffix) || suffix == "" && !strings.HasPrefix(base, "checkpoint-") {
			continue
		}
		switch kind {
		case 2:
			m.disk.Rot(name, 30, 2)
		case 3:
			m.disk.FailReads(name, 0, 1)
		case 4:
			m.disk.LoseEntry(name)
		}
		return
	}
}

// recoverFrom opens and scrubs the log, repairs what is damaged, and returns the number of damaged
// files that it has found.
func (m *modelled) recoverFrom(seed uint64, good files) (found int) {
	m.t.Helper()
	m.restart()
	for {
		var err error
		m.await(func(done func()) {
			m.log.Open(func(c machine.Checkpoint, e error) {
				if err = e; e == nil && c.Index != 60 {
					m.t.Fatalf("seed %d: opened at %d", seed, c.Index)
				}
				done()
			})
		})
		if err == nil {
			break
		}
		damage, ok := errors.AsType[*wal.DamageError](err)
		if !ok {
			m.t.Fatalf("seed %d: %v", seed, err)
		}
		found += len(damage.Bad)
		if err := m.in(func(t *env.Task) error { return m.repairAll(t, good) }); err != nil {
			m.t.Fatalf("seed %d: %v", seed, err)
		}
	}
	m.scrub()
	found += len(m.damaged)
	if err := m.in(func(t *env.Task) error { return m.repairAll(t, good) }); err != nil {
		m.t.Fatalf("seed %d: %v", seed, err)
	}
	return max(found, len(m.repaired))
}

// TestReformatRefusals checks that Reformat refuses a log whose checkpoint is good.
func TestReformatRefusals(t *testing.T) {
	d := worn(t, 1)
	r := d.records(t)
	anew := func(p *process) error {
		return p.in(func(t *env.Task) error { return p.log.Reformat(t, nil, 0) })
	}
	if err := anew(start(t, d, 0)); !errors.Is(err, wal.ErrFormatted) {
		t.Errorf("a whole one: %v", err)
	}
	d.names[r[0]].data[9] ^= 1
	if err := anew(start(t, d, 0)); !errors.Is(err, wal.ErrFormatted) {
		t.Errorf("one good record: %v", err)
	}
	d.names[r[1]].data[9] ^= 1
	p := start(t, d, 0)
	if err := anew(p); err != nil {
		t.Fatal(err)
	}
	c := p.mustOpen()
	if c.Index != 0 || fmt.Sprintf("groups/7/checkpoint-%016x", c.ID) <= r[0] {
		t.Errorf("opened %+v after %s", c, r[0])
	}
	h := makeHistory(21, 120)
	p.apply(h, 120)
	p, _ = p.reborn(loseAll, p.checkpoint(""))
	equal(t, reference(t, h), p)
	segments := len(p.log.Segments())
	if files := d.logFiles(); len(files) != segments {
		t.Errorf("seeds are left after a checkpoint: %v", files)
	}
}

// TestReformatOverBadSegments checks that Reformat works after Open has returned a DamageError. This is
// necessary if no replica has the bytes to repair the segments. The undamaged segments must be reused.
func TestReformatOverBadSegments(t *testing.T) {
	h := makeHistory(31, 120)
	_, m, source := donor(t, h)
	d, p := fresh(t, 51, 4096)
	p.apply(h, 60)
	mine := p.checkpoint("mine")
	p.kill()
	gone := m.Files[1].Name
	delete(d.names, "groups/7/"+gone)
	p = start(t, d, 4096)
	if _, err := p.open(); !errors.Is(err, wal.ErrDamaged) {
		t.Fatal(err)
	}
	if err := p.in(func(t *env.Task) error { return p.log.Reformat(t, nil, 0) }); err != nil {
		t.Fatal(err)
	}
	if c := p.mustOpen(); c.Index != 0 || c.ID <= mine.ID {
		t.Fatalf("opened %+v", c)
	}
	asked := map[string]bool{}
	c, err := p.restore(m, watched{source, asked})
	if err != nil || !asked[gone] || asked[m.Files[0].Name] {
		t.Fatalf("%v, asked for %v", err, asked)
	}
	p, _ = p.reborn(loseAll, c)
	p.apply(h, 120)
	p.scrub()
	equal(t, reference(t, h), p)
}

// TestReusedSegmentsAreDurable makes a sync of a checkpoint fail: in the first run the first sync, in
// the next run the second, and so on. So the bytes or the names of some segments exist only in the page
// cache, and no later sync makes them durable. The log then loses its checkpoint, and a snapshot that
// reuses its segments is installed. All segments must survive a power loss after that.
func TestReusedSegmentsAreDurable(t *testing.T) {
	h := makeHistory(31, 120)
	want := reference(t, h)
	_, m, source := donor(t, h)
	for nth := 1; ; nth++ {
		d, p := fresh(t, uint64(nth), 1)
		p.apply(h, 80)
		d.failAt = d.syncs + nth
		completed := false
		p.log.Checkpoint(nil, func(machine.Checkpoint, error) { completed = true })
		p.steps(1 << 20)
		p.kill()
		if completed {
			if nth < 4 {
				t.Errorf("the checkpoint needed only %d syncs", nth-1)
			}
			return
		}
		for name, n := range d.names {
			if strings.HasPrefix(name, "groups/7/checkpoint-") {
				n.data[9] ^= 1
			}
		}
		p = start(t, d, 4096)
		if err := p.in(func(t *env.Task) error { return p.log.Reformat(t, nil, 0) }); err != nil {
			t.Fatal(err)
		}
		p.mustOpen()
		d.full = true
		before := p.log.Leftovers()
		if _, err := p.restore(m, source); !errors.Is(err, env.ErrNoSpace) || len(p.fatal) > 0 {
			t.Errorf("sync %d: restored on a full disk: %v, fatal %v", nth, err, p.fatal)
		}
		if p.log.Leftovers() != before-1 {
			t.Errorf("sync %d: %d of %d old segments are left on the full disk, want one less", nth, p.log.Leftovers(), before)
		}
		d.full = false
		asked := map[string]bool{}
		c, err := p.restore(m, watched{source, asked})
		if err != nil || len(asked) >= len(m.Files)/2 {
			t.Fatalf("sync %d: %v, asked for %v", nth, err, asked)
		}
		p, _ = p.reborn(loseAll, c)
		p.scrub()
		if len(p.damaged) > 0 {
			t.Errorf("sync %d: damaged after a power loss: %v", nth, p.damaged)
		}
		p.apply(h, 120)
		equal(t, want, p)
	}
}

// TestUnreadRecords checks what Open returns if the disk cannot read a checkpoint record. The record
// is in two files, and one readable file is enough. If neither can be read, the error must be
// ErrUnread and not ErrDamaged.
func TestUnreadRecords(t *testing.T) {
	h := makeHistory(31, 60)
	for unread, want := range map[int]error{1: nil, 2: wal.ErrUnread} {
		k := sim.New(1)
		d := diskmodel.New(k, 1, diskmodel.DefaultConfig())
		m := boot(t, k, d)
		m.format()
		m.open()
		m.apply(h, 60)
		m.checkpoint("")
		record := m.newestRecord()
		for _, name := range []string{record, record + ".b"}[:unread] {
			d.FailReads(name, 0, 1)
		}
		m.end(int(diskmodel.LoseAll))
		m.restart()
		var err error
		m.await(func(done func()) {
			m.log.Open(func(_ machine.Checkpoint, e error) { err = e; done() })
		})
		if !errors.Is(err, want) || errors.Is(err, wal.ErrDamaged) {
			t.Errorf("%d unread: %v", unread, err)
		}
		// Once the disk can read the files again, a new process must open the log.
		if err != nil {
			d.LiftFaults()
			m.end(-1)
			m.restart()
			m.open()
		}
		m.tasks.Stop()
	}
}

// TestAScrubEndsWithItsLog closes a log during a scrub, as a node does when it loses its replica of
// the partition. The scrub must end.
func TestAScrubEndsWithItsLog(t *testing.T) {
	for end := range 20 {
		p := start(t, worn(t, 1), 4096)
		p.mustOpen()
		reads := 0
		err := p.in(func(t *env.Task) error {
			return p.log.Scrub(t, func(*env.Task, int64) {
				if reads++; reads == end+1 {
					p.log.Close()
				}
			})
		})
		if reads > end && !errors.Is(err, wal.ErrStopped) {
			t.Errorf("closed before read %d: %v", end, err)
		}
	}
}

// TestReadersOfAClosedLogAreAnswered closes a log during reads. Every read must complete, because a
// read that never completes would count against a limit forever.
func TestReadersOfAClosedLogAreAnswered(t *testing.T) {
	for steps := range 6 {
		p := start(t, worn(t, 1), 4096)
		p.mustOpen()
		m, err := p.log.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		answers := map[string]error{}
		p.log.Read(p.log.StartOffset(), p.log.EndOffset(), 1<<20, func(_ []byte, err error) { answers["Read"] = err })
		p.log.ReadAt(m.Files[0].Name, 0, 10, func(_ []byte, err error) { answers["ReadAt"] = err })
		p.log.Verify(m.Files[0], func(_ bool, err error) { answers["Verify"] = err })
		p.steps(steps)
		p.log.Close()
		p.until(func() bool { return len(answers) == 3 })
	}
}

// A repair has given a good file the name of the active segment, and has then failed to sync the directory. The next
// process repeats the repair in place.
func TestARepeatedRepairMakesTheNameOfItsSegmentDurable(t *testing.T) {
	want := reference(t, makeHistory(21, 120)[:100])
	d := worn(t, 1)
	_, active := d.files(t)
	damaged := *d.names[active]
	damaged.data = make([]byte, len(damaged.data))
	damaged.durable = damaged.data
	d.durable[active] = &damaged
	empty := *d.names[active]
	empty.data = nil
	d.names["groups/7/repairing-"+strings.TrimSuffix(strings.TrimPrefix(active, "groups/7/"), ".log")] = &empty

	p := start(t, d, 4096)
	p.mustOpen()
	if err := p.repair(p.log.Bad()[0], filesOf(want.content())); err != nil {
		t.Fatal(err)
	}
	p.kill()
	d.powerLoss(loseAll)
	p = start(t, d, 4096)
	p.mustOpen()
	if p.scrub(); len(p.log.Bad()) > 0 {
		t.Errorf("the power loss has brought back %+v", p.log.Bad())
	}
}
