package wire_test

import (
	"encoding/hex"
	"reflect"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestStamp checks that a stamp has the bytes of a message that releases skip, and costs no allocation.
func TestStamp(t *testing.T) {
	status := wire.Message{Control: &wire.NodeStatus{}}
	plain := wire.Frame{Cluster: 1, From: 2, To: 3, Messages: []wire.Message{status}}
	stamped := plain
	stamped.Stamp = wire.Stamp{Present: true, Era: 4, Position: 5, Seen: 6, SeenPosition: 7, History: []byte("history")}
	b := wire.AppendFrame(nil, &stamped)
	if got, err := wire.Decode(b); err != nil || !reflect.DeepEqual(got, stamped) {
		t.Errorf("decoded %+v, %v", got, err)
	}

	// This is a lost replica of the group 0, with the slots id, term, index, incarnation, count and data.
	const stamp = "0000" + "85" + "5c22" + "07" + "04" + "05" + "06" + "53" + "07686973746f7279"
	if got := hex.EncodeToString(b[wire.HeaderBytes:]); !strings.HasPrefix(got, stamp) {
		t.Errorf("the messages are %s, want %s first", got, stamp)
	}
	// With the slot from, it is no stamp.
	other, err := wire.Decode(frameOf(t, "0000"+"85"+"5e22"+"09"+stamp[10:]))
	want := []wire.Message{{Control: &wire.Lost{Replica: 9, Nonce: 7, Incarnation: 6}}}
	if err != nil || other.Stamp.Present || !reflect.DeepEqual(other.Messages, want) {
		t.Errorf("a message that is no stamp is decoded as %+v, %v", other, err)
	}

	allocations := func(f *wire.Frame) float64 {
		return testing.AllocsPerRun(100, func() { _, _ = wire.Decode(wire.AppendFrame(b[:0], f)) })
	}
	if with, without := allocations(&stamped), allocations(&plain); with != without {
		t.Errorf("%v allocations with a stamp, %v without", with, without)
	}
}
