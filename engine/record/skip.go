package record

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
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
