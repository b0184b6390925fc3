package wire_test

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/crc"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestJoinedChecksumsChangeNoByte checks that frames with large entries have the same encoding in pieces, and that
// damage is noticed in each of their parts.
func TestJoinedChecksumsChangeNoByte(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := anyFrame.Draw(t, "frame")
		for _, m := range f.Messages {
			for _, e := range m.Raft.GetEntries() {
				e.Data = bytes.Repeat(e.Data, rapid.SampledFrom([]int{1, 8 << 10}).Draw(t, "times"))
			}
		}
		pieces := wire.Pieces(&f, new(crc.Entries))
		b := bytes.Join(pieces, nil)
		if !bytes.Equal(b, wire.AppendFrame(nil, &f)) {
			t.Fatal("the pieces differ from the frame")
		}
		if _, err := wire.DecodeSums(b, new(crc.Entries)); err != nil {
			t.Fatal(err)
		}
		begin := 0
		for _, piece := range pieces {
			at := begin + rapid.IntRange(0, len(piece)-1).Draw(t, "at")
			b[at] ^= 1
			if _, err := wire.DecodeSums(b, new(crc.Entries)); err == nil {
				t.Fatalf("byte %d was changed, and the frame was accepted", at)
			}
			b[at] ^= 1
			begin += len(piece)
		}
	})
}

// TestListsOfHeartbeats checks that a list yields its whole items, wherever it is cut off.
func TestListsOfHeartbeats(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var data []byte
		var want []wire.Heartbeat
		cut := rapid.IntRange(0, 200).Draw(t, "cut")
		for range 5 {
			h := wire.Heartbeat{
				Group: env.GroupID(number.Draw(t, "group")), Leader: env.ReplicaID(number.Draw(t, "leader")), Follower: env.ReplicaID(number.Draw(t, "follower")),
				Term: max(number.Draw(t, "term"), 1), Commit: number.Draw(t, "commit"), RetainFrom: number.Draw(t, "retain"),
			}
			if data = h.Append(data); len(data) <= cut {
				want = append(want, h)
			}
		}
		if got := slices.Collect(wire.HeartbeatList(data[:min(cut, len(data))]).All()); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}
