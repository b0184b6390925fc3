package rpc

import (
	"bytes"
	"fmt"
	"testing"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/prototext"
	pb "google.golang.org/protobuf/proto"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
)

// pieces splits a message into buffers, as the transport does.
func pieces(b []byte, size int) (out mem.BufferSlice) {
	for len(b) > size {
		out = append(out, mem.SliceBuffer(b[:size]))
		b = b[size:]
	}
	return append(out, mem.SliceBuffer(b))
}

func filled(n int) []byte { return bytes.Repeat([]byte{byte(n)}, n) }

// bulkyMessages returns messages of each type for which the codec avoids copies.
func bulkyMessages() []pb.Message {
	return []pb.Message{
		&raftpb.Envelope{Hello: &raftpb.Hello{Cluster: 1, From: 2}},
		&raftpb.Envelope{Frames: [][]byte{filled(10), filled(3000), filled(0), filled(5000), filled(6000), filled(7)}},
		&raftpb.Envelope{Frames: [][]byte{filled(1500), filled(1501), filled(1502)}},
		&clientpb.ProduceRequest{Topic: "t", Partition: 3, LeaderEpoch: -1, TimeoutMs: 4, Id: 5, Batch: filled(70_000)},
		&clientpb.ProduceRequest{Topic: "t", Batch: filled(70)},
		&clientpb.FetchResponse{Err: 1, HighWatermark: 2, LogStart: 3, Leader: 4, LeaderEpoch: 5, Batches: filled(70_000)},
	}
}

// TestCodecIsProtobuf checks that protobuf can decode what the codec encodes, and that the
// codec decodes it in the same way.
func TestCodecIsProtobuf(t *testing.T) {
	budgets := NewBudgets(Limits{})
	for i, m := range bulkyMessages() {
		if r, ok := m.(*clientpb.FetchResponse); ok && !budgets.send("client", r) {
			t.Fatal("no room in an empty budget")
		}
		sent, err := newCodec(budgets).Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		wire := sent.Materialize()
		sent.Free()
		theirs, ours := m.ProtoReflect().New().Interface(), m.ProtoReflect().New().Interface()
		if err := pb.Unmarshal(wire, theirs); err != nil || !pb.Equal(theirs, m) {
			t.Errorf("message %d: protobuf reads %v, %v", i, theirs, err)
		}
		if err := newCodec(nil).Unmarshal(pieces(wire, 1000), ours); err != nil || !pb.Equal(ours, m) {
			t.Errorf("message %d: read back as %v, %v", i, ours, err)
		}
	}
	if used := budgets.Answers().Bytes; used != 0 {
		t.Errorf("%d bytes of answers are still counted", used)
	}
}

// FuzzCodec checks that the codec and protobuf agree on whether bytes are a valid message, and
// on its contents.
func FuzzCodec(f *testing.F) {
	for _, m := range bulkyMessages() {
		b, err := pb.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b[:min(len(b), 4000)], uint16(1000))
	}
	f.Add([]byte{0x12, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f}, uint16(3))
	f.Add([]byte{0x30, 0xff, 0xff, 0x00}, uint16(3)) // an unknown field whose varint is longer than necessary
	f.Fuzz(func(t *testing.T, b []byte, size uint16) {
		kinds := []struct {
			m    pb.Message
			read func(mem.BufferSlice, pb.Message) error
		}{
			{&raftpb.Envelope{}, func(d mem.BufferSlice, m pb.Message) error {
				e := m.(*raftpb.Envelope)
				return unmarshalBulk(d, e, envelopeFrames, func(p []byte) { e.Frames = append(e.Frames, p) })
			}},
			{&clientpb.ProduceRequest{}, func(d mem.BufferSlice, m pb.Message) error {
				r := m.(*clientpb.ProduceRequest)
				return unmarshalBulk(d, r, produceBatch, func(p []byte) { r.Batch = p })
			}},
		}
		for _, k := range kinds {
			theirs := k.m.ProtoReflect().New().Interface()
			want, got := pb.Unmarshal(b, theirs), k.read(pieces(b, int(size)+1), k.m)
			// pb.Equal would compare the bytes of unknown fields, whose varints the codec may shorten. The text has their values.
			if want == nil && got == nil && prototext.Format(theirs) != prototext.Format(k.m) {
				t.Fatalf("protobuf reads %v, the codec %v", theirs, k.m)
			}
			if want != nil && got == nil {
				t.Fatalf("the codec accepts what protobuf refuses: %v", want)
			}
		}
	})
}

func TestPool(t *testing.T) {
	for _, n := range []int{0, 1, 1024, 1025, 16384, 1 << 20, 1<<20 + 1} {
		b := buffers.Get(n)
		if len(*b) != n {
			t.Errorf("%d bytes for %d", len(*b), n)
		}
		buffers.Put(b)
	}
	// The pool has buffers of 2048 and 4096 bytes. It may reuse this one only for up to 2048 bytes.
	odd := make([]byte, 3000)
	buffers.Put(&odd)
	for range 10 {
		if b := buffers.Get(3000); cap(*b) < 3000 {
			t.Fatalf("a buffer of %d bytes for 3000", cap(*b))
		}
	}
}

// BenchmarkCodec measures how long the codec takes to encode and decode a message.
func BenchmarkCodec(b *testing.B) {
	for _, size := range []int{256, 16 << 10, 256 << 10} {
		e := &raftpb.Envelope{}
		for range messageBytes / size {
			e.Frames = append(e.Frames, make([]byte, size))
		}
		for name, c := range map[string]encoding.CodecV2{"protobuf": encoding.GetCodecV2(proto.Name), "ours": newCodec(nil)} {
			b.Run(fmt.Sprintf("%s/%dB", name, size), func(b *testing.B) {
				b.SetBytes(messageBytes)
				for b.Loop() {
					sent, err := c.Marshal(e)
					if err != nil {
						b.Fatal(err)
					}
					if err := c.Unmarshal(sent, &raftpb.Envelope{}); err != nil {
						b.Fatal(err)
					}
					sent.Free()
				}
			})
		}
	}
}
