package checker

import (
	"cmp"
	"slices"
)

// partition has the operations and the log of one partition, indexed for the oracles.
type partition struct {
	key      partitionKey
	log      *Log
	stored   []LogRecord // the records of the agreed log, without those that the method `complete` adds
	end      int64       // the offset after the last record of the agreed log
	gapless  bool
	produces []*Op
	fetches  []*Op // successful fetches
	lists    []*Op // successful ListOffsets operations
	deletes  []*Op // successful deletions
	asked    int64 // the highest log start offset that a deletion may have set
	outside  []*Op // fetches that were refused because their offset was out of range
	owners   map[string]owner
	offsets  map[int64]int // index in log.Records by offset; nil if the log has no gaps
	// values has the first offset of each value in the agreed log. The method `find` fills it.
	values map[string]int64
	// copies lists the batches in the agreed log, with their offsets. A batch that was written twice
	// is in the list twice. Acknowledged batches that were deleted later are also in the list.
	copies []placed
	seen   map[string][]int64 // the offsets of each value; the method `seenAt` fills it
}

// owner is the operation that produced a value, and the value's index in its batch.
type owner struct {
	op    *Op
	place int
}

// placed is one copy of a batch in the log, with its base offset.
type placed struct {
	op   *Op
	base int64
}

// partitions groups the operations of a history by partition.
func partitions(h *History) []*partition {
	by := make(map[partitionKey]*partition, len(h.Logs))
	var out []*partition
	for i := range h.Logs {
		l := &h.Logs[i]
		if l.impossible() != "" {
			continue // without a valid log there is nothing to compare the operations with
		}
		p := &partition{key: partitionKey{l.Topic, l.Partition}, log: l, owners: map[string]owner{}}
		by[p.key] = p
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b *partition) int {
		return cmp.Or(cmp.Compare(a.key.topic, b.key.topic), cmp.Compare(a.key.id, b.key.id))
	})
	for i := range h.Ops {
		o := &h.Ops[i]
		if p := by[partitionKey{o.Topic, o.Partition}]; p != nil {
			if _, what := o.impossible(); what != "" {
				o = o.unanswered()
			}
			p.add(o)
		}
	}
	for _, p := range out {
		p.complete()
		p.index()
	}
	return out
}

func (p *partition) add(o *Op) {
	if o.Kind == DeleteRecords {
		p.asked = max(p.asked, o.deletes())
	}
	switch {
	case o.Kind == Produce:
		p.produces = append(p.produces, o)
		for i, v := range o.Values {
			p.owners[v] = owner{o, i}
		}
	case o.Kind == Fetch && o.Outcome == Failed && o.Code == offsetOutOfRange:
		p.outside = append(p.outside, o)
	case o.Outcome != OK:
	case o.Kind == Fetch:
		p.fetches = append(p.fetches, o)
	case o.Kind == DeleteRecords:
		p.deletes = append(p.deletes, o)
	default:
		p.lists = append(p.lists, o)
	}
}

func (p *partition) index() {
	records := p.log.Records
	p.gapless, p.end = true, p.log.StartOffset
	for i := range records {
		p.gapless = p.gapless && records[i].Offset == p.log.StartOffset+int64(i)
		p.end = max(p.end, records[i].Offset+1)
	}
	if p.log.CompactedTo > p.end { // compaction has removed the last records, and no client has seen them
		p.gapless = false
		p.end = p.log.CompactedTo
	}
	if p.gapless {
		return
	}
	p.offsets = make(map[int64]int, len(records))
	for i := range records {
		p.offsets[records[i].Offset] = i
	}
}

// at returns the value at an offset of the agreed log, and whether there is one.
func (p *partition) at(offset int64) (string, bool) {
	i := offset - p.log.StartOffset
	if !p.gapless {
		n, ok := p.offsets[offset]
		if !ok {
			return "", false
		}
		i = int64(n)
	}
	if i < 0 || i >= int64(len(p.log.Records)) {
		return "", false
	}
	return p.log.Records[i].Value, true
}

// find returns the first offset of a value in the agreed log, and whether there is one.
func (p *partition) find(value string) (int64, bool) {
	if p.values == nil {
		p.values = make(map[string]int64, len(p.log.Records))
		for _, r := range p.log.Records {
			if _, ok := p.values[r.Value]; !ok {
				p.values[r.Value] = r.Offset
			}
		}
	}
	offset, ok := p.values[value]
	return offset, ok
}

// holds reports whether the log has the batch of o at the offset `base`. A record counts as present
// if it was deleted, or if the partition has reported it as lost.
func (p *partition) holds(o *Op, base int64) bool {
	for i, v := range o.Values {
		offset := base + int64(i)
		if got, ok := p.at(offset); offset >= p.log.StartOffset && !p.log.lost(offset) && (!ok || got != v) {
			return false
		}
	}
	return true
}
