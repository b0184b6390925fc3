package producer

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// transactions has the open transactions of a partition.
type transactions struct {
	open  []*transaction // in the order of their first batches
	byID  map[int64]*transaction
	fence Fence
}

// transaction is a transaction that has batches in the partition, and no marker yet.
type transaction struct {
	id     int64
	first  int64  // offset of its first batch
	permit Permit // the permit of that batch
	dateMs int64  // the leader's time in the first call of Table.Tell after that batch; 0 until then
	// window is a copy of the producer's window. It stays if the table forgets the producer, so no batch of
	// an open transaction is appended twice.
	window window
}

func (s *transactions) used() bool { return len(s.open) > 0 || !s.fence.Empty() }

func (s *transactions) add(o *transaction) {
	if s.byID == nil {
		s.byID = map[int64]*transaction{}
	}
	s.open, s.byID[o.id] = append(s.open, o), o
}

// refuse returns the reason why a batch does not fit the transaction of its producer, or nil. o is the
// producer's open transaction, or nil if it has none.
func (s *transactions) refuse(b Batch, o *transaction) error {
	switch {
	case o == nil && b.Transactional && !s.fence.Admits(b.Permit):
		return ErrNoTransaction
	case o == nil, b.Epoch < o.window.epoch:
		return nil
	case !b.Transactional:
		return ErrInTransaction
	case b.Epoch > o.window.epoch:
		return ErrNoTransaction
	}
	return nil
}

// Transaction describes a transaction that is open in a partition.
type Transaction struct {
	ProducerID   int64
	Epoch        int16
	FirstOffset  int64
	LastSequence int32
}

func (o *transaction) public() Transaction {
	return Transaction{o.id, o.window.epoch, o.first, o.window.newest().last}
}

// Transaction returns the open transaction of a producer.
func (t *Table) Transaction(id int64) (_ Transaction, open bool) {
	if o := t.transactions.byID[id]; o != nil {
		return o.public(), true
	}
	return Transaction{}, false
}

// Transactions returns all open transactions, the oldest first.
func (t *Table) Transactions() (all []Transaction) {
	for _, o := range t.transactions.open {
		all = append(all, o.public())
	}
	return all
}

// Unstable returns the first offset of the oldest open transaction. The result `open` is false if there is
// none.
func (t *Table) Unstable() (offset int64, open bool) {
	if len(t.transactions.open) == 0 {
		return 0, false
	}
	return t.transactions.open[0].first, true
}

// CheckMarker returns the transaction that a marker ends. If there is none, the result `ends` is false: the
// marker has arrived before, or its transaction has no batch in this partition.
func (t *Table) CheckMarker(m Marker) (_ Transaction, ends bool) {
	if o := t.transactions.byID[m.ProducerID]; o != nil && m.Ends(o.window.epoch, o.permit) {
		return o.public(), true
	}
	return Transaction{}, false
}

// Marked must be called for each marker. If the marker ends a transaction, the log must first have
// appended its control batch.
func (t *Table) Marked(m Marker) {
	s := &t.transactions
	if _, ends := t.CheckMarker(m); ends {
		s.open = slices.DeleteFunc(s.open, func(o *transaction) bool { return o.id == m.ProducerID })
		delete(s.byID, m.ProducerID)
	}
	s.fence.Raise(m)
}

// transactionBytes is the size of an encoded transaction without its window.
const transactionBytes = 8 + 8 + PermitBytes

// appendTo appends nothing if the partition has never had a transaction.
func (s *transactions) appendTo(dst []byte) []byte {
	if !s.used() {
		return dst
	}
	dst = binary.LittleEndian.AppendUint32(s.fence.AppendTo(dst), uint32(len(s.open)))
	for _, o := range s.open {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(o.id))
		dst = binary.LittleEndian.AppendUint64(dst, uint64(o.first))
		dst = o.window.appendTo(o.permit.AppendTo(dst))
	}
	return dst
}

// decodeTransactions reads what transactions.appendTo has written, and returns the bytes that follow.
func (t *Table) decodeTransactions(p []byte) (rest []byte, err error) {
	s := &t.transactions
	var ok bool
	if s.fence, p, ok = CutFence(p); !ok || len(p) < 4 {
		return nil, fmt.Errorf("%w: the decisions of coordinators", ErrMalformed)
	}
	count, before := binary.LittleEndian.Uint32(p), int64(-1)
	for p = p[4:]; count > 0; count-- {
		if len(p) < transactionBytes {
			return nil, fmt.Errorf("%w: a transaction is cut off", ErrMalformed)
		}
		o := &transaction{id: int64(binary.LittleEndian.Uint64(p)), first: int64(binary.LittleEndian.Uint64(p[8:]))}
		o.permit, ok = ParsePermit(p[16:transactionBytes])
		if p, err = o.window.decode(p[transactionBytes:]); err != nil {
			return nil, fmt.Errorf("%w: transaction of producer %d: %w", ErrMalformed, o.id, err)
		}
		at, known := t.places[o.id]
		if !ok || o.id < 0 || s.byID[o.id] != nil || o.first <= before || o.first > o.window.newest().base || known && t.entries[at].window != o.window {
			return nil, fmt.Errorf("%w: transaction of producer %d at offset %d", ErrMalformed, o.id, o.first)
		}
		before = o.first
		s.add(o)
	}
	if !s.used() {
		return nil, fmt.Errorf("%w: format %d without transactions", ErrMalformed, transactionalVersion)
	}
	return p, nil
}
