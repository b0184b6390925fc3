package metadata

import (
	"encoding/binary"
	"math"
)

// AllocateProducers allocates a block of producer ids. No id is allocated twice. The answer is of
// type Producers. Only nodes of the release 0.8.0 and earlier propose it. Later ones draw random ids.
type AllocateProducers struct{ Count uint32 }

func (c AllocateProducers) kind() kind { return kindAllocateProducers }

func (c AllocateProducers) body(dst []byte) []byte {
	return binary.AppendUvarint(dst, uint64(c.Count))
}

func readAllocateProducers(r *reader) Command {
	return AllocateProducers{uint32(r.UpTo(math.MaxUint32))}
}

func (c AllocateProducers) apply(t *transaction) (Answer, *Error) {
	switch {
	case c.Count < 1 || c.Count > MaxProducers:
		return nil, reject(InvalidRequest, "%d producer ids: ask for 1 to %d", c.Count, MaxProducers)
	case t.nextProducer > math.MaxInt64-uint64(c.Count):
		return nil, reject(PolicyViolation, "producer ids are used up: the next is %d, and Kafka's protocol ends at %d", t.nextProducer, int64(math.MaxInt64))
	}
	first := t.nextProducer
	t.nextProducer += uint64(c.Count)
	t.changed = true
	return Producers{first, c.Count}, nil
}

// EnableTransactions records that the cluster uses transactions. Nodes propose no command of a transaction before it,
// and those of release 0.8.0 rely on it. The command may be repeated.
type EnableTransactions struct{}

func (EnableTransactions) kind() kind             { return kindEnableTransactions }
func (EnableTransactions) body(dst []byte) []byte { return dst }

func (EnableTransactions) apply(t *transaction) (Answer, *Error) {
	t.changed, t.transactions = !t.transactions, true
	return Done{t.changed}, nil
}

// HasTransactions reports whether EnableTransactions was applied.
func (s *State) HasTransactions() bool { return s.transactions }
