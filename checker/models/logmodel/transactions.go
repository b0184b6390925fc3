package logmodel

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Fate says whether readers of committed records get a record.
type Fate uint8

// A record of a transaction is open until the marker of the transaction commits or aborts it.
const (
	Plain Fate = iota // the record is not part of a transaction
	Open
	Committed
	Aborted
	Marker // the record is a marker
)

// hidden reports whether readers of committed records never get the record.
func (f Fate) hidden() bool { return f == Aborted || f == Marker }

// These are the codes for a batch that does not fit the transaction of its producer.
const (
	NotOpen         = 19 // the producer tries again
	InvalidTxnState = 48
)

// permit says that the entry `index` of a coordinator has found the transaction ongoing.
type permit struct {
	coordinator, index uint64
	fresh              bool // the producer's sequences begin at 0
}

// transaction is open in the partition.
type transaction struct {
	Producer // what the partition knows of the producer, however many others have written since
	first    int64
	permit   permit
}

// transactions is what the model knows about the transactions of a log.
type transactions struct {
	open    []transaction
	decided map[uint64]uint64 // for each coordinator, its newest entry with a decision whose marker has arrived
}

func (p *Partition) transactionOf(producer int64) *transaction {
	if i := slices.IndexFunc(p.open, func(t transaction) bool { return t.ID == producer }); i >= 0 {
		return &p.open[i]
	}
	return nil
}

// Decided returns the offset below which all transactions have ended. It may be below the start of the log.
func (p *Partition) Decided() int64 {
	offset := p.end
	for i := range p.open {
		offset = min(offset, p.open[i].first)
	}
	return offset
}

// Stable returns the last stable offset.
func (p *Partition) Stable() int64 { return max(p.Decided(), p.start) }

// Batches returns all batches that were ever appended, without their records.
func (p *Partition) Batches() []Batch { return p.batches }

// FateAt returns the fate of the record at an offset below the end of the log.
func (p *Partition) FateAt(offset int64) Fate { return p.find(offset).fate }

// appendInTransaction executes a command with a permit and a batch.
func (p *Partition) appendInTransaction(body []byte) (Outcome, string) {
	const permitBytes = 17
	if len(body) < permitBytes {
		return Outcome{Offset: -1}, fmt.Sprintf("a batch of a transaction with %d bytes", len(body))
	}
	return p.append(body[permitBytes:], &permit{uint64(number(body)), uint64(number(body[8:])), body[16] == 1})
}

// admit returns the code with which the partition refuses a batch because of its producer's transaction, or 0.
// `given` is nil if the batch is not part of a transaction.
func (p *Partition) admit(b *Batch, given *permit) int {
	switch t := p.transactionOf(b.Producer); {
	case t == nil && given == nil:
	case t == nil:
		if given.coordinator == 0 || given.index <= p.decided[given.coordinator] {
			return NotOpen
		}
		if given.fresh && b.Sequence != 0 && p.known(b.Producer) == nil {
			return OutOfOrderSequence
		}
	case b.ProducerEpoch < t.Epoch:
		return InvalidProducerEpoch
	case given == nil:
		return InvalidTxnState
	case b.ProducerEpoch > t.Epoch:
		return NotOpen
	}
	return 0
}

// mark executes a marker. It changes the log only if its transaction is open.
func (p *Partition) mark(body []byte) (wrong string) {
	if len(body) != 4*8+2+1 {
		return fmt.Sprintf("a marker of %d bytes", len(body))
	}
	coordinator, index, producer, timeMs := uint64(number(body)), uint64(number(body[8:])), number(body[16:]), number(body[24:])
	epoch, commit := int16(binary.LittleEndian.Uint16(body[32:])), body[34] == 1
	p.decided[coordinator] = max(p.decided[coordinator], index)
	t := p.transactionOf(producer)
	if t == nil || t.Epoch != epoch || coordinator != 0 && (coordinator != t.permit.coordinator || index <= t.permit.index) {
		return ""
	}
	fate, key := Aborted, "\x00\x00\x00\x00" // version and type, as in Kafka's documentation of control batches
	if commit {
		fate, key = Committed, "\x00\x00\x00\x01"
	}
	for i := p.from(t.first); i < len(p.records); i++ {
		if r := &p.records[i]; r.fate == Open && r.producer == producer {
			r.fate = fate
		}
	}
	p.open = slices.DeleteFunc(p.open, func(t transaction) bool { return t.ID == producer })
	p.store(&Batch{
		LargestMs: timeMs, Producer: producer, ProducerEpoch: epoch, Sequence: -1, Transactional: true, Control: true,
		Records: []Record{{TimeMs: timeMs, Key: key, Keyed: true}},
	}, Marker)
	return ""
}

// Committed returns the moment as a reader of committed records sees it.
func (m Moment) Committed() Moment {
	m.end = m.stable
	return m
}

// WrongEnd judges the last stable offset in an answer, and returns what is wrong, or "".
func (p *Partition) WrongEnd(asked Moment, stable int64) string {
	if stable < asked.stable || stable > p.Stable() {
		return fmt.Sprintf("the last stable offset was %d, and is %d now", asked.stable, p.Stable())
	}
	return ""
}
