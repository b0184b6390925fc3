package journal

import (
	"hash/crc32"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// place is an offset in a file, together with the file's incarnation. The incarnation is a random
// number that changes when the file is recycled. Every checksum is seeded with the place of its
// bytes. So a checksum does not match if the bytes were written before the file was recycled, or to
// a wrong offset.
type place struct {
	incarnation uint64
	offset      int64
}

// sum returns the CRC32C of b, with a hash of p as the initial value. So the checksum depends on
// the bytes and on their place.
func (p place) sum(b []byte) uint32 {
	seed := scramble(p.incarnation ^ scramble(uint64(p.offset)))
	return crc32.Update(uint32(seed>>32), castagnoli, b)
}

// scramble is a bijection whose every output bit depends on every input bit
// (the finalizer of splitmix64).
func scramble(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// plus returns the place n bytes after p.
func (p place) plus(n int) place {
	p.offset += int64(n)
	return p
}

// dataSum returns the checksum of an entry's data for trace events.
func dataSum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

// ShareSums makes Append take the checksums of large entries from `known`, and add those that it computes.
func (j *Journal) ShareSums(known *crc.Entries) { j.sums = known }

// sumsOf returns the value for request.sums.
func (j *Journal) sumsOf(entries []*raftpb.Entry) (sums []uint32) {
	for i, e := range entries {
		if j.sums == nil || !crc.Large(e) {
			continue
		}
		if sums == nil {
			sums = make([]uint32, len(entries))
		}
		sums[i] = j.sums.Of(e)
	}
	return sums
}

// payloadSum returns at.sum(payload) for a payload that consists of the entries. Unless `sums` is nil, it does not
// read the data of the large ones.
func payloadSum(at place, payload []byte, entries []*raftpb.Entry, sums []uint32) uint32 {
	if sums == nil {
		return at.sum(payload)
	}
	sum, from, end := at.sum(nil), 0, 0
	for i, e := range entries {
		end += entryBytes(e)
		if crc.Large(e) {
			sum = crc32.Update(sum, castagnoli, payload[from:end-len(e.Data)])
			sum, from = crc.Join(sum, sums[i], int64(len(e.Data))), end
		}
	}
	return crc32.Update(sum, castagnoli, payload[from:])
}
