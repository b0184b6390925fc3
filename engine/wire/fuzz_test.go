package wire_test

import (
	"bytes"
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/wire"
)

// FuzzDecode checks that Decode returns a frame or an error for any bytes, and that a decoded frame
// encodes to the same bytes again. Control messages lose the slots that they do not use, so a frame
// with them must keep its values instead. The test first corrects the length, the version and the
// checksum, because hardly any input would pass these checks otherwise.
func FuzzDecode(f *testing.F) {
	whole := sample()
	f.Add(wire.AppendFrame(nil, &whole))
	for i := range whole.Messages {
		one := whole
		one.Messages = whole.Messages[i : i+1]
		f.Add(wire.AppendFrame(nil, &one))
	}
	f.Add(wire.AppendFrame(nil, &wire.Frame{}))
	f.Add(wire.AppendFrame(nil, &wire.Frame{Messages: []wire.Message{{Raft: &raftpb.Message{Type: raftpb.MsgVote.Enum()}}}}))
	for _, c := range pinnedControls() {
		f.Add(frameOf(f, "0700"+c.bytes))
	}
	f.Add(frameOf(f, "0700"+"82"+allSlots))
	f.Add([]byte("no frame"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) >= wire.HeaderBytes {
			b = bytes.Clone(b)
			copy(b[8:], []byte{2, 0, 0, 0})
			resum(b)
		}
		got, err := wire.Decode(b)
		if err != nil {
			return
		}
		again := wire.AppendFrame(nil, &got)
		if bytes.Equal(again, b) {
			return
		}
		hasControl := slices.ContainsFunc(got.Messages, func(m wire.Message) bool { return m.Control != nil })
		second, err := wire.Decode(again)
		if err != nil || !hasControl || len(again) > len(b) {
			t.Fatalf("accepted %x, which encodes as %x: %v", b, again, err)
		}
		equal(t, second, got)
	})
}
