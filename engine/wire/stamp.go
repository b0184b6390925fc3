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
var stampPrefix = []byte{0, 0, controlBit | byte(kindLost)}

// stampCount is the slot count of that message.
const stampCount = 'S'

func (s *Stamp) append(dst []byte) []byte {
	l := layout{
		kind: kindLost, count: stampCount, term: s.Era, index: s.Position, incarnation: s.Seen, id: s.SeenPosition,
		data: s.History,
	}
	return l.append(append(dst, 0, 0))
}

// stamp reads the next message if it is a stamp.
func (r *reader) stamp() Stamp {
	if !bytes.HasPrefix(r.b[r.at:], stampPrefix) {
		return Stamp{}
	}
	ahead := reader{b: r.b, at: r.at + len(stampPrefix)}
	var l layout
	ahead.controlFields(&l)
	unused := l.to != 0 || l.from != 0 || l.disk != 0 || l.bytes != 0 || l.offset != 0 ||
		l.sum != 0 || l.code != OK || l.file != ""
	if ahead.bad != "" || l.count != stampCount || unused {
		return Stamp{}
	}
	r.at = ahead.at
	return Stamp{
		Present: true, Era: l.term, Position: l.index, Seen: l.incarnation, SeenPosition: l.id, History: l.data,
	}
}
