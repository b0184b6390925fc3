package record

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

// Skip returns the length of the damaged batch at the beginning of b, and the offset after it. The batch should begin
// at the offset `base`, and b should reach into the next one. The length is 0 if it is not known.
//
// The result is right if one field or the records are damaged. Otherwise it may be wrong, so the caller must verify the
// batch that it finds there. Skip does not simply search for a valid batch, because the value of a record may have one.
func Skip(b []byte, base int64) (length int, next int64) {
	if len(b) < HeaderBytes {
		return 0, 0
	}
	field := func(at int) int64 { return int64(int32(binary.BigEndian.Uint32(b[at:]))) }
	encoded := func(offset int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(offset)) }
	next = base + field(lastOffsetDeltaAt) + 1
	if n := field(lengthAt) + prefixBytes; n >= HeaderBytes && n <= int64(len(b)) {
		length = int(n)
		for _, offset := range [...]int64{next, base + field(countAt)} {
			if bytes.HasPrefix(b[length:], encoded(offset)) {
				return length, offset
			}
		}
	}
	// If only the length is damaged, the checksum is right for the bytes before the next batch.
	sum := uint32(0)
	summed := attributesAt
	following := encoded(next)
	for at := HeaderBytes; ; at++ {
		i := bytes.Index(b[at:], following)
		if i < 0 {
			return length, next
		}
		at += i
		sum = crc32.Update(sum, castagnoli, b[summed:at])
		if summed = at; sum == binary.BigEndian.Uint32(b[checksumAt:]) {
			return at, next
		}
	}
}

// SkipCompacted returns the length of the damaged batch at the beginning of b, or 0 if it is not known. The next batch
// may begin at any offset from `base` up to `end`, and b must end with a batch. The result may be wrong, as that of
// Skip.
func SkipCompacted(b []byte, base, end int64) int {
	if len(b) < HeaderBytes {
		return 0
	}
	begins := func(p []byte) bool {
		if len(p) < HeaderBytes {
			return len(p) == 0
		}
		offset := int64(binary.BigEndian.Uint64(p))
		return p[magicAt] == magic && offset >= base && offset < end
	}
	stated := int64(binary.BigEndian.Uint32(b[lengthAt:])) + prefixBytes
	sum := uint32(0)
	summed := attributesAt
	for at := HeaderBytes; at <= len(b); at++ {
		if !begins(b[at:]) {
			continue
		}
		sum = crc32.Update(sum, castagnoli, b[summed:at])
		summed = at
		if int64(at) == stated || sum == binary.BigEndian.Uint32(b[checksumAt:]) {
			return at
		}
	}
	if stated < HeaderBytes || stated > int64(len(b)) {
		return 0
	}
	return int(stated) // the next batch is damaged, too
}

// ExtendSumAsFramed is like ExtendSum for a damaged batch, as if its length, its magic and its leader epoch were right.
// The checksum in its header stands in for the rest, unless `resum` is true: then the rest stands in for the checksum.
func ExtendSumAsFramed(sum uint32, batch []byte, leaderEpoch int32, resum bool) uint32 {
	frame := bytes.Clone(batch[:attributesAt])
	binary.BigEndian.PutUint32(frame[lengthAt:], uint32(len(batch)-prefixBytes))
	binary.BigEndian.PutUint32(frame[epochAt:], uint32(leaderEpoch))
	frame[magicAt] = magic
	if resum {
		binary.BigEndian.PutUint32(frame[checksumAt:], crc32.Checksum(batch[attributesAt:], castagnoli))
	}
	sum = crc32.Update(sum, castagnoli, frame)
	return crc.Join(sum, binary.BigEndian.Uint32(frame[checksumAt:]), int64(len(batch)-attributesAt))
}
