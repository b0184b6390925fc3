package checker

import (
	"cmp"
	"slices"
)

// complete adds to the log of a partition the records that compaction has removed. Most oracles can
// then judge this log like any other. The field `stored` keeps the records that are really there.
//
// A removed record can be known from an acknowledgement, from the answer to a fetch, or from other
// records of the same batch. If it is not known in any of these ways, the log keeps a gap at its
// offset. The oracles treat the gap like a record of unknown origin, which may have been appended
// at any time (section 3 of the comment at the top of linear.go).
func (p *partition) complete() {
	p.stored = p.log.Records
	if p.log.CompactedTo == 0 {
		return
	}
	whole := *p.log
	whole.Records = slices.Clone(p.stored)
	there := make(map[int64]bool, len(p.stored))
	for _, r := range p.stored {
		there[r.Offset] = true
	}
	add := func(offset int64, value string) {
		if offset >= p.log.StartOffset && offset < p.log.CompactedTo && !there[offset] {
			there[offset] = true
			whole.Records = append(whole.Records, LogRecord{offset, value})
		}
	}
	for _, o := range p.produces {
		if o.Outcome == OK {
			for i, v := range o.Values {
				add(o.Offset+int64(i), v)
			}
		}
	}
	for _, o := range p.fetches {
		for _, r := range o.Fetched {
			add(r.Offset, r.Value)
		}
	}
	for _, r := range whole.Records {
		by, ok := p.owners[r.Value]
		if !ok || (by.place == 0 || there[r.Offset-1]) && (by.place == len(by.op.Values)-1 || there[r.Offset+1]) {
			continue
		}
		for i, v := range by.op.Values {
			add(r.Offset+int64(i-by.place), v)
		}
	}
	slices.SortStableFunc(whole.Records, func(a, b LogRecord) int { return cmp.Compare(a.Offset, b.Offset) })
	p.log = &whole
}

// compactedAway reports whether compaction may have removed all records from the offset `from` up to,
// but not including, the offset `to`.
func (p *partition) compactedAway(from, to int64) bool {
	if to > p.log.CompactedTo {
		return false
	}
	i, _ := slices.BinarySearchFunc(p.stored, from, func(r LogRecord, offset int64) int { return cmp.Compare(r.Offset, offset) })
	return i == len(p.stored) || p.stored[i].Offset >= to
}

// key returns the key of the record that o describes, and whether this record is a tombstone. It
// returns ok = false if the record has no key, or if the operation that produced it is not known.
func (o owner) key() (key string, tombstone, ok bool) {
	if o.op == nil || len(o.op.Keys) == 0 {
		return "", false, false
	}
	return o.op.Keys[o.place], slices.Contains(o.op.Tombstones, o.place), true
}

// lasting returns the offset of the last record that compaction must keep in an acknowledged batch.
// It returns -1 if compaction may remove the whole batch.
func (p *partition) lasting(o *Op) int64 {
	if p.log.CompactedTo == 0 {
		return o.Offset + int64(len(o.Values)) - 1
	}
	if p.newest == nil {
		p.newest = map[string]int64{}
		for _, o := range p.produces {
			for i, key := range o.Keys {
				if o.Outcome == OK {
					p.newest[key] = max(p.newest[key], o.Offset+int64(i))
				}
			}
		}
		for _, r := range p.log.Records {
			if key, _, ok := p.owners[r.Value].key(); ok {
				p.newest[key] = max(p.newest[key], r.Offset)
			}
		}
	}
	for i, key := range slices.Backward(o.Keys) {
		offset := o.Offset + int64(i)
		if !slices.Contains(o.Tombstones, i) && p.newest[key] <= offset {
			return offset
		}
	}
	return -1
}

// perhapsReplaced reports whether compaction may have removed a whole acknowledged batch before the time atNs,
// in favour of records that nobody has seen. It uses the offsets that lasting has noted.
func (p *partition) perhapsReplaced(o *Op, atNs int64) bool {
	for i, key := range o.Keys {
		offset := o.Offset + int64(i)
		if slices.Contains(o.Tombstones, i) || p.newest[key] > offset {
			continue
		}
		if offset >= p.log.CompactedTo-1 || !p.perhapsWritten(key, atNs) {
			return false
		}
	}
	return p.log.CompactedTo > 0
}

// perhapsWritten reports whether an attempt of unknown outcome may have appended a record with the key before atNs.
func (p *partition) perhapsWritten(key string, atNs int64) bool {
	return slices.ContainsFunc(p.produces, func(o *Op) bool {
		unseen := o.copies()
		if o.Outcome == OK {
			unseen--
		}
		return unseen > 0 && o.CallNs <= atNs && slices.Contains(o.Keys, key)
	})
}
