package wire_test

import (
	"encoding/hex"
	"fmt"
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

type pinnedControl struct {
	message wire.Control
	bytes   string // from the type byte on
	lane    env.Lane
}

// pinnedControls returns messages of every struct, with the bytes that nodes wrote when all kinds had the same struct.
// Released nodes read these bytes, so they must not change.
func pinnedControls() []pinnedControl {
	d := []byte("d")
	return []pinnedControl{
		{
			&wire.Fetch{
				ID: 1, Index: 2, Term: 3, File: "f", FileBytes: 4, FileSum: 5, Offset: 6, Length: 7, Urgent: true,
			},
			"81bc1701030201040607050166", env.Urgent,
		},
		{&wire.Fetch{ID: 1, Length: 7}, "8104020107", env.Urgent},
		{&wire.DamageReport{File: "f", FileBytes: 1, FileSum: 2}, "81801c0102020166", env.Urgent},
		{
			&wire.Chunk{ID: 1, Code: wire.Busy, File: "f", Offset: 2, Sum: 4, Data: d},
			"82043d0102040301660164", env.Bulk,
		},
		{
			&wire.SnapshotStatus{From: 1, To: 2, Term: 3, Index: 4, Code: wire.Full, StagedBytes: 5},
			"839b08020103040506", env.Urgent,
		},
		{&wire.Unthrottle{From: 2, To: 3, Term: 4, Urgent: true}, "832b020302040101", env.Urgent},
		{&wire.Unthrottle{From: 2, To: 3, Term: 4}, "830b0203020401", env.Urgent},
		{&wire.NodeStatus{DiskFull: true, Note: d}, "840028060164", env.Urgent},
		{&wire.NodeStatus{}, "840000", env.Urgent},
		{&wire.Lost{Replica: 1, Nonce: 2, Disk: 3, Incarnation: 4}, "85660001020304", env.Urgent},
		{&wire.Grant{Old: 1, New: 2, Nonce: 3, Disk: 4, Incarnation: 5, Index: 6}, "867700020103060405", env.Urgent},
		{&wire.Removed{From: 1, To: 2, Index: 3}, "871300020103", env.Urgent},
		{&wire.Leaving{From: 1, Index: 2}, "8812000102", env.Urgent},
		{&wire.Request{}, "890000", env.Urgent},
		{&wire.Request{ID: 1, Data: d}, "890420010164", env.Urgent},
		{
			&wire.Request{ID: 1, Kind: wire.AwaitIndex, Timeout: time.Second, Data: d},
			"890423018094ebdc03030164", env.Urgent,
		},
		{&wire.Request{ID: 1, Kind: wire.NextPiece, Position: 3}, "890403010302", env.Urgent},
		{&wire.Answer{ID: 1, Index: 2, Leader: 3, Data: d}, "8a1c200103020164", env.Urgent},
		{&wire.Answer{ID: 1, Code: wire.Failed, ErrorCode: -1, Data: d}, "8a042a01ffffffff0f050164", env.Urgent},
		{&wire.Answer{ID: 2, Code: wire.Failed, ErrorCode: 7, Unknown: true}, "8a840a02010705", env.Urgent},
		{
			&wire.Answer{ID: 1, Code: wire.Failed, ResultBytes: 2, TotalBytes: 4, Position: 3, Data: d},
			"8ac42901030402050164", env.Urgent,
		},
		{&wire.NodeHint{Registration: d}, "8a00200164", env.Urgent},
		{&wire.IncarnationReminder{Disk: 1, Incarnation: 2, Era: 3, Position: 4}, "8a78080304010205", env.Urgent},
		{&wire.Leads{Groups: d}, "8b00200164", env.Append},
		{
			&wire.LeaseRound{From: 1, To: 2, Term: 3, ID: 4, Promise: 4 * time.Second},
			"8c0f020201040380d0acf30e", env.Urgent,
		},
		{&wire.LeaseSupport{From: 1, To: 2, Term: 3, ID: 4}, "8d0f0002010403", env.Urgent},
		{&wire.Beat{Data: d}, "8e00200164", env.Urgent},
		{&wire.LogStart{Offset: 1}, "8f000101", env.Urgent},
		{&wire.DigestRequest{From: 2, To: 3, Term: 4, Index: 5, Differing: d}, "901b2203020405010164", env.Urgent},
		{
			&wire.DigestAnswer{From: 3, To: 4, Term: 5, Index: 6, Code: wire.Gone, Digest: d},
			"901b2a0403050602010164", env.Urgent,
		},
		{&wire.Diverged{From: 1, Term: 2, Reason: d}, "900a220102030164", env.Urgent},
		{&wire.UnknownComparison{}, "900000", env.Urgent},
		{&wire.Heartbeats{List: d}, "9100200164", env.Urgent},
		{&wire.Heard{List: d}, "9200200164", env.Urgent},
		{&wire.Probe{Step: wire.ProbeAsk, ID: 3, Node: 4}, "930c02030401", env.Urgent},
		{&wire.Probe{Step: wire.ProbePadding, ID: 3, Node: 4, Padding: d}, "930c220304020164", env.Append},
		{&wire.Probe{Step: wire.ProbeEcho, ID: 2, Node: 3}, "930c02020304", env.Append},
		{&wire.Verify{From: 2, To: 3, ID: 4, Term: 5, Index: 6, Journal: true}, "941f02030204050601", env.Urgent},
		{
			&wire.Verified{From: 2, To: 3, ID: 4, Code: wire.Gone, LostBase: 5, LostEnd: 6},
			"958709030204060501", env.Urgent,
		},
	}
}

func decodeControl(t *testing.T, bytes string) wire.Control {
	t.Helper()
	f, err := wire.Decode(frameOf(t, "0700"+bytes))
	if err != nil {
		t.Fatalf("%s: %v", bytes, err)
	}
	return f.Messages[0].Control
}

func TestControlMessagesKeepTheirBytes(t *testing.T) {
	for _, c := range pinnedControls() {
		m := wire.Message{Group: 7, Control: c.message}
		b := wire.AppendFrame(nil, &wire.Frame{Messages: []wire.Message{m}})
		if got := hex.EncodeToString(b[wire.HeaderBytes:]); got != "0700"+c.bytes {
			t.Errorf("%#v is encoded as %s, want 0700%s", c.message, got, c.bytes)
		}
		if got := decodeControl(t, c.bytes); !reflect.DeepEqual(got, c.message) {
			t.Errorf("%s is decoded as %#v, want %#v", c.bytes, got, c.message)
		}
		if got := wire.LaneOf(m); got != c.lane {
			t.Errorf("%#v takes lane %s, want %s", c.message, got, c.lane)
		}
	}
}

// allSlots follows the type byte of a message that fills every slot, some with their highest values.
const allSlots = "ff3f" + "0b" + "0c" + "808080808020" + "06" + "e807" + "ffffffffffffffffff01" + "03" +
	"ffffffffffffffff7f" + "8004" + "ffffffff0f" + "4d" + "06" + "0166" + "0164"

// TestEveryKindIsPinned also checks that no kind is refused because of slots that it does not use.
func TestEveryKindIsPinned(t *testing.T) {
	pinned := map[reflect.Type]bool{}
	for _, c := range pinnedControls() {
		pinned[reflect.TypeOf(c.message)] = true
	}
	const kinds = 21
	for kind := 1; kind <= kinds; kind++ {
		if got := decodeControl(t, fmt.Sprintf("%x%s", 0x80+kind, allSlots)); !pinned[reflect.TypeOf(got)] {
			t.Errorf("kind %d is decoded as %T, whose bytes no test pins", kind, got)
		}
	}
	if _, err := wire.Decode(frameOf(t, fmt.Sprintf("0700%x0000", 0x80+kinds+1))); err == nil {
		t.Errorf("there are more than %d kinds", kinds)
	}
}

// TestOddControlValues decodes values that no node sends.
func TestOddControlValues(t *testing.T) {
	for name, c := range map[string]struct {
		bytes string
		want  wire.Control
	}{
		"only disk 1 is urgent":          {"81" + "2000" + "02", &wire.Fetch{}},
		"only count 1 is a notice":       {"83" + "2002" + "01" + "02", &wire.SnapshotStatus{}},
		"only the code full is full":     {"84" + "0008" + "05", &wire.NodeStatus{}},
		"only count 1 reads the journal": {"94" + "0002" + "02", &wire.Verify{}},
		"an unknown comparison":          {"90" + "0002" + "04", &wire.UnknownComparison{}},
		"an unknown request":             {"89" + "0003" + "05" + "63", &wire.Request{Kind: 99, Timeout: 5}},
		"a disk outweighs an id":         {"8a" + "2400" + "01" + "02", &wire.IncarnationReminder{Disk: 2}},
		"an error is no piece": {
			"8a" + "8402" + "01" + "09" + "07",
			&wire.Answer{ID: 1, ErrorCode: 7, Unknown: true},
		},
		"the highest values": {"81" + allSlots, &wire.Fetch{
			ID: 1 << 40, Term: 6, Index: 1000, File: "f", FileBytes: math.MaxInt64, FileSum: 77, Offset: 512,
			Length: math.MaxUint32,
		}},
	} {
		if got := decodeControl(t, c.bytes); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %#v, want %#v", name, got, c.want)
		}
	}
}

func TestPiecesOfAnAnswer(t *testing.T) {
	whole := &wire.Answer{ID: 1, Index: 2, Data: []byte("abcde")}
	want := &wire.Answer{ID: 1, Index: 2, TotalBytes: 5, Position: 3, Data: []byte("de")}
	if got := whole.Piece(3, 3); !reflect.DeepEqual(got, want) || !got.IsPiece() || whole.IsPiece() {
		t.Errorf("the last piece of %+v is %+v", whole, got)
	}
}

// TestAllocationsOfControlMessages checks that sending takes no allocation, and that receiving takes one for the
// frame, one for the struct, and one for a file name.
func TestAllocationsOfControlMessages(t *testing.T) {
	for _, c := range pinnedControls() {
		f := wire.Frame{Messages: []wire.Message{{Group: 7, Control: c.message}}}
		b := wire.AppendFrame(nil, &f)
		sending := testing.AllocsPerRun(10, func() {
			wire.LaneOf(f.Messages[0])
			wire.SizeHint(f.Messages[0])
			b = wire.AppendFrame(b[:0], &f)
		})
		// A name of one byte, as in these messages, needs no memory.
		receiving := testing.AllocsPerRun(10, func() { _, _ = wire.Decode(b) })
		if sending > 0 || receiving > 2 {
			t.Errorf("%T takes %v allocations to send, and %v to receive", c.message, sending, receiving)
		}
	}
}
