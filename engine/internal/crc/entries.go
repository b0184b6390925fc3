package crc

import (
	"hash/crc32"

	"go.etcd.io/raft/v3/raftpb"
)

// largeBytes is the size from which it is cheaper to join the checksum of some data than to read the data again.
const largeBytes = 8 << 10

// Large reports whether the checksum of an entry's data is worth keeping.
func Large(e *raftpb.Entry) bool { return len(e.GetData()) >= largeBytes }

// Entries remembers the checksums of the data of entries, so that a node reads an entry only once for all frames
// and for its journal. A bit that flips in between then makes the later checksums fail, where a second pass would
// approve of it. The zero value is ready to use, and nil remembers nothing.
type Entries struct{ sums map[*raftpb.Entry]uint32 }

// Of returns the checksum of the entry's data.
func (s *Entries) Of(e *raftpb.Entry) uint32 {
	if s == nil {
		return crc32.Checksum(e.Data, castagnoli)
	}
	sum, known := s.sums[e]
	if !known {
		if s.sums == nil {
			s.sums = map[*raftpb.Entry]uint32{}
		}
		sum = crc32.Checksum(e.Data, castagnoli)
		s.sums[e] = sum
	}
	return sum
}

// Forget forgets all entries, which stay in memory until then.
func (s *Entries) Forget() { clear(s.sums) }
