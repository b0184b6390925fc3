package journal_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

const secret = "a-value-that-must-go"

// newPurging returns a journal with two spares, whose group 1 has written the secret into several files.
func newPurging(t *testing.T) *node {
	t.Helper()
	cfg := testConfig()
	cfg.Spares, cfg.ReserveSpares, cfg.RetainBytes = 2, 2, 0
	n := newNode(t, 1, cfg, 3)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 60, 1, strings.Repeat(secret, 200)))
	return n
}

// endGroups ends groups, and waits until that is durable. Even without any, the journal begins a file.
func (n *node) endGroups(ids ...env.GroupID) {
	done := false
	if err := n.j.Regroup(nil, ids, func() { done = true }); err != nil {
		n.tb.Fatalf("regroup: %v", err)
	}
	n.run(func() bool { return done })
}

// purgeFor calls ContinuePurge once a second. It makes no checkpoints.
func (n *node) purgeFor(d time.Duration) {
	for end := n.now + d; n.now < end && !n.crashed; {
		passed := false
		n.env().Clock.AfterFunc(time.Second, func() { passed = true })
		n.run(func() bool { return passed })
		n.j.ContinuePurge()
	}
}

func (n *node) secretIsDurable() bool {
	for _, f := range n.disk.names {
		if bytes.Contains(f.durable, []byte(secret)) {
			return true
		}
	}
	return false
}

// TestAPurgeWaitsForACheckpoint has a group that needs a file with the secret, and cannot make a checkpoint for a day.
func TestAPurgeWaitsForACheckpoint(t *testing.T) {
	n := newPurging(t)
	needed := span(1, 3, 1, "needed")
	n.put(2, journal.HardState{Term: 1, Commit: 3}, needed)
	n.j.View(2).SetApplied(3)
	n.endGroups(1)
	n.purgeFor(time.Hour)
	before := n.j.Stats()
	n.purgeFor(23 * time.Hour)
	if now := n.j.Stats(); now.Rolls != before.Rolls || now.Purges > 0 {
		t.Errorf("the journal began %d files while it waited, and ended %d purges", now.Rolls-before.Rolls, now.Purges)
	}
	n.expect(2, needed)
	if named := n.j.Laggards(100); len(named) != 1 || named[0] != 2 {
		t.Errorf("Laggards returns %v, want group 2", named)
	}
	n.j.Checkpointed(2, 1, 3, 1)
	n.purgeFor(time.Minute)
	if n.secretIsDurable() || n.j.Stats().Purges != 1 {
		t.Errorf("after the checkpoint: secret on the disk %v, %d purges", n.secretIsDurable(), n.j.Stats().Purges)
	}
}

// TestAPurgeLeavesTheLastSpare lets the disk be so full that the journal has one spare only.
func TestAPurgeLeavesTheLastSpare(t *testing.T) {
	n := newPurging(t)
	n.settle()
	n.fault = func(op, _ string) error {
		if op == "open" {
			return env.ErrNoSpace
		}
		return nil
	}
	n.endGroups()
	before := n.j.Stats().Rolls
	n.purgeFor(time.Hour)
	if rolls := n.j.Stats().Rolls - before; rolls > 0 || !n.j.LowOnSpace() {
		t.Errorf("the journal began %d files; LowOnSpace is %v", rolls, n.j.LowOnSpace())
	}
}

// refuseNewFiles lets the disk be too full for another file.
func (n *node) refuseNewFiles() {
	n.fault = func(op, name string) error {
		if op == "open" && n.disk.names[name] == nil {
			return env.ErrNoSpace
		}
		return nil
	}
}

// TestThePowerFailsDuringAPurgeWithoutRoom cuts the power at each step of a purge for which no further file fits.
// A group has applied an entry since its checkpoint, so the purge can release the current file only by moving that.
func TestThePowerFailsDuringAPurgeWithoutRoom(t *testing.T) {
	for at, crashed := 0, true; crashed; at++ {
		n := newPurging(t)
		n.endGroups(1)
		n.put(2, journal.HardState{Term: 1, Commit: 3}, span(1, 3, 1, secret))
		n.j.View(2).SetApplied(3)
		n.j.SaveSpace(true)
		n.settle()
		n.j.SaveSpace(false)
		n.refuseNewFiles()
		n.purgeFor(11 * time.Minute) // the purge has tried to create a spare
		n.j.Checkpointed(2, 1, 3, 1)
		later := span(4, 4, 1, "later")
		n.put(2, journal.HardState{Term: 1, Commit: 4}, later)
		n.j.View(2).SetApplied(4)
		n.crashAt = n.steps + at
		for range 60 {
			n.purgeFor(time.Second)
			if n.j.NoSpace() {
				t.Fatal("the purge has used up a spare")
			}
		}
		if crashed = n.crashed; !crashed && (n.secretIsDurable() || n.j.Stats().Purges != 1) {
			t.Fatalf("secret on the disk %v, %d purges", n.secretIsDurable(), n.j.Stats().Purges)
		}
		n.powerLoss(loseAll)
		n.refuseNewFiles()
		n.open()
		if got := n.all(2); len(got) == 0 || !same(got[len(got)-1], later[0]) {
			t.Fatalf("after step %d, group 2 has the entries %v", at, got)
		}
	}
}

// TestTheWriterTakesASpareThatIsBeingErased checks that the zeros do not overwrite what the journal writes into the
// file, and that the rest of the file is erased later.
func TestTheWriterTakesASpareThatIsBeingErased(t *testing.T) {
	cfg := testConfig()
	cfg.FileBytes, cfg.RetainBytes = 3<<20, 0
	n := newNode(t, 1, cfg, 2)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 700, 1, strings.Repeat(secret, 200)))
	n.settle()
	n.endGroups(1)
	n.settle()
	n.hold = func(op, name string) bool { return op == "write" && strings.Contains(name, "spare-") }
	n.purgeFor(6 * time.Minute)
	if !n.secretIsDurable() {
		t.Fatal("no spare has the secret")
	}
	n.j.Renew(func() {})
	n.purgeFor(time.Second)
	n.hold = nil
	want := span(1, 500, 1, strings.Repeat("x", 4000))
	n.put(2, journal.HardState{Term: 1}, want[:300])
	n.purgeFor(time.Hour)
	n.put(2, journal.HardState{}, want[300:])
	if n.secretIsDurable() {
		t.Error("the secret is still on the disk")
	}
	n.powerLoss(loseAll)
	n.open()
	n.expect(2, want)
}

// TestAPurgeOutlastsAFasterWriter lets the writer need its next file before a spare is erased, again and again.
func TestAPurgeOutlastsAFasterWriter(t *testing.T) {
	cfg := testConfig()
	cfg.FileBytes, cfg.MaxBatchBytes, cfg.Spares, cfg.RetainBytes = 8<<20, 1<<20, 2, 0
	n := newNode(t, 1, cfg, 2)
	n.open()
	n.j.Laggards(4)
	for first := uint64(1); first < 300; first += 10 {
		n.put(1, journal.HardState{Term: 1}, span(first, first+9, 1, strings.Repeat(secret, 5000)))
	}
	n.endGroups(1)
	n.settle()
	if !n.secretIsDurable() {
		t.Fatal("no spare has the secret")
	}
	n.now += 5 * time.Minute
	n.j.ContinuePurge()
	for range 60 {
		n.endGroups()
	}
	if n.secretIsDurable() {
		t.Errorf("the secret is still on the disk: %+v", n.j.Stats())
	}
}
