package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// carries reports whether m is a control message of the type C.
func carries[C wire.Control](m wire.Message) bool {
	_, ok := m.Control.(C)
	return ok
}

// lose drops all control messages of the type C that a node sends.
func lose[C wire.Control](w *world, node env.NodeID) {
	w.loseIf(func(from, _ env.NodeID, m wire.Message) bool { return from == node && carries[C](m) })
}

// loseIf drops all messages for which `lost` returns true.
func (w *world) loseIf(lost func(from, to env.NodeID, m wire.Message) bool) {
	w.rewrite = func(from env.NodeID, b []byte) []byte {
		frame, err := wire.Decode(b)
		if err != nil {
			w.t.Fatal(err)
		}
		kept := frame.Messages[:0]
		for _, m := range frame.Messages {
			if !lost(from, frame.To, m) {
				kept = append(kept, m)
			}
		}
		if len(kept) == len(frame.Messages) {
			return b
		}
		frame.Messages = kept
		return wire.AppendFrame(nil, &frame)
	}
}

// TestASecondNodeRegistersLate checks that the second node of a new cluster becomes active although
// it registers late. By then it is only a learner of the metadata group, because this group keeps only
// one voter while there are two nodes.
func TestASecondNodeRegistersLate(t *testing.T) {
	w := newManaged(t, 2, nil)
	for _, h := range w.nodes {
		if err := h.format(); err != nil {
			t.Fatal(err)
		}
		h.start()
	}
	lose[*wire.Request](w, 2)
	w.sleep(20 * time.Second)
	w.rewrite = nil
	w.active(2)
}

// TestAFirstNodeStartsLate starts one of the first nodes of a new cluster so late that another node has
// already become a voter of the metadata group in its place. The late node must still become active.
func TestAFirstNodeStartsLate(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.VoterSilence = 5 * time.Second })
	for _, h := range w.nodes {
		if err := h.format(); err != nil {
			t.Fatal(err)
		}
	}
	late := w.nodes[2]
	for _, h := range w.nodes[:2] {
		h.start()
	}
	w.leader()
	w.join()
	w.sleep(30 * time.Second)
	late.start()
	w.active(4)
}
