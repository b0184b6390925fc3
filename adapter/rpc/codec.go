package rpc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	pb "google.golang.org/protobuf/proto"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// codec is gRPC's standard codec, except that it copies large frames and record batches less often. The
// sending side does not copy them at all. So a sent message must not be changed until the transport has
// released it. The receiving side copies them once. The encoding is that of protobuf.
type codec struct {
	encoding.CodecV2
	budgets *Budgets // budgets of the server that uses the codec; nil for a client
}

func newCodec(b *Budgets) codec { return codec{CodecV2: encoding.GetCodecV2(proto.Name), budgets: b} }

// These are the numbers of the fields that hold the most data (see the files in proto/). The codec
// encodes them itself, because that saves copies of their contents.
const (
	envelopeFrames = 2
	produceBatch   = 3
	fetchBatches   = 4
)

// copiedBytes is the maximum size of a field that is copied into the encoded message. Larger fields
// are sent without a copy.
const copiedBytes = 2 << 10

// Marshal implements encoding.CodecV2.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	switch m := v.(type) {
	case *raftpb.Envelope:
		if m.GetHello() == nil && slices.ContainsFunc(m.GetFrames(), func(f []byte) bool { return len(f) > copiedBytes }) {
			return marshalFrames(m.GetFrames()), nil
		}
	case *clientpb.ProduceRequest:
		if len(m.GetBatch()) > copiedBytes {
			head, err := pb.Marshal(&clientpb.ProduceRequest{
				Topic: m.GetTopic(), Partition: m.GetPartition(), LeaderEpoch: m.GetLeaderEpoch(), TimeoutMs: m.GetTimeoutMs(), Id: m.GetId(),
			})
			return mem.BufferSlice{mem.SliceBuffer(appendBulk(head, produceBatch, m.GetBatch())), mem.SliceBuffer(m.GetBatch())}, err
		}
	case *clientpb.FetchResponse:
		if c.budgets != nil {
			return c.marshalAnswer(m)
		}
	}
	return c.CodecV2.Marshal(v)
}

// appendBulk appends the tag and the length of a bytes field.
func appendBulk(dst []byte, field protowire.Number, p []byte) []byte {
	return protowire.AppendVarint(protowire.AppendTag(dst, field, protowire.BytesType), uint64(len(p)))
}

// marshalFrames copies small frames into shared buffers and leaves large ones where they are.
func marshalFrames(frames [][]byte) mem.BufferSlice {
	size, large := 0, 0
	for _, f := range frames {
		if size += protowire.SizeVarint(uint64(len(f))) + 1; len(f) <= copiedBytes {
			size += len(f)
		} else {
			large++
		}
	}
	out, copied, begin := make(mem.BufferSlice, 0, 2*large+1), make([]byte, 0, size), 0
	for _, f := range frames {
		copied = appendBulk(copied, envelopeFrames, f)
		if len(f) <= copiedBytes {
			copied = append(copied, f...)
			continue
		}
		out = append(out, mem.SliceBuffer(copied[begin:]), mem.SliceBuffer(f))
		begin = len(copied)
	}
	if begin < len(copied) {
		out = append(out, mem.SliceBuffer(copied[begin:]))
	}
	return out
}

// marshalAnswer encodes a fetch response. The response counts towards the memory budget until the
// transport releases its buffer. That may be long after the handler has returned, for example if
// the client does not read.
func (c codec) marshalAnswer(r *clientpb.FetchResponse) (mem.BufferSlice, error) {
	a := c.budgets.takePending(r)
	if a == nil {
		return c.CodecV2.Marshal(r)
	}
	batches := r.GetBatches()
	if mem.IsBelowBufferPoolingThreshold(cap(batches)) {
		a.done()
		return c.CodecV2.Marshal(r)
	}
	head, err := pb.Marshal(&clientpb.FetchResponse{
		Err: r.GetErr(), HighWatermark: r.GetHighWatermark(), LogStart: r.GetLogStart(), Leader: r.GetLeader(), LeaderEpoch: r.GetLeaderEpoch(),
		ReadCommitted: r.GetReadCommitted(),
	})
	if err != nil {
		a.done()
		return nil, err
	}
	// The answer uses a part of the memory budget until the transport releases the answer. If a
	// stream ends early, it can happen that the transport does not release the answer. This part of
	// the budget is then freed when the garbage collector removes the answer.
	runtime.AddCleanup(&batches, (*answer).done, a)
	return mem.BufferSlice{mem.SliceBuffer(appendBulk(head, fetchBatches, batches)), mem.NewBuffer(&batches, a)}, nil
}

// Unmarshal implements encoding.CodecV2. v must be an empty message.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	err := c.decode(data, v)
	if err != nil && c.budgets != nil {
		why := drops.RequestMalformed
		if _, fromPeer := v.(*raftpb.Envelope); fromPeer {
			why = drops.FrameMalformed
		}
		c.budgets.connections.dropped.Add(why)
	}
	return err
}

func (c codec) decode(data mem.BufferSlice, v any) error {
	if data.Len() <= copiedBytes {
		return c.CodecV2.Unmarshal(data, v)
	}
	switch m := v.(type) {
	case *raftpb.Envelope:
		return unmarshalBulk(data, m, envelopeFrames, func(p []byte) { m.Frames = append(m.Frames, p) })
	case *clientpb.ProduceRequest:
		return unmarshalBulk(data, m, produceBatch, func(p []byte) { m.Batch = p })
	case *clientpb.FetchResponse:
		return unmarshalBulk(data, m, fetchBatches, func(p []byte) { m.Batches = p })
	}
	return c.CodecV2.Unmarshal(data, v)
}

// errMalformed is the error for bytes that are not a valid message.
var errMalformed = errors.New("malformed message")

// unmarshalBulk copies each occurrence of one field from the transport's buffers into newly
// allocated memory, and decodes all other fields with protobuf.
func unmarshalBulk(data mem.BufferSlice, m pb.Message, bulk protowire.Number, take func([]byte)) error {
	r := data.Reader()
	defer func() { _ = r.Close() }() // Close never fails
	var rest []byte
	for r.Remaining() > 0 {
		tag, err := binary.ReadUvarint(r)
		if err != nil {
			return fmt.Errorf("%w: %w", errMalformed, err)
		}
		field, kind := protowire.DecodeTag(tag)
		if field == bulk && kind == protowire.BytesType {
			p, err := readBytes(r)
			if err != nil {
				return err
			}
			take(p)
			continue
		}
		rest = protowire.AppendVarint(rest, tag)
		if rest, err = copyField(rest, r, kind); err != nil {
			return err
		}
	}
	return pb.UnmarshalOptions{Merge: true}.Unmarshal(rest, m)
}

// readBytes reads a length, and then as many bytes as the length says.
func readBytes(r *mem.Reader) ([]byte, error) {
	n, err := binary.ReadUvarint(r)
	if err != nil || n > uint64(r.Remaining()) {
		return nil, fmt.Errorf("%w: a length of %d bytes, but only %d are left", errMalformed, n, r.Remaining())
	}
	if n <= copiedBytes {
		p := make([]byte, n)
		_, _ = io.ReadFull(r, p) // enough bytes are left, so this cannot fail
		return p, nil
	}
	// Enough bytes are left, so this cannot fail.
	pieces, _ := r.Peek(int(n), nil)
	p := bytes.Join(pieces, nil) // unlike make and copy, Join does not write zeros first
	_, _ = r.Discard(int(n))
	return p, nil
}

// copyField appends the encoded value of a field without decoding it.
func copyField(dst []byte, r *mem.Reader, kind protowire.Type) ([]byte, error) {
	size := 0
	switch kind {
	case protowire.VarintType:
		v, err := binary.ReadUvarint(r)
		if err != nil {
			return dst, fmt.Errorf("%w: %w", errMalformed, err)
		}
		return protowire.AppendVarint(dst, v), nil
	case protowire.BytesType:
		p, err := readBytes(r)
		return protowire.AppendBytes(dst, p), err
	case protowire.Fixed32Type:
		size = 4
	case protowire.Fixed64Type:
		size = 8
	case protowire.StartGroupType, protowire.EndGroupType:
		return dst, fmt.Errorf("%w: a group", errMalformed)
	}
	if size == 0 || size > r.Remaining() {
		return dst, fmt.Errorf("%w: incomplete field of type %d", errMalformed, kind)
	}
	p := make([]byte, size)
	_, _ = io.ReadFull(r, p) // enough bytes are left, so this cannot fail
	return append(dst, p...), nil
}
