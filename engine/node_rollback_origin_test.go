package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// identifiedFile is a file whose identity changes when the files of its host are copied.
type identifiedFile struct {
	env.File
	identity uint64
}

func (f identifiedFile) Identity() uint64 { return f.identity }

// restoreFiles puts a copy of the files in the place of the directory, as cp does.
func (h *host) restoreFiles(backup *diskmodel.Backup) {
	h.disk.Restore(backup)
	h.copies++
}

// moveFiles moves the directory of a stopped node to another disk.
func (h *host) moveFiles() { h.restoreFiles(h.disk.Backup()) }

// eachKind runs a test in a static and a managed cluster of three nodes, whose topic "t" has one record.
func eachKind(t *testing.T, test func(t *testing.T, w *world, one, two, three *host)) {
	for kind, managed := range map[string]bool{"static": false, "managed": true} {
		t.Run(kind, func(t *testing.T) {
			var w *world
			if managed {
				w = newManaged(t, 3, nil)
				w.formatAndStart()
				w.active(3)
				w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
			} else {
				w = newWorld(t, 3, nil)
				w.formatAndStart()
			}
			w.produce("t", 0, "one")
			w.sleep(3 * time.Second)
			test(t, w, w.nodes[0], w.nodes[1], w.nodes[2])
		})
	}
}

func TestCopiedFilesFormNoMajorityWithANodeThatWasAway(t *testing.T) {
	eachKind(t, func(t *testing.T, w *world, one, two, three *host) {
		two.crash()
		backup := three.disk.Backup()
		w.produce("t", 0, "two")
		w.sleep(time.Second)
		one.crash()
		three.crash()
		three.restoreFiles(backup)
		two.start()
		for range 3 { // it remembers that it is a copy
			three.restart()
			w.sleep(10 * time.Second)
			if len(two.led())+len(three.led()) > 0 || three.node.Confirmed() {
				t.Fatal("a node without the second record leads, or the copy is confirmed")
			}
		}
		if why := three.node.Readiness().Why(); !strings.Contains(why, "is a copy") {
			t.Errorf("the node says %q", why)
		}
		one.start()
		three.endsAsSnapshot()
		if at := w.produce("t", 0, "three"); at != 2 {
			t.Errorf("the third record is at %d", at)
		}
	})
}

func TestMovedDirectoriesServe(t *testing.T) {
	eachKind(t, func(t *testing.T, w *world, one, _, three *host) {
		for _, h := range w.nodes {
			h.crash()
			h.moveFiles()
			h.start()
		}
		w.produce("t", 0, "two")
		w.sleep(2 * time.Second)
		one.crash()
		three.restart() // it is no copy any more, so it needs only one other node
		if at := w.produce("t", 0, "three"); at != 2 || len(three.fencedGroups()) > 0 {
			t.Errorf("the third record is at %d, and the groups %v are fenced", at, three.fencedGroups())
		}
	})
}

func TestAMovedSingleNodeIsReadyDespiteALogThatDoesNotOpen(t *testing.T) {
	w, g := placedOn(t, 1, nil, 1)
	h := w.nodes[0]
	w.writeSegments(g)
	h.crash()
	h.disk.LoseEnd(h.file(t, "groups/2/", ".log"), 10)
	h.moveFiles()
	h.start()
	w.sleep(5 * time.Second)
	why := h.node.Readiness().Why()
	if state := h.node.Status(g).State; strings.Contains(why, "is a copy") || state != engine.StateRepairing {
		t.Errorf("the node says %q, and its replica is %s", why, state)
	}
}

func TestOnlyNodesThatKnewTheDirectoryConfirmIt(t *testing.T) {
	w := newWorld(t, 2, nil)
	w.formatAndStart()
	w.produce("t", 0, "one")
	one := w.nodes[0]
	two := w.nodes[1]
	want := func(confirmed bool, when string) {
		t.Helper()
		w.sleep(3 * time.Second)
		if one.node.Confirmed() != confirmed {
			t.Errorf("%s, the node is confirmed: %t", when, !confirmed)
		}
	}
	want(true, "after the first start")
	two.crash()
	one.restart()
	want(false, "alone")
	two.start()
	want(true, "with the other node")
	two.crash()
	two.disk.Lose()
	two.disk.Replace()
	if err := two.formatAs(engine.FormatReplace); err != nil {
		t.Fatal(err)
	}
	want(true, "after the other disk was lost")
	one.restart()
	two.start()
	want(false, "after a restart beside a new disk")
}

// TestASnapshotIsRecognizedByHearsay leaves a snapshot alone with a node that has never seen the original further
// ahead, but has met a node that has.
func TestASnapshotIsRecognizedByHearsay(t *testing.T) {
	eachKind(t, func(_ *testing.T, w *world, one, two, three *host) {
		two.crash()
		snapshot := three.disk.Backup()
		w.produce("t", 0, "two")
		w.sleep(time.Second)
		three.crash()
		two.start()
		w.sleep(3 * time.Second)
		one.crash()
		two.restart()
		three.disk.Restore(snapshot)
		three.start()
		three.endsAsSnapshot()
	})
}

// TestHearsayReachesASnapshotThatWasAccepted keeps the snapshot and its only witness from hearing each other.
func TestHearsayReachesASnapshotThatWasAccepted(t *testing.T) {
	eachKind(t, func(_ *testing.T, w *world, one, two, three *host) {
		two.crash()
		snapshot := three.disk.Backup()
		w.produce("t", 0, "two")
		w.sleep(time.Second)
		one.crash()
		three.crash()
		three.disk.Restore(snapshot)
		two.start()
		three.start()
		w.sleep(200 * time.Millisecond)
		w.rewrite = func(from env.NodeID, b []byte) []byte {
			if f, err := wire.Decode(b); err == nil && from != two.id && f.To != two.id {
				return b[:1]
			}
			return b
		}
		one.start()
		three.endsAsSnapshot()
	})
}

// TestASnapshotIsRecognizedByAProcessThatWroteNothing lets the witness meet the original only after a restart in which
// it writes nothing. The snapshot is then started more often than the original.
func TestASnapshotIsRecognizedByAProcessThatWroteNothing(t *testing.T) {
	w, _ := snapshotWorld(t, false)
	one := w.nodes[0]
	two := w.nodes[1]
	three := w.nodes[2]
	two.crash()
	snapshot := three.disk.Backup()
	w.produce("t", 0, "three")
	one.crash()
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return m.Raft != nil })
	three.restart()
	two.start()
	w.sleep(3 * time.Second)
	two.crash()
	three.crash()
	three.disk.Restore(snapshot)
	for range 3 {
		three.restart()
		w.sleep(time.Second)
	}
	two.start()
	three.endsAsSnapshot()
}

func TestASnapshotWithoutItsWitnessIsRecognized(t *testing.T) {
	w, snapshot := snapshotWorld(t, false)
	three := w.nodes[2]
	three.crash()
	three.disk.Restore(snapshot)
	three.disk.LoseEntry("journal.witness")
	three.start()
	three.endsAsSnapshot()
}
