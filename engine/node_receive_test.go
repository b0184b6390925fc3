package engine_test

import (
	"encoding/binary"
	"hash/crc32"
	"runtime"
	"slices"
	"testing"
	"time"
	"weak"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// borderWorld returns the first of three nodes, which runs alone, and a frame that it accepts. The
// frame is from the second node, and contains the first entry of term 5.
func borderWorld(t *testing.T) (*world, *host, wire.Frame) {
	t.Helper()
	w := newWorld(t, 3, nil)
	h := w.nodes[0]
	if err := h.format(); err != nil {
		t.Fatal(err)
	}
	h.start()
	w.until(func() bool { return h.ready > 0 }, "end of the recovery")
	return w, h, wire.Frame{
		Cluster: 7, From: 2, To: 1, Incarnation: 9,
		Messages: []wire.Message{entryFor(1, 1, "news")},
	}
}

// entryFor returns the message with which a leader sends the first entry of a group's log. The entry
// appends one record.
func entryFor(group env.GroupID, retain uint64, record string) wire.Message {
	kind, to, from, term, index, none := raftpb.MsgApp, uint64(101), uint64(102), uint64(5), uint64(1), uint64(0)
	data := wal.AppendBatchCommand(replica.AppendCommand(nil), batch(record))
	return wire.Message{Group: group, RetainFrom: retain, Raft: &raftpb.Message{
		Type: &kind, To: &to, From: &from, Term: &term, LogTerm: &none, Index: &none, Commit: &none,
		Entries: []*raftpb.Entry{{Term: &term, Index: &index, Data: data}},
	}}
}

func (h *host) receive(from env.NodeID, frame []byte) {
	h.do(func() { h.node.Receive(from, env.Append, frame) })
}

// untouched returns true if the group has received no message.
func (h *host) untouched() bool {
	s := h.node.Metadata(nil).Partitions[0]
	return s.LeaderEpoch == 0 && s.Leader == 0 && s.Fenced == ""
}

func TestForeignFramesAreDropped(t *testing.T) {
	for name, spoil := range map[string]func(f *wire.Frame){
		"foreign cluster":     func(f *wire.Frame) { f.Cluster = 8 },
		"for another node":    func(f *wire.Frame) { f.To = 3 },
		"from another node":   func(f *wire.Frame) { f.From = 3 },
		"earlier incarnation": func(f *wire.Frame) { f.Incarnation = 8 },
		"unknown group":       func(f *wire.Frame) { f.Messages[0].Group = 2 },
		"unknown sender":      func(f *wire.Frame) { *f.Messages[0].Raft.From = 77 },
		"sender elsewhere":    func(f *wire.Frame) { *f.Messages[0].Raft.From = 103 },
		"from itself":         func(f *wire.Frame) { *f.Messages[0].Raft.From = 101 },
		"for another replica": func(f *wire.Frame) { *f.Messages[0].Raft.To = 103 },
	} {
		_, h, good := borderWorld(t)
		empty := good
		empty.Messages = nil
		// This frame tells the node the sender's incarnation, so that it can refuse an earlier one.
		h.receive(2, wire.AppendFrame(nil, &empty))
		bad := good
		spoil(&bad)
		h.receive(2, wire.AppendFrame(nil, &bad))
		if !h.untouched() {
			t.Errorf("%s: accepted", name)
		}
		if h.node.Dropped() == (drops.Counts{}) {
			t.Errorf("%s: not counted", name)
		}
	}
	_, h, good := borderWorld(t)
	h.receive(2, wire.AppendFrame(nil, &good))
	if h.untouched() {
		t.Error("the unchanged frame is refused, so the test proves nothing")
	}
}

func TestDropsAreCountedByReason(t *testing.T) {
	_, h, good := borderWorld(t)
	var want drops.Counts
	expect := func(why drops.Reason, frame []byte) {
		t.Helper()
		h.receive(2, frame)
		want.Add(why, 2)
		if got := h.node.Dropped(); got != want {
			t.Fatalf("%s: got %v, want %v", why.Describe().Cause, got, want)
		}
	}
	changed := func(change func(*wire.Frame)) []byte {
		f := good
		change(&f)
		return wire.AppendFrame(nil, &f)
	}
	with := func(m wire.Message) []byte {
		return changed(func(f *wire.Frame) { f.Messages = []wire.Message{m} })
	}
	h.receive(2, wire.AppendFrame(nil, &good))
	flipped := wire.AppendFrame(nil, &good)
	flipped[len(flipped)-1] ^= 1
	expect(drops.FrameDamaged, flipped)
	expect(drops.FrameDamaged, flipped[:9])
	expect(drops.FrameForeign, changed(func(f *wire.Frame) { f.Cluster++ }))
	expect(drops.FrameOutdated, changed(func(f *wire.Frame) { f.Incarnation-- }))
	expect(drops.MessageNoReplica, with(entryFor(2, 1, "lost")))
	expect(drops.MessageMalformed, with(wire.Message{Control: &wire.NodeStatus{Note: []byte{1}}}))
	expect(drops.MessageLate, with(wire.Message{Group: 1, Control: &wire.Answer{ID: 5}}))
}

func TestNoDamagedFrameReachesAGroup(t *testing.T) {
	_, h, good := borderWorld(t)
	frame := wire.AppendFrame(nil, &good)
	for i := range frame {
		for _, flip := range []byte{0xff, 1, 1 << (i % 8)} {
			bad := slices.Clone(frame)
			bad[i] ^= flip
			h.receive(2, bad)
			if !h.untouched() {
				t.Fatalf("byte %d changed by %#x: accepted", i, flip)
			}
		}
	}
	for n := range frame {
		h.receive(2, frame[:n])
		h.receive(2, append(slices.Clone(frame), make([]byte, n+1)...))
	}
	if !h.untouched() {
		t.Fatal("a frame of another length was accepted")
	}
	h.receive(2, frame)
	if h.untouched() {
		t.Fatal("the unchanged frame is refused, so the test proves nothing")
	}
}

// TestNoFrameCausesAPanic checks that no frame of a faulty peer makes the node panic.
func TestNoFrameCausesAPanic(t *testing.T) {
	w, h, good := borderWorld(t)
	frame := wire.AppendFrame(nil, &good)
	sum := crc32.MakeTable(crc32.Castagnoli)
	for i := 4; i < len(frame); i++ {
		for _, flip := range []byte{0xff, 1, 0x80} {
			bad := slices.Clone(frame)
			bad[i] ^= flip
			binary.LittleEndian.PutUint32(bad, crc32.Checksum(bad[4:], sum))
			h.receive(2, bad)
		}
		if i%50 == 0 {
			w.sleep(time.Millisecond)
			if h.failed != nil {
				t.Fatal(h.failed)
			}
			h.crash()
			h.disk.Crash()
			w.net.Close(h.id)
			h.start()
			before := h.ready
			w.until(func() bool { return h.ready > before || h.failed != nil }, "end of the recovery")
			if h.failed != nil {
				t.Fatal(h.failed)
			}
		}
	}
}

// TestASmallEntryDoesNotKeepItsFrame checks that an entry that stays in memory does not keep its
// whole frame there.
func TestASmallEntryDoesNotKeepItsFrame(t *testing.T) {
	w, h, f := borderWorld(t)
	large := entryFor(99, 0, string(make([]byte, 100<<10))) // the node does not have this group
	f.Messages = append(f.Messages, large)
	frame := wire.AppendFrame(nil, &f)
	kept := weak.Make(&frame[0])
	h.receive(2, frame)
	frame = nil //nolint:wastedassign // lets the garbage collector free the frame
	w.sleep(100 * time.Millisecond)
	if h.untouched() || h.traced(env.EventAckSent) != 1 {
		t.Fatalf("the entry was refused: acknowledged %d times", h.traced(env.EventAckSent))
	}
	runtime.GC()
	runtime.GC()
	if kept.Value() != nil {
		t.Fatal("the frame is still in memory")
	}
	runtime.KeepAlive(h)
}

// TestFramesAreDroppedWhenTheNodeDoesNotServe checks that a node drops frames during its recovery,
// and after Stop was called.
func TestFramesAreDroppedWhenTheNodeDoesNotServe(t *testing.T) {
	_, h, good := borderWorld(t)
	frame := wire.AppendFrame(nil, &good)
	h.crash()
	h.start() // the node is recovering now
	h.receive(2, frame)
	h.do(func() { h.node.PeerDown(2) })
	h.w.until(func() bool { return h.ready == 1 }, "end of the recovery")
	if !h.untouched() {
		t.Error("a frame was accepted during recovery")
	}
	h.w.sleep(3 * time.Second) // a node that has just started would serve on, and wait for its leader
	h.do(func() {
		h.node.Stop(func(error) {})
		h.node.Receive(2, env.Append, frame)
		h.node.PeerDown(2)
	})
	h.w.sleep(time.Second)
	if h.traced(env.EventAckSent) > 0 || h.failed != nil {
		t.Errorf("after Stop: %+v, failed %v", h.node.Metadata(nil).Partitions[0], h.failed)
	}
	if code := h.fetch(t, engine.FetchRequest{}).Err; code != engine.LeaderNotAvailable {
		t.Errorf("a stopped node answers %v", code)
	}
}

// TestANewDiskSupersedesTheOldOne checks a node that was formatted again, so that its incarnations
// start at low numbers again. Its frames must be accepted at once. Frames of its old disk must be
// refused as long as the new disk sends frames.
func TestANewDiskSupersedesTheOldOne(t *testing.T) {
	w, h, frame := borderWorld(t)
	heard := func(disk, incarnation, term uint64) bool {
		f := frame
		f.Disk, f.Incarnation = disk, incarnation
		f.Messages = []wire.Message{entryFor(1, 1, "news")}
		f.Messages[0].Raft.Term = &term
		h.receive(2, wire.AppendFrame(nil, &f))
		w.sleep(10 * time.Millisecond)
		return uint64(h.node.Metadata(nil).Partitions[0].LeaderEpoch) == term
	}
	for i, c := range []struct {
		disk, incarnation uint64
		heard             bool
	}{{1, 9, true}, {1, 8, false}, {2, 1, true}, {1, 9, false}, {1, 10, false}, {2, 2, true}, {2, 1, false}, {3, 1, true}, {2, 9, false}, {1, 99, false}} {
		if got := heard(c.disk, c.incarnation, uint64(100+i)); got != c.heard {
			t.Fatalf("%d: disk %d in incarnation %d: accepted %v", i, c.disk, c.incarnation, got)
		}
	}
	w.sleep(11 * time.Second)
	if !heard(2, 9, 200) {
		t.Fatal("frames of an earlier disk are refused although the newest one is silent")
	}
}
