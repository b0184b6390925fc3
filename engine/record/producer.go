package record

import (
	"encoding/binary"
	"hash/crc32"
)

// SetProducer writes the producer's id, epoch and base sequence into a batch, in place, and
// updates the checksum. Validate must have accepted the batch.
func SetProducer(batch []byte, id int64, epoch int16, baseSequence int32) {
	if len(batch) < HeaderBytes {
		panic("record: SetProducer got a batch that is shorter than a header")
	}
	binary.BigEndian.PutUint64(batch[producerIDAt:], uint64(id))
	binary.BigEndian.PutUint16(batch[producerEpochAt:], uint16(epoch))
	binary.BigEndian.PutUint32(batch[baseSequenceAt:], uint32(baseSequence))
	seal(batch)
}

// seal updates the checksum of a batch.
func seal(batch []byte) {
	binary.BigEndian.PutUint32(batch[checksumAt:], crc32.Checksum(batch[attributesAt:], castagnoli))
}
