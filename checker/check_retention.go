package checker

import (
	"cmp"
	"slices"
)

// offsetOutOfRange is Kafka's error code for a fetch at an offset outside of the log.
const offsetOutOfRange = 1

// trimmedTo returns the highest log start offset that a command has set for the partition, or -1 if
// it is not known.
func trimmedTo(p *partition, m *Monitor, h *History) int64 {
	if p.log.TrimmedTo != nil {
		return *p.log.TrimmedTo
	}
	if len(h.Events) == 0 {
		return -1
	}
	for i := range h.Groups {
		if g := &h.Groups[i]; g.Topic == p.key.topic && g.Partition == p.key.id {
			return m.TrimmedTo(g.ID)
		}
	}
	return -1
}

// retained judges deletions by these rules:
//
//   - The log start offset must not be above the highest one that a command has set. Otherwise
//     records would be missing that no command has deleted.
//   - No more may be deleted than clients asked for or retention allows.
//   - A successful deletion must have removed all records that the client asked it to remove.
//   - If a client was told that a record is deleted, the log must not have that record.
func (j *judge) retained(p *partition, trimmed int64, complete bool) {
	if trimmed >= 0 {
		j.checked[oRetention]++
		if p.log.StartOffset > trimmed {
			j.fail(oRetention, Violation{}, "%v: the agreed log starts at offset %d, but the records below %d were to be deleted", p.key, p.log.StartOffset, trimmed)
		}
	}
	if complete && p.log.Retention != nil {
		j.excess(p, p.log.Retention)
	}
	j.expired(p)
	var told []*Op
	for _, o := range slices.Concat(p.fetches, p.outside) {
		if o.LogStart > 0 {
			told = append(told, o)
		}
	}
	told = append(told, p.deletes...)
	for _, o := range told {
		j.checked[oRetention]++
		if o.LogStart > p.log.StartOffset {
			j.object(oRetention, o, "%v: %v %d of client %d received log start offset %d, but the agreed log starts at %d", p.key, o.Kind, o.Seq, o.Client, o.LogStart, p.log.StartOffset)
		}
		if o.Kind == DeleteRecords && o.LogStart < o.Offset {
			j.object(oRetention, o, "%v: %v %d of client %d requested offset %d and received log start offset %d", p.key, o.Kind, o.Seq, o.Client, o.Offset, o.LogStart)
		}
	}
	j.belowStart(p, told)
	j.outside(p)
	j.allDeleted(p)
}

// excess checks that no more was deleted than clients asked for or retention allows. Retention by
// time may delete everything. Retention by size must leave the configured number of bytes. The log
// can only have grown since the deletion, so it must still have at least this number of bytes. The
// size is not checked if the log was compacted, because compaction makes a log smaller.
func (j *judge) excess(p *partition, r *LogRetention) {
	if r.Ms > 0 || j.excused(oRetention, recordsCompacted, r.Bytes > 0 && p.log.CompactedTo > 0) {
		return
	}
	j.checked[oRetention]++
	switch {
	case p.log.StartOffset <= p.asked:
		return
	case r.Bytes == 0:
		j.fail(oRetention, Violation{}, "%v: the agreed log starts at offset %d, but only the records below %d were to be deleted", p.key, p.log.StartOffset, p.asked)
		return
	}
	for i := range p.log.Replicas {
		bytes := int64(0)
		for _, s := range p.log.Replicas[i].Segments {
			bytes += s.Bytes
		}
		if bytes < r.Bytes {
			j.fail(oRetention, Violation{}, "%v: replica %d has %d bytes of the log, which starts at offset %d: %d must be kept, and only the records below %d were to be deleted",
				p.key, p.log.Replicas[i].Replica, bytes, p.log.StartOffset, r.Bytes, p.asked)
		}
	}
}

// allDeleted judges requests to delete all records. The new log start offset in the answer must not
// be below the end of any batch that was acknowledged before the request.
func (j *judge) allDeleted(p *partition) {
	ends := p.acknowledgedEnds()
	for _, o := range byCall(p.deletes) {
		if end, by := ends.before(o.Call); o.Offset < 0 && o.LogStart < end {
			j.object(oRetention, o, "%v: %v %d of client %d asked to delete all records and received log start offset %d, but produce %d had been acknowledged up to %d", p.key, o.Kind, o.Seq, o.Client, o.LogStart, by.Seq, end-1)
		}
	}
}

// acknowledgedEnds returns a lower bound for the log end offset at any given time: the log had
// certainly reached the end of every batch that had been acknowledged before that time.
func (p *partition) acknowledgedEnds() *known {
	acked := slices.DeleteFunc(slices.Clone(p.produces), func(o *Op) bool { return o.Outcome != OK })
	return newKnown(acked, func(o *Op) int64 { return o.Offset + int64(len(o.Values)) })
}

// known finds the highest offset that the log had certainly reached at a given time. Each operation
// that returned before this time proves by its answer that the log had reached some offset. The
// function `bound` returns this offset for one operation.
type known struct {
	ops   []*Op
	bound func(*Op) int64
	next  int
	most  int64
	by    *Op
}

func newKnown(ops []*Op, bound func(*Op) int64) *known {
	slices.SortFunc(ops, func(a, b *Op) int { return cmp.Compare(a.Return, b.Return) })
	return &known{ops: ops, bound: bound}
}

// before returns the largest offset that the log had certainly reached at a logical time, and the
// operation whose answer proves that. The time must not be less than in the previous call.
func (k *known) before(stamp uint64) (int64, *Op) {
	for ; k.next < len(k.ops) && k.ops[k.next].Return < stamp; k.next++ {
		if b := k.bound(k.ops[k.next]); b > k.most {
			k.most, k.by = b, k.ops[k.next]
		}
	}
	return k.most, k.by
}

func byCall(ops []*Op) []*Op {
	return slices.SortedFunc(slices.Values(ops), func(a, b *Op) int { return cmp.Compare(a.Call, b.Call) })
}

// belowStart checks the linearizable fetches. A fetch must not succeed if its offset is below a log
// start offset that any client had received before the call. Plain fetches are not checked, because
// a node that lags behind may answer them.
func (j *judge) belowStart(p *partition, told []*Op) {
	if len(told) == 0 {
		return
	}
	starts := newKnown(told, func(o *Op) int64 { return o.LogStart })
	for _, o := range byCall(p.fetches) {
		if !o.Linearizable {
			continue
		}
		if start, by := starts.before(o.Call); o.Offset < start {
			j.object(oRetention, o, "%v: fetch %d of client %d returned records from offset %d, but %v %d had already received log start offset %d", p.key, o.Seq, o.Client, o.Offset, by.Kind, by.Seq, start)
		}
	}
}

// outside judges the fetches that were refused because their offset was out of range. A
// linearizable fetch must not be refused if the log had the offset before the call and still has
// it. The range of offsets in the answer must never contain the requested one.
func (j *judge) outside(p *partition) {
	if len(p.outside) == 0 {
		return
	}
	ends := p.acknowledgedEnds()
	for _, o := range byCall(p.outside) {
		j.checked[oRetention]++
		end, by := ends.before(o.Call)
		if o.Linearizable && o.Offset >= p.log.StartOffset && o.Offset < end {
			j.object(oRetention, o, "%v: fetch %d of client %d was refused because offset %d is out of range, but the log starts at %d and produce %d had been acknowledged up to %d", p.key, o.Seq, o.Client, o.Offset, p.log.StartOffset, by.Seq, end-1)
		}
		if o.HighWatermark > 0 && o.LogStart <= o.Offset && o.Offset <= o.HighWatermark {
			j.object(oRetention, o, "%v: fetch %d of client %d was refused because offset %d is out of range, but the range is %d to %d", p.key, o.Seq, o.Client, o.Offset, o.LogStart, o.HighWatermark)
		}
	}
}
