package logmodel

import (
	"fmt"
	"math"
	"slices"
)

// Moment is the state of the log when a request arrived.
type Moment struct {
	start, end int64
	stable     int64
	index      uint64
	term       int32
	// Late means that the node that answers may still serve the old segments of a compacted log.
	Late bool
}

// Now returns the present moment.
func (p *Partition) Now() Moment {
	return Moment{start: p.start, end: p.end, stable: p.Stable(), index: p.Index(), term: p.term}
}

// certain reports whether a record was in the log all the time since a moment.
func (p *Partition) certain(r *Record, asked *Moment) bool {
	return r.removed == 0 && r.Offset >= p.start && r.Offset < asked.end
}

// possible reports whether a record was in the log at some time since a moment.
func (p *Partition) possible(r *Record, asked *Moment) bool {
	return r.Offset >= asked.start && (r.removed == 0 || r.removed > asked.index ||
		p.Excuses.Excuses(logAnswers, oldSegments, asked.Late) || p.Excuses.Excuses(logAnswers, partialCompaction, !p.exact))
}

// find returns the record with an offset, or nil.
func (p *Partition) find(offset int64) *Record {
	if i := p.from(offset); i < len(p.records) && p.records[i].Offset == offset {
		return &p.records[i]
	}
	return nil
}

// The timestamps that ask for a special offset.
const (
	earliest     = -2
	maxTimestamp = -3
)

// Found is the answer to a search by timestamp. Offset is -1 if no record was found.
type Found struct {
	Offset, TimeMs int64
	Epoch          int32
}

// WrongOffset judges the answer to a ListOffsets request, unless it asked for the end of the log. It
// returns what is wrong, or "".
//
// A search by timestamp must find the first record whose timestamp is not lower (KIP-79), and the search
// for the largest timestamp the first record that has it (KIP-734).
func (p *Partition) WrongOffset(asked Moment, timestampMs int64, a Found) string {
	if timestampMs == earliest {
		if a.Offset < asked.start || a.Offset > p.start {
			return fmt.Sprintf("the log began at offset %d, and now begins at %d", asked.start, p.start)
		}
		if want := p.epochAt(a.Offset); a.Offset < asked.end && a.Epoch != want {
			return fmt.Sprintf("the record at offset %d has the leader epoch %d", a.Offset, want)
		}
		return ""
	}
	if a.Offset >= 0 {
		r := p.find(a.Offset)
		switch {
		case r == nil || !p.possible(r, &asked):
			return "there is no such record"
		case r.TimeMs != a.TimeMs || r.epoch != a.Epoch:
			return fmt.Sprintf("that record has the timestamp %d and the leader epoch %d", r.TimeMs, r.epoch)
		case timestampMs != maxTimestamp && r.TimeMs < timestampMs:
			return "the timestamp of that record is lower"
		}
	}
	for i := range p.records {
		r := &p.records[i]
		if !p.certain(r, &asked) {
			continue
		}
		first := a.Offset < 0 || r.Offset < a.Offset
		if timestampMs != maxTimestamp && first && r.TimeMs >= timestampMs ||
			timestampMs == maxTimestamp && (a.Offset < 0 || r.TimeMs > a.TimeMs || r.TimeMs == a.TimeMs && first) {
			return fmt.Sprintf("the record at offset %d has the timestamp %d", r.Offset, r.TimeMs)
		}
	}
	return ""
}

// epochAt returns the leader epoch of the record at an offset, or 0 if there never was one.
func (p *Partition) epochAt(offset int64) (epoch int32) {
	for _, e := range p.epochs {
		if e.start <= offset {
			epoch = e.epoch
		}
	}
	return epoch
}

// WrongEpochEnd judges the answer to an OffsetForLeaderEpoch request (KIP-101, KIP-320): the largest epoch
// with records that is not above the requested one, and the offset after its last record. It returns what
// is wrong, or "".
func (p *Partition) WrongEpochEnd(asked Moment, requested, epoch int32, end int64) string {
	now := p.Now()
	var want int32
	var least, most int64
	for _, current := range [...]int32{asked.term, now.term} {
		want, least = p.epochEnd(requested, current, asked.start, asked.end)
		_, most = p.epochEnd(requested, current, now.start, now.end)
		if epoch == want && end >= least && end <= most {
			return ""
		}
		if epoch == requested && end >= asked.start && end <= now.start && least <= now.start {
			return "" // the records of this epoch were deleted meanwhile
		}
	}
	return fmt.Sprintf("the records of epoch %d end at offset %d", want, most)
}

// epochEnd returns the answer of a leader in the epoch `current`, whose log has the given limits.
func (p *Partition) epochEnd(requested, current int32, start, end int64) (int32, int64) {
	switch {
	case requested < 0 || requested > current:
		return -1, -1
	case requested == current:
		return current, end
	}
	found := int32(-1)
	for _, e := range p.epochs {
		if e.epoch > requested {
			end = min(end, e.start)
			break
		}
		found = e.epoch
	}
	if found < 0 || end <= start {
		return requested, start
	}
	return found, end
}

// WrongBatches judges the batches in the answer to a fetch: each must be equal to the one in the log, and
// none may be missing between them. It returns what is wrong, or "".
func (p *Partition) WrongBatches(asked Moment, offset int64, batches []byte) string {
	next := offset
	for len(batches) > 0 {
		b, _, rest, err := p.reader.Next(batches)
		if err != nil {
			return err.Error()
		}
		if b.Next <= next {
			return fmt.Sprintf("the batch at offset %d ends before offset %d", b.Base, next)
		}
		for i := p.from(next); i < len(p.records) && p.records[i].Offset < b.Base; i++ {
			if r := &p.records[i]; p.certain(r, &asked) {
				return fmt.Sprintf("the record at offset %d is missing", r.Offset)
			}
		}
		if wrong := p.wrongBatch(&asked, &b, batches[:b.Bytes]); wrong != "" {
			return fmt.Sprintf("the batch at offset %d: %s", b.Base, wrong)
		}
		next, batches = b.Next, rest
	}
	return ""
}

// wrongBatch compares a batch with the one that was appended or, if compaction has changed it, with its
// records.
func (p *Partition) wrongBatch(asked *Moment, b *Batch, bytes []byte) string {
	low, high := 0, len(p.batches)
	for low < high {
		if middle := (low + high) / 2; p.batches[middle].Base < b.Base {
			low = middle + 1
		} else {
			high = middle
		}
	}
	if low < len(p.batches) && p.batches[low].Base == b.Base && p.batches[low].Sum == b.Sum {
		if was := &p.batches[low]; was.Epoch != b.Epoch || was.Next != b.Next {
			return fmt.Sprintf("it has the leader epoch %d and ends at %d, but was appended in epoch %d and ends at %d", b.Epoch, b.Next, was.Epoch, was.Next)
		}
		return ""
	}
	if b.Base >= p.clean && !b.Control {
		return "the log has another batch there"
	}
	all, err := p.reader.Read(bytes)
	if err != nil {
		return err.Error()
	}
	if len(all[0].Records) == 0 && slices.ContainsFunc(p.between(b.Base, b.Next), func(r Record) bool { return p.certain(&r, asked) }) {
		return "it is empty, but the log has records there"
	}
	largest := int64(math.MinInt64)
	for i := range all[0].Records {
		r := &all[0].Records[i]
		largest = max(largest, r.TimeMs)
		if was := p.find(r.Offset); was == nil || !was.same(r) || was.producer != b.Producer || r.Offset >= asked.start && !p.possible(was, asked) {
			return fmt.Sprintf("the log has no such record at offset %d", r.Offset)
		}
	}
	if largest > b.LargestMs {
		return fmt.Sprintf("its largest timestamp is %d, but a record has %d", b.LargestMs, largest)
	}
	return ""
}
