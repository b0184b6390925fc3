package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

const (
	groupOfA   = 2
	recordsInA = 40
)

// withRecords returns a cluster without a scrub. Its topic "a" has several segments on the given nodes.
func withRecords(t *testing.T, nodes int, on ...env.NodeID) *world {
	w := newManaged(t, nodes, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes = 256 << 10
		c.Journal.MaxBatchBytes = 128 << 10
		c.Journal.RetainBytes = 0
	})
	w.formatAndStart()
	w.active(nodes)
	small := []metadata.Setting{{Key: metadata.SegmentBytes, Value: 4 << 10}, {Key: metadata.MinISR, Value: 1}}
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{on}, Configs: small})
	for range recordsInA {
		w.produce("a", 0, strings.Repeat("x", 1000))
	}
	w.sleep(2 * time.Second)
	return w
}

// rot flips a bit in a record of the first segment of "a".
func (h *host) rot() {
	name := h.file(h.w.t.(*testing.T), fmt.Sprintf("groups/%d/", groupOfA), ".log")
	if !h.disk.Rot(name, 700, 5) {
		h.w.t.Fatal(h.disk.Files())
	}
}

// endsWhole waits until only the given nodes have "a". After a restart, they must have all its records.
func (w *world) endsWhole(on ...env.NodeID) {
	w.t.Helper()
	w.settled("a", on...)
	w.sleep(5 * time.Second)
	w.restartAll()
	if got := len(w.records("a", 0)); got < recordsInA {
		w.t.Errorf("%d of %d records are left", got, recordsInA)
	}
}

// waits waits until the leader of "a" says what its move waits for. The move must not end by itself.
func (w *world) waits(text string) {
	w.t.Helper()
	w.sleep(20 * time.Second)
	leader := w.leaderOf(groupOfA).node
	got := leader.Metadata([]string{"a"}).Partitions[0].MoveWaits
	if !strings.Contains(got, text) || leader.Cluster().MovingCount() != 1 {
		w.t.Fatalf("%d partitions move, and wait for %q; want %q", leader.Cluster().MovingCount(), got, text)
	}
}

func TestAMoveRepairsTheCopyThatStays(t *testing.T) {
	for name, stays := range map[string]env.NodeID{"the leader": 2, "a follower": 1} {
		t.Run(name, func(t *testing.T) {
			w := withRecords(t, 3, 2, 1, 3)
			w.nodes[stays-1].rot()
			w.move(groupOfA, stays)
			w.endsWhole(stays)
		})
	}
}

func TestAMoveRepairsCopiesThatHaveTheSameDamage(t *testing.T) {
	w := withRecords(t, 3, 3, 1, 2)
	w.nodes[0].rot()
	w.nodes[1].rot()
	w.move(groupOfA, 1, 2)
	w.endsWhole(1, 2)
}

func TestASecondMoveVerifiesAgain(t *testing.T) {
	w := withRecords(t, 3, 1, 2, 3)
	w.move(groupOfA, 1)
	w.settled("a", 1)
	w.move(groupOfA, 1, 2)
	w.until(func() bool { return len(w.nodes[0].node.Status(groupOfA).ISR) == 2 }, "second copy")
	w.settled("a", 1, 2)
	w.nodes[0].rot()
	w.move(groupOfA, 1)
	w.endsWhole(1)
}

func TestACancelledMoveRepairsTheCopyThatStays(t *testing.T) {
	w := withRecords(t, 3, 1)
	w.nodes[2].crash() // so that node 2 remains a learner
	w.move(groupOfA, 1, 2, 3)
	w.sleep(10 * time.Second)
	w.nodes[0].rot()
	w.administer(metadata.CancelReassign{Groups: []env.GroupID{groupOfA}})
	w.sleep(10 * time.Second)
	w.nodes[2].start()
	w.endsWhole(1)
}

// The new replica has got a good copy, and its disk damages it before the old replica leaves.
func TestADrainVerifiesTheNewReplica(t *testing.T) {
	w := withRecords(t, 3, 1)
	w.administer(metadata.DrainNode{Node: 1})
	var next *host
	w.until(func() bool {
		for _, h := range w.nodes[1:] {
			if h.loop.Alive() && h.node.Status(groupOfA).HighWatermark == recordsInA {
				next = h
			}
		}
		return next != nil
	}, "new replica")
	w.sleep(100 * time.Millisecond)
	next.rot()
	w.endsWhole(next.id)
}

func TestANewLeaderVerifiesAgain(t *testing.T) {
	w := withRecords(t, 3, 2, 1, 3)
	w.rewrite = func(_ env.NodeID, b []byte) []byte { // the first leader never gets the answer
		frame, _ := wire.Decode(b)
		if slices.ContainsFunc(frame.Messages, carries[*wire.Verified]) {
			return nil
		}
		return b
	}
	w.move(groupOfA, 1)
	w.waits("node 1 verifies its copy")
	w.leaderOf(groupOfA).crash()
	w.nodes[0].rot()
	w.rewrite = nil
	w.sleep(10 * time.Second)
	w.nodes[1].start()
	w.endsWhole(1)
}

func TestAMoveToOneReplicaVerifiesItsJournal(t *testing.T) {
	w := withRecords(t, 3, 2, 1, 3)
	h := w.nodes[0]
	w.produce("a", 0, "only in the journal")
	w.sleep(2 * time.Second)
	flipping{world: w, t: t, value: "only in the journal"}.flipInFile(h, "journal/j-")
	w.move(groupOfA, 1)
	w.settled("a", 1)
	if h.traced(env.EventDamaged) == 0 {
		t.Error("the move has ended, and the damage was not found")
	}
	w.endsWhole(1)
}

func TestAMoveWaitsForTheNodeWithTheGoodCopy(t *testing.T) {
	w := withRecords(t, 3, 1, 2, 3)
	w.nodes[2].crash()
	w.nodes[0].rot()
	w.nodes[1].rot()
	w.move(groupOfA, 1, 2)
	w.waits("no node that answers can repair them")
	w.nodes[2].start()
	w.endsWhole(1, 2)
}

func TestAMoveWithoutAGoodCopySaysSo(t *testing.T) {
	shorttest.Skip(t)
	for name, c := range map[string]struct{ from, to []env.NodeID }{
		"to fewer nodes":  {[]env.NodeID{1, 2}, []env.NodeID{2}},
		"to another node": {[]env.NodeID{1}, []env.NodeID{3}},
	} {
		t.Run(name, func(t *testing.T) {
			w := withRecords(t, 3, c.from...)
			for range 600 { // the journal forgets the first records, so a new replica needs the files
				w.produce("a", 0, strings.Repeat("x", 1000))
			}
			for _, node := range c.from {
				w.nodes[node-1].rot()
			}
			w.move(groupOfA, c.to...)
			w.waits("adapter delete-records")
			w.administer(metadata.CancelReassign{Groups: []env.GroupID{groupOfA}})
			w.settled("a", c.from...)

			w.move(groupOfA, c.to...)
			w.waits("adapter delete-records")
			h := w.leaderOf(groupOfA)
			h.do(func() {
				all := engine.DeleteRecordsRequest{Topic: "a", Offset: recordsInA / 2, LeaderEpoch: -1}
				h.node.DeleteRecords(all, func(engine.DeleteRecordsResponse) {})
			})
			w.settled("a", c.to...)
		})
	}
}

func TestAMoveWaitsUntilTheNodeThatStaysIsUpgraded(t *testing.T) {
	w := withRecords(t, 3, 2, 1, 3)
	old := w.nodes[2]
	if w.leader() == old {
		old = w.nodes[0]
	}
	old.crash()
	old.rot()
	w.sleep(10 * time.Second)
	w.move(groupOfA, old.id) // the controller cannot know the version of a node that is down
	w.withoutFeature(old.id, announce.RevisedCommands)
	old.start()
	w.waits("has an earlier version")
	old.crash()
	w.rewrite = nil
	old.start()
	w.endsWhole(old.id)
}

func TestNoMoveToFewerReplicasBeginsWhileAnOldNodeCouldLead(t *testing.T) {
	w, old := withOldNode(t, announce.RevisedCommands)
	created := w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3}).(metadata.TopicCreated)
	single := w.administer(metadata.CreateTopic{Name: "b", Placement: [][]env.NodeID{{old.id}}}).(metadata.TopicCreated)
	refuses := func(c metadata.Command) {
		t.Helper()
		if r := w.try(c); r.Err == engine.None || !strings.Contains(r.Text, "upgrade it first") {
			t.Errorf("the answer to %+v is %+v", c, r)
		}
	}
	fewer := metadata.Reassign{Moves: []metadata.Move{{Group: created.First, Nodes: []env.NodeID{old.id}}}}
	refuses(fewer)
	old.crash() // it may come back at any time
	w.sleep(10 * time.Second)
	refuses(fewer)
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: single.First, Nodes: []env.NodeID{1, 2, 3}}}})
	refuses(metadata.CancelReassign{Groups: []env.GroupID{single.First}})
}

// TestANewQuestionJoinsAVerification gives each question to a slow node another id, as if from a new leader.
func TestANewQuestionJoinsAVerification(t *testing.T) {
	w, g := placedOn(t, 3, nil, 1, 2)
	var asked, sent uint64
	w.rewrite = func(_ env.NodeID, b []byte) []byte {
		frame, err := wire.Decode(b)
		if err != nil {
			return b
		}
		for _, m := range frame.Messages {
			switch o := m.Control.(type) {
			case *wire.Verify:
				asked = o.ID
				sent++
				o.ID = sent
			case *wire.Verified:
				o.ID = asked
			}
		}
		return wire.AppendFrame(nil, &frame)
	}
	w.nodes[1].disk.SetSlow(100 * time.Millisecond)
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{2}}}})
	w.sleep(time.Second)
	w.settled("t", 2)
	if sent < 2 {
		t.Errorf("the pass has ended after %d questions", sent)
	}
}

// TestDamagedPartitionsHoldUpNoOtherMove moves more damaged partitions to a node than it fetches snapshots at a time.
// The healthy partition has the highest group, so its offer always arrives after theirs.
func TestDamagedPartitionsHoldUpNoOtherMove(t *testing.T) {
	w, first := placedOn(t, 3, smallFiles, 1, 2)
	healthy := first + 3
	h := w.nodes[0]
	w.administer(metadata.CreateTopic{Name: "more", Placement: [][]env.NodeID{{1, 2}, {1, 2}, {1, 2}}})
	for number := range int32(3) {
		w.produce("more", number, "record")
	}
	var moves []metadata.Move
	for g := first; g <= healthy; g++ {
		w.writeSegments(g)
		moves = append(moves, metadata.Move{Group: g, Nodes: []env.NodeID{1, 4}})
	}
	for _, one := range w.nodes {
		one.crash()
	}
	if _, err := h.takeOver(nil); err != nil { // it drops the entries of shared groups, so they need snapshots
		t.Fatal(err)
	}
	for _, m := range moves[:3] {
		h.disk.Rot(h.file(t, fmt.Sprintf("groups/%d/", m.Group), ".log"), 65, 5)
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "start")
	w.join()
	w.active(2)
	w.administer(metadata.Reassign{Moves: moves[:3]})
	w.sleep(5 * time.Second)
	if w.nodes[3].traced(env.EventSnapshotFailed) == 0 {
		t.Fatal("no snapshot has failed")
	}
	w.administer(metadata.Reassign{Moves: moves[3:]})
	w.inSyncOn(healthy, 2)
}
