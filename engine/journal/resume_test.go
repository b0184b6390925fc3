package journal_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// refuse makes the disk lack room for some operations until the process ends, in addition to its other faults.
func (n *node) refuse(lacksRoom func(op, name string) bool) {
	other := n.fault
	n.fault = func(op, name string) error {
		switch {
		case lacksRoom(op, name):
			return env.ErrNoSpace
		case other != nil:
			return other(op, name)
		}
		return nil
	}
}

func (n *node) refuseNewNames() {
	n.refuse(func(op, name string) bool { return op == "open" && n.inode(name) == nil })
}

func (n *node) takeAllRoom() {
	n.refuseNewNames()
	n.refuse(func(op, _ string) bool { return op == "rename" })
}

// loseSpares removes the spares durably.
func (n *node) loseSpares() {
	for name := range n.disk.names {
		if strings.Contains(name, "/spare-") {
			delete(n.disk.names, name)
			delete(n.disk.durable, name)
		}
	}
}

// resume opens the journal without any room, and checks that it has neither begun a file nor made one longer.
func (n *node) resume() {
	n.tb.Helper()
	name := "journal/" + n.current()
	size := len(n.inode(name).cache)
	n.takeAllRoom()
	n.open()
	if now := "journal/" + n.current(); now != name || len(n.inode(now).cache) != size {
		n.tb.Fatalf("the journal continues in %s, and not within the %d bytes of %s", now, size, name)
	}
}

func roomyConfig() journal.Config {
	cfg := smallConfig()
	cfg.FileBytes = 256 << 10
	cfg.Spares = 2
	return cfg
}

func TestOpenNeedsNoRoom(t *testing.T) {
	for _, spares := range []bool{true, false} {
		m := newModel(newNode(t, 1, roomyConfig(), crashGroups), crashGroups)
		m.recovered()
		m.history(8)
		var marks []journal.Mark
		for start := range 40 {
			if m.crash(loss(start%int(losses+1) - 1)); !spares {
				m.loseSpares()
			}
			m.resume()
			m.checkAll()
			m.wantLacks(false, "after a start without room", marks...)
			hs := m.groups[1].now().hs
			hs.Term++
			m.append(1, hs, nil)
			m.after(time.Second)
			if g := m.groups[1]; g.acked != len(g.states)-1 {
				t.Fatalf("start %d: the vote is not acknowledged", start)
			}
			marks = append(marks, m.j.Mark())
		}
		m.kill()
		m.recovered()
		m.history(8)
		m.powerLoss(loseAll)
		m.recovered()
	}
}

func TestOpenKeepsTheLastSpare(t *testing.T) {
	n := newNode(t, 1, roomyConfig(), 1)
	n.open()
	n.settle()
	for i := uint64(1); i <= 5; i++ {
		n.put(1, journal.HardState{Term: 1}, span(4*i-3, 4*i, 1, strings.Repeat("x", 2000))) // too much to be copied
		n.kill()
		n.refuseNewNames()
		n.open()
		names := slices.Sorted(maps.Keys(n.disk.names))
		if !slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, "/spare-") }) {
			t.Fatalf("start %d leaves %v", i, names)
		}
	}
}

// TestAFullJournalHasRoomAfterAStart fills the last file with entries, so that even a vote waits for room.
func TestAFullJournalHasRoomAfterAStart(t *testing.T) {
	n := newNode(t, 1, roomyConfig(), 1)
	n.open()
	n.settle()
	n.fullDisk()
	for i := uint64(1); n.j.Stats().RollsWaiting == 0; i++ {
		n.j.Append(1, journal.HardState{Term: 1}, span(i, i, 1, "x"), nil)
		n.after(10 * time.Millisecond)
	}
	for range 3 {
		n.kill()
		n.resume()
		done := false
		n.j.Append(1, journal.HardState{Term: n.j.Group(1).HardState.Term + 1}, nil, func() { done = true })
		if n.after(time.Second); !done || !n.j.NoSpace() {
			t.Fatalf("the vote is acknowledged: %v; the disk counts as full: %v", done, n.j.NoSpace())
		}
	}
}

// TestCrashWhileResuming ends a start without room at each operation, or lets each of its syncs fail.
func TestCrashWhileResuming(t *testing.T) {
	for l := loss(-1); l < losses; l++ {
		for before := 30; before < 60; before += envtest.Cases(9, 1) {
			for _, failsSync := range []bool{false, true} {
				for at := 1; ; at++ {
					label := fmt.Sprintf("loss %d, %d operations, then %d; sync: %v", l, before, at, failsSync)
					if crashWhileResuming(&labelled{t, label}, l, before, at, failsSync) {
						break
					}
				}
			}
		}
	}
}

func crashWhileResuming(tb tester, l loss, before, at int, failsSync bool) (whole bool) {
	m := newModel(newNode(tb, uint64(before), smallConfig(), crashGroups), crashGroups)
	m.recovered()
	m.crashAt = m.steps + before
	m.history(12)
	m.crash(loss(before%int(losses+1) - 1))
	m.loseSpares()
	if failsSync {
		m.failSync(at, false)
	} else {
		m.crashAt = m.steps + at
	}
	m.refuseNewNames()
	whole = m.begin()
	m.crash(l)
	m.refuseNewNames()
	m.recovered()
	m.fault = nil
	m.history(2)
	m.crash(loseAll)
	m.recovered()
	return whole
}

// TestATornBatchIsErased lets a sync fail after a start has erased a torn batch. The batch's records have valid
// checksums, so the next start must not believe the page cache.
func TestATornBatchIsErased(t *testing.T) {
	const torn = "never acknowledged"
	whole := false
	for k := 1; !whole; k++ {
		n := newNode(t, 1, roomyConfig(), 1)
		n.open()
		n.put(1, journal.HardState{Term: 1}, span(1, 1, 1, "a"))
		n.settle()
		n.put(1, journal.HardState{}, span(2, 40, 1, torn))
		w := n.written(1)[1]
		n.kill()
		n.inode(w.File).zero(w.Offset&^511, n.batches(w.File)[2][0]+512)
		n.inode(w.File).zero(w.Offset+w.Length, int64(len(n.inode(w.File).cache)))
		n.loseSpares()
		if !strings.Contains(string(n.inode(w.File).durable), torn) {
			t.Fatal("nothing is left of the batch")
		}
		n.failSync(k, false)
		n.takeAllRoom()
		ok, err := n.tryOpen()
		whole = ok && err == nil
		n.kill()
		n.resume()
		n.expect(1, span(1, 1, 1, "a"))
		if strings.Contains(string(n.inode(w.File).durable), torn) {
			t.Fatalf("sync %d has failed, and the torn batch is still on the disk", k)
		}
	}
}

func TestDamageOfAResumedTailIsReported(t *testing.T) {
	cfg := roomyConfig()
	cfg.SealAfter = time.Hour
	n := newNode(t, 1, cfg, 2)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 1, 1, "a"))
	w := n.written(1)[0]
	n.kill()
	n.resume()
	n.kill()
	n.inode(w.File).rot(w.Offset + w.Length - 1)
	n.open()
	n.wantFenced(1)

	// The head of the new file has the fence, so the old damage needs no further file.
	n.kill()
	n.loseSpares()
	n.resume()
	n.wantFenced(1)
}

func TestNewDamageWaitsForANewFile(t *testing.T) {
	n := filled(t)
	w := n.written(1)[0]
	n.inode(w.File).rot(w.Offset + w.Length - 1)
	n.loseSpares()
	until := n.now + time.Minute
	n.refuse(func(op, name string) bool { return op == "open" && n.inode(name) == nil && n.now < until })
	n.open()
	n.kill()
	n.inode(w.File).rot(w.Offset + w.Length - 1) // the damage is gone, but the fence stays
	n.open()
	n.wantFenced(1)
}

func TestTheIncarnationOutlastsTheWitness(t *testing.T) {
	m := newModel(newNode(t, 1, roomyConfig(), 1), 1)
	m.recovered()
	for range 3 {
		m.kill()
		m.resume()
		m.checkAll()
	}
	m.kill()
	m.lose(witnessSlot)
	m.recovered()
}

func TestASnapshotOfAResumedFileLacksLaterMarks(t *testing.T) {
	n := newNode(t, 1, roomyConfig(), 1)
	n.open()
	before := []journal.Mark{n.vote()}
	n.kill()
	n.resume()
	before = append(before, n.vote())
	restore := n.snapshot()
	later := []journal.Mark{n.vote()}
	n.kill()
	n.resume()
	later = append(later, n.vote())
	restore()
	for range 3 {
		n.resume()
		n.wantLacks(false, "before the snapshot", before...)
		n.wantLacks(true, "after the snapshot", later...)
		n.vote()
		n.kill()
	}
}

// TestAFileThatReturnsVoidsNothing begins with a file that the witness does not name yet. It loses its name, but
// not durably, as after a failed sync. So a power loss brings it back after the file before it has been resumed.
func TestAFileThatReturnsVoidsNothing(t *testing.T) {
	n := newNode(t, 1, roomyConfig(), 1)
	n.open()
	want := span(1, 4, 1, strings.Repeat("x", 2000))
	n.put(1, journal.HardState{Term: 1}, want)
	n.settle()
	n.kill()
	n.interruptRecovery(true)
	n.kill()
	unused := "journal/" + n.current()
	delete(n.disk.names, unused)

	n.resume()
	more := span(5, 5, 1, "acknowledged")
	n.put(1, journal.HardState{}, more)
	n.powerLoss(loseAll)
	if n.inode(unused) == nil {
		t.Fatal("the file has not returned")
	}
	n.open()
	n.expect(1, slices.Concat(want, more))
}

// TestOldFilesReplaceMissingSpares gives a full disk room for only one spare. The journal admits no records before it
// has two, so nothing but the journal itself can make it release its old files.
func TestOldFilesReplaceMissingSpares(t *testing.T) {
	cfg := smallConfig()
	cfg.Spares = 2
	cfg.ReserveSpares = 2
	cfg.RetainBytes = 0
	n := newNode(t, 1, cfg, 1)
	n.open()
	last := uint64(0)
	for n.j.Stats().Files < 4 {
		last++
		n.put(1, journal.HardState{Term: 1, Commit: last}, span(last, last, 1, strings.Repeat("x", 1500)))
	}
	n.kill()
	n.loseSpares()
	most := len(n.disk.names)
	n.refuse(func(op, name string) bool { return op == "open" && n.inode(name) == nil && len(n.disk.names) >= most })
	n.open()
	n.j.View(1).SetApplied(last)
	n.put(1, journal.HardState{Term: 1, Commit: last + 1}, span(last+1, last+1, 1, "it keeps the newest file"))
	n.j.View(1).SetApplied(last + 1)
	most++
	for range 10 {
		n.after(200 * time.Millisecond)
		if len(n.j.Laggards(4)) > 0 {
			n.j.Checkpointed(1, 1, last, 1)
		}
		n.j.ReleaseSurplus()
	}
	if n.j.NoSpace() {
		t.Errorf("the disk still counts as full: %+v", n.j.Stats())
	}
}
