package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func TestANodeStartsAlthoughAFullDiskRefusesARename(t *testing.T) {
	disks := diskmodel.DefaultConfig()
	disks.StrictRoom = true
	w := newManagedOn(t, 1, disks, smallJournal)
	w.formatAndStart()
	w.active(1)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1})
	w.produce("a", 0, "x")
	w.sleep(time.Second)
	h := w.nodes[0]
	for _, name := range []string{"journal/other-1", "journal/other-2"} { // they take the vacant entries
		h.disk.Place(name, nil, 0o600)
	}
	h.crash()
	h.bound(0)
	h.start()
	w.until(func() bool { return w.leads(h.id, "a") }, "leader on the full disk")
	if h.failed != nil || len(h.records("a")) != 1 {
		t.Errorf("the node has %d records, and the error %v", len(h.records("a")), h.failed)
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
