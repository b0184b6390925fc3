package logmodel

import (
	"cmp"
	"fmt"
	"slices"
)

// Kafka's error codes for a refused batch.
const (
	OutOfOrderSequence   = 45
	InvalidProducerEpoch = 47
	InvalidRecord        = 87
)

// remembered is how many batches of a producer a partition remembers. Clients have at most this many
// requests in flight.
const remembered = 5

// Producer is what a partition remembers about an idempotent producer.
type Producer struct {
	ID      int64
	Epoch   int16
	Last    int32 // sequence of the last record
	Offset  int64 // offset of the last record
	TimeMs  int64 // the log's time when the producer last appended
	Batches int

	batches []sent
	dateMs  int64 // the first time that a leader has told after the last batch, or 0
}

// sent is one remembered batch.
type sent struct {
	first, last int32
	base, end   int64
}

// after returns the sequence that comes n records after the given one. After 2147483647 comes 0.
func after(sequence, n int32) int32 { return int32((int64(sequence) + int64(n)) % (1 << 31)) }

// check says what the partition does with a batch. If it has the batch already, `base` is the offset of
// the first copy, otherwise -1.
func (p *Partition) check(b *Batch) (base int64, code int) {
	switch {
	case b.Producer == -1:
		return -1, 0
	case b.Producer < 0 || b.ProducerEpoch < 0 || b.Sequence < 0:
		return -1, InvalidRecord
	}
	known := p.known(b.Producer)
	if known == nil {
		return -1, 0 // an unknown producer may begin anywhere
	}
	next := after(known.Last, 1)
	if b.ProducerEpoch < known.Epoch {
		return -1, InvalidProducerEpoch
	}
	if b.ProducerEpoch > known.Epoch {
		next = 0
	} else {
		for _, s := range known.batches {
			if s.first == b.Sequence && s.last == after(b.Sequence, int32(len(b.Records)-1)) {
				return s.base, 0
			}
		}
	}
	if b.Sequence != next {
		return -1, OutOfOrderSequence
	}
	return -1, 0
}

// known returns what the partition remembers of a producer, or nil.
func (p *Partition) known(id int64) *Producer {
	if i := slices.IndexFunc(p.producers, func(o Producer) bool { return o.ID == id }); i >= 0 {
		return &p.producers[i]
	}
	if t := p.transactionOf(id); t != nil {
		return &t.Producer
	}
	return nil
}

// remember adds an appended batch to its producer and its transaction, and forgets producers.
func (p *Partition) remember(b *Batch, given *permit) {
	p.timeMs = max(p.timeMs, b.LargestMs)
	if b.Producer != -1 {
		one := Producer{ID: b.Producer}
		if known := p.known(b.Producer); known != nil {
			one = *known
		}
		p.producers = slices.DeleteFunc(p.producers, func(o Producer) bool { return o.ID == b.Producer })
		if one.Epoch != b.ProducerEpoch {
			one.batches = nil
		}
		last := after(b.Sequence, int32(len(b.Records)-1))
		one.batches = append(slices.Clone(one.batches), sent{b.Sequence, last, b.Base, b.Next})
		one.batches = one.batches[max(0, len(one.batches)-remembered):]
		one.Epoch, one.Last, one.Offset, one.TimeMs, one.Batches = b.ProducerEpoch, last, b.Next-1, p.timeMs, len(one.batches)
		one.dateMs = 0
		p.producers = append(p.producers, one)
		if t := p.transactionOf(b.Producer); t != nil {
			t.Producer = one
		} else if given != nil {
			p.open = append(p.open, transaction{one, b.Base, *given})
		}
	}
	p.forget()
}

// tell executes a command with the earliest and the latest time that it may be for the leader. A producer has
// last appended at the latest time of the next such command, or before.
func (p *Partition) tell(body []byte) (wrong string) {
	if len(body) != 16 || number(body) < 0 || number(body) > number(body[8:]) {
		return fmt.Sprintf("a command with the time %x", body)
	}
	earliestMs, latestMs := number(body), number(body[8:])
	if p.told++; latestMs == 0 {
		return "" // the leader does not know the time
	}
	for i := range p.producers {
		one := &p.producers[i]
		one.dateMs = min(cmp.Or(one.dateMs, latestMs), latestMs)
	}
	p.producers = slices.DeleteFunc(p.producers, func(one Producer) bool {
		return p.settings.ProducerExpiryMs > 0 && one.dateMs+p.settings.ProducerExpiryMs <= earliestMs
	})
	return ""
}

// Told reports whether the log has got the leader's time. From then on, the timestamps of records make no
// producer expire.
func (p *Partition) Told() bool { return p.told > 0 }

// forget drops the oldest producers if there are too many, or if the timestamps of the records say that they
// have expired. The list is in the order in which they last appended.
func (p *Partition) forget() {
	most := cmp.Or(p.settings.MaxProducers, earlyProducers)
	if p.Told() {
		most = cmp.Or(p.settings.MaxProducers, defaultProducers)
	}
	for len(p.producers) > 0 {
		expired := !p.Told() && p.settings.ProducerExpiryMs > 0 && p.timeMs-p.producers[0].TimeMs >= p.settings.ProducerExpiryMs
		if !expired && int64(len(p.producers)) <= most {
			return
		}
		p.producers = p.producers[1:]
	}
}

// Digest returns a digest of a list of producers in any order.
func Digest(all []Producer) (sum uint64) {
	for i := range all {
		one := &all[i]
		h := uint64(14695981039346656037)
		for _, v := range [...]int64{one.ID, int64(one.Epoch), int64(one.Last), one.Offset, one.TimeMs, int64(one.Batches)} {
			h = (h ^ uint64(v)) * 1099511628211
			h ^= h >> 29
		}
		sum += h
	}
	return sum
}
