package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// filesOfA returns the files of "a" whose names contain a text, in ascending order.
func (h *host) filesOfA(text string) (names []string) {
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, fmt.Sprintf("groups/%d/", groupOfA)) && strings.Contains(name, text) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		h.w.t.Fatalf("no %s among %q", text, h.disk.Files())
	}
	slices.Sort(names)
	return names
}

func (h *host) losesCheckpointOfA() {
	for _, name := range h.filesOfA("checkpoint-") {
		h.disk.Rot(name, 20, 1)
	}
}

// unreadable returns the offsets of "a" below `end` at which a fetch from this node fails twice.
func (h *host) unreadable(end int64) (offsets []int64) {
	reads := func(offset int64) bool {
		var got *engine.FetchResponse
		h.do(func() {
			r := engine.FetchRequest{Topic: "a", Offset: offset, MaxBytes: 1 << 20, LeaderEpoch: -1}
			h.node.Fetch(r, func(r engine.FetchResponse) { got = &r })
		})
		h.w.until(func() bool { return got != nil }, "answer to a fetch")
		return got.Err == engine.None && len(got.Batches) > 0
	}
	for offset := range end {
		if !reads(offset) {
			if h.w.sleep(time.Second); !reads(offset) {
				offsets = append(offsets, offset)
			}
		}
	}
	return offsets
}

// TestARecoveryKeepsTheSegmentsThatAreLeft damages the files of an only replica. A segment has three records, and the
// newest record is only in the journal.
func TestARecoveryKeepsTheSegmentsThatAreLeft(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(h *host, segments []string)
		lost   []int64
	}{
		"missing":  {func(h *host, s []string) { h.disk.LoseEntry(s[1]) }, []int64{3, 4, 5}},
		"cut off":  {func(h *host, s []string) { h.disk.LoseEnd(s[1], 3000) }, []int64{5}},
		"the last": {func(h *host, s []string) { h.disk.LoseEnd(s[len(s)-1], 1050) }, []int64{recordsInA - 1}},
	} {
		t.Run(name, func(t *testing.T) {
			w := withRecords(t, 3, 3)
			h := w.nodes[2]
			w.writeSegments(groupOfA)
			segments := h.filesOfA(".log")
			w.produce("a", 0, "newest")
			h.crash()
			c.damage(h, segments)
			h.start()
			if r := w.onlyRecovery(); r.Copy.End != recordsInA || len(r.Damaged) != 1 {
				t.Errorf("the plan is %+v", r)
			}
			w.recoverAll()
			end := w.produce("a", 0, "later") + 1
			for range 2 {
				w.sleep(5 * time.Second)
				if got := h.unreadable(end); end != recordsInA+2 || !slices.Equal(got, c.lost) {
					t.Fatalf("the log ends at %d, and lacks %v", end, got)
				}
				w.writeSegments(groupOfA)
				w.restartAll()
			}
			w.move(groupOfA, 1, 3)
			w.waits(`"adapter delete-records a 0 `)
		})
	}
}

func TestARecoveryRebuildsALogWithoutACheckpoint(t *testing.T) {
	w := withRecords(t, 7, 5, 6, 7)
	w.writeSegments(groupOfA)
	last := w.nodes[6]
	w.nodes[4].crash()
	w.nodes[5].crash()
	last.crash()
	last.losesCheckpointOfA()
	last.start()
	w.nodes[4].getsNewDisk()
	w.nodes[5].getsNewDisk()
	if r := w.onlyRecovery(); r.Copy.Node != last.id {
		t.Errorf("the plan is %+v", r)
	}
	w.recoverAll()
	w.inSyncOn(groupOfA, 3)
	w.move(groupOfA, 5)
	w.endsWhole(5)
}

// TestATakeoverRebuildsALogWithoutACheckpoint takes over before and after the node has noticed the damage.
func TestATakeoverRebuildsALogWithoutACheckpoint(t *testing.T) {
	for _, noticed := range []bool{false, true} {
		w := withRecords(t, 3, 1, 2, 3)
		w.writeSegments(groupOfA)
		w.eachOther(nil, (*host).crash)
		last := w.nodes[0]
		last.losesCheckpointOfA()
		if noticed {
			last.start()
			w.sleep(10 * time.Second)
			last.crash()
		}
		sure := errors.New("not sure")
		if r, err := last.takeOver(sure); !errors.Is(err, sure) || !slices.Contains(r.Lacks(), "a/0") {
			t.Fatalf("noticed %v: %+v, %v", noticed, r, err)
		}
		if _, err := last.takeOver(nil); err != nil {
			t.Fatal(err)
		}
		last.start()
		w.sleep(10 * time.Second)
		w.recoverAll()
		w.until(func() bool { return slices.Equal(last.node.Status(groupOfA).ISR, []env.NodeID{1}) }, "a leader")
		if got := len(w.records("a", 0)); got < recordsInA {
			t.Errorf("noticed %v: %d of %d records are left", noticed, got, recordsInA)
		}
	}
}

// TestAReplicaThatNobodyCanReplaceKeepsItsCheckpoint lets the last copy lack a segment. The other nodes have lost their
// disks, or have new replicas that could not copy the segment, and say that it is gone.
func TestAReplicaThatNobodyCanReplaceKeepsItsCheckpoint(t *testing.T) {
	for name, c := range map[string]struct {
		on, movesTo []env.NodeID
		recovered   bool
	}{
		"a new disk":     {on: []env.NodeID{7, 6}},
		"a move":         {on: []env.NodeID{7}, movesTo: []env.NodeID{7, 6}, recovered: true},
		"a move to two":  {on: []env.NodeID{7}, movesTo: []env.NodeID{5, 6}, recovered: true},
		"a new replica":  {on: []env.NodeID{7, 6}, recovered: true},
		"two new copies": {on: []env.NodeID{7, 6, 5}, recovered: true},
		"three to one":   {on: []env.NodeID{7, 6, 5}, movesTo: []env.NodeID{4}, recovered: true},
		"three to two":   {on: []env.NodeID{7, 6, 5}, movesTo: []env.NodeID{7, 4}, recovered: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := withRecords(t, 7, c.on...)
			w.writeSegments(groupOfA)
			last := w.nodes[6]
			segment := last.filesOfA(".log")[1]
			for _, node := range c.on {
				w.nodes[node-1].crash()
			}
			last.disk.LoseEntry(segment)
			for _, node := range c.on[1:] {
				w.nodes[node-1].getsNewDisk()
			}
			last.start()
			if c.recovered { // new replicas then need a snapshot
				w.onlyRecovery()
				w.recoverAll()
			}
			if c.movesTo != nil {
				w.move(groupOfA, c.movesTo...)
			}
			w.sleep(10 * time.Second)
			last.crash()
			last.disk.LoseEntry(segment)
			last.start()
			w.sleep(time.Minute)
			if r := w.onlyRecovery(); r.Copy.Node != last.id || r.Copy.End != recordsInA || len(r.Damaged) != 1 {
				t.Fatalf("the plan is %+v", r)
			}
			w.recoverAll()
			w.sleep(5 * time.Second)
			if got := last.unreadable(recordsInA); !slices.Equal(got, []int64{3, 4, 5}) {
				t.Errorf("the log lacks %v", got)
			}
		})
	}
}

// TestACopyThatAMoveHasLeftBehindKeepsItsCheckpoint recovers a partition on a node that was down while it moved away.
// Damage holds up the move to the target node, and then the copy loses a segment.
func TestACopyThatAMoveHasLeftBehindKeepsItsCheckpoint(t *testing.T) {
	w := withRecords(t, 7, 4, 5, 6)
	w.writeSegments(groupOfA)
	last := w.nodes[5]
	segment := last.filesOfA(".log")[1]
	last.crash()
	w.move(groupOfA, 4)
	w.sleep(5 * time.Second)
	w.settled("a", 4)
	w.nodes[3].getsNewDisk()
	last.rot()
	last.start()
	if err := w.recoverPartition(w.onlyRecovery()); !errors.Is(err, engine.ErrPlanOutdated) {
		t.Fatalf("the recovery has not found the damage: %v", err)
	}
	w.onlyRecovery()
	w.recoverAll()
	w.sleep(10 * time.Second)
	last.crash()
	last.disk.LoseEntry(segment)
	last.start()
	w.sleep(time.Minute)
	if r := w.onlyRecovery(); r.Copy.Node != last.id || r.Copy.End != recordsInA {
		t.Errorf("the plan is %+v", r)
	}
}

// TestAReplicaGivesWayIfTheOthersHaveDeletedWhatItLacks needs no operator, although one of two replicas is no quorum.
func TestAReplicaGivesWayIfTheOthersHaveDeletedWhatItLacks(t *testing.T) {
	for _, on := range [][]env.NodeID{{2, 3}, {1, 2, 3}} {
		w := withRecords(t, 3, on...)
		w.writeSegments(groupOfA)
		h := w.nodes[2]
		first := h.filesOfA(".log")[0]
		for _, node := range on { // the leader accepts it
			one := w.nodes[node-1]
			ask(t, one, func(done func(engine.DeleteRecordsResponse)) {
				one.node.DeleteRecords(engine.DeleteRecordsRequest{Topic: "a", Offset: 6, LeaderEpoch: -1}, done)
			})
		}
		h.crash()
		h.disk.LoseEntry(first)
		for _, node := range on[:len(on)-1] {
			one := w.nodes[node-1]
			one.do(one.node.Replica(groupOfA).CheckpointSoon)
		}
		w.sleep(10 * time.Second)
		if slices.Contains(w.nodes[1].filesOfA(".log"), first) {
			t.Fatalf("on %v: %s was not deleted", on, first)
		}
		old := h.node.Replica(groupOfA).Self()
		h.start()
		w.inSyncOn(groupOfA, len(on))
		w.sleep(30 * time.Second)
		w.inSyncOn(groupOfA, len(on))
		if now := h.node.Replica(groupOfA).Self(); now == old {
			t.Errorf("on %v: replica %d was not replaced", on, old)
		}
	}
}
