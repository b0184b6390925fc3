package engine_test

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// newStrictWorld returns a single node with one record in the topic "a". Its disk refuses renames when it is full.
func newStrictWorld(t *testing.T) *world {
	t.Helper()
	disks := diskmodel.DefaultConfig()
	disks.StrictRoom = true
	w := newManagedOn(t, 1, disks, smallJournal)
	w.formatAndStart()
	w.active(1)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1})
	w.produce("a", 0, "x")
	w.sleep(time.Second)
	return w
}

// fillDirectory takes the vacant entries of a directory and all room on the disk, so that renames in it are refused.
func (h *host) fillDirectory(dir string) {
	for i := range 8 {
		h.disk.Place(fmt.Sprint(dir, "/other-", i), nil, 0o600)
	}
	h.bound(0)
}

// checkStartsOnFullDisk starts the node of newStrictWorld without any room, and checks that it serves its record.
func (h *host) checkStartsOnFullDisk() {
	h.w.t.Helper()
	h.bound(0)
	h.start()
	h.w.until(func() bool { return h.w.leads(h.id, "a") }, "leader on the full disk")
	if h.failed != nil || len(h.records("a")) != 1 {
		h.w.t.Errorf("the node has %d records, and the error %v", len(h.records("a")), h.failed)
	}
}

func TestANodeStartsAlthoughAFullDiskRefusesARename(t *testing.T) {
	h := newStrictWorld(t).nodes[0]
	h.fillDirectory("journal")
	h.crash()
	h.checkStartsOnFullDisk()
}

// stopWithARefusedRename stops a node, and returns when its disk has had no room for the rename of a checkpoint.
func stopWithARefusedRename(t *testing.T) (*host, *stopping) {
	t.Helper()
	w := newStrictWorld(t)
	h := w.nodes[0]
	refused := false
	h.onChange(func(s diskmodel.Step) {
		if s.Kind == diskmodel.StepSync && strings.HasSuffix(s.Name, ".b.tmp") && !refused {
			h.fillDirectory(path.Dir(s.Name))
		}
		refused = refused || (s.Kind == diskmodel.StepRename && errors.Is(s.Err, env.ErrNoSpace))
	})
	stop := h.stop()
	w.until(func() bool { return refused }, "refusal of a checkpoint's rename")
	h.disk.Observe(nil)
	return h, stop
}

// TestAShortRefusalOfARenameCostsNoSpare matters to the next start, which needs a spare. Even the journal's own attempt
// to create another spare takes the last room of a disk for a moment.
func TestAShortRefusalOfARenameCostsNoSpare(t *testing.T) {
	h, stop := stopWithARefusedRename(t)
	h.w.sleep(200 * time.Millisecond)
	h.bound(16 << 10) // enough for checkpoints, but not for a spare
	if err := stop.end(t, h.w); err != nil {
		t.Fatal(err)
	}
	h.checkUsualSpares()
}

func TestAStopGivesUpNoSpare(t *testing.T) {
	h, stop := stopWithARefusedRename(t)
	if err := stop.end(t, h.w); !errors.Is(err, env.ErrNoSpace) {
		t.Errorf("the stop ends with %v, want a lack of room", err)
	}
	h.checkUsualSpares()
	h.crash()
	h.checkStartsOnFullDisk()
}

// refuseBriefly calls `arm` after each disk operation, until one lacks room for a file with the given prefix. The
// disk has room again 400 ms later, and the journal must keep all its files until then.
func (h *host) refuseBriefly(prefix string, arm func(diskmodel.Step)) {
	h.w.t.Helper()
	refused := false
	h.disk.Observe(func(s diskmodel.Step) {
		refused = refused || (strings.HasPrefix(s.Name, prefix) && errors.Is(s.Err, env.ErrNoSpace))
		if !refused {
			arm(s)
		} else if s.Kind == diskmodel.StepTruncate && strings.HasPrefix(s.Name, "journal/") {
			h.w.t.Errorf("the journal gives up %s", s.Name)
		}
	})
	h.w.until(func() bool { return refused }, "refusal")
	h.w.sleep(400 * time.Millisecond)
	h.disk.Observe(nil)
	h.disk.SetShortage(diskmodel.NoShortage)
	h.disk.SetCapacity(0)
	h.w.produce("a", 0, "y")
}

// beginProduce sends a record to the topic "a", and does not wait for the answer.
func (h *host) beginProduce() {
	r := engine.ProduceRequest{Topic: "a", Batch: batch("x"), LeaderEpoch: -1}
	h.do(func() { h.node.Produce(r, func(engine.ProduceResponse) {}) })
}

func TestAShortRefusalOfABatchCostsNoSpare(t *testing.T) {
	h := newStrictWorld(t).nodes[0]
	h.disk.SetShortage(diskmodel.Copies)
	h.beginProduce()
	h.refuseBriefly("journal/j-", func(diskmodel.Step) {})
}

// TestAnEarlierRefusalCostsNoSpare begins with a refusal that outlasts all spares.
func TestAnEarlierRefusalCostsNoSpare(t *testing.T) {
	h := newStrictWorld(t).nodes[0]
	h.onChange(func(s diskmodel.Step) { // only removals work
		h.disk.SetShortage(diskmodel.Copies)
		if s.Kind == diskmodel.StepTruncate {
			h.disk.SetShortage(diskmodel.NoShortage)
		}
	})
	h.disk.SetShortage(diskmodel.Copies)
	h.beginProduce()
	h.w.until(func() bool { return h.countFiles("journal/spare-") == 0 }, "removal of all spares")
	h.w.sleep(2 * time.Second)
	h.disk.Observe(nil)
	h.disk.SetShortage(diskmodel.NoShortage)
	h.bound(h.w.config(h.id).Journal.FileBytes * 3 / 2) // the journal keeps trying to create a second spare
	h.w.sleep(time.Minute)
	h.disk.SetShortage(diskmodel.Copies)
	trim := engine.DeleteRecordsRequest{Topic: "a", Offset: 1, LeaderEpoch: -1}
	h.do(func() { h.node.DeleteRecords(trim, func(engine.DeleteRecordsResponse) {}) })
	h.refuseBriefly("journal/j-", func(diskmodel.Step) {})
}

func TestAShortRefusalDuringAStartCostsNoSpare(t *testing.T) {
	for _, file := range []string{"journal/spare-", "journal.witness"} {
		t.Run(file, func(t *testing.T) {
			h := newStrictWorld(t).nodes[0]
			h.crash()
			h.start()
			h.refuseBriefly(file, func(s diskmodel.Step) {
				opensSpare := s.Kind == diskmodel.StepSize && strings.HasPrefix(s.Name, "journal/spare-")
				// The witness is written after the rename of the new file.
				if (opensSpare && file == "journal/spare-") || s.Kind == diskmodel.StepRename {
					h.disk.SetShortage(diskmodel.Copies)
				}
			})
		})
	}
}

func TestANodeReportsADiskThatRefusesOverwrites(t *testing.T) {
	w := newSparesWorld(t, 3)
	w.produce("load", 0, "x")
	w.sleep(time.Second)
	h := w.nodes[2]
	h.disk.SetShortage(diskmodel.Copies)
	w.produce("load", 0, strings.Repeat("y", 1000))
	w.until(func() bool { return h.traced(env.EventFull) > 0 }, "report of the full disk")
	h.disk.SetShortage(diskmodel.NoShortage)
	w.settled("load", 1, 2, 3)
	w.sleep(5 * time.Second)
	if h.checkUsualSpares(); h.failed != nil || h.node.Full() {
		t.Errorf("with room, the node is full: %v, and has the error %v", h.node.Full(), h.failed)
	}
}
