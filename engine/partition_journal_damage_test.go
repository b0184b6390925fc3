package engine_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// rotInJournal flips a bit of a record in the journal.
func (h *host) rotInJournal(value string) {
	h.w.t.Helper()
	for _, name := range h.disk.Files() {
		raw, _ := h.disk.ReadRaw(name)
		at := bytes.Index(raw, []byte(value))
		if at >= 0 && strings.HasPrefix(name, "journal/j-") && h.disk.Rot(name, int64(at), 1) {
			return
		}
	}
	h.w.t.Fatalf("the record %q is not in the journal", value)
}

// TestAnOnlyReplicaOutlivesDamageThatAMoveFinds lets a new replica need an entry that the leader cannot read back.
func TestAnOnlyReplicaOutlivesDamageThatAMoveFinds(t *testing.T) {
	w, g := placedOn(t, 3, func(c *engine.Config) { c.ScrubBytes = 0 }, 1)
	only := w.nodes[0]
	w.produce("t", 0, "precious")
	want := []string{"a", "b", "precious"}
	for range 100 { // these push it out of the memory
		want = append(want, strings.Repeat("x", 1000))
		w.produce("t", 0, want[len(want)-1])
	}
	w.sleep(5 * time.Second)
	only.rotInJournal("precious")
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{1, 2, 3}}}})
	w.inSyncOn(g, 3)
	w.hasRecords(want...)
	if only.traced(env.EventDamaged) == 0 {
		t.Error("the move has not met the damage")
	}
}
