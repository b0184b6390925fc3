package record

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

// joinedBytes is the size of the smallest batch for which ExtendSum joins two checksums. For a
// smaller batch it is faster to read the bytes again (BenchmarkExtendSum).
const joinedBytes = 4 << 10

// ExtendSum returns the CRC32C of some bytes followed by a batch. sum is the CRC32C of the bytes
// before the batch. Validate must have accepted the batch, because ExtendSum uses the checksum in
// the batch instead of reading all its bytes.
func ExtendSum(sum uint32, batch []byte) uint32 {
	if len(batch) < joinedBytes {
		return crc32.Update(sum, castagnoli, batch)
	}
	sum = crc32.Update(sum, castagnoli, batch[:attributesAt])
	return crc.Join(sum, binary.BigEndian.Uint32(batch[checksumAt:]), int64(len(batch)-attributesAt))
}
