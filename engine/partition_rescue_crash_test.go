package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// interruptRecovery ends the process at the k-th change of its disk during the only recovery, and starts it again. It
// reports whether the recovery has ended before that.
func (h *host) interruptRecovery(k int, powerLoss bool) (ended bool) {
	r := h.w.onlyRecovery()
	reads := []diskmodel.StepKind{diskmodel.StepRead, diskmodel.StepSize, diskmodel.StepList, diskmodel.StepOpen}
	h.disk.Observe(func(s diskmodel.Step) {
		if s.Made || !slices.Contains(reads, s.Kind) {
			if k--; k == 0 {
				h.crash()
			}
		}
	})
	h.do(func() {
		h.node.RecoverPartition(r, func(err error) {
			if ended = true; err != nil {
				h.w.t.Errorf("recovery: %v", err)
			}
		})
	})
	h.w.until(func() bool { return ended || !h.loop.Alive() }, "recovery")
	h.disk.Observe(nil)
	if h.loop.Alive() {
		h.crash()
	}
	if powerLoss {
		h.disk.PowerLoss(diskmodel.LoseAll)
	}
	h.start()
	return ended
}

// TestAnInterruptedRecoveryIsRepeated damages the only replica, whose last segment has the offsets 3 and 4.
func TestAnInterruptedRecoveryIsRepeated(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(h *host, segments []string)
		end    int64
		lost   []int64
	}{
		"missing": {func(h *host, s []string) { h.disk.LoseEntry(s[0]) }, 5, []int64{0, 1, 2}},
		"active":  {func(h *host, s []string) { h.disk.LoseEntry(s[1]) }, 5, []int64{3, 4}},
		"rebuilt": {func(h *host, s []string) {
			h.losesCheckpointOfA()
			h.disk.Rot(s[1], 2000, 1)
		}, 4, nil},
	} {
		for _, powerLoss := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, power loss %v", name, powerLoss), func(t *testing.T) {
				ended := false
				for k := 1; !ended; k++ {
					h := withFiveRecords(t, metadata.CreateTopic{})
					c.damage(h, h.filesOfA(".log"))
					h.start()
					ended = h.interruptRecovery(k, powerLoss)
					h.w.sleep(10 * time.Second)
					h.w.recoverAll()
					if end, lost := h.continues(); end != c.end || !slices.Equal(lost, c.lost) {
						t.Fatalf("operation %d: the log continues at %d, and lacks %v", k, end, lost)
					}
				}
			})
		}
	}
}

// TestARecoveryIsRepeatedAfterAReadError lets it fail twice, because a replica is opened again only after the first
// such error. Then the error passes, or the operator moves the file away.
func TestARecoveryIsRepeatedAfterAReadError(t *testing.T) {
	for lasts, want := range map[bool]int64{false: 5, true: 3} {
		h := withFiveRecords(t, metadata.CreateTopic{})
		last := h.filesOfA(".log")[1]
		h.losesCheckpointOfA()
		h.start()
		h.disk.FailReads(last, 0, 1)
		for range 2 {
			err := h.w.recoverPartition(h.w.onlyRecovery())
			if !errors.Is(err, wal.ErrUnread) || !strings.Contains(err.Error(), last) {
				t.Fatalf("recovery: %v", err)
			}
		}
		if lasts {
			h.disk.LoseEntry(last)
		} else {
			h.disk.LiftFaults()
		}
		if err := h.w.recoverPartition(h.w.onlyRecovery()); err != nil {
			t.Fatal(err)
		}
		if end, lost := h.continues(); end != want || len(lost) > 0 {
			t.Errorf("the log continues at %d, want %d, and lacks %v", end, want, lost)
		}
	}
}

// withFiveRecords returns the second node of two, after a crash. It has the only copy of "a", with three records in a
// segment.
func withFiveRecords(t *testing.T, topic metadata.CreateTopic) *host {
	w := newManaged(t, 2, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.RetainBytes = 0
	})
	w.formatAndStart()
	w.active(2)
	topic.Name = "a"
	topic.Placement = [][]env.NodeID{{2}}
	topic.Configs = []metadata.Setting{{Key: metadata.SegmentBytes, Value: 4 << 10}, {Key: metadata.MinISR, Value: 1}}
	w.administer(topic)
	for range 5 {
		w.produce("a", 0, strings.Repeat("x", 1000))
	}
	w.writeSegments(groupOfA)
	h := w.nodes[1]
	h.crash()
	return h
}

// continues appends a record to "a", and cuts the power. It returns the record's offset, and those that cannot be read.
func (h *host) continues() (offset int64, lost []int64) {
	w := h.w
	offset = w.produce("a", 0, "later")
	w.writeSegments(groupOfA)
	h.crash()
	h.disk.PowerLoss(diskmodel.LoseAll)
	h.start()
	w.sleep(5 * time.Second)
	if plan := w.recoveryPlan(); len(plan.Partitions) > 0 || h.node.Check() != nil {
		w.t.Fatalf("the plan is %+v; %v", plan, h.node.Check())
	}
	return offset, h.unreadable(offset + 1)
}

func TestAnUnreplicatedPartitionIsRecovered(t *testing.T) {
	for name, c := range map[string]struct {
		lose    string
		damaged []engine.DamagedRange
		lost    []int64
	}{
		"segment":    {"00.log", []engine.DamagedRange{{End: 3, Everywhere: true}}, []int64{0, 1, 2}},
		"checkpoint": {"checkpoint-", nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := withFiveRecords(t, metadata.CreateTopic{Unreplicated: true})
			for _, file := range h.filesOfA(c.lose) {
				h.disk.LoseEntry(file)
			}
			h.start()
			r := h.w.onlyRecovery()
			if r.Copy.Node != h.id || r.Copy.Start != 0 || r.Copy.End != 5 || !slices.Equal(r.Damaged, c.damaged) {
				t.Fatalf("the plan is %+v", r)
			}
			if err := h.w.recoverPartition(r); err != nil {
				t.Fatal(err)
			}
			if h.w.recoverPartition(r) == nil {
				t.Error("a partition that serves is recovered")
			}
			if end, lost := h.continues(); end != 5 || !slices.Equal(lost, c.lost) {
				t.Errorf("the log continues at %d, and lacks %v", end, lost)
			}
		})
	}
}

func TestAnUnreplicatedRecoveryLosesNothingUnannounced(t *testing.T) {
	h := withFiveRecords(t, metadata.CreateTopic{Unreplicated: true})
	segments := h.filesOfA(".log")
	h.disk.LoseEntry(segments[0])
	h.start()
	r := h.w.onlyRecovery()
	h.disk.Rot(segments[1], 100, 1)
	if h.w.recoverPartition(r) == nil {
		t.Fatal("the recovery accepts more damage than was planned")
	}
	if r = h.w.onlyRecovery(); len(r.Damaged) != 2 || h.w.recoverPartition(r) != nil {
		t.Errorf("the next plan is %+v", r)
	}
}
