package producer

import (
	"errors"
	"fmt"
)

// These are the reasons for refusing a batch. Use errors.Is to compare them. Each corresponds to an
// error code of the Kafka protocol.
var (
	// ErrOutOfOrderSequence is code 45: an earlier batch is missing, or this batch is older than
	// the remembered batches.
	ErrOutOfOrderSequence = errors.New("out of order sequence number")
	// ErrInvalidProducerEpoch is code 47: a newer instance of the producer has replaced this one.
	ErrInvalidProducerEpoch = errors.New("invalid producer epoch")
	// ErrInvalidBatch is code 87: a field of the batch is out of range.
	ErrInvalidBatch = errors.New("invalid record")
	// ErrInTransaction is code 48: the producer has an open transaction, and the batch is not part of it.
	ErrInTransaction = errors.New("batch outside of the producer's open transaction")
	// ErrNoTransaction means that the transaction is not open in this partition, and that the batch has no
	// valid permit. Only the coordinator knows whether the transaction has ended, so the client tries again.
	ErrNoTransaction = errors.New("transaction is not open")
)

// These are the errors of encoded tables and of settings.
var (
	ErrVersion   = errors.New("producer table was written by another version")
	ErrMalformed = errors.New("malformed producer table")
	ErrSettings  = errors.New("invalid settings of the producer table")
)

// Refusal is the error for a batch that must not be appended. The field Why is
// one of the reasons above. The other fields hold the batch
// and the values that were expected. They depend only on the table and the batch, so they are the
// same on every replica.
type Refusal struct {
	Why   error
	Batch Batch
	Epoch int16 // the producer's current epoch, or -1 if the batch is invalid
	Next  int32 // the expected sequence; 0 if the batch has a later epoch
}

// Error describes the producer, the batch and what was expected.
func (r *Refusal) Error() string {
	b := r.Batch
	switch {
	case errors.Is(r.Why, ErrInvalidProducerEpoch):
		return fmt.Sprintf("%v: producer %d sends in epoch %d and is in epoch %d: another instance has replaced it, so it must request a new id",
			r.Why, b.ProducerID, b.Epoch, r.Epoch)
	case errors.Is(r.Why, ErrOutOfOrderSequence):
		return fmt.Sprintf("%v: producer %d sends sequence %d in epoch %d, expected %d after epoch %d",
			r.Why, b.ProducerID, b.FirstSequence, b.Epoch, r.Next, r.Epoch)
	case errors.Is(r.Why, ErrNoTransaction), errors.Is(r.Why, ErrInTransaction):
		return fmt.Sprintf("%v: producer %d, epoch %d", r.Why, b.ProducerID, b.Epoch)
	default:
		return fmt.Sprintf("%v: producer %d, epoch %d, sequence %d, %d records: none may be negative, and there must be a record",
			r.Why, b.ProducerID, b.Epoch, b.FirstSequence, b.Count)
	}
}

// Unwrap returns the reason.
func (r *Refusal) Unwrap() error { return r.Why }
