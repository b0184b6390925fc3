package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// removal is a way in which a replica leaves node 3, whose disk is too full to rename the replica's directory.
type removal struct {
	unreplicated bool
	returns      bool // the partition moves away and back; otherwise its topic is deleted
	lowOnSpace   bool // the journal has no room to forget the group
}

// TestAnInterruptedRemovalIsNoDamage cuts a node's power after each of the files that it removes in place.
func TestAnInterruptedRemovalIsNoDamage(t *testing.T) {
	for name, r := range map[string]removal{
		"deleted":                          {lowOnSpace: true},
		"unreplicated":                     {lowOnSpace: true, unreplicated: true},
		"moved back":                       {returns: true},
		"moved back, still in the journal": {returns: true, lowOnSpace: true},
	} {
		for _, loss := range []diskmodel.LossMode{diskmodel.KeepPrefix, diskmodel.KeepSubset} {
			t.Run(fmt.Sprint(name, " ", loss), func(t *testing.T) {
				files := 1
				for r.interrupt(t, files, loss) {
					files++
				}
				if files < 5 {
					t.Errorf("only %d files were removed in place, so this test shows little", files-1)
				}
			})
		}
	}
}

// begin returns a cluster in which node 3 is about to remove the replica of group g.
func (r removal) begin(t *testing.T) (w *world, g env.GroupID) {
	t.Helper()
	disks := diskmodel.DefaultConfig()
	disks.StrictRoom = true
	w = newManagedOn(t, 4, disks, func(c *engine.Config) {
		smallJournal(c)
		c.CheckpointBytes = 4 << 10
	})
	w.formatAndStart()
	w.active(4)
	nodes := [][]env.NodeID{{1, 2, 3}}
	small := []metadata.Setting{{Key: metadata.SegmentBytes, Value: 4 << 10}}
	create := metadata.CreateTopic{Name: "a", Placement: nodes, Configs: small}
	if r.unreplicated {
		create.Placement = [][]env.NodeID{{3}}
		create.Unreplicated = true
	}
	g = w.administer(create).(metadata.TopicCreated).First
	w.administer(metadata.CreateTopic{Name: "busy", Placement: nodes})
	for range 2 {
		w.produce("a", 0, strings.Repeat("x", 3000))
	}
	w.sleep(2 * time.Second)
	h := w.nodes[2]
	if r.lowOnSpace { // the disk fills up when the journal has taken a spare, and before it can prepare another
		full := false
		h.onChange(func(s diskmodel.Step) {
			full = full || (s.Kind == diskmodel.StepRename && strings.HasPrefix(s.Name, "journal/spare"))
			h.disk.SetFull(full)
		})
		for !full {
			w.produce("busy", 0, strings.Repeat("x", 3000))
		}
	}
	h.disk.SetFull(true)
	return w, g
}

// interrupt cuts the power when so many files are removed, and checks the next start. It returns false if the replica
// has fewer files.
func (r removal) interrupt(t *testing.T, files int, loss diskmodel.LossMode) bool {
	t.Helper()
	w, g := r.begin(t)
	h := w.nodes[2]
	left := files
	h.onChange(func(s diskmodel.Step) {
		if s.Kind == diskmodel.StepRemove && strings.HasPrefix(s.Name, fmt.Sprintf("groups/%d/", g)) {
			if left--; left == 0 {
				h.losePowerWith(loss)
			}
		}
	})
	if r.returns {
		w.move(g, 1, 2, 4)
	} else {
		w.administer(metadata.DeleteTopic{Name: "a"})
	}
	w.until(func() bool { return left == 0 || !h.hasDirectory(g) }, "removal")
	h.disk.Observe(nil)
	if left > 0 {
		return false
	}
	if r.returns {
		w.settled("a", 1, 2, 4)
		w.move(g, 1, 2, 3)
	}
	h.disk.SetFull(false)
	h.events = nil
	h.start()
	if r.returns {
		w.settled("a", 1, 2, 3)
	} else {
		w.until(func() bool { return !h.hasDirectory(g) }, "end of the topic's files")
	}
	for _, e := range h.events {
		if e.Kind == env.EventDamaged || (e.Kind == env.EventFenced && r.unreplicated) {
			t.Errorf("after %d files, group %d reports %v: %s", files, e.Group, e.Kind, e.Text)
		}
	}
	return true
}
