package wire

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// RequestKind says what a node asks the leader of a user's own state machine for.
type RequestKind uint32

// The kinds of requests.
const (
	Command    RequestKind = iota // executes a command, or is a read barrier if there is no data
	WholeState                    // asks for the state
	NextPiece                     // asks for the next piece of a large answer
	AwaitIndex                    // waits until the index in the data, a uvarint, is applied
	Hold                          // is a read barrier after which the leader refuses commands for a while
)

// Request asks the leader of a group for something. The controller gets only requests of the kind Command, whose data
// is a command of package metadata. An empty request asks the leader of a partition to hand over to the preferred one.
type Request struct {
	ID       uint64 // chosen by the sender; 0 if it needs no Answer
	Kind     RequestKind
	Timeout  time.Duration // how long the leader may take; not sent with NextPiece
	Position int64         // where the piece begins; only sent with NextPiece
	Data     []byte
}

func (o *Request) layout() layout {
	l := layout{kind: kindCommand, id: o.ID, count: uint32(o.Kind), offset: int64(o.Timeout), data: o.Data}
	if o.Kind == NextPiece {
		l.offset = o.Position
	}
	return l
}

func (l *layout) request() Control {
	o := &Request{ID: l.id, Kind: RequestKind(l.count), Data: l.data}
	if o.Kind == NextPiece {
		o.Position = l.offset
	} else {
		o.Timeout = time.Duration(l.offset)
	}
	return o
}

// Answer answers the Request with the same ID, which is never 0.
type Answer struct {
	ID uint64
	// Code is OK or Failed. A node that is not the controller, or cannot answer as such now, says NotHere.
	Code   Code
	Index  uint64     // an index of the group's log that the sender has applied
	Leader env.NodeID // the leader that the sender knows; the controller leaves it out
	// ErrorCode is Kafka's code for a request that has failed, and Unknown means that it may still take effect.
	ErrorCode int32
	Unknown   bool
	// If Code is Failed without an ErrorCode, the state machine has returned an error. The first ResultBytes of the
	// whole data are then its result, and the rest is the text of the error.
	ResultBytes int64
	// In a piece of a large answer, TotalBytes is the length of the whole data, and Position is where Data begins in
	// it. An answer with an ErrorCode is never a piece.
	TotalBytes, Position int64
	Data                 []byte // the result, or the text that explains ErrorCode
}

// Piece returns a copy of the answer with at most the given number of bytes of its data, from a position on.
func (o *Answer) Piece(at int64, most int) *Answer {
	p := *o
	p.TotalBytes = int64(len(o.Data))
	p.Position = at
	p.Data = o.Data[at:min(at+int64(most), p.TotalBytes)]
	return &p
}

// IsPiece reports whether the answer was made by Piece.
func (o *Answer) IsPiece() bool { return o.TotalBytes > 0 }

func (o *Answer) layout() layout {
	l := layout{
		kind: kindAnswer, id: o.ID, code: o.Code, index: o.Index, term: uint64(o.Leader), count: uint32(o.ErrorCode),
		offset: o.ResultBytes, bytes: o.TotalBytes, incarnation: uint64(o.Position), data: o.Data,
	}
	if o.Unknown {
		l.bytes = 1
	}
	return l
}

// answer returns an Answer, or one of the two notices that share its kind.
func (l *layout) answer() Control {
	switch {
	case l.disk != 0:
		return &IncarnationReminder{Disk: l.disk, Incarnation: l.incarnation, Era: l.term, Position: l.index}
	case l.id == 0:
		return &NodeHint{Registration: l.data}
	}
	o := &Answer{
		ID: l.id, Code: l.code, Index: l.index, Leader: env.NodeID(l.term), ErrorCode: int32(l.count),
		ResultBytes: l.offset, Position: int64(l.incarnation), Data: l.data,
	}
	if o.ErrorCode == 0 {
		o.TotalBytes = l.bytes
	} else {
		o.Unknown = l.bytes != 0
	}
	return o
}
