package engine_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// snapshotWorld returns three nodes with one record in the topic "t", and a snapshot of the third node. The
// second node has seen the third one write another record.
func snapshotWorld(t *testing.T, managed bool) (*world, *diskmodel.Backup) {
	t.Helper()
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
	snapshot := w.nodes[2].disk.Backup()
	w.produce("t", 0, "two")
	w.sleep(2500 * time.Millisecond) // followers hear of each other with their announcements
	return w, snapshot
}

func (h *host) restart() {
	h.crash()
	h.start()
}

func (h *host) endsAsSnapshot() {
	h.w.t.Helper()
	h.w.until(func() bool { return h.failed != nil }, "end of the node on the snapshot")
	if !errors.Is(h.failed, engine.ErrOutdated) || !strings.Contains(h.failed.Error(), "has seen its journal further ahead") {
		h.w.t.Fatal(h.failed)
	}
}

func TestASnapshotIsRecognized(t *testing.T) {
	witnesses := map[string]func(*host){
		"runs":    func(*host) {},
		"crashes": (*host).restart,
		"loses its power": func(h *host) {
			h.w.sleep(1200 * time.Millisecond)
			h.crash()
			h.disk.PowerLoss(diskmodel.LoseAll)
			h.start()
		},
		"stops": func(h *host) {
			stopped := false
			h.do(func() { h.node.Stop(func(error) { stopped = true }) })
			h.w.until(func() bool { return stopped }, "stop")
			h.crash()
			h.disk.PowerLoss(diskmodel.LoseAll)
			h.start()
		},
	}
	for name, meanwhile := range witnesses {
		for kind, managed := range map[string]bool{"static": false, "managed": true} {
			t.Run(kind+", the witness "+name, func(t *testing.T) {
				w, snapshot := snapshotWorld(t, managed)
				one, two, three := w.nodes[0], w.nodes[1], w.nodes[2]
				one.crash()
				three.crash()
				meanwhile(two)
				three.disk.Restore(snapshot)
				three.start()
				three.endsAsSnapshot()
				// Started again, the node asks for fresh replica ids, for which the group needs the first node.
				three.restart()
				w.sleep(5 * time.Second)
				if three.failed != nil || len(two.led())+len(three.led()) > 0 {
					t.Fatalf("the replicas of the snapshot take part, or its node fails: %v", three.failed)
				}
				one.start()
				w.until(func() bool { return len(three.fencedGroups()) == 0 }, "replacement of the replicas")
				if at := w.produce("t", 0, "three"); at != 2 {
					t.Errorf("the third record is at %d", at)
				}
			})
		}
	}
}

// TestASnapshotCannotOutrunItsWitness lets the snapshot restart and write with a node that knows no better, until its
// incarnation and its position are far above those that the witness knows.
func TestASnapshotCannotOutrunItsWitness(t *testing.T) {
	w, snapshot := snapshotWorld(t, false)
	one, two, three := w.nodes[0], w.nodes[1], w.nodes[2]
	three.restart()
	w.produce("t", 0, "three")
	w.sleep(3 * time.Second)
	for _, h := range w.nodes {
		h.crash()
	}
	one.disk.LoseEntry("journal.peers-0")
	one.disk.LoseEntry("journal.peers-1")
	three.disk.Restore(snapshot)
	for range 40 { // more starts than the history has room for, but they write nothing
		three.start()
		w.until(func() bool { return three.ready > 0 }, "start")
		three.crash()
	}
	one.start()
	for range 5 {
		three.start()
		w.produce("t", 0, "more")
		w.sleep(time.Second)
		three.crash()
	}
	two.start()
	three.start()
	three.endsAsSnapshot()
}

func TestAProcessThatWentBackEnds(t *testing.T) {
	w, _ := snapshotWorld(t, false)
	w.rewrite = func(from env.NodeID, b []byte) []byte {
		f, err := wire.Decode(b)
		if err != nil || from != 2 || f.To != 3 {
			return b
		}
		f.Stamp.SeenPosition += 1 << 32
		return wire.AppendFrame(nil, &f)
	}
	w.nodes[2].endsAsSnapshot()
}

func TestFramesCarryTheHistoryOnlyUntilItIsAccepted(t *testing.T) {
	w, _ := snapshotWorld(t, false)
	frames := 0
	w.watch = func(from, to env.NodeID, _ env.Lane, b []byte) {
		frames++
		if f, _ := wire.Decode(b); f.Stamp.Position == 0 || f.Stamp.History != nil {
			t.Errorf("from %d to %d: %+v", from, to, f.Stamp)
		}
	}
	if w.sleep(3 * time.Second); frames == 0 {
		t.Error("no frames")
	}
}

// After its restart, the witness hears a later process of the third node, but never gets that one's history, and has
// no durable mark of it.
func TestARollbackIsRecognizedByFramesWithoutAHistory(t *testing.T) {
	w, _ := snapshotWorld(t, false)
	two := w.nodes[1]
	three := w.nodes[2]
	w.nodes[0].crash()
	three.crash()
	w.sleep(2 * time.Second)
	old := three.disk.Backup()
	marksLost := two.disk.Backup()
	// The nodes only greet each other, so the journal of the witness stays as it is.
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return m.Raft != nil })
	three.start()
	w.sleep(time.Second)
	two.crash()
	two.disk.Restore(marksLost)
	w.rewrite = func(from env.NodeID, b []byte) []byte { // as if the third node did not learn of the restart
		f, err := wire.Decode(b)
		if err != nil || from == two.id {
			return b[:1]
		}
		f.Stamp.History = nil
		return wire.AppendFrame(nil, &f)
	}
	two.start()
	w.sleep(2 * time.Second)
	three.crash()
	w.rewrite = nil
	three.disk.Restore(old)
	three.start()
	w.sleep(2 * time.Second)
	if !errors.Is(three.failed, engine.ErrOutdated) || two.failed != nil {
		t.Errorf("the old copy has ended with %v, and the witness with %v", three.failed, two.failed)
	}
}
