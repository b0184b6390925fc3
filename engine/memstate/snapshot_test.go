package memstate_test

import (
	"bytes"
	"errors"
	"hash/crc32"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/wal"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// TestASnapshotIsOneFile checks that the only file of a snapshot is the state. Replicas at the same
// index must have equal snapshots, whatever checkpoints they made before.
func TestASnapshotIsOneFile(t *testing.T) {
	h := history(80)
	man, files := donor(t, h, "meta")
	if len(man.Files) != 1 || len(files) != 1 || man.Checkpoint.Index != 80 || string(man.Checkpoint.Meta) != "meta" {
		t.Fatalf("%+v", man)
	}
	f := man.Files[0]
	if f.Bytes != int64(len(files[f.Name])) || f.Sum != crc32.Checksum(files[f.Name], castagnoli) || !bytes.Equal(files[f.Name], after(h).Save(nil)) {
		t.Errorf("%+v does not describe %x", f, files[f.Name])
	}
	other := fresh(t, 8)
	other.apply(h, 50)
	other.checkpoint("one more")
	other.apply(h, 80)
	other.checkpoint("meta")
	again, err := other.m.Snapshot()
	if err != nil || again.Files[0] != f || !bytes.Equal(again.Body, man.Body) {
		t.Errorf("another replica offers %+v, %v; want %+v", again, err, man)
	}
}

func TestRestoreReplacesTheWholeState(t *testing.T) {
	h := history(120)
	man, files := donor(t, h[:80], "theirs")
	l := fresh(t, 5)
	l.apply(h, 40)
	own := l.checkpoint("ours")
	before := l.m.State()
	c, err := l.restore(man, source{Clock: l, files: files})
	if err != nil || c.ID <= own.ID || c.Index != 80 || c.Term != man.Checkpoint.Term || !c.Installed || string(c.Meta) != "theirs" {
		t.Fatalf("%+v, %v", c, err)
	}
	if l.m.State() == before {
		t.Error("the old object was changed")
	}
	l.equals(h[:80])
	l.tidy()
	if got, err := l.m.Snapshot(); err != nil || got.Checkpoint.Installed || got.Files[0] != man.Files[0] {
		t.Errorf("offers %+v, %v", got, err)
	}
	l.apply(h, 120)
	if c := l.checkpoint("ours"); c.Installed {
		t.Error("its own checkpoint counts as installed")
	}
	l = l.reborn(1)
	l.open()
	l.equals(h)
}

// TestSnapshotsThatAreRefused checks that a refused snapshot does not change the state.
func TestSnapshotsThatAreRefused(t *testing.T) {
	h := history(80)
	good, files := donor(t, h, "theirs")
	name := good.Files[0].Name
	broken := errors.New("the wire is cut")
	for what, c := range map[string]struct {
		change func(m *machine.Manifest, s *source)
		want   error
	}{
		"another body":      {func(m *machine.Manifest, _ *source) { m.Body = []byte{1, 2, 3} }, memstate.ErrSnapshot},
		"no file":           {func(m *machine.Manifest, _ *source) { m.Files = nil }, memstate.ErrSnapshot},
		"another index":     {func(m *machine.Manifest, _ *source) { m.Checkpoint.Index++ }, memstate.ErrSnapshot},
		"an old one":        {func(m *machine.Manifest, _ *source) { m.Checkpoint.Index, m.Files[0].Name = 39, "at-0000000000000027" }, memstate.ErrSnapshot},
		"a negative length": {func(m *machine.Manifest, _ *source) { m.Files[0].Bytes = -1 }, memstate.ErrSnapshot},
		"another sum":       {func(m *machine.Manifest, _ *source) { m.Files[0].Sum++ }, memstate.ErrSnapshot},
		"a byte less":       {func(m *machine.Manifest, _ *source) { m.Files[0].Bytes-- }, memstate.ErrSnapshot},
		"a file of a lie":   {func(m *machine.Manifest, _ *source) { m.Files[0].Bytes = 1 << 60 }, env.ErrNotExist},
		"a broken source":   {func(_ *machine.Manifest, s *source) { s.err = broken }, broken},
		"what does not load": {func(m *machine.Manifest, s *source) {
			p := append(bytes.Clone(files[name]), 200)
			s.files = map[string][]byte{name: p}
			m.Files[0].Bytes, m.Files[0].Sum = int64(len(p)), crc32.Checksum(p, castagnoli)
		}, memstate.ErrLoad},
	} {
		man := good
		man.Files = append([]machine.FileInfo(nil), good.Files...)
		l := fresh(t, 5)
		l.apply(h, 40)
		l.checkpoint("ours")
		from := source{Clock: l, files: files}
		c.change(&man, &from)
		_, err := l.restore(man, from)
		if !errors.Is(err, c.want) || l.failed != nil || l.m.NoSpace() {
			t.Errorf("%s: %v, failed %v", what, err, l.failed)
		}
		if errors.Is(err, memstate.ErrLoad) && !errors.Is(err, wal.ErrSnapshot) {
			t.Errorf("%s: %v", what, err)
		}
		l.equals(h[:40])
		l.tidy()
		if c := l.checkpoint("ours"); c.Index != 40 {
			t.Errorf("%s: then %+v", what, c)
		}
	}
}

// tryRead reads a piece of a file from the Machine's snapshot.
func (l *life) tryRead(file string, off int64, n int) (p []byte, err error) {
	l.t.Helper()
	l.await(func(done func()) {
		l.m.ReadAt(file, off, n, func(got []byte, e error) { p, err = got, e; done() })
	})
	return p, err
}

// pass runs the scheduler until the duration d has passed.
func (l *life) pass(d time.Duration) {
	l.t.Helper()
	l.await(func(done func()) { l.scheduler.After(d, done) })
}

// TestATransferOutlivesCheckpoints checks that a state stays in memory while another replica reads
// it, and that it is dropped some time after the last read.
func TestATransferOutlivesCheckpoints(t *testing.T) {
	h := history(120)
	l := fresh(t, 5)
	l.apply(h, 30)
	l.checkpoint("")
	man, err := l.m.Snapshot()
	l.must(err)
	f, want := man.Files[0], after(h[:30]).Save(nil)
	for off := range want {
		l.pass(time.Second)
		l.apply(h, min(31+off, 120))
		l.checkpoint("")
		if p, err := l.tryRead(f.Name, int64(off), 1); err != nil || p[0] != want[off] {
			t.Fatalf("byte %d: %x, %v", off, p, err)
		}
		if off == 50 {
			break
		}
	}
	l.pass(31 * time.Second)
	l.scrub()
	if _, err := l.tryRead(f.Name, 0, 1); !errors.Is(err, env.ErrNotExist) {
		t.Errorf("after half a minute: %v", err)
	}
	for _, c := range []struct {
		file string
		off  int64
		n    int
	}{{"at-", 0, 1}, {f.Name, -1, 1}, {f.Name, 0, -1}, {f.Name, 1 << 40, 1}, {"checkpoint-0000000000000001.state", 0, 1}} {
		if _, err := l.tryRead(c.file, c.off, c.n); !errors.Is(err, env.ErrNotExist) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestFewTransfersAreKept checks that at most two old states stay in memory for replicas that still
// read them. The one that was read least recently is dropped first.
func TestFewTransfersAreKept(t *testing.T) {
	h := history(120)
	l := fresh(t, 5)
	var names []string
	for at := 10; at <= 50; at += 10 {
		l.apply(h, at)
		l.checkpoint("")
		man, err := l.m.Snapshot()
		l.must(err)
		names = append(names, man.Files[0].Name)
		l.pass(time.Second)
		// After the checkpoint at 40, the replaced states at 20 and 30 are kept. The test reads the
		// state at 20, so the next checkpoint drops the state at 30.
		if at == 40 {
			if _, err := l.tryRead(names[1], 0, 1); err != nil {
				t.Fatal(err)
			}
			l.pass(time.Second)
		}
	}
	l.apply(h, 60)
	l.checkpoint("")
	got := 0
	for i, name := range names {
		if _, err := l.tryRead(name, 0, 1); err == nil {
			got = 10*got + i
		} else if !errors.Is(err, env.ErrNotExist) {
			t.Error(err)
		}
	}
	if got != 14 {
		t.Errorf("kept are %d, want those at 20 and 50", got)
	}
}

// TestUnreadStatesDisplaceNone checks that a state stays in memory while another replica fetches it,
// even if several checkpoints follow before the first read. Only states that were offered or read may
// take one of the few places.
func TestUnreadStatesDisplaceNone(t *testing.T) {
	h := history(120)
	l := fresh(t, 5)
	l.pass(time.Minute)
	l.apply(h, 30)
	l.checkpoint("")
	man, err := l.m.Snapshot()
	l.must(err)
	for at := 40; at <= 80; at += 10 {
		l.pass(time.Second)
		l.apply(h, at)
		l.checkpoint("")
	}
	if _, err := l.tryRead(man.Files[0].Name, 0, 1); err != nil {
		t.Errorf("five checkpoints within 5 s: %v", err)
	}
}

// TestAStateIsKeptFromTheMomentOfItsReplacement offers a snapshot and reads an older one while a checkpoint is durable
// already, but still removes the files of the one before.
func TestAStateIsKeptFromTheMomentOfItsReplacement(t *testing.T) {
	h := history(120)
	l := fresh(t, 5)
	offer := func() string {
		man, err := l.m.Snapshot()
		l.must(err)
		return man.Files[0].Name
	}
	l.apply(h, 30)
	l.checkpoint("")
	older := offer()

	l.apply(h, 40)
	ended := false
	l.m.Checkpoint(nil, func(_ machine.Checkpoint, err error) { l.must(err); ended = true })
	l.until(func() bool { return offer() != older })
	newer := offer()
	if ended {
		t.Fatal("the checkpoint has ended as soon as it was durable")
	}
	if _, err := l.tryRead(older, 0, 1); err != nil {
		t.Errorf("during the checkpoint: %v", err)
	}
	l.until(func() bool { return ended })

	l.apply(h, 50)
	l.checkpoint("")
	if _, err := l.tryRead(newer, 0, 1); err != nil {
		t.Errorf("after the next checkpoint: %v", err)
	}
}

// TestReadsHaveTheirOwnBytes checks that a reader may overwrite the bytes it gets.
func TestReadsHaveTheirOwnBytes(t *testing.T) {
	h := history(30)
	l := fresh(t, 5)
	l.apply(h, 30)
	l.checkpoint("")
	man, err := l.m.Snapshot()
	l.must(err)
	clear(l.fetchAll(man)[man.Files[0].Name])
	clear(man.Checkpoint.Meta)
	if !bytes.Equal(l.fetchAll(man)[man.Files[0].Name], after(h).Save(nil)) {
		t.Error("the state was changed from outside")
	}
}
