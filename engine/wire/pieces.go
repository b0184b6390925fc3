package wire

import (
	"encoding/binary"
	"hash/crc32"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

// largeEntry is an entry whose data is neither copied nor read again for the checksum of its frame.
type largeEntry struct {
	entry *raftpb.Entry
	at    int // position at which its data begins, or is left out
}

// Pieces returns the encoding of f as consecutive pieces, some of which are the data of its large entries. The
// checksums of these come from `known`, which may be nil.
func Pieces(f *Frame, known *crc.Entries) [][]byte {
	size, leftOut := HeaderBytes+maxMessageBytes+len(f.Stamp.History), 0
	for _, m := range f.Messages {
		size += SizeHint(m)
		for _, e := range m.Raft.GetEntries() {
			if crc.Large(e) {
				leftOut += len(e.Data)
			}
		}
	}
	var large []largeEntry
	b := appendUnsummed(make([]byte, 0, size-leftOut), f, &large)
	putLength(b, len(b)+leftOut)
	pieces := make([][]byte, 0, 2*len(large)+1)
	sum, from := uint32(0), 0
	for _, l := range large {
		sum = crc32.Update(sum, castagnoli, b[max(from, lengthAt):l.at])
		sum = crc.Join(sum, known.Of(l.entry), int64(len(l.entry.Data)))
		pieces, from = append(pieces, b[from:l.at], l.entry.Data), l.at
	}
	binary.LittleEndian.PutUint32(b, crc32.Update(sum, castagnoli, b[max(from, lengthAt):]))
	if from < len(b) {
		pieces = append(pieces, b[from:])
	}
	return pieces
}

// checksum returns the checksum that a received frame must have, and adds those of its large entries to `known`.
func checksum(b []byte, large []largeEntry, known *crc.Entries) uint32 {
	sum, from := uint32(0), lengthAt
	for _, l := range large {
		sum = crc32.Update(sum, castagnoli, b[from:l.at])
		sum = crc.Join(sum, known.Of(l.entry), int64(len(l.entry.Data)))
		from = l.at + len(l.entry.Data)
	}
	return crc32.Update(sum, castagnoli, b[from:])
}
