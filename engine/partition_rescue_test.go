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
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// recoveryPlan returns the plan that "adapter status" would show.
func (w *world) recoveryPlan() engine.RecoveryPlan {
	var reports []engine.Report
	for _, h := range w.nodes {
		removed := slices.ContainsFunc(w.nodes, func(o *host) bool {
			if !o.loop.Alive() || o.node.Cluster() == nil {
				return false
			}
			n, _ := o.node.Cluster().Node(h.id)
			return n.State == metadata.Gone
		})
		switch {
		case removed:
		case h.loop.Alive():
			reports = append(reports, h.node.Report())
		default:
			reports = append(reports, engine.Report{Node: h.id})
		}
	}
	return engine.PlanRecovery(reports)
}

// onlyRecovery lets the cluster settle, and returns the only step of its plan.
func (w *world) onlyRecovery() engine.Recovery {
	w.t.Helper()
	w.sleep(10 * time.Second)
	plan := w.recoveryPlan()
	if len(plan.Partitions) != 1 || plan.TakeOver != 0 {
		w.t.Fatalf("the plan is %+v", plan)
	}
	return plan.Partitions[0]
}

func (w *world) recoverPartition(r engine.Recovery) (err error) {
	h := w.nodes[r.Copy.Node-1]
	done := false
	h.do(func() {
		h.node.RecoverPartition(r, func(e error) {
			err = e
			done = true
		})
	})
	w.until(func() bool { return done }, "recovery")
	return err
}

func (w *world) recoverAll() {
	w.t.Helper()
	for _, r := range w.recoveryPlan().Partitions {
		if err := w.recoverPartition(r); err != nil {
			w.t.Fatalf("%+v: %v", r, err)
		}
	}
}

func TestOnePartitionIsRecoveredFromItsNewestCopy(t *testing.T) {
	w, g := placedOn(t, 9, nil, 5, 6, 7, 8, 9)
	w.nodes[7].crash()
	w.produce("t", 0, "c")
	w.sleep(time.Second)
	epoch := w.nodes[4].node.Status(g).LeaderEpoch
	for _, h := range w.nodes[4:7] {
		h.getsNewDisk()
	}
	r := w.onlyRecovery()
	if !slices.Equal(r.Awaits, []env.NodeID{8}) || !errors.Is(w.recoverPartition(r), engine.ErrPlanOutdated) {
		t.Fatalf("the recovery does not wait for node 8: %+v", r)
	}
	w.nodes[7].start()
	r = w.onlyRecovery()
	if r.Copy.Node != 9 || r.Copy.End != 3 || r.Topic != "t" {
		t.Fatalf("the plan is %+v", r)
	}
	if err := w.recoverPartition(r); err != nil {
		t.Fatal(err)
	}
	if err := w.recoverPartition(r); !errors.Is(err, engine.ErrPlanOutdated) {
		t.Errorf("the same recovery again: %v", err)
	}
	w.inSyncOn(g, 5)
	w.hasRecords("a", "b", "c")
	if now := w.nodes[8].node.Status(g).LeaderEpoch; now <= epoch {
		t.Errorf("the leader epoch was %d, and is %d", epoch, now)
	}
}

func TestARecoveryRepairsItsCopyFromThoseThatItGivesUp(t *testing.T) {
	w, g := placedOn(t, 9, smallFiles, 5, 6, 7, 8, 9)
	w.writeSegments(g)
	for _, h := range w.nodes[4:7] {
		h.getsNewDisk()
	}
	r := w.onlyRecovery()
	best := w.nodes[r.Copy.Node-1]
	best.disk.Rot(best.file(t, fmt.Sprintf("groups/%d/", g), ".log"), 30, 5)
	if err := w.recoverPartition(r); err != nil {
		t.Fatal(err)
	}
	w.inSyncOn(g, 5)
	w.hasRecords("a", "b")
}

func TestARecoveryAnnouncesDamageThatItFinds(t *testing.T) {
	w, g := placedOn(t, 7, smallFiles, 5, 6, 7)
	w.writeSegments(g)
	w.nodes[4].getsNewDisk()
	w.nodes[5].getsNewDisk()
	r := w.onlyRecovery()
	last := w.nodes[6]
	last.disk.Rot(last.file(t, fmt.Sprintf("groups/%d/", g), ".log"), 30, 5)
	if err := w.recoverPartition(r); !errors.Is(err, engine.ErrPlanOutdated) || last.traced(env.EventTakesOver) > 0 {
		t.Fatalf("a recovery that has announced no damage: %v", err)
	}
	if r = w.onlyRecovery(); len(r.Damaged) != 1 || r.Copy.End != 2 {
		t.Fatalf("the plan is %+v", r)
	}
}

// TestAPartitionWithoutACopyBeginsEmpty does so twice, and then moves the partition. The metadata accepts the end of
// a move only from a later entry than the last time.
func TestAPartitionWithoutACopyBeginsEmpty(t *testing.T) {
	w, g := placedOn(t, 3, nil, 3)
	moveTo := func(node env.NodeID) {
		w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{node}}}})
		w.sleep(time.Second)
		w.settled("t", node)
	}
	epoch := int32(0)
	for range 2 {
		moveTo(2)
		moveTo(3)
		w.nodes[2].getsNewDisk()
		r := w.onlyRecovery()
		if r.Copy.Node != 3 || r.Copy.End != 0 {
			t.Fatalf("the plan is %+v", r)
		}
		w.recoverAll()
		w.produce("t", 0, "new")
		w.hasRecords("new")
		now := w.nodes[2].node.Status(g).LeaderEpoch
		if now <= epoch {
			t.Errorf("the leader epoch was %d, and is %d", epoch, now)
		}
		epoch = now
	}
	moveTo(1)
}

func TestAnOnlyReplicaWithADamagedJournalContinuesFromItsCheckpoint(t *testing.T) {
	w, g := placedOn(t, 3, smallFiles, 3)
	h := w.nodes[2]
	w.writeSegments(g)
	w.produce("t", 0, "c")
	w.sleep(5 * time.Second)
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") {
			h.disk.Rot(name, 600, 1)
			h.disk.LoseEnd(name, 4096)
		}
	}
	h.start()
	if r := w.onlyRecovery(); r.Copy.Replica != 0 || r.Copy.End != 2 {
		t.Fatalf("the plan is %+v", r)
	}
	w.recoverAll()
	w.hasRecords("a", "b")
}

func TestARecoveryMayLosePowerAtAnyStep(t *testing.T) {
	for steps := range uint64(7) {
		w, g := placedOn(t, 7, nil, 5, 6, 7)
		w.nodes[4].getsNewDisk()
		w.nodes[5].getsNewDisk()
		r := w.onlyRecovery()
		h := w.nodes[6]
		h.do(func() { h.node.RecoverPartition(r, func(error) {}) })
		w.until(func() bool { return h.traced(env.EventTakesOver) > 0 }, "takeover")
		writes := h.disk.Stats().Writes
		w.until(func() bool { return h.disk.Stats().Writes >= writes+steps }, "write")
		h.losePower()
		h.start()
		w.sleep(10 * time.Second)
		w.recoverAll()
		w.inSyncOn(g, 3)
		w.hasRecords("a", "b")
	}
}

func TestAStaticPartitionIsRecovered(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	w.sleep(time.Second)
	w.nodes[0].getsNewDisk()
	w.nodes[1].getsNewDisk()
	if r := w.onlyRecovery(); r.Copy.Node != 3 || r.Copy.End != int64(n) {
		t.Fatalf("the plan is %+v", r)
	}
	w.recoverAll()
	w.whole(t)
	w.holds(t, w.fill(t, n, 5))
}

// TestNoRecoveryIsPlannedWhileAMajorityIsLeft asks at every step of an election, of a replacement and of a move.
func TestNoRecoveryIsPlannedWhileAMajorityIsLeft(t *testing.T) {
	w, g := placedOn(t, 4, nil, 1, 2, 3)
	watch := func() {
		for end := w.k.Now() + int64(6*time.Second); w.k.Now() < end; w.sleep(2 * time.Millisecond) {
			plan := w.recoveryPlan()
			if (plan.TakeOver != 0 && plan.Awaits == nil) ||
				slices.ContainsFunc(plan.Partitions, func(r engine.Recovery) bool { return r.Awaits == nil }) {
				t.Fatalf("the plan is %+v", plan)
			}
		}
	}
	w.nodes[0].getsNewDisk()
	watch()
	w.restartAll()
	watch()
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{4}}}})
	watch()
	leader := w.leader()
	leader.do(func() {
		leader.node.Administer(metadata.CreateTopic{Name: "u", Partitions: 4, Factor: 2}, 0,
			func(engine.AdminResponse) {})
	})
	watch()
}

func TestThePlanIsOneTakeoverIfTheMetadataIsLost(t *testing.T) {
	w, _ := placedOn(t, 3, nil, 2, 3)
	w.administer(metadata.CreateTopic{Name: "u", Placement: [][]env.NodeID{{1, 2}}})
	w.nodes[0].crash()
	w.nodes[1].getsNewDisk()
	w.sleep(10 * time.Second)
	if plan := w.recoveryPlan(); plan.TakeOver != 3 || !slices.Equal(plan.Awaits, []env.NodeID{1}) {
		t.Errorf("while node 1 is down, the plan is %+v", plan)
	}
	w.nodes[0].getsNewDisk()
	w.sleep(10 * time.Second)
	plan := w.recoveryPlan()
	if plan.TakeOver != 3 || plan.Awaits != nil || plan.Partitions != nil || !slices.Equal(plan.Lost, []string{"u/0"}) {
		t.Errorf("the plan is %+v", plan)
	}
}
