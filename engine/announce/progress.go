package announce

import (
	"encoding/binary"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// Progress says how far the journal on a disk of a third node was seen. The last three fields are a journal.Mark.
type Progress struct {
	Node, Disk                 uint64
	Incarnation, Era, Position uint64
}

// AppendProgress appends the encoding of a list to dst.
func AppendProgress(dst []byte, all []Progress) []byte {
	for _, p := range all {
		for _, v := range [...]uint64{p.Node, p.Disk, p.Incarnation, p.Era, p.Position} {
			dst = binary.AppendUvarint(dst, v)
		}
	}
	return dst
}

// DecodeProgress reads what AppendProgress has written.
func DecodeProgress(b []byte) (all []Progress, err error) {
	for r := (varints.Reader{B: b}); len(r.B) > 0; {
		all = append(all, Progress{
			Node: r.Uvarint(), Disk: r.Uvarint(), Incarnation: r.Uvarint(), Era: r.Uvarint(), Position: r.Uvarint(),
		})
		if r.Bad {
			return nil, ErrMalformed
		}
	}
	return all, nil
}
