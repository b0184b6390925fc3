package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// TestManyRemovalsDoNotHoldUpTheDisk deletes many segments at once on a slow disk. Operations on directories wait for
// each other, and the journal needs them for its next file. So the removals must not all be requested at once.
func TestManyRemovalsDoNotHoldUpTheDisk(t *testing.T) {
	const segments, latency = 40, 20 * time.Millisecond
	for partition, name := range []string{"replicated", "unreplicated"} {
		t.Run(name, func(t *testing.T) {
			w, h := alone(t)
			w.leader()
			produce := []func(*testing.T, []byte) engine.ProduceResponse{h.produce, h.produceAlone}[partition]
			for range segments {
				if r := produce(t, batch(strings.Repeat("x", 60<<10))); r.Err != engine.None {
					t.Fatal(r)
				}
			}
			w.sleep(time.Second)
			g := env.GroupID(partition + 1)
			if n := h.filesOf(g, ".log"); n < segments/2 {
				t.Fatalf("the log has only %d segments", n)
			}
			var longest time.Duration
			h.onChange(func(s diskmodel.Step) {
				if s.Kind == diskmodel.StepRemove {
					longest = max(longest, time.Duration(s.BegunNs-s.RequestedNs))
				}
			})
			h.disk.SetSlow(latency)
			if r := h.deleteRecords(t, int32(partition), engine.AllRecords); r.Err != engine.None {
				t.Fatal(r)
			}
			w.until(func() bool { return h.filesOf(g, ".log") <= 1 }, "removal of the segments")
			if longest > 5*latency {
				t.Errorf("an operation has waited %v for earlier ones, which take %v each", longest, latency)
			}
		})
	}
}

// A replica cannot vote while it installs a snapshot, so that must not take as long as the removal of its old log.
func TestASnapshotDoesNotWaitForTheRemovalOfTheOldLog(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallJournal(c)
		smallFiles(c)
		c.Journal.RetainBytes = 0
	})
	w.formatAndStart()
	n := w.fill(t, 0, 160)
	w.sleep(time.Second)
	behind := w.nodes[2]
	behind.crash()
	w.fill(t, n, 300)
	if r := w.leader().deleteRecords(t, 0, engine.AllRecords); r.Err != engine.None {
		t.Fatal(r)
	}
	w.sleep(10 * time.Second)
	behind.disk.SetSlow(20 * time.Millisecond)
	behind.start()
	w.until(func() bool { return behind.traced(env.EventSnapshot) > 0 }, "snapshot")
	if left := behind.filesOf(1, ".log"); left < 20 {
		t.Errorf("the snapshot was installed only when %d of about 40 old segments were left", left)
	}
	w.until(func() bool { return behind.filesOf(1, ".log")+behind.filesOf(1, ".index") <= 2 }, "removal of the old log")
}
