package engine_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// placedOn returns a managed cluster with the partition t/0 on the given nodes, which has the records "a" and "b".
func placedOn(t *testing.T, nodes int, tune func(*engine.Config), on ...env.NodeID) (*world, env.GroupID) {
	t.Helper()
	w := newManaged(t, nodes, tune)
	w.formatAndStart()
	w.active(nodes)
	w.administer(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{on}})
	w.produce("t", 0, "a")
	w.produce("t", 0, "b")
	w.sleep(time.Second)
	return w, w.nodes[0].statusOf("t", 0).Group
}

// getsNewDisk ends the process, and starts the node on an empty disk.
func (h *host) getsNewDisk() {
	h.w.t.Helper()
	if h.loop.Alive() {
		h.crash()
	}
	h.disk.Lose()
	h.disk.Replace()
	if err := h.formatAs(engine.FormatReplace); err != nil {
		h.w.t.Fatal(err)
	}
	h.start()
}

// inSyncOn waits until t/0 has a leader with that many replicas in sync.
func (w *world) inSyncOn(g env.GroupID, count int) {
	w.t.Helper()
	w.until(func() bool {
		return slices.ContainsFunc(w.nodes, func(h *host) bool {
			return h.loop.Alive() && h.node.Ready() && h.node.Status(g).Leader == h.id &&
				len(h.node.Status(g).ISR) == count
		})
	}, fmt.Sprintf("%d replicas in sync", count))
}

// writeSegments lets all replicas of a group make a checkpoint.
func (w *world) writeSegments(g env.GroupID) {
	for _, h := range w.nodes {
		if r := h.node.Replica(g); r != nil {
			h.do(r.CheckpointSoon)
		}
	}
	w.sleep(time.Second)
}

func (w *world) hasRecords(want ...string) {
	w.t.Helper()
	if got := w.records("t", 0); !slices.Equal(got, append(want, "end")) {
		w.t.Errorf("the records are %q, want %q and the last one", got, want)
	}
	for _, h := range w.nodes {
		if h.loop.Alive() && (h.failed != nil || h.node.Check() != nil) {
			w.t.Errorf("node %d: %v, %v", h.id, h.failed, h.node.Check())
		}
	}
}

func TestTheSurvivorOfTwoGoesOn(t *testing.T) {
	for _, tune := range []func(*engine.Config){nil, quiescing} {
		for lost := range 2 { // first the leader, then the follower
			w, g := placedOn(t, 3, tune, 1, 2)
			w.sleep(10 * time.Second)
			w.nodes[lost].getsNewDisk()
			w.until(func() bool { return w.nodes[1-lost].traced(env.EventSurvives) > 0 }, "survivor")
			w.inSyncOn(g, 2)
			w.hasRecords("a", "b")
			if n := replica.Takeovers(w.nodes[1-lost].node.Status(g).Applied); n != 0 {
				t.Errorf("nothing was lost, but the partition counts %d takeovers", n)
			}

			w.nodes[1-lost].getsNewDisk() // now only the new replica is left
			w.until(func() bool { return w.nodes[lost].traced(env.EventSurvives) > 0 }, "second survivor")
			w.inSyncOn(g, 2)
			w.hasRecords("a", "b", "end")
		}
	}
}

func TestTheSurvivorOfAStaticClusterGoesOn(t *testing.T) {
	w := newWorld(t, 2, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	follower(w).getsNewDisk()
	w.until(func() bool {
		return w.nodes[0].traced(env.EventSurvives)+w.nodes[1].traced(env.EventSurvives) > 0
	}, "survivor")
	w.whole(t)
	w.holds(t, w.fill(t, n, 5))
}

func TestTheSurvivorWaitsUntilTheOtherNodeIsRemoved(t *testing.T) {
	w, g := placedOn(t, 3, nil, 2, 1)
	w.nodes[1].crash()
	w.sleep(30 * time.Second)
	if w.nodes[0].traced(env.EventSurvives) > 0 {
		t.Fatal("node 1 goes on alone although node 2 is only down")
	}
	w.administer(metadata.RemoveNode{Node: 2, Force: true})
	w.inSyncOn(g, 2) // with node 3
	w.hasRecords("a", "b")
}

// TestTheSurvivorKeepsWhatItDoesNotKnowToBeCommitted loses the leader at the moment at which it acknowledges a record.
func TestTheSurvivorKeepsWhatItDoesNotKnowToBeCommitted(t *testing.T) {
	w, g := placedOn(t, 3, nil, 1, 2)
	leader := w.nodes[0]
	survivor := w.nodes[1]
	if r := leader.produceAt("t", 0, "c"); r.Err != engine.None {
		t.Fatal(r.Err)
	}
	leader.crash()
	if end := survivor.node.Status(g).HighWatermark; end != 2 {
		t.Fatalf("the follower knows that the log ends at %d", end)
	}
	leader.getsNewDisk()
	w.inSyncOn(g, 2)
	w.hasRecords("a", "b", "c")
}

func TestTheSurvivorMayLosePowerAtAnyStep(t *testing.T) {
	for steps := 0; steps < 60; steps += 4 {
		w, g := placedOn(t, 3, nil, 1, 2)
		survivor := w.nodes[1]
		w.nodes[0].getsNewDisk()
		w.until(func() bool { return survivor.traced(env.EventSurvives) > 0 }, "survivor")
		for range steps {
			w.k.Step()
		}
		survivor.losePower()
		survivor.start()
		w.until(func() bool { return survivor.node.Ready() }, "start")
		w.inSyncOn(g, 2)
		w.hasRecords("a", "b")
	}
}

func TestADamagedSurvivorDoesNotGoOn(t *testing.T) {
	w, g := placedOn(t, 3, smallFiles, 1, 2)
	survivor := w.nodes[1]
	w.writeSegments(g)
	survivor.disk.Rot(survivor.file(t, fmt.Sprintf("groups/%d/", g), ".log"), 30, 5)
	w.nodes[0].getsNewDisk()
	w.sleep(20 * time.Second)
	if survivor.traced(env.EventSurvives) > 0 || len(survivor.node.Status(g).Damaged) == 0 {
		t.Errorf("the survivor has not found the damage, or goes on: %+v", survivor.node.Status(g))
	}
}

// TestTheSurvivorNeedsNoOldEntryOfItsJournal damages entries that are applied, but in no checkpoint yet.
func TestTheSurvivorNeedsNoOldEntryOfItsJournal(t *testing.T) {
	w, g := placedOn(t, 3, func(c *engine.Config) { c.ScrubBytes = 0 }, 1, 2)
	survivor := w.nodes[1]
	w.produce("t", 0, "precious")
	w.produce("t", 0, "d")
	w.sleep(5 * time.Second)
	survivor.rotInJournal("precious")
	w.nodes[0].getsNewDisk()
	w.until(func() bool { return survivor.traced(env.EventSurvives) > 0 }, "survivor")
	w.inSyncOn(g, 2)
	w.hasRecords("a", "b", "precious", "d")
}

func TestARolledBackSurvivorDoesNotGoOn(t *testing.T) {
	w, _ := placedOn(t, 3, nil, 1, 2)
	survivor := w.nodes[1]
	witness := w.nodes[2]
	backup := survivor.disk.Backup()
	w.produce("t", 0, "c")
	w.sleep(3 * time.Second)
	witness.crash()
	survivor.crash()
	survivor.disk.Restore(backup)
	survivor.start()
	w.nodes[0].getsNewDisk()
	w.sleep(20 * time.Second)
	witness.start()
	w.sleep(20 * time.Second)
	if survivor.traced(env.EventSurvives) > 0 {
		t.Error("a copy that lacks an acknowledged record goes on")
	}
}

func TestARolledBackNodeIsNotConfirmedByTheNewDisk(t *testing.T) {
	w, _ := placedOn(t, 2, nil, 1, 2)
	survivor := w.nodes[0]
	backup := survivor.disk.Backup()
	w.produce("t", 0, "c")
	w.nodes[1].crash()
	survivor.crash()
	survivor.disk.Restore(backup)
	w.nodes[1].getsNewDisk()
	survivor.start()
	w.sleep(20 * time.Second)
	if survivor.traced(env.EventSurvives) > 0 {
		t.Error("a copy that lacks an acknowledged record goes on")
	}
}

// TestASurvivorThatWasJustPromotedDoesNotGoOn cuts node 2 off when it learns that it has a vote. Its leader may have
// committed further entries alone before it applied the promotion.
func TestASurvivorThatWasJustPromotedDoesNotGoOn(t *testing.T) {
	w, g := placedOn(t, 3, nil, 1)
	survivor := w.nodes[1]
	w.dropEntries(g, func(e *raftpb.Entry) bool {
		return e.GetType() == raftpb.EntryNormal && len(w.nodes[0].node.Replica(g).Membership().Members) == 2 &&
			!w.nodes[0].node.Replica(g).Membership().Members[1].Learner
	})
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{1, 2}}}})
	w.until(func() bool {
		s := survivor.node.Status(g)
		return s.State == engine.StateServing && s.Applied > 0 && !s.Learner
	}, "promotion")
	w.nodes[0].getsNewDisk()
	w.sleep(20 * time.Second)
	if survivor.traced(env.EventSurvives) > 0 {
		t.Error("a replica that has never been in sync goes on")
	}
	w.rewrite = nil
	w.recoverAll()
	w.inSyncOn(g, 2)
	w.hasRecords("a", "b")
}

// TestASurvivorWithAChangeThatIsNotAppliedDoesNotGoOn loses the leader just after it has promoted a third replica.
// Those two could have committed entries without the survivor.
func TestASurvivorWithAChangeThatIsNotAppliedDoesNotGoOn(t *testing.T) {
	w, g := placedOn(t, 5, nil, 1, 2)
	leader := w.nodes[0]
	survivor := w.nodes[1]
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{1, 2, 3}}}})
	promoted := func() bool {
		members := leader.node.Replica(g).Membership().Members
		return len(members) == 3 && !members[2].Learner
	}
	w.rewrite = func(from env.NodeID, frame []byte) []byte {
		if from == leader.id && promoted() {
			return nil
		}
		return frame
	}
	w.until(promoted, "promotion")
	leader.crash()
	w.rewrite = nil
	w.nodes[2].getsNewDisk()
	if members := survivor.node.Replica(g).Membership().Members; !members[2].Learner {
		t.Fatal("the survivor knows of the promotion")
	}
	leader.getsNewDisk()
	w.sleep(20 * time.Second)
	if survivor.traced(env.EventSurvives) > 0 {
		t.Error("the survivor goes on")
	}
	w.recoverAll()
	w.inSyncOn(g, 3)
	w.hasRecords("a", "b")
}

// dropEntries removes from the appends of a group the first entry for which `drops` is true, and all later ones.
func (w *world) dropEntries(g env.GroupID, drops func(*raftpb.Entry) bool) {
	w.rewrite = func(_ env.NodeID, b []byte) []byte {
		frame, err := wire.Decode(b)
		if err != nil {
			return b
		}
		for _, m := range frame.Messages {
			if m.Group != g {
				continue
			}
			if at := slices.IndexFunc(m.Raft.GetEntries(), drops); at >= 0 {
				m.Raft.Entries = m.Raft.Entries[:at]
			}
		}
		return wire.AppendFrame(nil, &frame)
	}
}
