package journal_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

const witnessSlot = "journal.witness"

// lose removes a file durably, so that it does not come back after a power loss.
func (w *world) lose(name string) {
	delete(w.disk.names, name)
	delete(w.disk.durable, name)
}

// rolled returns a node that has filled several files of its journal, and whose process was then
// killed. Recovery needs all of these files, because there is no checkpoint.
func rolled(t *testing.T) *node {
	n := newNode(t, 1, smallConfig(), 3)
	n.open()
	for i := uint64(1); i <= 60; i++ {
		n.put(1, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("m", 1000)))
	}
	n.put(2, journal.HardState{Term: 3, Vote: 9}, span(1, 2, 3, "two"))
	n.settle()
	n.kill()
	if n.j.Stats().Files < 5 {
		t.Fatalf("%+v", n.j.Stats())
	}
	n.expected = []journal.Genesis{{Group: 1}, {Group: 2}, {Group: 3}}
	return n
}

// wantLost checks that Open fences every group and names the lost file as the reason. It then gives
// one group a new replica (Adopt), which must work in this process and in later ones.
func (n *node) wantLost(name string, blank bool) {
	n.tb.Helper()
	was := n.j.Incarnation()
	n.open()
	n.wantFenced(1, 2, 3)
	for _, r := range n.j.Groups() {
		if r.Blank != blank || (r.Replica == 0) != blank || !strings.Contains(r.Fenced.Error(), name) || r.Reason != journal.FencedDamage {
			n.tb.Errorf("blank %v: recovered %+v", blank, r)
		}
	}
	if n.j.Incarnation() <= was {
		n.tb.Errorf("incarnation %d after %d", n.j.Incarnation(), was)
	}
	n.adopt(2, 200, 0, 0)
	n.put(2, journal.HardState{Term: 1}, span(1, 2, 1, "again"))
	for _, l := range []loss{loseAll, -1, keepSubset} {
		n.crash(l)
		n.open()
		n.wantFenced(1, 3)
		n.expect(2, span(1, 2, 1, "again"))
	}
}

func TestMissingMiddleFileFencesAll(t *testing.T) {
	n := rolled(t)
	w := n.written(1)
	inner := w[len(w)/2].File
	if inner == "journal/"+n.current() || inner == w[0].File {
		t.Fatalf("%s is not between two files", inner)
	}
	n.lose(inner)
	n.wantLost(inner, false)
}

func TestMissingOldestFileFencesAll(t *testing.T) {
	n := rolled(t)
	oldest := n.written(1)[0].File
	n.lose(oldest)
	n.wantLost(oldest, false)
}

// TestMissingNewestFileFencesAll checks that Open notices the loss of the newest file, although the
// remaining files look like a complete, shorter journal.
func TestMissingNewestFileFencesAll(t *testing.T) {
	n := rolled(t)
	newest := "journal/" + n.current()
	n.lose(newest)
	n.wantLost(newest, false)
}

// TestEmptiedDirectoryIsALostJournal checks that Open fences the expected groups if all journal
// files are gone. It must not treat the node as a new one without groups (planted bug B09).
func TestEmptiedDirectoryIsALostJournal(t *testing.T) {
	for _, dirToo := range []bool{false, true} {
		n := rolled(t)
		newest, disk := "journal/"+n.current(), n.j.Disk()
		for name := range n.disk.names {
			if strings.HasPrefix(name, "journal/") {
				n.lose(name)
			}
		}
		if dirToo {
			delete(n.disk.dirs, "journal")
		}
		n.wantLost(newest, true)
		if n.j.Disk() != disk {
			t.Errorf("disk %x, it was %x", n.j.Disk(), disk)
		}
	}
}

// TestDamagedHeadsFenceExpectedGroups damages the heads of all journal files. The heads list the
// groups, so Open cannot know which groups the journal had. It must fence all groups that its caller
// expects.
func TestDamagedHeadsFenceExpectedGroups(t *testing.T) {
	n := rolled(t)
	newest := "journal/" + n.current()
	for name, f := range n.disk.names {
		if strings.HasPrefix(name, "journal/j-") {
			f.zero(0, 2048)
		}
	}
	n.wantLost(newest, true)
}

// TestLostWitnessIsWrittenAgain checks a journal that has lost only its witness, the file that names
// the newest journal file. Open must fence no group. It must write the witness again, so that a later
// loss of the newest journal file is noticed.
func TestLostWitnessIsWrittenAgain(t *testing.T) {
	for what, harm := range map[string]func(n *node){
		"lost":      func(n *node) { n.lose(witnessSlot) },
		"one slot":  func(n *node) { n.inode(witnessSlot).rot(20) },
		"the other": func(n *node) { n.inode(witnessSlot).rot(512 + 20) },
		"both":      func(n *node) { n.inode(witnessSlot).zero(0, 1024) },
		"both, and a version": func(n *node) {
			for _, at := range []int64{5, 20, 512 + 20} {
				n.inode(witnessSlot).rot(at)
			}
		},
	} {
		t.Run(what, func(t *testing.T) {
			n := rolled(t)
			harm(n)
			n.open()
			n.wantFenced()
			n.powerLoss(loseAll)
			newest := "journal/" + n.current()
			n.lose(newest)
			n.wantLost(newest, false)
		})
	}
}

// TestWitnessOfAnotherVersion checks that Open refuses a witness of which another version has written a slot.
func TestWitnessOfAnotherVersion(t *testing.T) {
	for _, at := range []int{0, 512} {
		n := rolled(t)
		journal.SetVersion(n.inode(witnessSlot).cache[at:], 7)
		if _, err := n.tryOpen(); !errors.Is(err, journal.ErrVersion) {
			t.Errorf("slot at %d: %v", at, err)
		}
	}
}

// TestRecoveryKeepsTheOnlyDurableSlot lets the first sync of the witness fail in one recovery after the other. They must all
// write the same slot, because the other one is the only durable one that names the newest file.
func TestRecoveryKeepsTheOnlyDurableSlot(t *testing.T) {
	n := rolled(t)
	before := slices.Clone(n.inode(witnessSlot).cache)
	for range 3 {
		n.crash(-1)
		n.fault = func(op, name string) error {
			if op == "sync" && name == witnessSlot {
				return env.ErrIO
			}
			return nil
		}
		if _, err := n.tryOpen(); err == nil {
			t.Fatal("the recovery has not failed")
		}
	}
	after := n.inode(witnessSlot).cache
	if slices.Equal(after[:512], before[:512]) == slices.Equal(after[512:], before[512:]) {
		t.Error("the recoveries have written both slots, or none")
	}
}

// TestOpenFailsWithoutFilesAndWitness checks that Open returns an error if there are no
// files and the witness cannot be read.
func TestOpenFailsWithoutFilesAndWitness(t *testing.T) {
	n := rolled(t)
	for name := range n.disk.names {
		if strings.HasPrefix(name, "journal/") {
			n.lose(name)
		}
	}
	n.inode(witnessSlot).zero(0, 1024)
	if _, err := n.tryOpen(); !errors.Is(err, journal.ErrDamaged) || !strings.Contains(err.Error(), witnessSlot) {
		t.Fatalf("open: %v", err)
	}
	n.await(func(task *env.Task) {
		if err := journal.Format(task, n.env(), n.cfg, testID, n.expected); !errors.Is(err, journal.ErrFormatted) {
			t.Errorf("format over it: %v", err)
		}
	})
}

func TestForeignWitness(t *testing.T) {
	n, other := rolled(t), newNode(t, 9, smallConfig(), 3)
	n.disk.names[witnessSlot] = other.inode(witnessSlot)
	if _, err := n.tryOpen(); !errors.Is(err, journal.ErrForeign) {
		t.Fatalf("a witness of another disk: %v", err)
	}
}

// TestLostFilesCrashAnywhere loses a file, and crashes the next recovery at each of its operations in
// turn. The recovery after that must still report the loss.
func TestLostFilesCrashAnywhere(t *testing.T) {
	for _, l := range []loss{-1, loseAll, keepPrefix, keepSubset} {
		for at, whole := 0, false; !whole; at++ {
			n := rolled(t)
			n.lose("journal/" + n.current())
			n.crashAt = n.steps + at
			whole = n.open()
			n.crash(l)
			n.open()
			n.wantFenced(1, 2, 3)
			n.adopt(1, 300, 0, 0)
			n.powerLoss(loseAll)
			n.open()
			n.wantFenced(2, 3)
		}
	}
}

// TestWitnessIsWrittenBeforeAppends checks the order of writes when the journal begins a new file.
// The witness, which names the newest journal file, must be synced before anything is appended to
// the new file.
func TestWitnessIsWrittenBeforeAppends(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 1)
	var order []string
	n.fault = func(op, name string) error {
		if strings.Contains(name, "/j-") && op == "write" || name == witnessSlot && op == "sync" {
			order = append(order, name)
		}
		return nil
	}
	n.open()
	for i := uint64(1); i <= 40; i++ {
		n.put(1, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("m", 1000)))
	}
	files := slices.Compact(order)
	for i, name := range files {
		if (name == witnessSlot) != (i%2 == 0) {
			t.Fatalf("writes and syncs in order %v", files)
		}
	}
	if len(files) < 6 {
		t.Errorf("only %v", files)
	}
}
