package wal

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// AppendTransactionalCommand appends to dst a command that adds a batch of a transaction to the log. The
// permit may be zero if the transaction is open in this log.
func AppendTransactionalCommand(dst []byte, p producer.Permit, batch []byte) []byte {
	return append(p.AppendTo(append(dst, kindTransactional)), batch...)
}

// AppendMarkerCommand appends to dst a command that ends a transaction.
func AppendMarkerCommand(dst []byte, m producer.Marker) []byte {
	return m.AppendTo(append(dst, kindMarker))
}

// appendTransactional executes a command with a batch of a transaction. p lacks the first byte, the kind.
func (l *Log) appendTransactional(p []byte, term uint64) (int64, error) {
	permit, ok := producer.ParsePermit(p[:min(len(p), producer.PermitBytes)])
	if !ok {
		return -1, fmt.Errorf("%w: no permit", ErrTransaction)
	}
	batch := p[producer.PermitBytes:]
	h, err := record.ValidateStored(batch)
	if err != nil {
		return -1, err
	}
	if !h.Transactional() || h.Control() {
		return -1, fmt.Errorf("%w: batch with attributes %#x", ErrTransaction, h.Attributes)
	}
	from := producerBatch(&h)
	from.Transactional, from.Permit = true, permit
	l.state.transactional = true
	_, was := l.producers.Transaction(h.ProducerID)
	defer l.witness(h.ProducerID, was)
	return l.appendFrom(batch, &h, from, term)
}

// mark executes a marker command. p lacks the first byte, the kind. A marker that ends no transaction
// appends nothing. That is an error only if an operator has sent it.
func (l *Log) mark(p []byte, term uint64) error {
	m, ok := producer.ParseMarker(p)
	if !ok {
		return fmt.Errorf("%w: marker of %d bytes", ErrTransaction, len(p))
	}
	open, ends := l.producers.CheckMarker(m)
	if !ends && m.Forced() {
		if _, other := l.producers.Transaction(m.ProducerID); other {
			return producer.ErrInvalidProducerEpoch
		}
		return producer.ErrNoTransaction
	}
	if ends {
		batch := record.Marker{ProducerID: m.ProducerID, Epoch: m.Epoch, Commit: m.Commit, FirstOffset: open.FirstOffset, TimeMs: m.TimeMs}.Batch()
		h, _ := record.ParseHeader(batch)
		at, err := l.extend(batch, &h, term)
		if err != nil {
			return err
		}
		if !m.Commit {
			l.active().addAborted(Aborted{m.ProducerID, open.FirstOffset, at})
		}
	}
	l.state.transactional = true
	l.producers.Marked(m)
	l.witness(m.ProducerID, true)
	return nil
}

// StableOffset returns the last stable offset. All transactions below it have their markers.
func (l *Log) StableOffset() int64 {
	if l.producers != nil {
		if first, open := l.producers.Unstable(); open {
			return max(first, l.state.start)
		}
	}
	return l.state.end
}

// decidedTo is like StableOffset, but may be below the log start offset.
func (l *Log) decidedTo() int64 {
	if first, open := l.producers.Unstable(); open {
		return first
	}
	return l.state.end
}

// Transactions returns the open transactions, the oldest first.
func (l *Log) Transactions() []producer.Transaction {
	if !l.opened {
		return nil
	}
	return l.producers.Transactions()
}

// Transaction returns the open transaction of a producer.
func (l *Log) Transaction(producerID int64) (_ producer.Transaction, open bool) {
	if !l.opened {
		return producer.Transaction{}, false
	}
	return l.producers.Transaction(producerID)
}
