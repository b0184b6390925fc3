package wire

import "bytes"

// Stamp says how far the journals of a frame's sender and receiver are. With it, nodes recognize a data
// directory that was restored from a snapshot. The values are those of journal.Mark and Journal.History.
type Stamp struct {
	Present       bool // false in the frames of programs that know no stamps; the other fields are zero then
	Era, Position uint64
	// Seen is the incarnation of the receiver that the sender has accepted, or 0. SeenPosition is the
	// highest position that this process of the receiver has reported.
	Seen, SeenPosition uint64
	History            []byte // left out once the receiver has accepted the sender; shares memory with the frame
}

// stampPrefix begins a stamp, which is the first message of its frame: a report of a lost replica of the group 0.
// There is no such group, so programs that know no stamps skip the message.
var stampPrefix = []byte{0, 0, controlBit | byte(ControlLost)}

// stampCount is the field Count of that message.
const stampCount = 'S'

func (s *Stamp) append(dst []byte) []byte {
	o := Control{Kind: ControlLost, Count: stampCount, Term: s.Era, Index: s.Position, Incarnation: s.Seen, ID: s.SeenPosition, Data: s.History}
	return appendControl(append(dst, 0, 0), &o)
}

// stamp reads the next message if it is a stamp.
func (r *reader) stamp() Stamp {
	if !bytes.HasPrefix(r.b[r.at:], stampPrefix) {
		return Stamp{}
	}
	ahead := reader{b: r.b, at: r.at + len(stampPrefix)}
	o := Control{Kind: ControlLost}
	ahead.controlFields(&o)
	unused := o.To != 0 || o.From != 0 || o.Disk != 0 || o.Bytes != 0 || o.Offset != 0 || o.Sum != 0 || o.Code != OK || o.File != ""
	if ahead.bad != "" || o.Count != stampCount || unused {
		return Stamp{}
	}
	r.at = ahead.at
	return Stamp{Present: true, Era: o.Term, Position: o.Index, Seen: o.Incarnation, SeenPosition: o.ID, History: o.Data}
}
