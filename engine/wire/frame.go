package wire

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

// HeaderBytes is the size of a frame without messages.
const HeaderBytes = 56

const (
	version = 2

	lengthAt      = 4 // the checksum covers everything from this offset to the end
	versionAt     = 8
	countAt       = 12
	clusterAt     = 16
	fromAt        = 24
	toAt          = 32
	incarnationAt = 40
	diskAt        = 48
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Message is one message of one group. Exactly one of Raft and Control is set. Raft.To and
// Raft.From are replica ids.
type Message struct {
	Group env.GroupID
	// RetainFrom is a hint from the leader: every member has all entries below this index on its
	// disk, so no member needs them from another one. 0 means unknown.
	RetainFrom uint64
	Raft       *raftpb.Message
	Control    Control
}

// Frame contains the messages that one node sends to another at the same time.
type Frame struct {
	Cluster     uint64
	From, To    env.NodeID
	Incarnation uint64 // incarnation of the sender, which grows with each start of its process
	Disk        uint64 // disk id of the sender, drawn when its data directory was formatted
	Stamp       Stamp
	Messages    []Message
}

// AppendFrame appends the encoding of f to dst. It allocates only if dst is too small.
func AppendFrame(dst []byte, f *Frame) []byte {
	start := len(dst)
	dst = appendUnsummed(dst, f, nil)
	b := dst[start:]
	putLength(b, len(b))
	binary.LittleEndian.PutUint32(b, checksum(b, nil, nil))
	return dst
}

func putLength(header []byte, length int) {
	if uint64(length) > math.MaxUint32 {
		panic("wire: a frame cannot exceed 4 GiB")
	}
	binary.LittleEndian.PutUint32(header[lengthAt:], uint32(length))
}

// appendUnsummed appends a frame without its length and checksum. Unless `large` is nil, it leaves out the data of
// large entries, and lists them there.
func appendUnsummed(dst []byte, f *Frame, large *[]largeEntry) []byte {
	start := len(dst)
	dst = append(dst, make([]byte, HeaderBytes)...)
	count := len(f.Messages)
	if f.Stamp.Present {
		dst, count = f.Stamp.append(dst), count+1
	}
	for i := range f.Messages {
		dst = appendMessage(dst, &f.Messages[i], large)
	}
	b := dst[start:]
	le := binary.LittleEndian
	le.PutUint32(b[versionAt:], version)
	le.PutUint32(b[countAt:], uint32(count))
	le.PutUint64(b[clusterAt:], f.Cluster)
	le.PutUint64(b[fromAt:], uint64(f.From))
	le.PutUint64(b[toAt:], uint64(f.To))
	le.PutUint64(b[incarnationAt:], f.Incarnation)
	le.PutUint64(b[diskAt:], f.Disk)
	return dst
}

// Decode reads a frame. The result shares memory with b.
func Decode(b []byte) (Frame, error) { return DecodeSums(b, nil) }

// DecodeSums is like Decode, and also adds the checksums of large entries to `known`, which may be nil.
func DecodeSums(b []byte, known *crc.Entries) (Frame, error) { return decode(b, known, nil) }

// A Viewer decodes frames for a caller that only looks at the messages. The zero value is ready for use.
type Viewer struct {
	messages []Message
	blocks   []block
}

// Decode is like the function Decode, but the result is valid only until the next call.
func (v *Viewer) Decode(b []byte) (Frame, error) { return decode(b, nil, v) }

func decode(b []byte, known *crc.Entries, v *Viewer) (Frame, error) {
	if err := checkLength(b); err != nil {
		return Frame{}, err
	}
	r := reader{b: b, at: HeaderBytes, listsLarge: known != nil}
	f, err := r.frame(v)
	// Damaged bytes may look like any other error, so that of the checksum comes first.
	if got, want := checksum(b, r.large, known), binary.LittleEndian.Uint32(b); got != want {
		return Frame{}, fmt.Errorf("%w: bytes give %08x, header says %08x", ErrChecksum, got, want)
	}
	return f, err
}

// frame reads a frame whose checksum is not verified yet.
func (r *reader) frame(v *Viewer) (Frame, error) {
	b, le := r.b, binary.LittleEndian
	if its := le.Uint32(b[versionAt:]); its != version {
		return Frame{}, fmt.Errorf("%w: %d, this is %d", ErrVersion, its, version)
	}
	f := Frame{
		Cluster:     le.Uint64(b[clusterAt:]),
		From:        env.NodeID(le.Uint64(b[fromAt:])),
		To:          env.NodeID(le.Uint64(b[toAt:])),
		Incarnation: le.Uint64(b[incarnationAt:]),
		Disk:        le.Uint64(b[diskAt:]),
	}
	count := le.Uint32(b[countAt:])
	if int64(count)*minMessageBytes > int64(len(b)-HeaderBytes) {
		return Frame{}, fmt.Errorf("%w: %d messages in %d bytes", ErrMalformed, count, len(b)-HeaderBytes)
	}
	if count > 0 {
		if f.Stamp = r.stamp(); f.Stamp.Present {
			count--
		}
	}
	var blocks []block
	f.Messages, blocks = memoryFor(count, v)
	for i := range f.Messages {
		r.message(&f.Messages[i], &blocks[i])
		if r.bad != "" {
			return Frame{}, fmt.Errorf("%w: message %d of %d: %s at byte %d", ErrMalformed, i+1, count, r.bad, r.at)
		}
	}
	if r.at != len(b) {
		return Frame{}, fmt.Errorf("%w: %d bytes follow the last of %d messages", ErrMalformed, len(b)-r.at, count)
	}
	return f, nil
}

// memoryFor returns memory for the messages of a frame. Most frames have one message, for which one
// allocation is enough. If v is not nil, its memory is used again.
func memoryFor(count uint32, v *Viewer) ([]Message, []block) {
	if v != nil {
		v.messages = append(v.messages[:0], make([]Message, count)...)
		v.blocks = append(v.blocks[:0], make([]block, count)...)
		return v.messages, v.blocks
	}
	if count == 1 {
		var one struct {
			message [1]Message
			block   [1]block
		}
		return one.message[:], one.block[:]
	}
	return make([]Message, count), make([]block, count)
}

func checkLength(b []byte) error {
	if len(b) < HeaderBytes {
		return fmt.Errorf("%w: %d bytes, a header has %d", ErrTruncated, len(b), HeaderBytes)
	}
	le := binary.LittleEndian
	switch length := uint64(le.Uint32(b[lengthAt:])); {
	case uint64(len(b)) < length:
		return fmt.Errorf("%w: %d of %d bytes", ErrTruncated, len(b), length)
	case uint64(len(b)) > length:
		return fmt.Errorf("%w: %d bytes, its length says %d", ErrMalformed, len(b), length)
	}
	return nil
}
