package wire

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// All kinds of control messages share the fields of one struct. For a few values there is no field with
// a fitting name, so they are stored in a field that is named for something else. The functions in
// this file set and return these values.

// Rejection returns the answer (ControlAnswer) that refuses a command with one of Kafka's
// error codes. The text is for people.
func Rejection(errorCode int16, text string) *Control {
	return &Control{Kind: ControlAnswer, Code: Failed, Count: uint32(errorCode), Data: []byte(text)}
}

// ErrorCode returns Kafka's error code from an answer whose Code is Failed.
func (o *Control) ErrorCode() int16 { return int16(o.Count) }

// SetPromise sets the promise in a ControlRound. With this message, a leader asks a member to elect no
// other leader for the given time. The maximum is about 4 seconds, because the field Count stores
// nanoseconds in 32 bits.
func (o *Control) SetPromise(promise time.Duration) { o.Count = uint32(promise) }

// Promise returns for how long a ControlRound asks a member to elect no other leader (see SetPromise).
func (o *Control) Promise() time.Duration { return time.Duration(o.Count) }

// DamageReport returns a ControlFetch that requests nothing. It reports that the receiver's copy of a
// file is damaged. The length and the checksum identify the version of the file.
func DamageReport(file string, bytes int64, sum uint32) *Control {
	return &Control{Kind: ControlFetch, Code: Damaged, File: file, Bytes: bytes, Sum: sum}
}

// IsDamageReport reports whether a ControlFetch was made by DamageReport.
func (o *Control) IsDamageReport() bool { return o.Code == Damaged }

// HurryNotice returns a ControlSnapStatus with which a leader tells a member whether commits wait for the member's snapshot.
// Earlier releases ignore it.
func HurryNotice(from, to env.ReplicaID, term uint64, waits bool) *Control {
	o := &Control{Kind: ControlSnapStatus, From: from, To: to, Term: term, Count: 1}
	o.SetUrgent(waits)
	return o
}

// IsHurryNotice reports whether a ControlSnapStatus was made by HurryNotice.
func (o *Control) IsHurryNotice() bool { return o.Count == 1 }

// SetUrgent says in a ControlFetch or a HurryNotice whether commits wait for the transfer.
func (o *Control) SetUrgent(urgent bool) {
	o.Disk = 0
	if urgent {
		o.Disk = 1
	}
}

// IsUrgent returns what SetUrgent has set.
func (o *Control) IsUrgent() bool { return o.Disk == 1 }

// IncarnationReminder returns a message that tells a node the latest known incarnation of the
// node's own disk. Its kind is ControlAnswer, although it answers no command.
func IncarnationReminder(disk, incarnation uint64) *Control {
	return &Control{Kind: ControlAnswer, Code: Failed, Disk: disk, Incarnation: incarnation}
}

// IsIncarnationReminder reports whether a message was made by IncarnationReminder.
func (o *Control) IsIncarnationReminder() bool { return o.Kind == ControlAnswer && o.Disk != 0 }

// NodeHint returns a ControlAnswer that tells a node the address of a voter of the metadata group, so
// that the node can find the group's leader. The parameter `registration` is the voter's
// registration, as an encoded metadata command.
func NodeHint(registration []byte) *Control { return &Control{Kind: ControlAnswer, Data: registration} }

// IsNodeHint reports whether a message was made by NodeHint.
func (o *Control) IsNodeHint() bool { return o.Kind == ControlAnswer && o.ID == 0 && o.Disk == 0 }

// RequestKind says what a node asks the leader of a user's own state machine for.
type RequestKind uint32

// The kinds of requests.
const (
	Command    RequestKind = iota // executes a command, or is a read barrier if there is no data
	WholeState                    // asks for the state
	NextPiece                     // asks for the next piece of a large answer
	AwaitIndex                    // waits until the index in the data, a uvarint, is applied (announce.Waits)
	Hold                          // is a read barrier after which the leader refuses commands for a while (announce.Waits)
)

// Request returns a request that is passed on to the leader of a group.
func Request(kind RequestKind, id uint64, timeout time.Duration, data []byte) *Control {
	return &Control{Kind: ControlCommand, ID: id, Count: uint32(kind), Offset: int64(timeout), Data: data}
}

// RequestPiece returns a request for the piece of an answer that begins at the given position.
func RequestPiece(id uint64, at int64) *Control {
	return &Control{Kind: ControlCommand, ID: id, Count: uint32(NextPiece), Offset: at}
}

// RequestKind returns the kind of a request.
func (o *Control) RequestKind() RequestKind { return RequestKind(o.Count) }

// Piece returns a piece of a large answer. It has the other fields of the answer, too.
func (o *Control) Piece(at int64, most int) *Control {
	p := *o
	p.Incarnation, p.Bytes, p.Data = uint64(at), int64(len(o.Data)), o.Data[at:min(at+int64(most), int64(len(o.Data)))]
	return &p
}

// IsPiece reports whether an answer was made by Piece.
func (o *Control) IsPiece() bool { return o.Count == 0 && o.Bytes > 0 }

// Position returns the length of the whole answer, and where this piece begins.
func (o *Control) Position() (total, at int64) { return o.Bytes, int64(o.Incarnation) }
