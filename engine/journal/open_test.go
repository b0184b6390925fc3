package journal_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

func TestOpenRefusals(t *testing.T) {
	cfg := testConfig()
	w := &node{world: newWorld(t, 1), cfg: cfg}
	if _, err := w.tryOpen(); !errors.Is(err, journal.ErrNotFormatted) {
		t.Errorf("no directory: %v", err)
	}
	w.disk.dirs["journal"] = true
	if _, err := w.tryOpen(); !errors.Is(err, journal.ErrNotFormatted) {
		t.Errorf("an empty directory: %v", err)
	}
	n := newNode(t, 1, cfg, 1)
	n.await(func(task *env.Task) {
		_, err := journal.Open(task, n.env(), cfg, journal.Identity{Cluster: 7, Node: 4}, nil, n.tasks, nil)
		if !errors.Is(err, journal.ErrForeign) || !strings.Contains(err.Error(), "cluster 7, node 3") || !strings.Contains(err.Error(), "cluster 7, node 4") {
			t.Errorf("another node: %v", err)
		}
		err = journal.Format(task, n.env(), cfg, testID, genesis(1))
		if !errors.Is(err, journal.ErrFormatted) {
			t.Errorf("format again: %v", err)
		}
		bad := cfg
		bad.Spares = 0
		if _, err := journal.Open(task, n.env(), bad, testID, nil, n.tasks, nil); !errors.Is(err, journal.ErrConfig) {
			t.Errorf("bad configuration: %v", err)
		}
		if err := journal.Format(task, n.env(), cfg, testID, append(genesis(1), genesis(1)...)); !errors.Is(err, journal.ErrConfig) {
			t.Errorf("a group twice: %v", err)
		}
	})
	n.open() // the attempts above must not have changed the journal
}

// TestFileOfAnotherVersion checks that Open returns ErrVersion for a file of another version, and
// does not report damage, even if one copy of the head is damaged.
func TestFileOfAnotherVersion(t *testing.T) {
	for _, damaged := range [][]int64{nil, {0}, {4}, {40}, {512 + 4}} {
		n := filled(t)
		file := n.inode("journal/" + n.current())
		file.setVersion(7)
		for _, at := range damaged {
			file.rot(at)
		}
		_, err := n.tryOpen()
		if !errors.Is(err, journal.ErrVersion) || errors.Is(err, journal.ErrDamaged) {
			t.Fatalf("damage at %v: %v", damaged, err)
		}
		for _, want := range []string{"journal/" + n.current(), "written by another version", "format 7", "reads 3"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%q does not say %q", err, want)
			}
		}
	}
}

// setVersion gives both copies of a journal file's head another version.
func (f *inode) setVersion(v uint16) {
	for _, at := range []int{0, 512} {
		journal.SetVersion(f.cache[at:], v)
		journal.SetVersion(f.durable[at:], v)
	}
}

// TestDamagedVersionInOneCopy checks that Open uses the other copy of the head.
func TestDamagedVersionInOneCopy(t *testing.T) {
	n := filled(t)
	file := n.inode("journal/" + n.current())
	file.rot(5)
	file.rot(40)
	n.open()
	n.wantFenced()
}

// TestDamagedVersions damages both copies of a file's head, or both slots of the witness, and in at least
// one of them the version. Neither Inspect nor Open may report that another version wrote the file.
func TestDamagedVersions(t *testing.T) {
	for what, damaged := range map[string][]int64{
		"both versions":                       {5, 512 + 5},
		"a version and both headers":          {5, 40, 512 + 40},
		"a version, its header and the magic": {5, 40, 512},
		"both versions and both headers":      {5, 40, 512 + 5, 512 + 40},
	} {
		for _, inWitness := range []bool{false, true} {
			n := filled(t)
			name := "journal/" + n.current()
			if inWitness {
				name = witnessSlot
			}
			for _, at := range damaged {
				n.inode(name).rot(at)
			}
			if _, err := n.inspected(name); !errors.Is(err, journal.ErrDamaged) {
				t.Errorf("%s of %s: inspect: %v", what, name, err)
			}
			if _, err := n.tryOpen(); errors.Is(err, journal.ErrVersion) {
				t.Errorf("%s of %s: open: %v", what, name, err)
			}
		}
	}
}

func TestConfigValidate(t *testing.T) {
	good := journal.DefaultConfig()
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for field, change := range map[string]func(*journal.Config){
		"Dir":           func(c *journal.Config) { c.Dir = "" },
		"FileBytes":     func(c *journal.Config) { c.FileBytes = 1000 },
		"MaxBatchBytes": func(c *journal.Config) { c.MaxBatchBytes = int(c.FileBytes) },
		"WindowBytes":   func(c *journal.Config) { c.WindowBytes = 0 },
		"ReadBackBytes": func(c *journal.Config) { c.ReadBackBytes = 0 },
		"Spares":        func(c *journal.Config) { c.Spares = 0 },
		"ReserveSpares": func(c *journal.Config) { c.ReserveSpares = -1 },
		"MaxBytes":      func(c *journal.Config) { c.MaxBytes = 8*c.FileBytes - 1 },
		"RetainBytes":   func(c *journal.Config) { c.RetainBytes = c.MaxBytes - c.FileBytes },
		"SealAfter":     func(c *journal.Config) { c.SealAfter = -1 },
	} {
		c := journal.DefaultConfig()
		change(&c)
		if err := c.Validate(); !errors.Is(err, journal.ErrConfig) || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: %v", field, err)
		}
	}
}

// TestFormatCrash checks that a crash during Format does no harm. It crashes at every disk
// operation. Afterwards the disk must be formatted, or a second Format must succeed.
func TestFormatCrash(t *testing.T) {
	for at := 0; ; at++ {
		w := &node{world: newWorld(t, 1), cfg: testConfig()}
		w.crashAt = at
		format := func() (err error, ok bool) {
			ok = w.await(func(task *env.Task) { err = journal.Format(task, w.env(), w.cfg, testID, genesis(2)) })
			return err, ok
		}
		if _, ok := format(); ok {
			break
		}
		w.powerLoss(loss(at % int(losses)))
		if err, _ := format(); err != nil && !errors.Is(err, journal.ErrFormatted) {
			t.Fatalf("crash at %d: format again: %v", at, err)
		}
		w.open()
	}
}

// TestRecoveredTailIsResynced checks that Open makes all recovered records durable before it
// returns. After a crash of the process, some records may exist only in the page cache. The planted
// bug B17 (scenarios/mutants) does not make them durable.
func TestRecoveredTailIsResynced(t *testing.T) {
	n := newNode(t, 1, testConfig(), 2)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 5, 1, "a"))
	n.settle()
	n.j.Append(1, journal.HardState{Term: 2, Vote: 6}, span(6, 9, 2, "b"), func() { t.Error("acknowledged") })
	n.fault = func(op, name string) error {
		if op == "sync" && strings.Contains(name, "/j-") {
			n.crashed = true // the records were written but not synced
		}
		return nil
	}
	n.settle()
	n.kill()
	n.open()
	if r := n.j.Groups()[0]; r.Last != 9 || r.HardState.Vote != 6 {
		t.Fatalf("entries in the cache were not recovered: %+v", r)
	}
	resynced := slices.IndexFunc(n.events, func(e env.Event) bool { return e.Kind == env.EventResynced && e.Length > 0 })
	if resynced < 0 {
		t.Error("no event for the copied records")
	}
	// The newest event must name the file into which the records were copied.
	w := n.written(1)
	if last := w[len(w)-1]; last.First != 6 || last.Last != 9 || last.File != "journal/j-0000000000000003" {
		t.Errorf("written: %+v", last)
	}
	n.powerLoss(loseAll)
	n.open()
	n.expect(1, append(span(1, 5, 1, "a"), span(6, 9, 2, "b")...))
	if hs := n.j.Groups()[0].HardState; hs.Term != 2 || hs.Vote != 6 {
		t.Errorf("hard state %+v", hs)
	}
}

// TestVoteOutlivesItsFile checks that a vote is not lost when the file with the record of the vote
// is recycled (planted bug B18).
func TestVoteOutlivesItsFile(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	n.put(2, journal.HardState{Term: 6, Vote: 3}, nil)
	for i := uint64(1); n.j.Stats().Recycled < 4; i++ {
		n.put(1, journal.HardState{Term: 1, Commit: i}, span(i, i, 1, strings.Repeat("w", 1200)))
		n.j.View(1).SetApplied(i)
		n.j.Checkpointed(1, i, i, 1)
		n.j.Retain(1, i+1)
		n.settle()
	}
	n.powerLoss(loseAll)
	n.open()
	if hs := n.j.Groups()[1].HardState; hs.Term != 6 || hs.Vote != 3 {
		t.Errorf("hard state %+v", hs)
	}
	told := 0
	for _, e := range n.events {
		if e.Kind == env.EventRecycled {
			told++
		}
	}
	if told < 4 {
		t.Errorf("%d events of recycling", told)
	}
}

// TestRetainKeepsFiles checks that a file is kept while no checkpoint covers its entries, and while
// a slow follower needs them.
func TestRetainKeepsFiles(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	fill := func(from, to uint64) {
		for i := from; i <= to; i++ {
			n.put(1, journal.HardState{Term: 1, Commit: i}, span(i, i, 1, strings.Repeat("w", 1200)))
			n.j.View(1).SetApplied(i)
		}
		n.settle()
	}
	fill(1, 60)
	// Without a checkpoint, only the first file is recycled. It contains no entries.
	if s := n.j.Stats(); s.Recycled != 1 || s.Files < 5 {
		t.Fatalf("no checkpoint: %+v", s)
	}
	n.j.Checkpointed(1, 1, 60, 1)
	fill(61, 80)
	if s := n.j.Stats(); s.Recycled != 1 {
		t.Fatalf("nothing is released: %+v", s)
	}
	n.j.Retain(1, 30)
	fill(81, 100)
	first, _ := n.j.View(1).FirstIndex()
	if s := n.j.Stats(); s.Recycled < 3 || first > 30 || first < 15 {
		t.Fatalf("first entry %d: %+v", first, s)
	}
	if _, err := n.j.View(1).Term(first - 1); err != nil {
		t.Errorf("the term before the first entry: %v", err)
	}
	n.powerLoss(loseAll)
	n.open()
	if again, _ := n.j.View(1).FirstIndex(); again != first {
		t.Errorf("first entry %d, before the crash %d", again, first)
	}
	got := n.fetch(1, first, 101)
	if uint64(len(got)) != 101-first {
		t.Errorf("%d entries", len(got))
	}
}

// TestStaleBatchesAreNotReplayed checks that Open does not read batches from an earlier use of a
// recycled file. All batches have the same size, so each old batch is exactly where a new one would
// be. The process crashes at each of 60 disk operations, one in each run.
func TestStaleBatchesAreNotReplayed(t *testing.T) {
	life := func(crashAfter int) (n *node, last, acked uint64) {
		n = newNode(t, 5, smallConfig(), 1)
		n.open()
		for last < 100 {
			if last == 60 && crashAfter >= 0 {
				n.crashAt = n.steps + crashAfter
			}
			last++
			n.j.Append(1, journal.HardState{Term: 1, Commit: acked}, span(last, last, 1, strings.Repeat("s", 1000)), func() { acked = last })
			n.settle()
			if n.crashed {
				return n, last, acked
			}
			n.j.View(1).SetApplied(acked)
			n.j.Checkpointed(1, acked, acked, 1)
			n.j.Retain(1, acked+1)
		}
		return n, last, acked
	}
	n, _, _ := life(-1)
	own, stale := n.inode("journal/"+n.current()), 0
	batches := n.batches("journal/" + n.current())
	for i, b := range batches {
		if string(own.cache[24:32]) != string(own.cache[b[0]+24:b[0]+32]) && i > 0 && b[0] == batches[i-1][1] {
			stale++
		}
	}
	if stale == 0 || n.j.Stats().Recycled < 8 {
		t.Fatalf("no batch of an earlier use follows the last one, so nothing was tested: %+v", n.j.Stats())
	}
	for at := range 60 {
		n, last, acked := life(at)
		n.powerLoss(loss(at % int(losses)))
		n.open()
		if r := n.j.Groups()[0]; r.Last < acked || r.Last > last || r.Fenced != nil {
			t.Fatalf("crash at %d: %d of %d acknowledged, recovered %+v", at, acked, last, r)
		}
	}
}

// current returns the name of the newest journal file.
func (n *node) current() string {
	newest := ""
	for name := range n.disk.names {
		if rest, ok := strings.CutPrefix(name, "journal/j-"); ok {
			newest = max(newest, "j-"+rest)
		}
	}
	return newest
}

// TestRenamesAreDurableInOrder checks that the journal does not rely on a rename that is possibly
// not durable. In this test, two processes crash between a rename and the sync of the directory.
// Then the power fails, and only the latest change of the directory survives.
func TestRenamesAreDurableInOrder(t *testing.T) {
	cfg := testConfig()
	cfg.Spares = 2
	n := newNode(t, 1, cfg, 1)
	n.open()
	n.put(1, journal.HardState{Term: 4, Vote: 2}, span(1, 3, 4, "a"))
	n.settle()
	n.kill()
	for range 2 {
		newest := n.current()
		n.fault = func(op, _ string) error {
			n.crashed = n.crashed || (op == "syncdir" && n.current() != newest)
			return nil
		}
		if ok, _ := n.tryOpen(); ok {
			t.Fatal("no crash between rename and directory sync")
		}
		if l := len(n.disk.pending); l != 1 {
			t.Errorf("%d directory changes wait for a sync", l)
		}
		n.kill()
	}
	n.powerLoss(keepLatest)
	n.open()
	n.expect(1, span(1, 3, 4, "a"))
}

// TestIncompleteSparesAreRemoved checks that Open does not use a prepared file (a spare) that did
// not have its full length when the process crashed.
func TestIncompleteSparesAreRemoved(t *testing.T) {
	n := newNode(t, 1, testConfig(), 1)
	n.open()
	n.settle()
	n.kill()
	for name, f := range n.disk.names {
		if strings.Contains(name, "spare") {
			f.cache, f.durable = f.cache[:4096], f.durable[:4096]
		}
	}
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 3, 1, "a"))
	n.settle()
	for name, f := range n.disk.names {
		if strings.Contains(name, "/j-") && name != "journal/j-0000000000000001" && int64(len(f.cache)) != n.cfg.FileBytes {
			t.Errorf("%s has %d bytes", name, len(f.cache))
		}
	}
}

// TestRestartsDoNotPileUpFiles checks that a node that restarts again and again does not get more
// and more files, and loses no entries.
func TestRestartsDoNotPileUpFiles(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	var want []*raftpb.Entry
	for i := uint64(1); i <= 12; i++ {
		e := span(i, i, 1, strings.Repeat("p", 1000))
		want = append(want, e...)
		n.put(1, journal.HardState{Term: 1}, e)
	}
	for i := uint64(1); i <= 20; i++ {
		n.put(2, journal.HardState{Term: i, Vote: 1}, span(i, i, i, "q"))
		n.crash(loss(i%uint64(losses)) - 1)
		n.open()
		n.expect(1, want)
	}
	if s := n.j.Stats(); s.Files > 4 {
		t.Errorf("%d files after 20 starts", s.Files)
	}
	if r := n.j.Groups()[1]; r.Last != 20 || r.HardState.Term != 20 {
		t.Errorf("recovered %+v", r)
	}
}

// TestVoteInTheSameTerm checks that a vote becomes durable even if the term does not change.
func TestVoteInTheSameTerm(t *testing.T) {
	n := newNode(t, 1, testConfig(), 1)
	n.open()
	n.put(1, journal.HardState{Term: 4}, nil)
	n.put(1, journal.HardState{Term: 4, Vote: 2}, nil)
	n.powerLoss(loseAll)
	n.open()
	if hs := n.j.Groups()[0].HardState; hs.Vote != 2 {
		t.Errorf("hard state %+v", hs)
	}
}

// TestFileStaysWhileItIsRead checks that a file is not recycled while a task reads it.
func TestFileStaysWhileItIsRead(t *testing.T) {
	cfg := smallConfig()
	cfg.WindowBytes = 1
	n := newNode(t, 1, cfg, 1)
	n.open()
	n.j.OnDamage(func(g env.GroupID, err error) { t.Errorf("group %d: %v", g, err) })
	last := uint64(0)
	fill := func(to uint64) {
		for last < to {
			last++
			n.put(1, journal.HardState{Term: 1, Commit: last}, span(last, last, 1, strings.Repeat("k", 1000)))
			n.j.View(1).SetApplied(last)
		}
	}
	fill(30)
	file := n.written(1)[0].File
	n.hold = func(op, name string) bool { return op == "read" && name == file }
	if _, err := n.j.View(1).Entries(1, 2, 1); err == nil {
		t.Fatal("entry 1 is in memory")
	}
	n.j.Checkpointed(1, 1, last, 1)
	n.j.Retain(1, last+1)
	fill(60)
	if n.inode(file) == nil {
		t.Fatalf("%s was recycled while it is read", file)
	}
	n.hold = nil
	n.settle()
	if n.inode(file) != nil {
		t.Errorf("%s is kept although no task reads it", file)
	}
	if first, _ := n.j.View(1).FirstIndex(); first < 15 {
		t.Errorf("first entry %d", first)
	}
}

// TestFailedOpenReportsOneError checks that a failed Open returns its error, and does not also
// report it to the callback for errors after Open. A task that still writes a spare file when Open
// fails must not call this callback either.
func TestFailedOpenReportsOneError(t *testing.T) {
	cfg := smallConfig()
	cfg.Spares = 2
	n := newNode(t, 1, cfg, 1)
	broken := errors.New("the disk is broken")
	syncs := 0
	n.fault = func(op, _ string) error {
		if op != "sync" {
			return nil
		}
		if syncs++; syncs > 1 { // the first sync is that of a spare and must succeed
			return broken
		}
		return nil
	}
	if _, err := n.tryOpen(); !errors.Is(err, broken) {
		t.Fatalf("open: %v", err)
	}
	n.settle()
	if syncs < 3 || n.failed != nil {
		t.Errorf("%d syncs, reported after Open failed: %v", syncs, n.failed)
	}
}
