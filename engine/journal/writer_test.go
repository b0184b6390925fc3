package journal_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

func TestGroupCommit(t *testing.T) {
	const groups = 64
	n := newNode(t, 1, testConfig(), groups)
	n.open()
	n.settle()
	before := n.syncs
	var order []string
	appendAll := func(index uint64) {
		for g := env.GroupID(1); g <= groups; g++ {
			n.j.Append(g, journal.HardState{}, span(index, index, 1, "e"), func() { order = append(order, fmt.Sprint(index, ".", g)) })
		}
	}
	appendAll(1)
	appendAll(2)
	n.run(func() bool { return len(order) == 2*groups })
	if got := n.syncs - before; got != 1 {
		t.Errorf("the appends of %d groups in one turn needed %d syncs", groups, got)
	}
	for i, got := range order {
		if want := fmt.Sprint(uint64(1+i/groups), ".", 1+i%groups); got != want {
			t.Fatalf("done %d was %s, want %s", i, got, want)
		}
	}
	// All appends during a sync must share the next batch.
	before = n.syncs
	appendAll(3)
	n.run(func() bool { return n.dirty == 1 })
	appendAll(4)
	appendAll(5)
	n.run(func() bool { return len(order) == 5*groups })
	if got := n.syncs - before; got != 2 {
		t.Errorf("appends during a sync needed %d syncs in all, want 2", got)
	}
	if n.maxSync != 1 {
		t.Errorf("%d syncs at a time", n.maxSync)
	}
}

func TestBatchesAreCutAtTheLimit(t *testing.T) {
	cfg := testConfig()
	n := newNode(t, 1, cfg, 4)
	n.open()
	n.settle()
	done := 0
	for g := env.GroupID(1); g <= 4; g++ {
		n.j.Append(g, journal.HardState{Term: 1}, span(1, 10, 1, strings.Repeat("z", 1000)), func() { done++ })
	}
	big := entry(11, 1, strings.Repeat("B", cfg.MaxBatchBytes+5000))
	n.j.Append(1, journal.HardState{}, append(span(11, 11, 1, "")[:0], big), func() { done++ })
	n.run(func() bool { return done == 5 })
	n.settle()
	over := 0
	for _, w := range n.written(1) {
		from, to := n.batchOf(w)
		if to-from > int64(cfg.MaxBatchBytes) {
			over++
		}
	}
	if over != 1 {
		t.Errorf("%d batches above the limit, want only that of the big entry", over)
	}
	if s := n.j.Stats(); s.Batches < 5 {
		t.Errorf("%d batches for %d bytes", s.Batches, s.Bytes)
	}
	n.powerLoss(loseAll)
	n.open()
	n.expect(1, append(span(1, 10, 1, strings.Repeat("z", 1000)), big))
}

func TestEntryBiggerThanAFile(t *testing.T) {
	cfg := smallConfig()
	n := newNode(t, 1, cfg, 1)
	n.open()
	big := entry(1, 1, strings.Repeat("B", int(cfg.FileBytes)+1000))
	n.put(1, journal.HardState{Term: 1}, append(span(1, 1, 1, "")[:0], big))
	n.put(1, journal.HardState{}, span(2, 2, 1, "after"))
	n.powerLoss(loseAll)
	n.open()
	n.expect(1, append(span(1, 0, 1, ""), big, span(2, 2, 1, "after")[0]))
}

func TestSealOnceWhenIdle(t *testing.T) {
	n := newNode(t, 1, testConfig(), 2)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 1, 1, "a"))
	n.settle()
	for range 5 {
		n.j.Append(1, journal.HardState{}, nil, func() {})
		n.settle()
	}
	if s := n.j.Stats(); s.Seals != 1 || s.Batches != 2 {
		t.Errorf("%d batches, %d seals; want 2 and 1", s.Batches, s.Seals)
	}
}

func TestNoSealBetweenBusyBatches(t *testing.T) {
	cfg := testConfig()
	cfg.SealAfter = 1000
	n := newNode(t, 1, cfg, 1)
	n.open()
	for i := uint64(1); i <= 20; i++ {
		n.put(1, journal.HardState{}, span(i, i, 1, "a"))
	}
	if s := n.j.Stats(); s.Seals != 0 {
		t.Errorf("%d seals while appends kept coming", s.Seals)
	}
}

// TestNoSealBetweenRequestsOfOneClient checks that the journal does not write a seal (an empty
// batch) in a pause that is shorter than SealAfter. The seal would delay the next append of a
// client that waits for each response.
func TestNoSealBetweenRequestsOfOneClient(t *testing.T) {
	cfg := testConfig()
	cfg.SealAfter = 2 * time.Millisecond
	n := newNode(t, 1, cfg, 1)
	n.open()
	for i := uint64(1); i <= 20; i++ {
		n.put(1, journal.HardState{}, span(i, i, 1, "a"))
		n.after(cfg.SealAfter * 3 / 4)
	}
	if s := n.j.Stats(); s.Seals != 0 {
		t.Errorf("%d seals in gaps shorter than SealAfter", s.Seals)
	}
	for range 5 { // an append with nothing to write must not postpone the seal
		n.j.Append(1, journal.HardState{}, nil, func() {})
		n.after(cfg.SealAfter * 3 / 4)
	}
	if s := n.j.Stats(); s.Seals != 1 {
		t.Errorf("%d seals after SealAfter", s.Seals)
	}
}

func TestCommitIndexNeedsNoSync(t *testing.T) {
	n := newNode(t, 1, testConfig(), 2)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 5, 1, "a"))
	n.settle()
	before, done := n.syncs, false
	n.j.Append(1, journal.HardState{Term: 1, Commit: 3}, nil, nil)
	n.j.Append(1, journal.HardState{Term: 1, Commit: 4}, nil, func() { done = true })
	n.settle()
	if n.syncs != before || !done {
		t.Errorf("a commit index needed %d syncs, done: %v", n.syncs-before, done)
	}
	n.put(2, journal.HardState{Term: 8}, nil) // also writes the commit index of group 1
	n.powerLoss(loseAll)
	n.open()
	if hs := n.j.Groups()[0].HardState; hs.Commit != 4 {
		t.Errorf("commit index %d, want the one written with the batch of another group", hs.Commit)
	}
}

// TestCheckpointNeedsNoSync checks that a checkpoint does not cause a sync of its own, but is
// written together with the next batch.
func TestCheckpointNeedsNoSync(t *testing.T) {
	n := newNode(t, 1, testConfig(), 2)
	n.open()
	n.put(1, journal.HardState{Term: 1, Commit: 5}, span(1, 5, 1, "a"))
	n.settle()
	before := n.syncs
	n.j.Checkpointed(1, 3, 5, 1)
	n.settle()
	if n.syncs != before {
		t.Errorf("a checkpoint needed %d syncs", n.syncs-before)
	}
	n.put(2, journal.HardState{Term: 8}, nil)
	n.powerLoss(loseAll)
	n.open()
	if r := n.j.Groups()[0]; r.CheckpointID != 3 || r.CheckpointIndex != 5 || r.CheckpointTerm != 1 {
		t.Errorf("recovered %+v", r)
	}
}

// TestEmptyAppendKeepsOrder checks that the callback of an append without entries runs after the
// callbacks of all earlier appends.
func TestEmptyAppendKeepsOrder(t *testing.T) {
	n := newNode(t, 1, testConfig(), 1)
	n.open()
	n.settle()
	var order []int
	n.j.Append(1, journal.HardState{}, span(1, 1, 1, "a"), func() { order = append(order, 1) })
	n.j.Append(1, journal.HardState{}, nil, func() { order = append(order, 2) })
	n.run(func() bool { return n.dirty == 1 })
	n.j.Append(1, journal.HardState{}, nil, func() { order = append(order, 3) })
	if len(order) != 0 {
		t.Fatalf("done before the sync: %v", order)
	}
	n.run(func() bool { return len(order) == 3 })
	if !slices.Equal(order, []int{1, 2, 3}) {
		t.Errorf("done in order %v", order)
	}
}

// TestDoneMeansDurable checks that an entry survives a power loss once its callback has run. In
// each run, the power fails directly after a different callback.
func TestDoneMeansDurable(t *testing.T) {
	for i := range uint64(12) {
		n := newNode(t, i, smallConfig(), 2)
		n.open()
		done := uint64(0)
		for k := uint64(1); k <= 12; k++ {
			n.j.Append(1, journal.HardState{Term: k}, span(k, k, k, strings.Repeat("q", 700)), func() { done = k })
			n.run(func() bool { return n.dirty == 1 || done == k })
		}
		n.run(func() bool { return done > i })
		want := done
		n.powerLoss(loseAll)
		n.open()
		if r := n.j.Groups()[0]; r.Last < want || r.HardState.Term < want {
			t.Fatalf("%d was acknowledged, recovered: %+v", want, r)
		}
	}
}

// TestFailedOperation checks that the journal reports a failed disk operation once and acknowledges
// nothing afterwards. Each run makes the same appends, and a different operation fails.
func TestFailedOperation(t *testing.T) {
	broken := errors.New("the disk is broken")
	for _, kind := range []string{"write", "sync", "rename", "syncdir"} {
		for nth := 1; ; nth++ {
			if !failOne(t, kind, nth, broken) {
				if nth < 3 {
					t.Errorf("only %d operations of kind %s", nth-1, kind)
				}
				break
			}
		}
	}
}

func failOne(t *testing.T, kind string, nth int, broken error) bool {
	t.Helper()
	m := newModel(newNode(t, 4, smallConfig(), crashGroups), crashGroups)
	m.recovered()
	m.settle()
	seen, calls := 0, 0
	m.fault = func(op, _ string) error {
		if op != kind {
			return nil
		}
		if seen++; seen == nth {
			return broken
		}
		return nil
	}
	acked := map[env.GroupID]int{}
	for round := 0; round < 12 && m.failed == nil; round++ {
		for id := env.GroupID(1); id <= crashGroups; id++ {
			m.appendInRound(id, round)
		}
		m.settle()
	}
	if seen < nth {
		return false
	}
	if !errors.Is(m.failed, broken) {
		t.Fatalf("%s %d failed, the journal reports %v", kind, nth, m.failed)
	}
	said := m.failed
	for id, g := range m.groups {
		acked[id] = g.acked
		m.j.Append(id, journal.HardState{Term: 99}, nil, func() { calls++ })
	}
	m.settle()
	for id, g := range m.groups {
		if g.acked != acked[id] {
			t.Fatalf("%s %d failed, but an append of group %d was acknowledged", kind, nth, id)
		}
	}
	if calls > 0 || m.failed.Error() != said.Error() {
		t.Fatalf("%s %d failed: %d callbacks after it, reported: %v", kind, nth, calls, m.failed)
	}
	// Acknowledged entries must be recovered. Entries of the failed sync may be recovered too.
	m.powerLoss(keepAll)
	m.recovered()
	return true
}

// fullDisk simulates a full disk: no file can be created until the function `lift` is called.
func (n *node) fullDisk() (lift func()) {
	full := true
	n.fault = func(op, name string) error {
		if full && op == "open" && strings.Contains(name, "/spare-") {
			return env.ErrNoSpace
		}
		return nil
	}
	return func() { full = false }
}

// fill appends entries until the journal waits for room on the disk. It returns the index of the
// last appended entry. *acked is always the highest acknowledged index, even after fill has
// returned.
func (n *node) fill(acked *uint64) uint64 {
	last := uint64(0)
	for n.j.Stats().RollsWaiting == 0 && last < 200 {
		last++
		i := last
		n.j.Append(1, journal.HardState{}, span(i, i, 1, strings.Repeat("f", 1500)), func() { *acked = i })
		n.after(100 * time.Millisecond)
	}
	return last
}

// after lets the simulated time d pass.
func (n *node) after(d time.Duration) {
	n.tb.Helper()
	passed := false
	n.env().Clock.AfterFunc(d, func() { passed = true })
	n.run(func() bool { return passed })
}

// TestFullDisk checks that a full disk does not make the journal fail. The journal must report
// NoSpace while it can still write to its last file. When that file is full, it must acknowledge
// nothing until there is room again.
func TestFullDisk(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 1)
	n.open()
	n.settle()
	lift := n.fullDisk()
	acked, rolls := uint64(0), n.j.Stats().Rolls
	if n.j.NoSpace() {
		t.Error("NoSpace although a spare is ready")
	}
	last := n.fill(&acked)
	if !n.j.NoSpace() || n.failed != nil || acked >= last || n.j.Stats().Rolls != rolls+1 {
		t.Fatalf("after %d entries, %d acknowledged: %+v, failed: %v", last, acked, n.j.Stats(), n.failed)
	}
	was := acked
	n.after(5 * time.Second)
	if acked != was || n.failed != nil {
		t.Fatalf("%d were acknowledged of %d: %v", acked, last, n.failed)
	}
	lift()
	n.run(func() bool { return acked == last })
	n.settle()
	if n.j.NoSpace() || n.j.Stats().RollsWaiting != 0 {
		t.Errorf("there is room again, but %+v", n.j.Stats())
	}
	n.powerLoss(loseAll)
	n.open()
	if got := n.j.Groups()[0].Last; got != last {
		t.Errorf("last entry %d of %d", got, last)
	}
}

// TestFullDiskInAnyWrite checks that no acknowledged data is lost if the disk becomes full while
// the journal creates or writes a new file. In each run, this happens at a different operation.
// After a second there is room again.
func TestFullDiskInAnyWrite(t *testing.T) {
	for nth := 1; nth < 12; nth++ {
		m := newModel(newNode(t, uint64(nth), smallConfig(), crashGroups), crashGroups)
		m.recovered()
		seen, until := 0, time.Duration(0)
		m.fault = func(op, name string) error {
			if !strings.Contains(name, "/spare-") || op != "write" && op != "open" && op != "sync" {
				return nil
			}
			if seen++; seen == nth {
				until = m.now + time.Second
			}
			if op != "sync" && m.now < until && (op == "open" || m.grows(name)) {
				return env.ErrNoSpace
			}
			return nil
		}
		m.history(14)
		if m.failed != nil {
			t.Fatalf("write %d: %v", nth, m.failed)
		}
		m.crash(loss(nth%int(losses+1) - 1))
		m.recovered()
	}
}

// grows reports whether the file exists but does not have its full length yet.
func (n *node) grows(name string) bool {
	f := n.inode(name)
	return f != nil && int64(len(f.cache)) < n.cfg.FileBytes
}

// TestCloseOnAFullDisk checks that Close returns an error on a full disk, and does not wait for
// room.
func TestCloseOnAFullDisk(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 1)
	n.open()
	n.settle()
	n.fullDisk()
	acked := uint64(0)
	n.fill(&acked)
	var closed error
	n.j.Close(func(err error) { closed = err })
	n.run(func() bool { return closed != nil })
	if !errors.Is(closed, env.ErrNoSpace) {
		t.Errorf("closed with %v", closed)
	}
}

func TestClose(t *testing.T) {
	n := newNode(t, 1, testConfig(), 2)
	n.open()
	acked, closed := false, false
	n.j.Append(1, journal.HardState{Term: 1}, span(1, 3, 1, "a"), func() { acked = true })
	n.j.Append(1, journal.HardState{Term: 1, Commit: 2}, nil, nil)
	n.j.Close(func(err error) {
		if err != nil || !acked {
			t.Errorf("closed with %v, acknowledged: %v", err, acked)
		}
		closed = true
	})
	n.run(func() bool { return closed })
	n.j.Append(1, journal.HardState{}, span(4, 4, 1, "late"), func() { t.Error("done was called for an append after Close") })
	n.j.Close(func(err error) {
		if !errors.Is(err, journal.ErrClosed) {
			t.Errorf("second Close: %v", err)
		}
	})
	n.settle()
	// Close has written an empty batch at the end. It proves that the batch with the entries was
	// durable. So damage of the entries must not be taken for an unfinished write.
	w := n.written(1)[0]
	n.powerLoss(loseAll)
	n.inode(w.File).rot(w.Offset + w.Length - 1)
	n.open()
	n.wantFenced(1)
}

// TestCloseDoesNotGrowTheFile calls Close while a commit index waits, after the idle journal has
// written a seal (an empty batch). In one of the runs, that seal has filled the file. Close must not
// make the file longer to write the commit index, because it would then fail on a full disk. With
// 80 groups, the head alone fills the file, and every batch makes it longer.
func TestCloseDoesNotGrowTheFile(t *testing.T) {
	for _, groups := range []int{1, 80} {
		for entries := uint64(1); entries < 20; entries++ {
			n := newNode(t, 1, smallConfig(), groups)
			n.open()
			for i := uint64(1); i <= entries; i++ {
				n.put(1, journal.HardState{Term: 1}, span(i, i, 1, "a"))
				n.settle() // writes the seal
			}
			file := n.file(n.current())
			before, closed := len(file.cache), false
			n.j.Append(1, journal.HardState{Term: 1, Commit: entries}, nil, nil)
			n.j.Close(func(err error) { closed = err == nil })
			n.run(func() bool { return closed })
			if len(file.cache) != before {
				t.Errorf("%d groups, %d entries: Close made the file grow from %d to %d bytes", groups, entries, before, len(file.cache))
			}
			n.open()
			if got := n.j.Groups()[0].HardState.Commit; groups == 1 && entries == 1 && got != 1 {
				t.Errorf("commit index %d, although there was room for it", got)
			}
		}
	}
}

// TestASealStaysInTheFile writes a seal while checkpoints of many groups wait, once by Close and once
// because the journal is idle. The head of the file leaves only a few sectors. The seal must use a free
// sector and must not make the file longer, because that fails on a full disk.
func TestASealStaysInTheFile(t *testing.T) {
	const groups = 60
	cfg := smallConfig()
	cfg.FileBytes, cfg.MaxBatchBytes = 18<<10, 8<<10
	for _, closes := range []bool{true, false} {
		n := newNode(t, 1, cfg, groups)
		n.open()
		n.put(1, journal.HardState{Term: 1}, span(1, 1, 1, "a"))
		file, batch := n.file(n.current()), n.written(1)[0]
		before := len(file.cache)
		if free := int64(before) - batch.Offset - batch.Length; free < 1024 || free > 4096 {
			t.Fatalf("%d bytes are free", free)
		}
		for g := range groups {
			n.j.Checkpointed(env.GroupID(g+1), 1, 0, 0)
		}
		if closes {
			n.j.Close(func(err error) {
				if err != nil {
					t.Error(err)
				}
			})
		}
		n.settle()
		if n.j.Stats().Seals != 1 || len(file.cache) != before {
			t.Errorf("close %t: %d seals, and the file has %d bytes instead of %d", closes, n.j.Stats().Seals, len(file.cache), before)
		}
	}
}

func TestCloseWithNothingToDo(t *testing.T) {
	n := newNode(t, 1, testConfig(), 1)
	n.open()
	closed := false
	n.j.Close(func(err error) { closed = err == nil })
	n.run(func() bool { return closed })
	n.powerLoss(loseAll)
	n.open()
}

// TestSpareFailsAfterClose checks that an error of the task that prepares new files (spares) is
// ignored after Close. Everything is durable at that time, so the journal must not report the error to
// the node. It must not call the callback of Close a second time either, because a task that waits for
// Close would then panic.
func TestSpareFailsAfterClose(t *testing.T) {
	cfg := testConfig()
	cfg.Spares = 2
	failures := 0
	for seed := range uint64(40) { // with some seeds, the spare is complete before Close
		n := newNode(t, seed, cfg, 1)
		filling := func(op, name string) bool { return op == "write" && strings.Contains(name, "/spare-") }
		hasSpare := false
		n.hold = func(op, name string) bool {
			hasSpare = hasSpare || op == "rename"
			return hasSpare && filling(op, name) && n.grows(name)
		}
		n.open()
		n.put(1, journal.HardState{Term: 1}, span(1, 3, 1, "a"))
		var closed []error
		n.j.Close(func(err error) { closed = append(closed, err) })
		n.run(func() bool { return len(closed) > 0 })
		n.hold, n.fault = nil, func(op, name string) error {
			if !filling(op, name) {
				return nil
			}
			failures++
			return env.ErrIO
		}
		n.settle()
		if len(closed) != 1 || closed[0] != nil || n.failed != nil {
			t.Errorf("seed %d: closed with %v, failed with %v", seed, closed, n.failed)
		}
	}
	if failures < 5 {
		t.Errorf("only %d errors after Close", failures)
	}
}

func TestWriteAge(t *testing.T) {
	n := newNode(t, 1, testConfig(), 1)
	n.open()
	n.settle()
	n.now += time.Minute
	if got := n.j.WriteAge(); got != 0 {
		t.Fatalf("WriteAge is %v while nothing is written", got)
	}
	n.hold = func(op, _ string) bool { return op == "sync" }
	done := false
	n.j.Append(1, journal.HardState{}, span(1, 1, 1, "e"), func() { done = true })
	n.run(func() bool { return n.dirty == 1 })
	n.now += time.Second
	if got := n.j.WriteAge(); got != time.Second || done {
		t.Errorf("WriteAge is %v after a second, done: %v", got, done)
	}
	n.hold = nil
	n.run(func() bool { return done })
	if got := n.j.WriteAge(); got != 0 {
		t.Errorf("WriteAge is %v after the write", got)
	}
}
