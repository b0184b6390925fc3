package wal

import (
	"fmt"
	"math"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Apply implements machine.StateMachine. It never waits for the disk: it copies the bytes to
// memory, and they are written when a write buffer is full.
func (l *Log) Apply(e machine.Entry) machine.Result {
	if !l.opened {
		panic("wal: Apply before Open")
	}
	if e.Index <= l.state.index {
		panic(fmt.Sprintf("wal: entry %d applied again, applied index is %d", e.Index, l.state.index))
	}
	l.state.index, l.state.term = e.Index, e.Term
	before := l.state.end
	offset, err := l.execute(e)
	repeated := offset >= 0 && l.state.end == before && IsBatchCommand(e.Data)
	return machine.Result{Offset: offset, Repeated: repeated, Err: err}
}

// execute runs an entry's command. For a batch, it returns the offset of the first record, and for
// a trim the log start offset. For other commands, and after an error, it returns -1.
func (l *Log) execute(e machine.Entry) (offset int64, err error) {
	if len(e.Data) == 0 {
		return -1, nil
	}
	switch kind := e.Data[0]; {
	case kind == kindBatch:
		return l.appendBatch(e.Data[1:], e.Term)
	case kind == kindTransactional:
		return l.appendTransactional(e.Data[1:], e.Term)
	case kind == kindMarker:
		return -1, l.mark(e.Data[1:], e.Term)
	case kind == kindSettings:
		s, err := parseSettingsCommand(e.Data[1:])
		if err == nil {
			l.configure(s)
		}
		return -1, err
	case kind == kindTime:
		return -1, l.executeTime(e.Data[1:])
	case kind == kindTrim:
		at, err := parseTrimCommand(e.Data[1:])
		if err != nil {
			return -1, err
		}
		l.cancelPlan()
		return l.trim(at), nil
	case kind == kindSeal, kind == kindPlan, kind == kindSwap:
		return -1, l.compact(kind, e.Data[1:])
	case kind >= firstForeignKind:
		return -1, nil
	default:
		return -1, fmt.Errorf("%w: kind %d", ErrUnknownCommand, kind)
	}
}

// appendBatch appends a batch and returns its base offset. If the producer has sent the same batch
// before, appendBatch appends nothing and returns the base offset of the earlier copy. The decision
// and the offset depend only on replicated state, so all replicas decide alike.
func (l *Log) appendBatch(batch []byte, term uint64) (int64, error) {
	h, err := record.Validate(batch, 0)
	if err != nil {
		return -1, err
	}
	return l.appendValid(batch, &h, term)
}

// appendValid is like appendBatch, but does not validate the batch again. h is the header of the
// batch.
func (l *Log) appendValid(batch []byte, h *record.Header, term uint64) (int64, error) {
	return l.appendFrom(batch, h, producerBatch(h), term)
}

// appendFrom appends a valid batch unless the table of producers objects.
func (l *Log) appendFrom(batch []byte, h *record.Header, from producer.Batch, term uint64) (int64, error) {
	decision, err := l.producers.Check(from)
	switch {
	case err != nil:
		return -1, err
	case decision.Duplicate:
		return decision.Base, nil
	// A repeated batch is recognized before the size is checked. So it succeeds even if the limit
	// was lowered after the first copy was appended.
	case int64(len(batch)) > l.state.settings.MaxBatchBytes:
		return -1, fmt.Errorf("%w: %d bytes, limit %d", record.ErrTooLarge, len(batch), l.state.settings.MaxBatchBytes)
	}
	base, err := l.extend(batch, h, term)
	if err == nil {
		l.producers.Appended(from, base, h.MaxTimestamp)
	}
	return base, err
}

func producerBatch(h *record.Header) producer.Batch {
	return producer.Batch{ProducerID: h.ProducerID, Epoch: h.ProducerEpoch, FirstSequence: h.BaseSequence, Count: h.Count}
}

// extend appends a batch that has passed all checks.
func (l *Log) extend(batch []byte, h *record.Header, term uint64) (int64, error) {
	base := l.state.end
	if term > math.MaxInt32 || base > math.MaxInt64-int64(h.Count) {
		return -1, fmt.Errorf("%w: %d records at offset %d in term %d", ErrLogFull, h.Count, base, term)
	}
	next := base + int64(h.Count)
	s := l.active()
	if s == nil || l.rollNext || l.state.compaction.sealed || !l.salvaging && s.Bytes > 0 && s.Bytes+int64(len(batch)) > l.state.settings.SegmentBytes {
		s = l.roll()
	}
	if !l.tail.fits(len(batch)) && !l.tail.enlarge(len(batch)) {
		l.flush()
		l.tail.grow(len(batch), base)
	}
	stamped := l.tail.add(batch, base, next, int32(term))

	before := s.extent
	s.index.add(base, s.Bytes, s.Interval)
	s.Sum = record.ExtendSum(s.Sum, stamped)
	s.Bytes += int64(len(stamped))
	s.End = next
	s.MaxTime = max(s.MaxTime, h.MaxTimestamp)
	s.verified = false
	s.addTime(base, next, int64(len(stamped)), h.MaxTimestamp, l.runBytes())
	l.ages.note(&before, &s.extent, h.MaxTimestamp, l.state.start)
	l.state.enter(term)
	l.state.chain = extendChain(l.state.chain, stamped[:record.HeaderBytes])
	l.state.end = next
	return base, nil
}
