package engine_test

import (
	"errors"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestANodeFromABackup starts a node from an old copy of its directory. The other nodes know a later
// incarnation of the disk, so the node must end before it takes part in anything. After that, its
// replicas must be able to return with new ids. There are two ways: the disk is formatted again, or
// an operator restarts the node on the old copy until it keeps running. Each start increases the
// incarnation, which is finally later than the one that the other nodes know.
func TestANodeFromABackup(t *testing.T) {
	for _, one := range []struct {
		lives   int // number of processes that ran on the disk after it was copied
		insists bool
	}{{0, false}, {0, true}, {3, false}, {3, true}} {
		lives, insists := one.lives, one.insists
		w := newManaged(t, 3, nil)
		w.formatAndStart()
		w.active(3)
		w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3})
		w.produce("a", 0, "one")
		w.sleep(5 * time.Second)
		one, two, three := w.nodes[0], w.nodes[1], w.nodes[2]
		three.crash()
		backup := three.disk.Backup()
		for range lives {
			three.start()
			w.sleep(5 * time.Second)
			three.crash()
		}
		three.start()
		w.sleep(5 * time.Second)

		two.crash()
		if at := w.produce("a", 0, "two"); at != 1 {
			t.Fatal(at)
		}
		one.crash()
		three.crash()
		three.disk.Restore(backup)
		two.start()
		three.start()
		w.until(func() bool { return three.failed != nil }, "end of the old copy")
		if !errors.Is(three.failed, engine.ErrOutdated) {
			t.Fatal(three.failed)
		}
		three.loop.End()
		if insists {
			for starts := 1; three.failed != nil; starts++ {
				three.crash()
				three.start()
				w.sleep(5 * time.Second)
				if starts > 20 {
					t.Fatal(three.failed)
				}
			}
		} else {
			three.disk.Lose()
			three.disk.Replace()
			if err := three.formatAs(engine.FormatReplace); err != nil {
				t.Fatal(err)
			}
			three.start()
		}
		w.sleep(10 * time.Second)
		if len(two.led()) > 0 {
			t.Fatal("a node without the record leads its partition")
		}
		one.start()
		if at := w.produce("a", 0, "three"); at != 2 {
			t.Errorf("the third record is at %d", at)
		}
	}
}

// TestARolledBackNodeIsKilledWhileItEnds kills a rolled-back node after each of its disk operations in turn, and
// starts it again. The only other node that runs lacks a record, and knows the later incarnation only from the
// metadata.
// The two must not elect a leader.
func TestARolledBackNodeIsKilledWhileItEnds(t *testing.T) {
	shorttest.Skip(t)
	for n, ended := 1, false; !ended; n++ {
		w := newManaged(t, 3, nil)
		w.formatAndStart()
		w.active(3)
		w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3})
		w.produce("a", 0, "one")
		w.sleep(time.Second)
		one, two, three := w.nodes[0], w.nodes[1], w.nodes[2]
		three.crash()
		backup := three.disk.Backup()
		for range 5 { // a restart of the copy must not reach the last incarnation
			three.crash()
			three.start()
			w.sleep(2 * time.Second)
		}
		two.crash()
		w.produce("a", 0, "two")
		one.crash()
		three.crash()
		three.disk.Restore(backup)

		two.start()
		w.sleep(time.Second)
		three.start()
		w.until(func() bool { return len(three.fencedGroups()) > 0 }, "fences of the old copy")
		left := n
		three.disk.Observe(func(diskmodel.Step) {
			if left--; left == 0 {
				three.disk.Crash()
			}
		})
		w.until(func() bool { return left <= 0 || three.failed != nil }, "end of the old copy")
		ended = three.failed != nil
		three.disk.Observe(nil)
		three.crash()
		three.start()
		w.sleep(10 * time.Second)
		if len(two.led())+len(three.led()) > 0 {
			t.Fatalf("killed after operation %d: a node without the record leads its partition", n)
		}
	}
}

// TestANodeThatWasGivenUpKeepsItsRecords lets a node learn that the cluster has continued without it. The operator
// recovers this node instead, and the first attempt is interrupted before it has made any checkpoint.
func TestANodeThatWasGivenUpKeepsItsRecords(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3})
	w.produce("a", 0, "kept")
	w.sleep(2 * time.Second)
	for _, h := range w.nodes {
		h.crash()
	}
	wrong := w.nodes[0]
	right := w.nodes[1]
	if _, err := wrong.takeOver(nil); err != nil {
		t.Fatal(err)
	}
	wrong.start()
	right.start()
	w.until(func() bool { return errors.Is(right.failed, engine.ErrOutdated) }, "a node that finds itself outdated")
	wrong.crash()
	right.crash()

	e := right.env()
	var stop func()
	right.do(func() {
		stop = engine.TakeOver(e, w.config(right.id), func(engine.Remains) error { return nil },
			func(_ engine.Remains, err error) { t.Errorf("the recovery has ended early: %v", err) })
	})
	w.sleep(replica.TakeOverPause / 2)
	stop()
	right.crash()

	remains, err := right.takeOver(nil)
	if err != nil || len(remains.Copies) != 2 || remains.Copies[1].End != 1 {
		t.Fatalf("there is %+v, %v", remains.Copies, err)
	}
	right.start()
	if got := w.records("a", 0); len(got) == 0 || got[0] != "kept" {
		t.Errorf("what is left: %q", got)
	}
}
