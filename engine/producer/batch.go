package producer

import "math"

// None is the producer id of a batch that does not come from an idempotent producer. Such a batch
// is not checked.
const None = -1

// Batch has the fields of a record batch's header that concern the producer.
type Batch struct {
	ProducerID    int64 // None if the batch does not come from an idempotent producer
	Epoch         int16
	FirstSequence int32
	Count         int32 // number of records

	Transactional bool   // the batch belongs to a transaction
	Permit        Permit // opens the transaction in this partition; not needed once it is open
}

// LastSequence returns the sequence of the batch's last record.
func (b Batch) LastSequence() int32 { return NextSequence(b.FirstSequence, b.Count-1) }

// NextSequence returns the sequence number of the record that comes `count` records after the one
// with the number `sequence`. After 2147483647, sequence numbers start again at 0.
func NextSequence(sequence, count int32) int32 {
	return int32((uint32(sequence) + uint32(count)) & math.MaxInt32)
}

// valid reports whether the fields of a batch with a producer id are in range.
func (b Batch) valid() bool {
	return b.ProducerID >= 0 && b.Epoch >= 0 && b.FirstSequence >= 0 && b.Count > 0
}
