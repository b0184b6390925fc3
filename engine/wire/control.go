package wire

import (
	"encoding/binary"
	"math"

	"github.com/lockstep-log/lockstep/engine/env"
)

// ControlKind is the kind of a control message. The package comment lists the fields that each kind
// uses.
type ControlKind uint8

// The kinds of control messages.
const (
	ControlFetch      ControlKind = iota + 1 // asks for a piece of a file
	ControlChunk                             // the answer to ControlFetch: the piece, or an error
	ControlSnapStatus                        // a follower reports the progress of its snapshot
	ControlNodeStatus                        // a node reports whether its disk is full, and its features
	ControlLost                              // a node reports that its replica of the group is lost
	ControlGrant                             // the leader's answer to ControlLost: the id of the new replica
	ControlRemoved                           // tells a replica that it was removed from its group
	ControlLeaving                           // a removed replica asks whether the group still needs it
	ControlCommand                           // asks the leader of a group for something; see the package comment
	ControlAnswer                            // the answer to ControlCommand
	ControlLeads                             // a node lists the groups that it leads
	ControlRound                             // a leader asks a member to support its lease
	ControlSupport                           // the answer to ControlRound: the member supports the lease
	ControlBeat                              // a heartbeat between two nodes, for all groups that are quiescent
	ControlStart                             // a node reports the log start offset of a group
	ControlCompare                           // replicas compare their content; see package replica
	ControlHeartbeats                        // the heartbeats of many groups
	ControlHeard                             // the answer to ControlHeartbeats
	ControlProbe                             // nodes measure whether large frames get through
	ControlVerify                            // a leader asks a member to verify its copy
	ControlVerified                          // the answer to ControlVerify
	controlKinds                             // one more than the last kind
)

// String names the kind.
func (k ControlKind) String() string {
	if k == 0 || k >= controlKinds {
		return "control?"
	}
	return [...]string{
		"fetch", "chunk", "snap-status", "node-status", "lost", "grant", "removed", "leaving", "command", "answer",
		"leads", "round", "support", "beat", "start", "compare", "heartbeats", "heard", "probe", "verify", "verified",
	}[k-1]
}

// Code is the outcome that a control message reports.
type Code uint8

// These are the outcomes that a control message can report.
const (
	OK      Code = iota
	Gone         // the file does not exist, or is shorter than requested
	Damaged      // the bytes exist but could not be read intact
	Busy         // there are too many requests; try again later
	NotHere      // the node has no replica of the group, or the replica does not serve
	Failed       // the operation failed
	Full         // no space left on the disk
	codes        // one more than the last code
)

// String names the code.
func (c Code) String() string {
	if c >= codes {
		return "code?"
	}
	return [...]string{"ok", "gone", "damaged", "busy", "not here", "failed", "full"}[c]
}

// MaxFileBytes is the maximum length of a file name in a control message.
const MaxFileBytes = 128

// Control is a message between nodes that belongs to the engine, not to raft. All kinds share its
// fields and one encoding. Fields that a kind does not use are zero.
type Control struct {
	Kind     ControlKind
	From, To env.ReplicaID // replica ids; 0 if the message is from or to the node itself
	// ID identifies a request. The sender of the request chooses it, and the answer repeats it.
	ID          uint64
	Term, Index uint64
	// Disk and Incarnation identify the process that has reported a lost replica (ControlLost, ControlGrant).
	// In an IncarnationReminder, they are the receiver's disk and its latest known incarnation.
	Disk, Incarnation uint64
	File              string // name of the file, at most MaxFileBytes long; empty for a manifest
	Bytes, Offset     int64  // never negative
	Count             uint32
	Sum               uint32
	Code              Code
	Data              []byte // shares memory with the frame
}

// An encoded control message contains a mask with one bit for each field that is present. Bits 0 to
// ownScalars-1 of the mask are for the fields that are numbers.
const (
	controlBit       = 0x80 // set in the type byte of a control message
	controlScalars   = 12
	controlFileBit   = 1 << 12
	controlDataBit   = 1 << 13
	controlKnownBits = 1<<14 - 1
)

// maxControlBytes is the largest size of a control message without its file name and data.
const maxControlBytes = 2*binary.MaxVarintLen64 + 1 + 2 + controlScalars*binary.MaxVarintLen64

func (o *Control) sizeHint() int {
	return maxControlBytes + 2*binary.MaxVarintLen64 + len(o.File) + len(o.Data)
}

// check panics if the message cannot be encoded. Sending such a message is a bug of the engine.
func (o *Control) check() {
	switch {
	case o.Kind == 0 || o.Kind >= controlKinds:
		panic("wire: control message of an unknown kind")
	case o.Code >= codes:
		panic("wire: unknown code")
	case len(o.File) > MaxFileBytes:
		panic("wire: file name too long: " + o.File)
	case o.Bytes < 0 || o.Offset < 0:
		panic("wire: negative size in a control message")
	}
}

func appendControl(dst []byte, o *Control) []byte {
	o.check()
	dst = append(dst, controlBit|byte(o.Kind), 0, 0)
	maskAt := len(dst) - 2
	var mask uint16
	for i, v := range [controlScalars]uint64{
		uint64(o.To), uint64(o.From), o.ID, o.Term, o.Index, o.Disk, o.Incarnation,
		uint64(o.Bytes), uint64(o.Offset), uint64(o.Count), uint64(o.Sum), uint64(o.Code),
	} {
		if v != 0 {
			mask |= 1 << i
			dst = binary.AppendUvarint(dst, v)
		}
	}
	if o.File != "" {
		mask |= controlFileBit
		dst = binary.AppendUvarint(dst, uint64(len(o.File)))
		dst = append(dst, o.File...)
	}
	if len(o.Data) > 0 {
		mask |= controlDataBit
		dst = appendBytes(dst, o.Data)
	}
	binary.LittleEndian.PutUint16(dst[maskAt:], mask)
	return dst
}

// control reads the rest of a control message, after its type byte.
func (r *reader) control(kind byte) *Control {
	o := &Control{Kind: ControlKind(kind &^ controlBit)}
	if o.Kind == 0 || o.Kind >= controlKinds {
		r.fail("an unknown kind of control message")
	}
	r.controlFields(o)
	return o
}

func (r *reader) controlFields(o *Control) {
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
	o.To, o.From = env.ReplicaID(v[0]), env.ReplicaID(v[1])
	o.ID, o.Term, o.Index, o.Disk, o.Incarnation = v[2], v[3], v[4], v[5], v[6]
	o.Bytes, o.Offset = int64(v[7]), int64(v[8])
	o.Count, o.Sum, o.Code = uint32(v[9]), uint32(v[10]), Code(v[11])
	if mask&controlFileBit != 0 {
		name := r.present()
		if len(name) > MaxFileBytes {
			r.fail("a file name that is too long")
			name = nil
		}
		o.File = string(name)
	}
	if mask&controlDataBit != 0 {
		o.Data = r.present()
	}
}

// controlLimits are the largest valid values of the numeric fields of Control, in the order of the bits
// that mark them as present.
var controlLimits = [controlScalars]uint64{
	math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64,
	math.MaxInt64, math.MaxInt64, math.MaxUint32, math.MaxUint32, uint64(codes - 1),
}
