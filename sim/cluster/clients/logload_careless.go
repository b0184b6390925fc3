package clients

import "github.com/lockstep-log/lockstep/engine/record"

// The kinds of batches that careless clients send.
const (
	largestMissing   = iota // the header has -1 as the largest timestamp
	largestBehind           // the largest timestamp in the header is in 1970, before those of the records
	largestAhead            // the largest timestamp in the header is in the far future
	withoutTime             // no record has a timestamp
	compressedWell          // the records are compressed, and can be decompressed
	compressedBroken        // the header says that the records are compressed, but they cannot be decompressed
	carelessKinds
)

// careless changes a batch into one that a careless client could send. The parameter `nowMs` is the
// timestamp of the batch's records. Idempotent producers send no unreadable batches: if one were
// refused, the batches after it would be out of order.
func (c *logClient) careless(batch []byte, nowMs int64) []byte {
	kinds := carelessKinds
	if c.senders != nil {
		kinds = compressedBroken
	}
	switch c.draw.Pick(kinds) {
	case largestMissing:
		record.SetTimestamps(batch, nowMs, record.NoTimestamp)
	case largestBehind:
		record.SetTimestamps(batch, nowMs, 1)
	case largestAhead:
		record.SetTimestamps(batch, nowMs, 1<<60)
	case withoutTime: // also removes the records' timestamps, which are relative to the batch's
		record.SetTimestamps(batch, record.NoTimestamp, record.NoTimestamp)
	case compressedWell:
		return record.WithCompressed(batch, snappyCodec, snappyLiterals(batch[record.HeaderBytes:]))
	default:
		packed := snappyLiterals(batch[record.HeaderBytes:])
		return record.WithCompressed(batch, snappyCodec, packed[:len(packed)-1-c.draw.Pick(len(packed)-1)])
	}
	return batch
}
