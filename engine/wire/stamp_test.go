package wire_test

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestStamp checks that a stamp has the bytes of a message that releases skip, and costs no allocation.
func TestStamp(t *testing.T) {
	status := wire.Message{Own: &wire.Control{Kind: wire.ControlNodeStatus}}
	plain := wire.Frame{Cluster: 1, From: 2, To: 3, Messages: []wire.Message{status}}
	stamped := plain
	stamped.Stamp = wire.Stamp{Present: true, Era: 4, Position: 5, Seen: 6, SeenPosition: 7, History: []byte("history")}
	b := wire.AppendFrame(nil, &stamped)
	if got, err := wire.Decode(b); err != nil || !reflect.DeepEqual(got, stamped) {
		t.Errorf("decoded %+v, %v", got, err)
	}

	lost := &wire.Control{Kind: wire.ControlLost, Count: 83, Term: 4, Index: 5, Incarnation: 6, ID: 7, Data: []byte("history")}
	released := plain
	released.Messages = []wire.Message{{Own: lost}, status}
	if !bytes.Equal(b, wire.AppendFrame(nil, &released)) {
		t.Error("a stamp is not encoded as a report for the group 0")
	}
	lost.From = 9
	if got, err := wire.Decode(wire.AppendFrame(nil, &released)); err != nil || !reflect.DeepEqual(got, released) {
		t.Errorf("a message that is no stamp is decoded as %+v, %v", got, err)
	}

	allocations := func(f *wire.Frame) float64 {
		return testing.AllocsPerRun(100, func() { _, _ = wire.Decode(wire.AppendFrame(b[:0], f)) })
	}
	if with, without := allocations(&stamped), allocations(&plain); with != without {
		t.Errorf("%v allocations with a stamp, %v without", with, without)
	}
}
