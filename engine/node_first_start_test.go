package engine_test

import (
	"errors"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// TestANodeDoesNothingUntilItIsAdmitted lets Events.Admit take a long time. A node that began a term meanwhile
// would not ask again at its next start. Other nodes must not hear from it either.
func TestANodeDoesNothingUntilItIsAdmitted(t *testing.T) {
	withoutNode1 := func(t testing.TB, nodes int, _ func(*engine.Config)) *world {
		return newManaged(t, nodes, func(c *engine.Config) { c.Topology.Metadata = c.Topology.Metadata[1:] })
	}
	for _, c := range []struct {
		name  string
		world func(testing.TB, int, func(*engine.Config)) *world
		nodes int
		mode  engine.FormatMode
	}{
		{"only node of a static cluster", newWorld, 1, engine.FormatFirst},
		{"first node of a static cluster", newWorld, 3, engine.FormatFirst},
		{"new disk in a static cluster", newWorld, 3, engine.FormatReplace},
		{"only node of a managed cluster", newManaged, 1, engine.FormatFirst},
		{"first node of a managed cluster", newManaged, 3, engine.FormatFirst},
		{"new disk in a managed cluster", newManaged, 3, engine.FormatReplace},
		{"node that joins", withoutNode1, 3, engine.FormatJoin},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := c.world(t, c.nodes, nil)
			h := w.nodes[0]
			if err := h.formatAs(c.mode); err != nil {
				t.Fatal(err)
			}
			frames := 0
			w.watch = func(_, _ env.NodeID, _ env.Lane, _ []byte) { frames++ }
			refused := errors.New("refused")
			for start := 1; start <= 2; start++ {
				var answer func(error)
				h.admit = func(done func(error)) { answer = done }
				h.start()
				w.sleep(30 * time.Second)
				if answer == nil {
					t.Fatalf("start %d: the node does not ask whether it may take part", start)
				}
				h.do(func() { answer(refused) })
				w.until(func() bool { return errors.Is(h.failed, refused) }, "end of the node")
				h.crash()
			}
			if frames > 0 {
				t.Errorf("the node has sent %d frames", frames)
			}
		})
	}
}

// TestTheFirstVoterCampaignsOnceItIsAdmitted checks that a slow admission does not cost an election timeout as well.
func TestTheFirstVoterCampaignsOnceItIsAdmitted(t *testing.T) {
	w := newManaged(t, 1, nil)
	h := w.nodes[0]
	var answer func(error)
	h.admit = func(done func(error)) { answer = done }
	w.formatAndStart()
	w.sleep(10 * time.Second)
	h.do(func() { answer(nil) })
	w.sleep(2 * w.config(h.id).Tick)
	if !h.node.Leads(1) {
		t.Error("the node does not lead the metadata group")
	}
}
