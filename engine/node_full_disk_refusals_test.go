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
	for _, name := range []string{"journal/other-1", "journal/other-2"} { // they take the vacant entries
		h.disk.Place(name, nil, 0o600)
	}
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
			for i := range 8 { // they take the vacant entries
				h.disk.Place(path.Join(path.Dir(s.Name), fmt.Sprint("other-", i)), nil, 0o600)
			}
			h.bound(0)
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

func TestAShortRefusalOfAnOverwriteCostsNoSpare(t *testing.T) {
	for _, file := range []string{"journal/j-", "journal.witness"} {
		t.Run(file, func(t *testing.T) {
			w := newSparesWorld(t, 1)
			w.sleep(time.Second)
			h := w.nodes[0]
			refused := false
			h.onChange(func(s diskmodel.Step) {
				refused = refused || (strings.HasPrefix(s.Name, file) && errors.Is(s.Err, env.ErrNoSpace))
				if s.Kind == diskmodel.StepTruncate && strings.HasPrefix(s.Name, "journal/spare-") {
					t.Errorf("the journal gives up %s", s.Name)
				}
				if s.Kind == diskmodel.StepRename && strings.HasPrefix(s.To, "journal/j-") { // the witness is next
					h.disk.SetShortage(diskmodel.Copies)
				}
			})
			if file == "journal.witness" {
				h.crash()
				h.start()
			} else {
				h.disk.SetShortage(diskmodel.Copies)
				r := engine.ProduceRequest{Topic: "load", Batch: batch("x"), LeaderEpoch: -1}
				h.do(func() { h.node.Produce(r, func(engine.ProduceResponse) {}) })
			}
			w.until(func() bool { return refused }, "refusal of a write")
			w.sleep(200 * time.Millisecond)
			h.disk.Observe(nil)
			h.disk.SetShortage(diskmodel.NoShortage)
			w.produce("load", 0, "y")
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
