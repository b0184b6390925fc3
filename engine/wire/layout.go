package wire

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// controlKind is the number in the type byte of a control message. Some kinds are shared by several structs.
type controlKind uint8

const (
	kindFetch controlKind = iota + 1
	kindChunk
	kindSnapStatus
	kindNodeStatus
	kindLost
	kindGrant
	kindRemoved
	kindLeaving
	kindCommand
	kindAnswer
	kindLeads
	kindRound
	kindSupport
	kindBeat
	kindStart
	kindCompare
	kindHeartbeats
	kindHeard
	kindProbe
	kindVerify
	kindVerified
)

var kindNames = [...]string{
	kindFetch: "fetch", "chunk", "snap-status", "node-status", "lost", "grant", "removed", "leaving", "command",
	"answer", "leads", "round", "support", "beat", "start", "compare", "heartbeats", "heard", "probe", "verify",
	"verified",
}

// layout has the slots that all control messages share on the wire. Each struct says in its method layout which slots
// it uses for what. The other slots are zero when it is sent, and ignored when it is received.
type layout struct {
	kind              controlKind
	from, to          env.ReplicaID
	id, term, index   uint64
	disk, incarnation uint64
	bytes, offset     int64
	count, sum        uint32
	code              Code
	file              string
	data              []byte
}

// control returns the message that l encodes.
func (l *layout) control() Control {
	switch l.kind {
	case kindFetch:
		return l.fetch()
	case kindChunk:
		return &Chunk{ID: l.id, Code: l.code, File: l.file, Offset: l.offset, Sum: l.sum, Data: l.data}
	case kindSnapStatus:
		return l.snapStatus()
	case kindNodeStatus:
		return &NodeStatus{DiskFull: l.code == Full, Note: l.data}
	case kindLost:
		return &Lost{Replica: l.from, Nonce: l.id, Disk: l.disk, Incarnation: l.incarnation}
	case kindGrant:
		return &Grant{Old: l.from, New: l.to, Nonce: l.id, Disk: l.disk, Incarnation: l.incarnation, Index: l.index}
	case kindRemoved:
		return &Removed{From: l.from, To: l.to, Index: l.index}
	case kindLeaving:
		return &Leaving{From: l.from, Index: l.index}
	case kindCommand:
		return l.request()
	case kindAnswer:
		return l.answer()
	case kindLeads:
		return &Leads{Groups: l.data}
	case kindRound:
		return &LeaseRound{From: l.from, To: l.to, Term: l.term, ID: l.id, Promise: time.Duration(l.count)}
	case kindSupport:
		return &LeaseSupport{From: l.from, To: l.to, Term: l.term, ID: l.id}
	case kindBeat:
		return &Beat{Data: l.data}
	case kindStart:
		return &LogStart{Offset: l.offset}
	case kindCompare:
		return l.comparison()
	case kindHeartbeats:
		return &Heartbeats{List: l.data}
	case kindHeard:
		return &Heard{List: l.data}
	case kindProbe:
		return &Probe{Step: ProbeStep(l.count), ID: l.id, Node: env.NodeID(l.term), Padding: l.data}
	case kindVerify:
		return &Verify{From: l.from, To: l.to, Term: l.term, ID: l.id, Index: l.index, Journal: l.count == 1}
	case kindVerified:
		return &Verified{From: l.from, To: l.to, ID: l.id, Code: l.code, LostBase: l.offset, LostEnd: l.bytes}
	}
	panic("wire: control message of an unknown kind")
}

// oneIf returns the number that stands for a bool in a slot.
func oneIf[T uint32 | uint64](b bool) T {
	if b {
		return 1
	}
	return 0
}

// An encoded control message contains a mask with one bit for each field that is present. Bits 0 to
// controlScalars-1 of the mask are for the fields that are numbers.
const (
	controlBit       = 0x80 // set in the type byte of a control message
	controlScalars   = 12
	controlFileBit   = 1 << 12
	controlDataBit   = 1 << 13
	controlKnownBits = 1<<14 - 1
)

// maxControlBytes is the largest size of a control message without its file name and data.
const maxControlBytes = 2*binary.MaxVarintLen64 + 1 + 2 + controlScalars*binary.MaxVarintLen64

func (l *layout) sizeHint() int {
	return maxControlBytes + 2*binary.MaxVarintLen64 + len(l.file) + len(l.data)
}

// check panics if the message cannot be encoded. Sending such a message is a bug of the engine.
func (l *layout) check() {
	switch {
	case l.code >= codes:
		panic("wire: unknown code")
	case len(l.file) > MaxFileBytes:
		panic("wire: file name too long: " + l.file)
	case l.bytes < 0 || l.offset < 0:
		panic("wire: negative size in a control message")
	}
}

func (l *layout) append(dst []byte) []byte {
	l.check()
	dst = append(dst, controlBit|byte(l.kind), 0, 0)
	maskAt := len(dst) - 2
	var mask uint16
	for i, v := range [controlScalars]uint64{
		uint64(l.to), uint64(l.from), l.id, l.term, l.index, l.disk, l.incarnation,
		uint64(l.bytes), uint64(l.offset), uint64(l.count), uint64(l.sum), uint64(l.code),
	} {
		if v != 0 {
			mask |= 1 << i
			dst = binary.AppendUvarint(dst, v)
		}
	}
	if l.file != "" {
		mask |= controlFileBit
		dst = binary.AppendUvarint(dst, uint64(len(l.file)))
		dst = append(dst, l.file...)
	}
	if len(l.data) > 0 {
		mask |= controlDataBit
		dst = appendBytes(dst, l.data)
	}
	binary.LittleEndian.PutUint16(dst[maskAt:], mask)
	return dst
}

// control reads the rest of a control message, after its type byte.
func (r *reader) control(typeByte byte) Control {
	l := layout{kind: controlKind(typeByte &^ controlBit)}
	if l.kind == 0 || int(l.kind) >= len(kindNames) {
		r.fail("an unknown kind of control message")
		return nil
	}
	r.controlFields(&l)
	return l.control()
}

func (r *reader) controlFields(l *layout) {
	mask := r.uint16()
	if mask&^controlKnownBits != 0 {
		r.fail("unknown fields")
	}
	var v [controlScalars]uint64
	for i := range v {
		if mask&(1<<i) == 0 {
			continue
		}
		if v[i] = r.uvarint(); v[i] == 0 {
			r.fail("a zero field that is marked as present")
		}
		if v[i] > controlLimits[i] {
			r.fail("a number out of range")
		}
	}
	l.to = env.ReplicaID(v[0])
	l.from = env.ReplicaID(v[1])
	l.id = v[2]
	l.term = v[3]
	l.index = v[4]
	l.disk = v[5]
	l.incarnation = v[6]
	l.bytes = int64(v[7])
	l.offset = int64(v[8])
	l.count = uint32(v[9])
	l.sum = uint32(v[10])
	l.code = Code(v[11])
	if mask&controlFileBit != 0 {
		name := r.present()
		if len(name) > MaxFileBytes {
			r.fail("a file name that is too long")
			name = nil
		}
		l.file = string(name)
	}
	if mask&controlDataBit != 0 {
		l.data = r.present()
	}
}

// controlLimits are the largest valid values of the numeric fields of a layout, in the order of the bits
// that mark them as present.
var controlLimits = [controlScalars]uint64{
	math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64,
	math.MaxInt64, math.MaxInt64, math.MaxUint32, math.MaxUint32, uint64(codes - 1),
}
