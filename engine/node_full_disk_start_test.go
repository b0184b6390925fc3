package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// newStockedWorld returns a single node whose topic "a" has several segments, and a checkpoint that names them.
func newStockedWorld(t *testing.T, strict bool) *host {
	t.Helper()
	disks := diskmodel.DefaultConfig()
	disks.StrictRoom = strict
	w := newManagedOn(t, 1, disks, func(c *engine.Config) {
		smallJournal(c)
		c.Journal.FileBytes = 512 << 10
	})
	w.formatAndStart()
	w.active(1)
	small := []metadata.Setting{{Key: metadata.SegmentBytes, Value: 16 << 10}}
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1, Configs: small})
	for range 20 {
		w.produce("a", 0, strings.Repeat("x", 4000))
	}
	w.sleep(time.Second)
	return w.nodes[0]
}

// startAndLead starts the node, and waits until it leads the topic "a" and knows the newest metadata.
func (h *host) startAndLead(what string) {
	h.w.t.Helper()
	h.start()
	h.w.until(func() bool { return h.w.leads(h.id, "a") && h.node.KnowsCluster() }, "leader "+what)
}

// checkDeletes deletes the records of the topic "a", and checks that their segments are removed.
func (h *host) checkDeletes() {
	h.w.t.Helper()
	var answer *engine.DeleteRecordsResponse
	trim := engine.DeleteRecordsRequest{Topic: "a", Offset: engine.AllRecords, LeaderEpoch: -1}
	h.do(func() { h.node.DeleteRecords(trim, func(r engine.DeleteRecordsResponse) { answer = &r }) })
	h.w.until(func() bool { return answer != nil }, "answer to the deletion")
	if answer.Err != engine.None {
		h.w.t.Fatalf("the deletion fails: %v", answer.Err)
	}
	h.w.until(func() bool { return h.filesOf(2, ".log") <= 2 }, "removal of the segments")
}

// TestANodeStartsAgainAndAgainOnAFullDisk lets another program take every byte that becomes free.
func TestANodeStartsAgainAndAgainOnAFullDisk(t *testing.T) {
	for _, strict := range []bool{false, true} {
		t.Run(fmt.Sprint("renames need room: ", strict), func(t *testing.T) {
			h := newStockedWorld(t, strict)
			if strict {
				h.fillDirectory("journal")
			}
			h.disk.SetFull(true)
			for start := range 30 {
				if start%3 == 0 {
					_ = h.stop().end(t, h.w) // the checkpoints of the stop have no room
				}
				if h.crash(); start%3 == 1 {
					h.disk.PowerLoss(diskmodel.LossAny)
				}
				h.startAndLead(fmt.Sprint("after start ", start))
			}
			if records := len(h.records("a")); records != 20 {
				t.Fatalf("%d records are left", records)
			}
			h.checkDeletes()
		})
	}
}

// TestANodeWithoutSparesStartsOnAFullDisk begins with a directory as the release 0.8.0 may have left it.
func TestANodeWithoutSparesStartsOnAFullDisk(t *testing.T) {
	h := newStockedWorld(t, false)
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/spare-") {
			h.disk.LoseEntry(name)
		}
	}
	h.disk.SetFull(true)
	h.startAndLead("without a spare")
	h.checkDeletes()
}

// TestAnInterruptedCheckpointNeedsNoRoom ends a clean stop at each step of its checkpoints, and then the next start at
// one of its renames.
func TestAnInterruptedCheckpointNeedsNoRoom(t *testing.T) {
	for step := 1; ; step++ {
		h := newStockedWorld(t, false)
		h.w.produce("a", 0, "after the last checkpoint")
		crashAt := func(left int) (crashed *bool) {
			crashed = new(bool)
			h.disk.Observe(func(s diskmodel.Step) {
				names := s.Kind == diskmodel.StepRename || s.Kind == diskmodel.StepRemove
				if names && strings.Contains(s.Name, "/checkpoint-") && !*crashed {
					if left--; left == 0 {
						*crashed = true
						h.crash()
					}
				}
			})
			return crashed
		}
		crashed := crashAt(step)
		stop := h.stop()
		h.w.until(func() bool { return *crashed || len(stop.errs) > 0 }, "end of the process")
		if !*crashed {
			if step < 8 {
				t.Fatalf("the checkpoints of the log and of the metadata have only %d steps", step-1)
			}
			return
		}
		h.disk.SetFull(true)
		crashed = crashAt(1 + step%4)
		h.start()
		if h.w.sleep(time.Second); !*crashed {
			h.crash()
		}
		h.disk.Observe(nil)
		h.startAndLead(fmt.Sprint("after step ", step))
		h.checkDeletes()
	}
}
