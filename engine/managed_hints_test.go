package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// countHints counts the addresses of voters that each node sends to h.
func (w *world) countHints(h *host) map[env.NodeID]int {
	hints := map[env.NodeID]int{}
	w.loseIf(func(from, to env.NodeID, m wire.Message) bool {
		if to == h.id && carries[*wire.NodeHint](m) {
			hints[from]++
		}
		return false
	})
	return hints
}

// A node may restart from an old state, in which it knows only nodes that have left. Then it cannot ask anybody.
func TestEachVoterSendsTheAddressesOfTheVotersToANodeThatReturns(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.sleep(5 * time.Second)
	controller, voter, h := w.roles()
	h.crash()
	w.sleep(time.Second)
	hints := w.countHints(h)
	h.start()
	if w.sleep(3 * time.Second); hints[controller.id] == 0 || hints[voter.id] == 0 {
		t.Errorf("the nodes have sent these numbers of addresses: %v", hints)
	}
}

// The node may be silent because it does not know the controller, which had no vote yet when they connected.
func TestTheControllerSendsTheAddressesOfTheVotersToASilentNode(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.sleep(5 * time.Second)
	controller, _, h := w.roles()
	hints := w.countHints(h)
	if w.sleep(5 * time.Second); len(hints) > 0 {
		t.Errorf("a node that answers has got addresses: %v", hints)
	}
	h.loop.Pause()
	if w.sleep(10 * time.Second); hints[controller.id] == 0 {
		t.Error("the silent node has got no address")
	}
}
